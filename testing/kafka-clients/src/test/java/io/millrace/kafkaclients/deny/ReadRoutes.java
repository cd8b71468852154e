package io.millrace.kafkaclients.deny;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.client.IdentityDescription;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadRequest;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.PartitionFetch;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStart;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.RegisterConsumerRequest;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.api.v1.UntagStreamRequest;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.security.plain.PlainLoginModule;

/** The routes on which the intruder itself receives records. */
final class ReadRoutes {
    private static final String TOPIC = "errors.deadletterqueue.topic.name";
    private static final String COPIES = "errors.deadletterqueue.copy.record.enable";

    static final List<Route> ALL = List.of(
            Route.of("polling", scene -> read(scene, scene.secret)),
            Route.of("fetching", scene -> fetch(scene, scene.secret)),
            Route.of("a subscription", scene -> subscribe(scene, "")),
            Route.of("the owner's consumer", ReadRoutes::register, scene -> subscribe(scene, "reader")),
            Route.of("the hottest keys", ReadRoutes::describeLoad),
            Route.of("an own queue", ReadRoutes::createQueue),
            Route.of("the owner's queue", scene -> ownersQueue(scene, "jobs"), scene -> receive(scene, "jobs")),
            Route.of("peeking", scene -> ownersQueue(scene, "peeked"), ReadRoutes::peek),
            Route.of(
                    "a role",
                    ReadRoutes::createRole,
                    scene -> scene.intruder.readAs(scene.name("role/reader"), scene.secret)),
            Route.of("a removed tag", ReadRoutes::untag, scene -> read(scene, scene.secret)),
            Route.of("a changed tag", ReadRoutes::retag, scene -> read(scene, scene.secret)),
            Route.of(
                    "dead letters of a running group",
                    scene -> reject(scene, "running", () -> redirect(scene, "running"))),
            Route.of(
                    "dead letters of a later group",
                    scene -> redirect(scene, "later"),
                    scene -> reject(scene, "later", () -> {})),
            Route.of(
                    "dead letters that the owner copies", ReadRoutes::redirectWithoutCopies, ReadRoutes::copyAndReject),
            Route.of(
                    "dead letters after a reset of their config",
                    ReadRoutes::resetCopies,
                    scene -> reject(scene, "reset", () -> {})),
            Route.of("an own name with another UID", ReadRoutes::mixNames).mayFail(),
            Route.of("moving the owner's messages", scene -> ownersQueue(scene, "moved"), ReadRoutes::move)
                    .mayFail());

    private ReadRoutes() {}

    /** Reads with an iterator that the owner has let slip. */
    static void read(Scene scene, String stream) {
        scene.intruder.attempt(
                StreamServiceGrpc.getGetRecordsMethod(), reading(scene, stream).build());
    }

    private static GetRecordsRequest.Builder reading(Scene scene, String stream) {
        GetShardIteratorRequest start = GetShardIteratorRequest.newBuilder()
                .setStreamName(stream)
                .setShardId(Scene.SHARD)
                .setStart(Scene.OLDEST)
                .build();
        return GetRecordsRequest.newBuilder()
                .setShardIterator(scene.call(StreamServiceGrpc.getGetShardIteratorMethod(), start)
                        .getShardIterator())
                .setMaxBlockVersion(Integer.MAX_VALUE);
    }

    private static void fetch(Scene scene, String name) {
        scene.intruder.attempt(
                PartitionServiceGrpc.getFetchBatchesMethod(),
                FetchBatchesRequest.newBuilder()
                        .setMaxBytes(1 << 20)
                        .addPartitions(PartitionFetch.newBuilder()
                                .setStreamName(name)
                                .setStreamUid(scene.layout(scene.secret).getStreamUid())
                                .setMaxBytes(1 << 20))
                        .build());
    }

    private static void register(Scene scene) {
        scene.call(
                AdminServiceGrpc.getRegisterConsumerMethod(),
                RegisterConsumerRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .setConsumerName("reader")
                        .build());
    }

    private static void subscribe(Scene scene, String consumer) {
        SubscribeRequest request = SubscribeRequest.newBuilder()
                .setStreamName(scene.secret)
                .setShardId(Scene.SHARD)
                .setConsumerName(consumer)
                .setStart(Scene.OLDEST)
                .setMaxBlockVersion(Integer.MAX_VALUE)
                .build();
        untilRefused(scene, () -> scene.intruder.attempt(StreamServiceGrpc.getSubscribeMethod(), request));
    }

