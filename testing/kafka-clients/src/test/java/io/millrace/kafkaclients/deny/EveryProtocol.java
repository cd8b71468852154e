package io.millrace.kafkaclients.deny;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.client.NewAccessKey;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartPosition;
import io.millrace.common.queue.Queues;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PartitionFetch;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.security.plain.PlainLoginModule;

/**
 * A user who tries to get the records of a stream through every protocol and every call that shows or forwards them. The stream
 * must have a record in its first shard, and {@code queue.NAME} stands for a standalone queue with a message. For one thread.
 */
final class EveryProtocol implements AutoCloseable {
    private static final String SERVED = "served";
    private static final String KAFKA_REFUSAL = "Kafka's refusal, which has no text";
    private static final String HANDLER = "http://127.0.0.1:1/";
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    private final TestCluster cluster;
    private final NewAccessKey key;
    private final Intruder user;
    private final ClusterCalls owner;

    /** @param key that of a user who is allowed everything, such as one from {@link Deny#user} */
    EveryProtocol(TestCluster cluster, NewAccessKey key) {
        this.cluster = cluster;
        this.key = key;
        user = new Intruder(cluster, key);
        owner = ClusterCalls.of(cluster.client());
    }

    /** The control, which shows that each way works. */
    void assertReads(String stream) {
        assertThat(attempts(stream))
                .allSatisfy((way, outcome) -> assertThat(outcome).as(way).isEqualTo(SERVED));
    }

    /** Asserts that each way is refused because of an origin. */
    void assertDenied(String stream, String origin) {
        assertThat(attempts(stream))
                .allSatisfy((way, outcome) ->
                        assertThat(outcome).as(way).containsAnyOf(KAFKA_REFUSAL, "has copies of records of " + origin));
    }

    /** Asserts that each way is refused because of a Deny on the stream itself. */
    void assertDenied(String stream) {
        assertThat(attempts(stream))
                .allSatisfy(
                        (way, outcome) -> assertThat(outcome).as(way).containsAnyOf(KAFKA_REFUSAL, "explicit deny"));
    }

    /** Returns whether one call shows records, which is quicker than trying all. */
    boolean reads(String stream) {
        return (stream.startsWith(Queues.OWN_STREAM_PREFIX) ? peek(queueOf(stream)) : fetch(stream)).equals(SERVED);
    }

    private Map<String, String> attempts(String stream) {
        // The server knows the latest Denies and origins once it knows a later change.
        cluster.key(name());
        return stream.startsWith(Queues.OWN_STREAM_PREFIX) ? onQueue(queueOf(stream)) : onStream(stream);
    }

    private Map<String, String> onStream(String stream) {
        String iterator = owner.call(
                        StreamServiceGrpc.getGetShardIteratorMethod(),
                        GetShardIteratorRequest.newBuilder()
                                .setStreamName(stream)
                                .setShardId(Scene.SHARD)
                                .setStart(Scene.OLDEST)
                                .build())
                .getShardIterator();
        String queue = name();
        cluster.client()
                .queues()
                .createOverStream(queue, stream, StartPosition.trimHorizon(), QueueSettings.defaults());
        Map<String, String> outcomes = new LinkedHashMap<>();
        outcomes.put(
                "gRPC",
                attempt(
                        StreamServiceGrpc.getGetRecordsMethod(),
                        GetRecordsRequest.newBuilder()
                                .setShardIterator(iterator)
                                .setMaxBlockVersion(Integer.MAX_VALUE)
                                .build()));
        outcomes.put(
                "a subscription",
                attempt(
                        StreamServiceGrpc.getSubscribeMethod(),
                        SubscribeRequest.newBuilder()
                                .setStreamName(stream)
                                .setShardId(Scene.SHARD)
                                .setStart(Scene.OLDEST)
                                .setMaxBlockVersion(Integer.MAX_VALUE)
                                .build()));
        outcomes.put("a fetch", fetch(stream));
        outcomes.put(
                "Kinesis",
                outcome(user.aws(
                        "kinesis", "Kinesis_20131202.GetRecords", "{\"ShardIterator\": \"" + iterator + "\"}")));
        outcomes.put("Kafka", kafka(stream));
        outcomes.put("a share group", share(stream));
        outcomes.put("the console", search(stream));
        outcomes.put("a queue over it", peek(queue));
        outcomes.put(
                "a function",
                function(FunctionSpec.newBuilder().setStreamName(stream).setStart(Scene.OLDEST)));
        outcomes.put("a delivery", delivery(stream));
        cluster.client().queues().deleteQueue(queue);
        return outcomes;
    }

