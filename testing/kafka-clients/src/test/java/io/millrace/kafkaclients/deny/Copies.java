package io.millrace.kafkaclients.deny;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.millrace.cli.Commands;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.FailurePolicy;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.Rejoin;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;

/** Makes each kind of copy in a secured cluster, as its operator. A method returns once the copy has a record of the source. */
record Copies(TestCluster cluster, TestHandlers handlers, Path directory) {

    /** Creates a stream with one record, and with the tag that {@link Deny#BY_TAG} tests. */
    void source(String stream, String tag, String text) {
        cluster.streams().createTopic(stream, 1);
        cluster.client().admin().tagStream(stream, Map.of(Deny.TAG, tag));
        cluster.streams().put(stream, text, text);
    }

    void failureStream(String source, String copy) {
        cluster.streams().createTopic(copy, 1);
        fail(source, copy, FailureDestination.newBuilder().setStreamName(copy), () -> hasRecords(copy));
    }

    void failureQueue(String source, String queue) {
        cluster.client().queues().create(queue, QueueSettings.defaults());
        fail(source, queue, FailureDestination.newBuilder().setQueueName(queue), () -> hasMessages(queue));
    }

    /** The function is deleted afterward. */
    private void fail(String source, String name, FailureDestination.Builder destination, BooleanSupplier hasArrived) {
        call(
                FunctionServiceGrpc.getCreateFunctionMethod(),
                CreateFunctionRequest.newBuilder()
                        .setName(name)
                        .setSpec(FunctionSpec.newBuilder()
                                .setStreamName(source)
                                .setStart(Scene.OLDEST)
                                .setUrl(handlers.serve(name, (event, attempt) -> TestHandlers.Reply.ERROR))
                                .setMaxRetries(0)
                                .setOnFailure(destination))
                        .build());
        Await.until("a failure record", hasArrived);
        FunctionRequest function = FunctionRequest.newBuilder().setName(name).build();
        call(FunctionServiceGrpc.getDeleteFunctionMethod(), function);
        Await.until(
                "the function is gone",
                () -> ClusterCalls.of(cluster.client())
                        .find(FunctionServiceGrpc.getDescribeFunctionMethod(), function)
                        .isEmpty());
    }

    /** The worker has only the built-in policies for consumers and producers. */
    void groupDeadLetters(String source, String copy) {
        cluster.streams().createTopic(copy, 1);
        try (MillraceClient worker = client(cluster.key("worker-" + copy, "Consumer", "Producer"));
                ConsumerGroup group = worker.consumerGroup(copy).stream(source)
                        .onFailure(FailurePolicy.park(copy).withAttempts(1))
                        .start(record -> {
                            throw new IllegalArgumentException("malformed");
                        })) {
            Await.until(
                    "a dead letter",
                    () -> hasRecords(copy),
                    () -> group.problems().toString());
        }
    }

    void shareDeadLetters(String source, String copy) {
        cluster.streams().createTopic(copy, 1, Map.of(TopicConfigs.DEAD_LETTERS_ENABLE, "true"));
        call(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                ConfigureKafkaGroupRequest.newBuilder()
                        .setGroupName(copy)
                        .putSet(GroupConfigs.DEAD_LETTER_TOPIC, copy)
                        .putSet("share.auto.offset.reset", "earliest")
                        .putSet("share.heartbeat.interval.ms", "100")
                        .build());
        Map<String, String> settings =
                new HashMap<>(EveryProtocol.login(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET));
        settings.put("share.acknowledgement.mode", "explicit");
        try (KafkaShareConsumer<String, String> member =
                cluster.kafka().shareConsumer(copy, List.of(source), settings)) {
            Await.until("a dead letter", () -> {
                member.poll(Duration.ofMillis(100))
                        .forEach(record -> member.acknowledge(record, AcknowledgeType.REJECT));
                member.commitSync();
                return hasRecords(copy);
            });
        }
    }

    /** Gives a standalone queue a dead-letter queue, and lets its messages move there. */
    void queueDeadLetters(String queue, String copy) {
        QueueClient queues = cluster.client().queues();
        queues.create(copy, QueueSettings.defaults());
        queues.update(queue, QueueSettings.defaults().withMaxReceiveCount(1).withDeadLetterQueue(copy));
        Await.until("a dead letter", () -> {
            queues.receive(queue, ReceiveOptions.upTo(1).withVisibilityTimeout(Duration.ZERO));
            return hasMessages(copy);
        });
    }

    /** Moves the messages of a dead-letter queue to a new queue. */
    void redrive(String queue, String copy) {
        cluster.client().queues().create(copy, QueueSettings.defaults());
        cluster.client().queues().startMove(queue, copy, 0);
        Await.until("a moved message", () -> hasMessages(copy));
    }

    /** Returns the place of a new backup. */
    String backUp(String name) throws IOException {
        String place = directory.resolve(name).toString();
        assertThat(Commands.run("cluster", "backup", "--config", settings(), "--to", place))
                .startsWith("0");
        return place;
    }

    void restore(String place, String source, String copy) throws IOException {
        assertThat(millrace(
                        "stream",
                        "restore",
                        source,
                        "--from",
                        place,
                        "--as",
                        copy,
                        "--config",
                        settings(),
                        "--scratch",
                        directory.resolve("scratch").toString()))
                .startsWith("0");
    }

    /** Returns the mirror of one stream into this cluster. */
    Mirror mirror(MillraceClient source, String stream) {
        return new Mirror(
                ClusterCalls.of(source),
                ClusterCalls.of(cluster.client()),
                new Mirror.Settings(
                        new MirrorName(stream), stream::equals, any -> false, "", Map.of(), false, Duration.ZERO),
                new Mirror.Context(cluster.environment().time(), Runnable::run, Runnable::run, notice -> {}));
    }

    /** Promotes the copy in a standby by force while this cluster has a later record, and returns the stream that saves it. */
    String diverged(String source, Copies standby, String text) {
        assertThat(new MirrorRun(standby.mirror(cluster.client(), source))
                        .catchUp()
                        .problems())
                .isEmpty();
        cluster.streams().put(source, text, text);
        assertThat(standby.millrace("mirror", "promote", source, "--force")).startsWith("0");
        return new Rejoin(mirror(standby.cluster.client(), source))
                .run()
                .getOrDefault(source, Optional.empty())
                .orElseThrow();
    }

    String millrace(String... arguments) {
        return Commands.millrace(
                cluster,
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--access-key", TestCluster.OPERATOR + ":" + TestCluster.OPERATOR_SECRET))
                        .toArray(String[]::new));
    }

    MillraceClient client(NewAccessKey key) {
        return MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .accessKey(key.key().id(), key.secret())
                .build();
    }

    <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        return ClusterCalls.of(cluster.client()).call(method, request);
    }

    private String settings() throws IOException {
        return cluster.serverSettings(directory.resolve("server.yaml"), 1, directory);
    }

    private boolean hasRecords(String stream) {
        return !cluster.streams().read(stream).isEmpty();
    }

    private boolean hasMessages(String queue) {
        return !cluster.client().queues().peek(queue, ReceiveOptions.upTo(1)).isEmpty();
    }
}
