package io.millrace.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.Client;
import io.millrace.kafka.api.Listings;
import io.millrace.kafka.api.LocalNode;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.Broker;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.storage.v1.StreamStage;
import io.millrace.proto.storage.v1.StreamState;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TopicDirectoryTest {

    private static final int TERM = 7;
    private static final ByteString ID = ByteString.copyFrom(new byte[16]);

    private record Call(DescribeTopicsRequest request, Consumer<DescribeTopicsResponse> respond) {}

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final Queue<Call> calls = new ArrayDeque<>();
    private final Queue<Runnable> listingThread = new ArrayDeque<>();
    private final MetadataHandler metadata = new MetadataHandler(new TopicDirectory(
            new Listings(listingThread::add, environment.time(), new Pressures(environment.time()))));
    private final CompletableFuture<Boolean> imageArrives = new CompletableFuture<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private int permissionChecks;

    @Test
    void waitingRequestsShareACallThatBeginsAfterThem() {
        create("a");
        imageArrives.complete(true);
        CompletableFuture<MetadataResponseData> first = all(context());
        List<CompletableFuture<MetadataResponseData>> later =
                IntStream.range(0, 100).mapToObj(i -> all(context())).toList();

        respondWithGroups();
        assertThat(first).isDone();
        assertThat(later).noneMatch(CompletableFuture::isDone);
        respondWithGroups();

        assertThat(calls).isEmpty();
        assertThat(later).allSatisfy(response -> {
            var partition =
                    response.getNow(null).topics().find("a").partitions().getFirst();
            assertThat(List.of(partition.leaderId(), partition.leaderEpoch())).containsExactly(2, TERM);
            assertThat(partition.isrNodes()).containsExactly(2, 3);
        });
    }

    @Test
    void aResponseWaitsForTheControllersVersion() {
        CompletableFuture<MetadataResponseData> response = all(context());
        respondWithGroups();
        create("new");
        create("secret");
        imageArrives.complete(true);

        assertThat(names(response)).containsExactly("new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theControllerDescribesTheTopicsIfItIsOldOrItsVersionDoesNotArrive(boolean old) {
        create("deleted");
        CompletableFuture<MetadataResponseData> response = all(context());
        if (old) {
            calls.remove().respond().accept(DescribeTopicsResponse.getDefaultInstance());
        } else {
            respondWithGroups();
            imageArrives.complete(false);
        }

        assertThat(calls.element().request().getAll()).isTrue();
        calls.remove()
                .respond()
                .accept(DescribeTopicsResponse.newBuilder()
                        .addTopics(
                                Topic.newBuilder().setName("new").setReady(true).setId(ID))
                        .addTopics(Topic.newBuilder()
                                .setName("secret")
                                .setReady(true)
                                .setId(ID))
                        .build());
        assertThat(names(response)).containsExactly("new");
    }

    @Test
    void theImageAloneRespondsIfTheSharedCallHangs() {
        CompletableFuture<MetadataResponseData> response = all(context());
        environment.runFor(Duration.ofSeconds(3));

        assertThat(response).isCompleted();
    }

    @Test
    void largeResponsesTakeTurnsAndAreNotBuiltForClosedConnections() {
        IntStream.range(0, 300).forEach(i -> create("t" + i));
        imageArrives.complete(true);
        RequestContext gone = context();
        CompletableFuture<MetadataResponseData> dropped = all(gone);
        respondWithGroups();
        CompletableFuture<MetadataResponseData> large = all(context());
        CompletableFuture<MetadataResponseData> small = metadata.describeNames(context(), List.of("t1"), false);
        respondWithGroups();
        respondWithGroups();
        assertThat(names(small)).containsExactly("t1");
        assertThat(listingThread).hasSize(1);

        gone.cancel();
        listingThread.remove().run();
        assertThat(dropped).isCompletedExceptionally();
        listingThread.remove().run();
        assertThat(names(large)).hasSize(300);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPageCostsWhatItHoldsAndAllPagesHaveEachTopicOnce(boolean byName) {
        List<String> topics = IntStream.range(100, 200).mapToObj(i -> "t" + i).toList();
        topics.forEach(this::create);
        imageArrives.complete(true);
        var request = new DescribeTopicPartitionsRequestData().setResponsePartitionLimit(10);
        if (byName) {
            topics.forEach(
                    name -> request.topics().add(new DescribeTopicPartitionsRequestData.TopicRequest().setName(name)));
        }
        List<String> seen = new ArrayList<>();
        for (int pages = 1; pages <= 10; pages++) {
            permissionChecks = 0;
            var response = new TopicPages(metadata).handle(context(), request);
            respondWithGroups();
            DescribeTopicPartitionsResponseData page = response.getNow(null);
            page.topics().forEach(topic -> seen.add(topic.name()));
            assertThat(permissionChecks).isLessThan(50);
            assertThat(page.nextCursor() == null).isEqualTo(pages == 10);
            if (pages < 10) {
                request.setCursor(new DescribeTopicPartitionsRequestData.Cursor()
                        .setTopicName(page.nextCursor().topicName()));
            }
        }
        assertThat(seen).isEqualTo(topics);
    }

    private CompletableFuture<MetadataResponseData> all(RequestContext context) {
        return metadata.describeAll(context, "", Integer.MAX_VALUE);
    }

    private static List<String> names(CompletableFuture<MetadataResponseData> response) {
        assertThat(response).isCompleted();
        return response.join().topics().stream()
                .map(MetadataResponseTopic::name)
                .toList();
    }

    private void create(String name) {
        long uid = image.streams().size() + 1L;
        HashKeyRange keys = new HashKeyRange(HashKey.MIN, HashKey.MAX);
        image = MetadataDelta.next(
                image,
                uid,
                List.of(
                        MetadataRecords.stream(StreamState.newBuilder()
                                .setUid(uid)
                                .setName(name)
                                .setStage(StreamStage.STREAM_STAGE_ACTIVE)),
                        MetadataRecords.shard(
                                uid,
                                new ShardInfo(1000 + uid, new ShardId(0), keys, new GroupId(1), 1, List.of(), 0, -1))));
    }

    private void respondWithGroups() {
        DescribeTopicsResponse.Builder response = DescribeTopicsResponse.newBuilder();
        response.getBrokersBuilder().addBrokers(Broker.newBuilder().setId(2).putAddresses("default", "host:9092"));
        response.getReplicaGroupsBuilder()
                .addGroupsBuilder()
                .setNumber(1)
                .setTerm(TERM)
                .getReplicasBuilder()
                .setLeaderId(2)
                .addAllInSyncIds(List.of(2, 3));
        assertThat(calls.element().request().getAll()).isFalse();
        calls.remove().respond().accept(response.build());
    }

    private RequestContext context() {
        Executor direct = Runnable::run;
        Client client = fake(Client.class, method -> switch (method) {
            case "executor" -> direct;
            case "listener" -> "default";
            default -> Callers.ANONYMOUS;
        });
        LocalNode node = fake(LocalNode.class, method -> method.equals("awaitImage") ? imageArrives : true);
        Backend backend = new Backend(
                new NodeId("n1"),
                new Controller(),
                (caller, method, request) -> !(request instanceof DescribeTopicsRequest query) || mayDescribe(query),
                () -> image,
                environment,
                new CollectorRegistry(),
                0,
                node);
        return new RequestContext(backend, client, (short) 12, "");
    }

    private boolean mayDescribe(DescribeTopicsRequest query) {
        permissionChecks++;
        return !query.getNamesList().contains("secret");
    }

    private static <T> T fake(Class<T> type, Function<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> results.apply(method.getName())));
    }

    private final class Controller extends Channel {

        @Override
        public String authority() {
            return "controller";
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            CompletableFuture<DescribeTopicsResponse> answer = new CompletableFuture<>();
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    var unused = answer.thenAccept(response -> {
                        listener.onMessage(
                                method.parseResponse(response.toByteString().newInput()));
                        listener.onClose(Status.OK, new Metadata());
                    });
                }

                @Override
                public void sendMessage(Q message) {
                    calls.add(new Call((DescribeTopicsRequest) message, answer::complete));
                }

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(String message, Throwable cause) {}

                @Override
                public void halfClose() {}
            };
        }
    }
}