    private Map<String, String> onQueue(String queue) {
        String url = cluster.gateway(0) + "/" + cluster.config(0).gateway().accountId() + "/" + queue;
        Map<String, String> outcomes = new LinkedHashMap<>();
        outcomes.put("peeking", peek(queue));
        outcomes.put(
                "the console",
                outcome(user.post("call/QueueService/PeekMessages", "{\"queueName\": \"" + queue + "\"}")));
        outcomes.put(
                "gRPC",
                attempt(
                        QueueServiceGrpc.getReceiveMessagesMethod(),
                        ReceiveMessagesRequest.newBuilder()
                                .setQueueName(queue)
                                .setMaxMessages(1)
                                .setVisibilityTimeoutSeconds(0)
                                .build()));
        outcomes.put(
                "SQS",
                outcome(user.aws(
                        "sqs",
                        "AmazonSQS.ReceiveMessage",
                        "{\"QueueUrl\": \"" + url + "\", \"VisibilityTimeout\": 0}")));
        outcomes.put("a function", function(FunctionSpec.newBuilder().setQueueName(queue)));
        return outcomes;
    }

    /** The page succeeds with the problems of its shards. */
    private String search(String stream) {
        String page = user.post(
                        "search", "{\"stream\": \"" + stream + "\", \"from\": \"oldest\", \"direction\": \"forward\"}")
                .body();
        return page.contains("\"records\":[{") ? SERVED : page;
    }

    private String fetch(String stream) {
        long uid = owner.call(
                        MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                        DescribeLayoutRequest.newBuilder().setStreamName(stream).build())
                .getStreamUid();
        return attempt(
                PartitionServiceGrpc.getFetchBatchesMethod(),
                FetchBatchesRequest.newBuilder()
                        .setMaxBytes(1 << 20)
                        .addPartitions(PartitionFetch.newBuilder()
                                .setStreamName(stream)
                                .setStreamUid(uid)
                                .setMaxBytes(1 << 20))
                        .build());
    }

    private String peek(String queue) {
        return attempt(
                QueueServiceGrpc.getPeekMessagesMethod(),
                PeekMessagesRequest.newBuilder()
                        .setQueueName(queue)
                        .setMaxMessages(1)
                        .build());
    }

    private String function(FunctionSpec.Builder spec) {
        String name = name();
        String outcome = attempt(
                FunctionServiceGrpc.getCreateFunctionMethod(),
                CreateFunctionRequest.newBuilder()
                        .setName(name)
                        .setSpec(spec.setUrl(HANDLER))
                        .setPaused(true)
                        .build());
        owner.find(
                FunctionServiceGrpc.getDeleteFunctionMethod(),
                FunctionRequest.newBuilder().setName(name).build());
        return outcome;
    }

    /** The bucket does not exist, so nothing is delivered. */
    private String delivery(String stream) {
        String name = name();
        String outcome =
                OutputRoutes.creates(user, name, OutputRoutes.delivery(stream).setObject(OutputRoutes.folder(name, "")))
                        ? SERVED
                        : user.lastRefusal();
        owner.find(
                DeliveryServiceGrpc.getDeleteDeliveryMethod(),
                DeleteDeliveryRequest.newBuilder().setName(name).setForce(true).build());
        return outcome;
    }

    private String kafka(String topic) {
        try (KafkaConsumer<String, String> consumer =
                cluster.kafka().consumer(login(key.key().id(), key.secret()))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            return polled(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
        }
    }

    private String share(String topic) {
        String group = name();
        owner.call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                ConfigureKafkaGroupRequest.newBuilder()
                        .setGroupName(group)
                        .putSet("share.auto.offset.reset", "earliest")
                        .putSet("share.heartbeat.interval.ms", "100")
                        .build());
        try (KafkaShareConsumer<String, String> member = cluster.kafka()
                .shareConsumer(group, List.of(topic), login(key.key().id(), key.secret()))) {
            return polled(() -> !member.poll(Duration.ofMillis(100)).isEmpty());
        }
    }

    /** Returns the settings of a Kafka consumer with an access key. */
    static Map<String, String> login(String id, String secret) {
        return Map.of(
                "fetch.max.wait.ms", "50",
                "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", "PLAIN",
                "sasl.jaas.config",
                        "%s required username=\"%s\" password=\"%s\";"
                                .formatted(PlainLoginModule.class.getName(), id, secret));
    }

    private static String polled(BooleanSupplier hasRecords) {
        AtomicReference<String> outcome = new AtomicReference<>(SERVED);
        Await.until("records or a refusal", () -> {
            try {
                return hasRecords.getAsBoolean();
            } catch (TopicAuthorizationException refused) {
                outcome.set(KAFKA_REFUSAL);
                return true;
            }
        });
        return outcome.get();
    }

    private <Q, A extends Message> String attempt(MethodDescriptor<Q, A> method, Q request) {
        return user.attempt(method, request).isPresent() ? SERVED : user.lastRefusal();
    }

    private static String outcome(HttpResponse<String> response) {
        return response.statusCode() == 200 ? SERVED : response.body();
    }

    private static String queueOf(String stream) {
        return stream.substring(Queues.OWN_STREAM_PREFIX.length());
    }

    private static String name() {
        return "attempt-" + NUMBERS.incrementAndGet();
    }

    @Override
    public void close() {
        user.close();
    }
}
