package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** {@code millrace bench kinesis} against a real server, on which the module of the benchmarks does not depend. */
class KinesisBenchIT {

    @SharedCluster
    private static TestCluster cluster;

    private static String url;

    @BeforeAll
    static void start() {
        url = "http://127.0.0.1:" + cluster.config(0).gateway().port();
    }

    @Test
    void countsWhatItPutsAndReadsItRepeatedly() throws IOException, InterruptedException {
        try (MillraceClient client =
                MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            client.admin().createStream("counted", 1);
            client.admin().awaitActive("counted", Duration.ofSeconds(60));
        }
        KinesisCalls calls = new KinesisCalls(new SignedCalls("any", "any"), List.of(url), "counted", 100);

        assertThat(calls.putRecords(7).of(0).call().records()).isEqualTo(7);
        assertThat(calls.putRecord().of(0).call().records()).isEqualTo(1);
        KinesisLoad.Caller reader =
                calls.getRecords(List.of("shardId-000000000000"), 5).of(0);
        for (int expected : List.of(5, 3, 5)) {
            reader.prepare();
            assertThat(reader.call().records()).isEqualTo(expected);
        }
    }

    @Test
    void measuresARunningCluster() throws IOException {
        JsonNode report = bench(0, "--operation=GetRecords --batch=25 --fill-mb=1 --record-size=10000");

        assertThat(report.path("errors")).isEmpty();
        assertThat(report.path("records_per_s").asDouble())
                .isEqualTo(report.path("calls_per_s").asDouble() * 25);
        assertThat(report.path("server_compile_s").isNull()).isTrue();
    }

    @Test
    void reportsRejectedCallsAndFails() throws IOException {
        JsonNode report = bench(1, "--operation=PutRecord --clients=1 --record-size=2000000");

        assertThat(report.path("records").asLong()).isZero();
        assertThat(report.path("errors").fieldNames())
                .toIterable()
                .singleElement()
                .asString()
                .endsWith("Exception");
        assertThat(report.path("first_error").asText()).startsWith("PutRecord was rejected");
    }

    private static JsonNode bench(int exitCode, String options) throws IOException {
        String line = "kinesis --warmup=0 --seconds=1 --shards=1 --output=JSON --endpoint=" + cluster.endpoint()
                + " --url=" + url + " " + options;
        StringWriter out = new StringWriter();
        PrintWriter writer = new PrintWriter(out);
        int exit = new CommandLine(new BenchCommand())
                .setOut(writer)
                .setErr(writer)
                .execute(line.split(" "));
        assertThat(exit).as(out.toString()).isEqualTo(exitCode);
        return new ObjectMapper().readTree(out.toString());
    }
}