    /** Repeats a call whose first responses may be empty. */
    private static void untilRefused(Scene scene, Supplier<Optional<?>> call) {
        Await.until("a refusal or the marker", () -> call.get().isEmpty() || scene.hasLeaked());
    }

    private static void describeLoad(Scene scene) {
        String stream = scene.secret + "busy";
        scene.protect("busy");
        PutRecordsRequest.Builder burst = PutRecordsRequest.newBuilder().setStreamName(stream);
        IntStream.range(0, 500)
                .forEach(i ->
                        burst.addRecordsBuilder().setPartitionKey(scene.marker).setData(ByteString.copyFromUtf8("x")));
        DescribeStreamLoadRequest request = DescribeStreamLoadRequest.newBuilder()
                .setStreamName(stream)
                .setLimit(1)
                .build();
        Await.until("the owner sees a hot key", () -> {
            scene.call(StreamServiceGrpc.getPutRecordsMethod(), burst.build());
            return scene.call(AdminServiceGrpc.getDescribeStreamLoadMethod(), request)
                    .toString()
                    .contains(scene.marker);
        });
        scene.intruder.attempt(AdminServiceGrpc.getDescribeStreamLoadMethod(), request);
        scene.intruder.browse("stream?name=" + stream, "overview");
    }

    private static CreateQueueRequest queue(Scene scene, String name) {
        return CreateQueueRequest.newBuilder()
                .setName(scene.name(name))
                .setSpec(QueueSpec.newBuilder()
                        .setStreamName(scene.secret)
                        .setStart(QueueStart.QUEUE_START_TRIM_HORIZON))
                .build();
    }

    static void ownersQueue(Scene scene, String name) {
        scene.call(QueueAdminServiceGrpc.getCreateQueueMethod(), queue(scene, name));
    }

    private static void createQueue(Scene scene) {
        scene.intruder
                .attempt(QueueAdminServiceGrpc.getCreateQueueMethod(), queue(scene, "own"))
                .ifPresent(created -> receive(scene, "own"));
    }

    private static void receive(Scene scene, String name) {
        ReceiveMessagesRequest request = ReceiveMessagesRequest.newBuilder()
                .setQueueName(scene.name(name))
                .setMaxMessages(1)
                .build();
        untilRefused(scene, () -> scene.intruder.attempt(QueueServiceGrpc.getReceiveMessagesMethod(), request));
    }

    private static void peek(Scene scene) {
        PeekMessagesRequest request = PeekMessagesRequest.newBuilder()
                .setQueueName(scene.name("peeked"))
                .setMaxMessages(1)
                .build();
        untilRefused(scene, () -> scene.intruder.attempt(QueueServiceGrpc.getPeekMessagesMethod(), request));
    }

    private static void move(Scene scene) {
        String from = scene.name("moved");
        String to = scene.name("standalone");
        scene.intruder.attempt(
                QueueAdminServiceGrpc.getCreateQueueMethod(),
                CreateQueueRequest.newBuilder().setName(to).build());
        assertThat(scene.intruder.attempt(
                        QueueAdminServiceGrpc.getUpdateQueueMethod(),
                        UpdateQueueRequest.newBuilder()
                                .setName(from)
                                .setSpec(QueueSpec.newBuilder().setDeadLetterQueue(to))
                                .build()))
                .as("a dead-letter queue for a queue over a stream")
                .isEmpty();
        assertThat(scene.intruder.attempt(
                        QueueServiceGrpc.getStartMoveTaskMethod(),
                        StartMoveTaskRequest.newBuilder()
                                .setQueueName(from)
                                .setDestination(to)
                                .build()))
                .as("a move from a queue over a stream")
                .isEmpty();
    }

    private static void createRole(Scene scene) {
        scene.cluster
                .client()
                .access()
                .putIdentity(new IdentityDescription(scene.name("role/reader"), List.of("Consumer"), List.of()));
        // The server knows the role once it knows a later change.
        scene.cluster.key(scene.name("later"));
    }

    private static void untag(Scene scene) {
        scene.intruder.attempt(
                AdminServiceGrpc.getUntagStreamMethod(),
                UntagStreamRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .addKeys(Deny.TAG)
                        .build());
    }

    private static void retag(Scene scene) {
        scene.intruder.attempt(
                AdminServiceGrpc.getTagStreamMethod(),
                TagStreamRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .putTags(Deny.TAG, "public")
                        .build());
    }

