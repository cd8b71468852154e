package io.millrace.kinesislibs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.millrace.cli.Commands;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.mirror.kinesis.AwsService;
import io.millrace.mirror.kinesis.GlueSettings;
import io.millrace.mirror.kinesis.KinesisMigration;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Migrates from a mock of an encrypted Kinesis stream with one shard, whose records expire on demand. */
class ExpiringKinesisIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SHARD = KinesisServers.shard(0);

    private final KinesisServers servers = KinesisServers.shared();
    private final String stream = "expiring-" + UUID.randomUUID();
    private final String arn = "arn:aws:kinesis:us-east-1:111111111111:stream/" + stream;
    private final NavigableMap<Integer, String> records = new ConcurrentSkipListMap<>();
    private final Set<Integer> served = ConcurrentHashMap.newKeySet();
    private final List<String> notices = new ArrayList<>();
    private volatile long arrivalSeconds = Instant.now().getEpochSecond();
    private volatile long millisBehind;
    private volatile BooleanSupplier garbles = () -> false;
    private volatile Map<String, String> policy = Map.of("Policy", "{}");
    private HttpServer mock;

    @BeforeEach
    void start() throws IOException {
        System.setProperty("aws.accessKeyId", Libraries.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", Libraries.SECRET_KEY);
        IntStream.range(100, 110).forEach(number -> records.put(number, "record " + number));
        mock = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        mock.createContext("/", exchange -> {
            String operation =
                    exchange.getRequestHeaders().getFirst("X-Amz-Target").replaceFirst(".*[.]", "");
            JsonNode request = JSON.readTree(exchange.getRequestBody());
            byte[] body =
                    garbles.getAsBoolean() ? new byte[] {'{'} : JSON.writeValueAsBytes(respond(operation, request));
            boolean fails = operation.equals("GetResourcePolicy") && policy.containsKey("__type");
            exchange.sendResponseHeaders(fails ? 400 : 200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        mock.start();
    }

    @AfterEach
    void stop() {
        mock.stop(0);
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }

    @Test
    void aPromotionDoesNotReadVerifiedRecordsAgain() {
        assertThat(migrate("--once")).startsWith("0:");
        served.clear();
        records.put(110, "late");

        assertThat(migrate("--promote")).startsWith("0:").contains("Verified");
        assertThat(served).containsOnly(109, 110);
        assertThat(copy().call("DescribeStreamSummary", Map.of("StreamName", stream))
                        .toString())
                .contains("KMS", "\"RetentionPeriodHours\":24");
    }

    @Test
    void aPolicyThatMayDenyReadingPreventsTheCopy() {
        String document = """
                {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "kinesis:%s", "Resource": "%s",
                 "Principal": {"AWS": "arn:aws:iam::111111111111:user/intern"}}]}""";
        policy = Map.of("Policy", document.formatted("PutRecord", arn));
        assertThat(migrate("--check")).startsWith("0:");
        policy = Map.of("__type", "UnknownOperationException");
        assertThat(migrate("--check")).startsWith("0:");

        policy = Map.of("__type", "AccessDeniedException");
        assertThat(migrate("--once")).startsWith("1:").contains("kinesis:GetResourcePolicy", "--skip-denies");
        policy = Map.of("Policy", document.formatted("Get*", arn));
        assertThat(migrate("--once")).startsWith("1:").contains("has a Deny", "--skip-denies");
        assertThat(served).isEmpty();

        assertThat(migrate("--once --skip-denies")).startsWith("0:");
    }

    @Test
    void aRecordThatTheCopyLacksPreventsThePromotion() {
        String hidden = records.remove(105);
        assertThat(migrate("--once --skip-verification")).startsWith("0:");
        records.put(105, hidden);

        assertThat(migrate("--promote")).startsWith("1:").contains("105 of " + SHARD + " is missing");
    }

    @Test
    void anExpiredCheckpointContinuesWithTheOldestRecordOfTheSource() {
        assertThat(migrate("--once --skip-verification")).startsWith("0:");
        records.clear();
        records.put(120, "after a quiet day");

        assertThat(migrate("--promote --kcl-table " + stream)).startsWith("1:");
        assertThat(migrate("--check --kcl-table " + stream)).doesNotContain("already has a lease table");
        assertThat(migrate("--promote --accept-missing-records --kcl-table " + stream))
                .startsWith("0:")
                .contains("checkpoint 103", "has expired");
        String checkpoint = KinesisMigrationIT.service(AwsService.Api.DYNAMODB, servers.url(0))
                .call("Scan", Map.of("TableName", stream))
                .at("/Items/0/checkpoint/S")
                .asText();
        assertThat(SequenceNumber.parse(checkpoint).offset()).isEqualTo(9);
        assertThat(migrate("--check --kcl-table " + stream)).contains("already has a lease table");
    }

    @Test
    void anExpiryIsReportedAlthoughNoRecordFollowsIt() {
        assertThat(migrate("--once")).startsWith("0:");
        records.clear();

        assertThat(migrate("--promote")).startsWith("1:").contains(SHARD, "Nothing was promoted");
        assertThat(migrate("--promote --accept-missing-records"))
                .startsWith("0:")
                .contains("has expired at the source", "Apart from")
                .doesNotContain("Verified");
    }

    @Test
    void aLaterRunRemembersAnExpiry() {
        assertThat(migrate("--once")).startsWith("0:");
        records.clear();
        records.put(120, "after the expired ones");
        assertThat(migrate("--once")).startsWith("0:").contains("has expired at the source");
        records.put(121, "copied by the promotion");

        assertThat(migrate("--promote")).startsWith("1:").contains(SHARD, "--accept-missing-records");
        assertThat(migrate("--promote --accept-missing-records"))
                .startsWith("0:")
                .contains("may have expired", "Apart from")
                .doesNotContain("Verified");
    }

    @Test
    void aTransientFailureAfterThePromotionIsWaitedOut() {
        assertThat(promoteAndThenFailOnce(() -> {})).startsWith("0:").contains("keeps trying", "Verified");
    }

    @Test
    void aRecordThatArrivesDuringThePromotionIsReported() {
        assertThat(promoteAndThenFailOnce(() -> records.put(110, "late")))
                .startsWith("1:")
                .contains("later records", SHARD + " after record '109'")
                .doesNotContain("Verified");
    }

    private String promoteAndThenFailOnce(Runnable meanwhile) {
        DescribeLayoutRequest request =
                DescribeLayoutRequest.newBuilder().setStreamName(stream).build();
        try (MillraceClient client = client()) {
            garbles = () -> {
                boolean promoted = ClusterCalls.of(client)
                        .find(MirrorStreamServiceGrpc.getDescribeLayoutMethod(), request)
                        .filter(layout -> layout.getOwner().isEmpty())
                        .isPresent();
                if (promoted) {
                    meanwhile.run();
                    garbles = () -> false;
                }
                return promoted;
            };
            return migrate("--promote");
        }
    }

    @Test
    void anExpiryIsReportedAlthoughTheIteratorStaysValid() {
        arrivalSeconds =
                Instant.now().minus(Duration.ofHours(24).minusMinutes(10)).getEpochSecond();
        millisBehind = Duration.ofHours(23).toMillis();
        try (MillraceClient client = client();
                KinesisMigration run = follower(client)) {
            assertThat(run.copy().records()).isEqualTo(10);
            records.put(110, "kept");
            Await.until("the copy has continued", () -> run.copy().records() == 11);
            assertThat(notices).isEmpty();

            records.clear();
            records.put(120, "after the expired ones");
            Await.until("the copy has continued again", () -> run.copy().records() == 12);

            assertThat(notices).singleElement().asString().contains("has expired at the source");
        }
    }

    @Test
    void twoCopiesAtOnceStoreNoRecordTwice() {
        try (MillraceClient client = client();
                KinesisMigration first = follower(client)) {
            assertThat(first.copy().records()).isEqualTo(10);
            records.put(110, "copied by the second");
            assertThat(migrate("--once")).startsWith("0:").contains("copied 1 record");

            first.synchronize(false);
            records.put(111, "copied by the first");
            Await.until("the first copy has continued", () -> first.copy().records() > 10);

            assertThat(new Imports(ClusterCalls.of(client)).describe(stream, 0).values())
                    .extracting(ImportState::getEndOffset)
                    .containsExactly(12L);
        }
        assertThat(migrate("--promote")).startsWith("0:").contains("Verified");
    }

    @Test
    void aRunDoesNotContinueInACopyThatWasReplaced() {
        try (MillraceClient client = client();
                KinesisMigration run = follower(client)) {
            assertThat(run.copy().records()).isEqualTo(10);
            client.admin().deleteStream(stream);
            Await.until(
                    "the copy is deleted",
                    () -> ClusterCalls.of(client).streams(stream::equals).isEmpty());

            assertThatThrownBy(() -> run.synchronize(false))
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.RESOURCE_NOT_FOUND));
            assertThat(ClusterCalls.of(client).streams(stream::equals)).isEmpty();
        }
        assertThat(migrate("--promote")).startsWith("0:").contains("Verified", "copied 10 records");
    }

    private MillraceClient client() {
        return MillraceClient.builder().endpoints(servers.endpoints()).build();
    }

    /** Returns a run whose steps the test takes. */
    private KinesisMigration follower(MillraceClient client) {
        AwsService source = KinesisMigrationIT.service(AwsService.Api.KINESIS, url());
        KinesisMigration run = new KinesisMigration(
                new KinesisMigration.Settings(
                        stream,
                        source,
                        source,
                        GlueSettings.WITHOUT_ENDPOINT,
                        1 << 20,
                        List.of(),
                        (table, items, copy) -> {},
                        "",
                        false,
                        false,
                        notices::add),
                ClusterCalls.of(client),
                client.environment().time());
        run.prepare(true);
        return run;
    }

    private String url() {
        return "http://127.0.0.1:" + mock.getAddress().getPort();
    }

    private AwsService copy() {
        return KinesisMigrationIT.service(AwsService.Api.KINESIS, servers.url(0));
    }

    private String migrate(String options) {
        String url = url();
        return Commands.run(("migrate --from kinesis://" + stream
                        + " --aws-region us-east-1 --idle-time 0s --timeout 2m --kinesis-url " + url
                        + " --dynamodb-url " + url + " --endpoint "
                        + servers.endpoints().get(0) + " " + options)
                .split(" ", -1));
    }

    private Map<String, ?> respond(String operation, JsonNode request) {
        return switch (operation) {
            case "DescribeStreamSummary" ->
                Map.of(
                        "StreamDescriptionSummary",
                        Map.of("StreamARN", arn, "RetentionPeriodHours", 24, "EncryptionType", "KMS"));
            case "GetResourcePolicy" -> policy;
            case "ListShards" ->
                Map.of(
                        "Shards",
                        List.of(Map.of(
                                "ShardId",
                                SHARD,
                                "HashKeyRange",
                                Map.of(
                                        "StartingHashKey",
                                        "0",
                                        "EndingHashKey",
                                        BigInteger.TWO
                                                .pow(128)
                                                .subtract(BigInteger.ONE)
                                                .toString()))));
            case "GetShardIterator" ->
                Map.of("ShardIterator", request.path("StartingSequenceNumber").asText("0"));
            case "GetRecords" -> {
                Map<Integer, String> page =
                        records.tailMap(request.get("ShardIterator").asInt());
                served.addAll(page.keySet());
                yield Map.of(
                        "NextShardIterator",
                        records.isEmpty()
                                ? request.get("ShardIterator").asText()
                                : String.valueOf(records.lastKey() + 1),
                        "MillisBehindLatest",
                        millisBehind,
                        "Records",
                        page.entrySet().stream()
                                .map(entry -> Map.of(
                                        "SequenceNumber",
                                        entry.getKey().toString(),
                                        "PartitionKey",
                                        "key",
                                        "Data",
                                        entry.getValue().getBytes(UTF_8),
                                        "ApproximateArrivalTimestamp",
                                        arrivalSeconds))
                                .toList());
            }
            default ->
                Map.of("Items", List.of(Map.of("leaseKey", Map.of("S", SHARD), "checkpoint", Map.of("S", "103"))));
        };
    }
}
