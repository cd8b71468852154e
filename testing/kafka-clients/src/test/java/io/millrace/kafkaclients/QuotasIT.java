package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ClientIdQuota;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.GroupReset;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.client.NewAccessKey;
import io.millrace.client.Producer;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.client.UserQuota;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.LimitExceededException;
import software.amazon.awssdk.services.kinesis.model.ProvisionedThroughputExceededException;

/** How real clients of each protocol are throttled. QuotaInterceptorTest has the arithmetic. */
class QuotasIT {

    private static final OptionalLong NONE = OptionalLong.empty();

    private static TestCluster cluster;
    private static MillraceClient operator;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory)
                .setting("gateway.authentication", "required")
                .unlimited()
                .start();
        operator = MillraceClient.builder().endpoint(cluster.endpoint()).build();
    }

    @AfterAll
    static void stop() {
        operator.close();
        cluster.close();
    }

    @Test
    void kafkaAndKinesisClientsShareTheRatesOfTheirUser() throws Exception {
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic("shared", 1, (short) 1)))
                    .all()
                    .get();
        }
        NewAccessKey key = user("mixed", 10);
        int port = cluster.config(0).kafka().port();
        try (RawClient writer = RawClient.authenticated(port, key.key().id(), key.secret());
                RawClient reader = RawClient.authenticated(port, key.key().id(), key.secret());
                RawClient other = new RawClient(port);
                KinesisClient kinesis = kinesis(key)) {
            var produce = Requests.produce("shared", 0, Requests.batch(Requests.record(1, "k", "v".repeat(50_000))));
            Runnable put = () -> kinesis.putRecord(
                    r -> r.streamName("shared").partitionKey("k").data(SdkBytes.fromUtf8String("v")));

            assertThat(writer.call(produce, 9, ProduceResponseData.class).throttleTimeMs())
                    .isEqualTo(20_000);
            assertThat(other.call(produce, 9, ProduceResponseData.class).throttleTimeMs())
                    .isZero();
            assertThat(reader.call(Requests.fetch("shared", 0, 0), 12, FetchResponseData.class)
                            .throttleTimeMs())
                    .isEqualTo(20_000);
            assertThatThrownBy(put::run)
                    .isInstanceOf(ProvisionedThroughputExceededException.class)
                    .hasMessageContaining("user/mixed may write 10 bytes per second");

            operator.access().alterQuota(new UserQuota(Optional.of("mixed"), OptionalLong.of(0), OptionalLong.empty()));
            put.run();
            assertThat(operator.access().quotas())
                    .contains(new UserQuota(Optional.of("mixed"), OptionalLong.empty(), OptionalLong.of(10)));
        }
    }

    @Test
    void aClientIdIsThrottledInEveryKindOfRequest() throws Exception {
        cluster.streams().create("clients", 1);
        NewAccessKey key = user("clients", 1 << 30);
        OptionalLong slow = OptionalLong.of(10);
        List<ClientIdQuota> quotas = List.of(
                new ClientIdQuota(Optional.of("clients"), false, Optional.of("queue"), NONE, slow),
                new ClientIdQuota(Optional.of("clients"), false, Optional.of("slow"), slow, slow));
        quotas.forEach(operator.access()::alterClientIdQuota);
        assertThat(operator.access().clientIdQuotas()).isEqualTo(quotas);
        int port = cluster.config(0).kafka().port();
        ShareRequests.setConfigs(port, "clients", "share.auto.offset.reset=earliest");
        Supplier<RawClient> connect =
                () -> RawClient.authenticated(port, key.key().id(), key.secret());
        try (RawClient writer = connect.get();
                RawClient reader = connect.get();
                RawShareConsumer worker = new RawShareConsumer(connect.get().as("queue"), "clients", "clients")) {
            var produce = Requests.produce("clients", 0, Requests.batch(Requests.record(1, "k", "v".repeat(50_000))));
            var fetch = Requests.fetch("clients", 0, 0);

            assertThat(writer.call(produce, 9, ProduceResponseData.class).throttleTimeMs())
                    .isZero();
            assertThat(writer.as("slow")
                            .call(produce, 9, ProduceResponseData.class)
                            .throttleTimeMs())
                    .isEqualTo(20_000);
            assertThat(reader.call(fetch, 12, FetchResponseData.class).throttleTimeMs())
                    .isZero();
            assertThat(reader.as("slow")
                            .call(fetch, 12, FetchResponseData.class)
                            .throttleTimeMs())
                    .isEqualTo(20_000);
            worker.join();
            Await.until(
                    "the share consumer is throttled",
                    () -> worker.client
                                    .call(worker.fetch(1).setShareSessionEpoch(0), 2, ShareFetchResponseData.class)
                                    .throttleTimeMs()
                            == 20_000);
        }
    }

    @Test
    void theSdkWaitsAndLosesNothing() throws Exception {
        operator.admin().createStream("patient", 1);
        operator.admin().awaitActive("patient", Duration.ofSeconds(30));
        NewAccessKey key = user("patient", 200_000);
        List<String> keys = IntStream.range(0, 40).mapToObj(i -> "k" + i).toList();
        Random random = new Random(1);
        try (MillraceClient client = MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .accessKey(key.key().id(), key.secret())
                .build()) {
            try (Producer producer = client.producer("patient")) {
                for (String name : keys) {
                    byte[] data = new byte[10_000];
                    random.nextBytes(data);
                    producer.send(name, data).get();
                }
            }
            for (ReaderOptions options : List.of(ReaderOptions.polling(), ReaderOptions.subscribed())) {
                List<String> read = new ArrayList<>();
                try (StreamReader reader = client.reader("patient", options)) {
                    Await.until("all records are read", () -> {
                        reader.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.partitionKey()));
                        return read.size() >= keys.size();
                    });
                }
                assertThat(read).isEqualTo(keys);
            }
        }
    }

    @Test
    void theConnectionsOfAllProtocolsShareOneQuota() {
        operator.admin().createStream("crowded", 1);
        operator.admin().awaitActive("crowded", Duration.ofSeconds(30));
        NewAccessKey key =
                administrator(new UserQuota(Optional.of("crowded"), NONE, NONE, OptionalLong.of(1), NONE, NONE));
        int port = cluster.config(0).kafka().port();
        var metadata = Requests.metadata(false, "crowded");
        try (KinesisClient kinesis = kinesis(key);
                MillraceClient client =
                        client(key).adminTimeout(Duration.ofSeconds(1)).build()) {
            try (RawClient first = RawClient.authenticated(port, key.key().id(), key.secret());
                    RawClient second = RawClient.authenticated(port, key.key().id(), key.secret())) {
                assertThat(first.send(metadata, 12)).isPresent();

                assertThat(second.send(metadata, 12))
                        .as("the connection is closed")
                        .isEmpty();
                assertThatThrownBy(kinesis::listStreams)
                        .isInstanceOf(LimitExceededException.class)
                        .hasMessageContaining("The quota of connections for user/crowded is 1");
                assertThatThrownBy(() -> client.access().identities()).isInstanceOf(MillraceException.class);
                assertThat(first.send(metadata, 12)).isPresent();
            }
            Await.until(
                    "the closed connection has freed its place",
                    () -> succeeds(() -> client.access().identities()));
            assertThatThrownBy(kinesis::listStreams).isInstanceOf(LimitExceededException.class);
        }
    }

    @Test
    void theStreamsAndGroupsOfAllProtocolsCountTowardTheirCreator() {
        OptionalLong one = OptionalLong.of(1);
        NewAccessKey key = administrator(new UserQuota(Optional.of("maker"), NONE, NONE, NONE, one, one));
        try (KinesisClient kinesis = kinesis(key);
                MillraceClient client = client(key).build();
                RawClient kafka = RawClient.authenticated(
                        cluster.config(0).kafka().port(), key.key().id(), key.secret())) {
            client.admin().createStream("made", 1);
            client.admin().awaitActive("made", Duration.ofSeconds(30));

            assertThatThrownBy(
                            () -> kinesis.createStream(r -> r.streamName("more").shardCount(1)))
                    .isInstanceOf(LimitExceededException.class)
                    .hasMessageContaining("The quota of streams for user/maker is 1");
            assertThatThrownBy(() -> client.queues().create("more", QueueSettings.defaults()))
                    .hasMessageContaining("The quota of streams");
            assertThat(kafka.call(Requests.createTopic("more", 1, 1), 7, CreateTopicsResponseData.class)
                            .topics()
                            .find("more")
                            .errorCode())
                    .isEqualTo(Errors.POLICY_VIOLATION.code());
            operator.admin().createStream("more", 1);

            kafka.call(Requests.commit("first", "made", 0, 0, ""), 8, OffsetCommitResponseData.class);
            assertThat(kafka.call(Requests.join("second", ""), 7, JoinGroupResponseData.class)
                            .errorCode())
                    .isEqualTo(Errors.POLICY_VIOLATION.code());
            assertThatThrownBy(() -> client.groups().importLeases("second", List.of()))
                    .hasMessageContaining("The quota of groups for user/maker is 1");
            assertThatThrownBy(() -> client.groups()
                            .resetOrCreate(
                                    "second", Map.of("made", StartPosition.latest()), GroupReset.Clock.ARRIVAL, false))
                    .hasMessageContaining("The quota of groups for user/maker is 1");

            client.groups().deleteGroup("first");
            List<String> processed = new CopyOnWriteArrayList<>();
            client.put("made", "k", new byte[1]);
            try (ConsumerGroup group = client.consumerGroup("workers").stream("made", StartPosition.trimHorizon())
                    .start((ConsumerRecord record) -> processed.add(record.partitionKey()))) {
                Await.until("a record for " + group, () -> !processed.isEmpty());
            }
            assertThatThrownBy(() -> client.groups().importLeases("second", List.of()))
                    .hasMessageContaining("The quota of groups");

            client.admin().deleteStream("made");
            Await.until(
                    "the deleted stream has freed its place",
                    () -> succeeds(() -> client.admin().createStream("next", 1)));
        }
    }

    private static boolean succeeds(Runnable call) {
        try {
            call.run();
            return true;
        } catch (MillraceException rejected) {
            return false;
        }
    }

    private static MillraceClientBuilder client(NewAccessKey key) {
        return MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .accessKey(key.key().id(), key.secret());
    }

    private static KinesisClient kinesis(NewAccessKey key) {
        return KinesisClient.builder()
                .endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(key.key().id(), key.secret())))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .overrideConfiguration(settings -> settings.retryStrategy(retries -> retries.maxAttempts(1)))
                .build();
    }

    private static NewAccessKey administrator(UserQuota quota) {
        String name = quota.user().orElseThrow();
        operator.access().putIdentity(new IdentityDescription("user/" + name, List.of("Administrator"), List.of()));
        operator.access().alterQuota(quota);
        return operator.access().createAccessKey(name, "");
    }

    private static NewAccessKey user(String name, long rate) {
        operator.access()
                .putIdentity(new IdentityDescription("user/" + name, List.of("Producer", "Consumer"), List.of()));
        operator.access().alterQuota(new UserQuota(Optional.of(name), OptionalLong.of(rate), OptionalLong.of(rate)));
        return operator.access().createAccessKey(name, "");
    }
}