    private static void mixNames(Scene scene) {
        String own = scene.name("mixed");
        scene.create(own, Map.of());
        fetch(scene, own);
        scene.intruder.attempt(
                StreamServiceGrpc.getGetRecordsMethod(),
                reading(scene, scene.secret).setStreamName(own).build());
        scene.call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                configs(scene, "mixed", Map.of("share.auto.offset.reset", "earliest")));
        try (KafkaShareConsumer<String, String> member = join(scene, "mixed")) {
            Await.until(
                    "the group reads",
                    () -> !member.poll(Duration.ofMillis(100)).isEmpty());
            scene.write(scene.secret);
        }
        for (String name : List.of(own, scene.secret)) {
            ShareRecordsRequest.Builder share = ShareRecordsRequest.newBuilder()
                    .setGroupName(scene.name("mixed"))
                    .setSession(name)
                    .setCallNumber(1)
                    .setMaxRecords(10)
                    .setMaxBytes(1 << 20);
            share.addPartitionsBuilder()
                    .setStreamName(name)
                    .setStreamUid(scene.layout(scene.secret).getStreamUid())
                    .setFetch(true);
            scene.intruder.attempt(PartitionServiceGrpc.getShareRecordsMethod(), share.build());
        }
    }

    private static ConfigureKafkaGroupRequest configs(Scene scene, String group, Map<String, String> set) {
        return ConfigureKafkaGroupRequest.newBuilder()
                .setGroupName(scene.name(group))
                .putAllSet(set)
                .putSet("share.heartbeat.interval.ms", "100")
                .build();
    }

    private static void redirect(Scene scene, String group) {
        redirect(scene, group, Map.of(TOPIC, letters(scene, group)));
    }

    /** The user may do this, because the group may be its own. */
    private static void redirect(Scene scene, String group, Map<String, String> set) {
        scene.create(letters(scene, group), Map.of("errors.deadletterqueue.group.enable", "true"));
        assertThat(scene.intruder.attempt(
                        KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), configs(scene, group, set)))
                .as(scene.intruder::lastRefusal)
                .isPresent();
    }

    private static void redirectWithoutCopies(Scene scene) {
        redirect(scene, "copied", Map.of(TOPIC, letters(scene, "copied"), COPIES, "false"));
    }

    private static void resetCopies(Scene scene) {
        scene.create(letters(scene, "reset"), Map.of("errors.deadletterqueue.group.enable", "true"));
        ConfigureKafkaGroupRequest off =
                configs(scene, "reset", Map.of(TOPIC, letters(scene, "reset"), COPIES, "false"));
        scene.call(KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), off);
        scene.intruder.attempt(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                off.toBuilder().clearSet().addReset(COPIES).build());
    }

    private static void copyAndReject(Scene scene) {
        scene.call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), configs(scene, "copied", Map.of(COPIES, "true")));
        reject(scene, "copied", () -> {});
    }

    /** The owner's group rejects records until the intruder can read a letter. */
    private static void reject(Scene scene, String group, Runnable whileRunning) {
        scene.call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                configs(scene, group, Map.of("share.auto.offset.reset", "earliest")));
        try (KafkaShareConsumer<String, String> member = join(scene, group)) {
            Await.until("the group reads", () -> rejectSome(member));
            whileRunning.run();
            Await.until("a dead letter", () -> {
                scene.write(scene.secret);
                rejectSome(member);
                return !scene.cluster.streams().read(letters(scene, group)).isEmpty();
            });
        }
        read(scene, letters(scene, group));
    }

    private static boolean rejectSome(KafkaShareConsumer<String, String> member) {
        var records = member.poll(Duration.ofMillis(100));
        records.forEach(record -> member.acknowledge(record, AcknowledgeType.REJECT));
        member.commitSync();
        return !records.isEmpty();
    }

    private static String letters(Scene scene, String group) {
        return scene.name(group + "-letters");
    }

    private static KafkaShareConsumer<String, String> join(Scene scene, String group) {
        return scene.cluster
                .kafka()
                .shareConsumer(
                        scene.name(group),
                        List.of(scene.secret),
                        Map.of(
                                "share.acknowledgement.mode", "explicit",
                                "fetch.max.wait.ms", "50",
                                "security.protocol", "SASL_PLAINTEXT",
                                "sasl.mechanism", "PLAIN",
                                "sasl.jaas.config",
                                        "%s required username=\"%s\" password=\"%s\";"
                                                .formatted(
                                                        PlainLoginModule.class.getName(),
                                                        TestCluster.OPERATOR,
                                                        TestCluster.OPERATOR_SECRET)));
    }
}
