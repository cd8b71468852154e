package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class BenchCommandTest {

    private final StringWriter out = new StringWriter();
    private final CommandLine command = new CommandLine(new BenchCommand())
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(out))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setExecutionExceptionHandler((failure, where, result) -> {
                out.append(failure.getMessage());
                return 70;
            });

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put",
                "get",
                "subscribe",
                "e2e",
                "kinesis",
                "reshard",
                "shards",
                "groups",
                "handover",
                "leases",
                "delivery"
            })
    void explainsEachBenchmark(String name) {
        assertThat(command.getSubcommands().get(name).getUsageMessage())
                .contains("--output")
                .contains("--endpoint");
    }

    @Test
    void saysWhatIsMissing() {
        assertThat(command.execute()).isEqualTo(2);
        assertThat(out.toString())
                .contains("specify what to measure: put, get, subscribe, e2e, kinesis, reshard, shards, groups,"
                        + " handover, leases,"
                        + " delivery, queue, function, policy, storage or console");
    }

    @ParameterizedTest
    @CsvSource({
        "put,--record-size=7,--record-size must be at least 8",
        "put,--seconds=0,--seconds and --shards must be at least 1",
        "put,--rate=fast,fast",
        "put,--output=yaml,yaml",
        "reshard,--runs=0,--runs",
        "reshard,--warmup-runs=-1,--warmup-runs must be at least 0",
        "handover,--record-size=3,--record-size at least 4",
        "reshard,--record-size=3,--record-size at least 4",
        "handover,--workers=1,--workers must be between 2",
        "handover,--shards=3,--workers must be between 2 and --shards",
        "leases,--workers=0,--leases, --workers, --failover and --seconds must be at least 1",
        "leases,--endpoint=a:1,this benchmark starts its own cluster",
        "kinesis,--operation=PutBlocks,PutBlocks",
        "kinesis,--batch=501,PutRecords takes 1 to 500 records",
        "kinesis,--operation=putrecord --batch=2,PutRecord takes one record",
        "kinesis,--record-size=30000,exceed the 10 MiB of a call",
        "kinesis,--clients=0,--clients is 0",
        "kinesis,--fill-mb=5,--fill-mb applies only to GetRecords",
        "kinesis,--endpoint=127.0.0.1:1,needs both --endpoint",
        "kinesis,--endpoint=127.0.0.1:1 --url=localhost:1,is not an address",
        "kinesis,--endpoint=127.0.0.1:1 --url=http://127.0.0.1:1 --via=leader,--via applies only to a local cluster",
        "queue,--backlog=5,--backlog at least 1000",
        "queue,--endpoint=a:1,this benchmark starts its own cluster",
        "storage,--size=big,is not a size",
        "storage,--size=1GB,each of the --kinds needs at least 500MB",
        "storage,--size=900000TB,choose another disk with --scratch",
        "policy,--statements=0,--statements and --seconds must be at least 1"
    })
    void refusesBadOptionsBeforeItStartsServers(String benchmark, String option, String message) {
        assertThat(command.execute((benchmark + " " + option).split(" "))).isNotZero();
        assertThat(out.toString()).contains(message);
    }
}
