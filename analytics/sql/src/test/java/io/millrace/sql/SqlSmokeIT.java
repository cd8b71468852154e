package io.millrace.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

/** One query through the Flink connector. {@link SqlIT} covers the details. */
class SqlSmokeIT {

    @SharedCluster
    private static TestCluster server;

    @Test
    void aQueryReadsAStream() {
        server.streams().create("orders", 1);
        server.client().schemas().put("orders", "id integer");
        server.client().put("orders", "key", "{\"id\":4711}".getBytes(UTF_8));
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        int status = SqlMain.run(new PrintStream(out, true, UTF_8), System.err, new String[] {
            "--endpoint", server.endpoint(), "-o", "json", "-e", "SELECT id + 1 AS n FROM orders"
        });

        assertThat(status).isZero();
        assertThat(out.toString(UTF_8).lines()).containsExactly("{\"n\":4712}");
    }
}
