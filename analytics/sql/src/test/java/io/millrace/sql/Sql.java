package io.millrace.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** One run of the command in this JVM. */
final class Sql implements AutoCloseable {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final Thread thread;
    private volatile int status = -1;

    /** Starts the command, which runs until it ends or is closed. */
    Sql(TestCluster server, String statements, String... options) {
        String[] arguments = Stream.concat(
                        Stream.of("--endpoint", server.endpoint(), "-e", statements), Stream.of(options))
                .toArray(String[]::new);
        thread = new Thread(() ->
                status = SqlMain.run(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8), arguments));
        thread.start();
    }

    List<String> out() {
        return out.toString(UTF_8).lines().toList();
    }

    String err() {
        return err.toString(UTF_8);
    }

    /** Waits for a condition, during which the command must keep running. */
    void await(String what, BooleanSupplier condition) {
        Await.until(what, () -> !thread.isAlive() || condition.getAsBoolean(), this::err);
        assertThat(thread.isAlive()).as(err()).isTrue();
    }

    Sql succeeds() {
        Await.until("the command ends", () -> !thread.isAlive(), this::err);
        assertThat(status).as(err()).isZero();
        return this;
    }

    /** Returns the error output, which must be written for a person. */
    String fails() {
        return fails(SqlFailure.FAILED);
    }

    String fails(int expected) {
        Await.until("the command ends", () -> !thread.isAlive(), this::err);
        assertThat(status).as(err()).isEqualTo(expected);
        assertThat(err()).doesNotContain("\tat ", "\\tat ", "Exception");
        return err();
    }

    @Override
    public void close() {
        thread.interrupt();
        Await.until("the command ends", () -> !thread.isAlive(), this::err);
    }
}
