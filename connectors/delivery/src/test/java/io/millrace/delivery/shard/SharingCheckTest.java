package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.delivery.sink.ServerMarks;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharingCheckTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final List<String> workers = new ArrayList<>();
    private boolean isAvailable = true;

    @TempDir
    Path root;

    private List<String> describe() {
        if (!isAvailable) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "no leader");
        }
        return workers;
    }

    private SharingCheck join(String server, String disk) throws IOException {
        ServerMarks marks = new ServerMarks(Files.createDirectories(root.resolve(disk)), "archive");
        SharingCheck check = new SharingCheck(server, List.of(marks), this::describe, environment, Runnable::run);
        workers.add(check.newWorkerId());
        assertThat(check.allowsWrites()).isFalse();
        check.start();
        return check;
    }

    @Test
    void serversWithOneDirectoryWriteBesideThoseOfAnEarlierVersion() throws IOException {
        workers.add("host-123-abc");
        List<SharingCheck> servers = List.of(join("a:1", "shared"), join("[::1]:2", "shared"));
        assertThat(servers).allMatch(SharingCheck::allowsWrites);
        environment.runFor(Duration.ofMinutes(1));
        assertThat(servers).allMatch(it -> it.allowsWrites() && it.stall().isEmpty());
    }

    @Test
    void serversWithTheirOwnDirectoriesStallEvenAfterOneHasLeft() throws IOException {
        SharingCheck first = join("a:1", "a");
        SharingCheck second = join("b:1", "b");
        assertThat(second.allowsWrites()).isFalse();
        environment.runFor(Duration.ofSeconds(30));
        assertThat(first.allowsWrites()).isFalse();
        assertThat(first.stall().orElseThrow().reason())
                .contains(root.resolve("a/archive") + " is not shared with the server b:1");

        first.close();
        workers.removeFirst();
        environment.runFor(Duration.ofMinutes(1));
        assertThat(second.allowsWrites()).isFalse();
        assertThat(second.stall().orElseThrow().reason()).contains("pause and resume the delivery");

        join("a:1", "b");
        environment.runFor(Duration.ofSeconds(2));
        assertThat(second.allowsWrites()).isTrue();
        assertThat(second.stall()).isEmpty();
    }

    @Test
    void aGroupThatCannotBeDescribedIsNamedWhileItHoldsUpTheWrites() throws IOException {
        isAvailable = false;
        long began = environment.time().wallMillis();
        SharingCheck check = join("a:1", "shared");
        environment.runFor(Duration.ofMinutes(1));
        assertThat(check.allowsWrites()).isFalse();
        assertThat(check.stall().orElseThrow().reason()).contains("group cannot be described", "no leader");
        assertThat(check.stall().orElseThrow().sinceMillis()).isEqualTo(began);

        for (boolean available : List.of(true, false)) {
            isAvailable = available;
            environment.runFor(Duration.ofMinutes(1));
            assertThat(check.allowsWrites()).isTrue();
            assertThat(check.stall()).isEmpty();
        }
    }

    @Test
    void marksThatAUserHasRemovedComeBack() throws IOException {
        SharingCheck first = join("a:1", "shared");
        Files.move(root.resolve("shared/archive"), root.resolve("moved"));
        SharingCheck second = join("b:1", "shared");
        environment.runFor(Duration.ofSeconds(12));
        assertThat(List.of(first, second)).allMatch(SharingCheck::allowsWrites);
    }

    @Test
    void aBrokenDirectoryIsLeftForTheWritesToReport() throws IOException {
        workers.add("b:1#7");
        SharingCheck check = join("a:1", "shared");
        assertThat(check.allowsWrites()).isFalse();
        Files.move(root.resolve("shared"), root.resolve("moved"));
        environment.runFor(Duration.ofSeconds(2));
        assertThat(check.allowsWrites()).isTrue();
    }

    @Test
    void aServerThatDiesBeforeItLeavesItsMarkIsForgotten() throws IOException {
        workers.add("b:1#7");
        SharingCheck check = join("a:1", "shared");
        environment.runFor(Duration.ofSeconds(10));
        assertThat(check.allowsWrites()).isFalse();
        workers.removeFirst();
        environment.runFor(Duration.ofSeconds(2));
        assertThat(check.allowsWrites()).isTrue();
    }
}
