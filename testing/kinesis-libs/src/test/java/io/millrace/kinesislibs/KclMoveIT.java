package io.millrace.kinesislibs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.MillraceCommand;
import io.millrace.mirror.kinesis.AwsService;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmServer;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Moves a KCL application on a resharded stream from kinesalite to a cluster, with the command of docs/start/migrate-from-kinesis.md, and from
 * there to a mirror.
 *
 * <p>That application uses KCL 1. Those of KCL 2 and 3 are migrated from another cluster. Its regular counterpart is
 * {@code ExpiringKinesisIT}.
 */
@Needs(Tool.NODE)
@Tag("long")
class KclMoveIT {
    private static final String STREAM = "clicks";
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final int KEYS = 100;

    private int rounds;

    @Test
    void theApplicationContinuesAtItsCheckpoints() throws IOException {
        System.setProperty("aws.accessKeyId", Libraries.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", Libraries.SECRET_KEY);
        int port = TestPorts.next();
        String url = "http://127.0.0.1:" + port;
        String listen = "require('./node_modules/kinesalite')({createStreamMs: 0, updateStreamMs: 0}).listen(" + port
                + ", '127.0.0.1', () => console.log('listening'))";
        try (NpmServer unused =
                        NpmServer.start("kinesalite", List.of("-e", listen, "index.js"), "listening", List.of());
                LeaseStore leases = LeaseStore.start();
                KinesisServers east = KinesisServers.start("kcl-east", 1, Map.of());
                KinesisServers west = KinesisServers.start("kcl-west", 1, Map.of())) {
            change(url, "CreateStream", Map.of("StreamName", STREAM, "ShardCount", 1));
            put(url);
            // The split comes later, because kinesalite does not tell the KCL about child shards.
            // The SDK cannot read the records in kinesalite's CBOR.
            process("before", Map.of("encoding", "json", "kinesis", url, "dynamodb", leases.url()), 0);
            put(url);
            change(
                    url,
                    "SplitShard",
                    Map.of(
                            "StreamName",
                            STREAM,
                            "ShardToSplit",
                            KinesisServers.shard(0),
                            "NewStartingHashKey",
                            BigInteger.TWO.pow(127).toString()));
            put(url);

            String migrate = Files.readAllLines(Path.of("../../docs/start/migrate-from-kinesis.md")).stream()
                    .filter(line -> line.startsWith("millrace migrate --from kinesis://"))
                    .findFirst()
                    .orElseThrow();
            run(migrate + " --kinesis-url " + url + " --dynamodb-url " + leases.url(), east);
            put(east.url(0));
            process("migrated", Map.of("kinesis", east.url(0)), 1, 2, 3);

            put(east.url(0));
            run("millrace mirror run dr --once --from " + east.endpoints().get(0), west);
            run("millrace mirror promote dr --from " + east.endpoints().get(0), west);
            put(west.url(0));
            process("mirrored", Map.of("kinesis", west.url(0)), 4, 5);
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }

    /** A cluster stands in for Kinesis, because the clients of these versions need HTTP/2. An empty version is the newest. */
    @ParameterizedTest
    @ValueSource(strings = {"2", ""})
    void laterVersionsContinueAtTheirCheckpoints(String version) {
        System.setProperty("aws.accessKeyId", Libraries.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", Libraries.SECRET_KEY);
        try (LeaseStore leases = LeaseStore.start();
                KinesisServers source = KinesisServers.start("kcl-source" + version, 1, Map.of());
                KinesisServers copy = KinesisServers.start("kcl-copy" + version, 1, Map.of())) {
            source.create(STREAM, 2);
            put(source.url(0));
            process("before" + version, Map.of("kcl", version, "kinesis", source.url(0), "dynamodb", leases.url()), 0);
            put(source.url(0));
            run(
                    "migrate --from kinesis://" + STREAM
                            + " --aws-region us-east-1 --kcl-table billing --promote --kinesis-url " + source.url(0)
                            + " --dynamodb-url " + leases.url(),
                    copy);
            put(copy.url(0));
            process("migrated" + version, Map.of("kcl", version, "kinesis", copy.url(0)), 1, 2);
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }

    /** What one worker has reported. */
    private static final class Reports implements Turns {
        final List<Delivery> checkpointed = new CopyOnWriteArrayList<>();

        @Override
        public Turns.Turn begin(String worker, String shard) {
            List<Delivery> pending = new ArrayList<>();
            return new Turns.Turn() {
                @Override
                public void delivered(Delivery delivery) {
                    pending.add(delivery);
                }

                @Override
                public void answered() {}

                @Override
                public void handedOver() {}

                @Override
                public void ended() {}

                @Override
                public void over() {}

                @Override
                public void checkpointed() {
                    checkpointed.addAll(pending);
                    pending.clear();
                }
            };
        }
    }

    /** Runs a worker, which must get exactly the records of some rounds, in the order of each key. */
    private static void process(String worker, Map<String, String> addresses, Integer... expected) {
        Reports reports = new Reports();
        try (Collector collector = new Collector(reports)) {
            Map<String, String> options = new HashMap<>(addresses);
            options.putIfAbsent("kcl", "1");
            options.putAll(Map.of(
                    "retrieval",
                    "polling",
                    "application",
                    "billing",
                    "worker",
                    worker,
                    "stream",
                    STREAM,
                    "report",
                    String.valueOf(collector.port())));
            try (Program program = Libraries.kcl("move-" + worker, options)) {
                Await.until(
                        "all records are checkpointed",
                        LIMIT,
                        () -> reports.checkpointed.size() >= KEYS * expected.length,
                        program::logTail);
            }
        }
        assertThat(reports.checkpointed.stream()
                        .collect(Collectors.groupingBy(
                                Delivery::key, Collectors.mapping(Delivery::number, Collectors.toList())))
                        .values())
                .hasSize(KEYS)
                .allMatch(List.of(expected)::equals);
    }

    private static void run(String command, KinesisServers cluster) {
        String[] arguments = (command.replace("millrace ", "") + " --timeout 2m --endpoint "
                        + cluster.endpoints().get(0))
                .split(" ", -1);
        assertThat(MillraceCommand.commandLine(arguments).execute(arguments))
                .as(command)
                .isZero();
    }

    private static AwsService kinesis(String url) {
        return KinesisMigrationIT.service(AwsService.Api.KINESIS, url);
    }

    private static void change(String url, String operation, Map<String, ?> input) {
        AwsService kinesis = kinesis(url);
        kinesis.call(operation, input);
        Await.until(
                "the stream is active",
                () -> kinesis.call("DescribeStreamSummary", Map.of("StreamName", STREAM))
                        .findPath("StreamStatus")
                        .asText()
                        .equals("ACTIVE"));
    }

    private void put(String url) {
        String data =
                Base64.getEncoder().encodeToString(String.valueOf(rounds++).getBytes(UTF_8));
        List<Map<String, String>> records = IntStream.range(0, KEYS)
                .mapToObj(key -> Map.of("PartitionKey", "key-" + key, "Data", data))
                .toList();
        assertThat(kinesis(url)
                        .call("PutRecords", Map.of("StreamName", STREAM, "Records", records))
                        .path("FailedRecordCount")
                        .asInt())
                .isZero();
    }
}
