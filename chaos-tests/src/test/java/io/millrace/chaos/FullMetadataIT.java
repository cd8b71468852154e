package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.millrace.common.file.DurableFiles;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.memory.FullMetadata;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.local.LocalServer;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Real servers whose metadata has reached many limits at once take snapshots, fail over and restart. Creating two million objects
 * through the API would take hours, so they are added to the snapshots while the servers are stopped.
 */
class FullMetadataIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String TOPIC = "topic-0";

    private ClusterUnderTest cluster;
    private ManagedChannel channel;
    private long offset;

    @AfterEach
    void stop() {
        channel.shutdownNow();
        cluster.close();
    }

    @Test
    void storedMetadataAboveTheLimitOpensAndStopsGrowing() throws IOException {
        start(builder("512m").setting("limits.metadata-memory", "8MiB"), 1, 500, 0.01);
        survive();
        assertThat(commit("new", 1).getError().getMessage()).contains("allows 8 MiB", "remove that setting");
    }

    @Test
    @Tag("long")
    void allLimitsFitTheHeapOfTheChart() throws IOException {
        start(builder("4g"), 10, 1000, 1);
        survive();
        assertThat(cluster.probe(0).status().getImbalancesList()).noneMatch(text -> text.contains("metadata-memory"));
    }

    @Test
    @Tag("long")
    void theHeapOfTheLauncherIsFilledUntilTheServersNameALargerOne() throws IOException {
        start(builder("1g"), 3, 1000, 0.25);
        AtomicInteger groups = new AtomicInteger();
        Await.until(
                "growth is rejected", TIMEOUT, () -> isRejected("random-" + groups.incrementAndGet()), cluster::logs);
        System.out.println("Rejected after " + groups + " further groups of 1,000 offsets: "
                + commit("new", 1).getError());
        survive();
    }

    private boolean isRejected(String group) {
        try {
            return commit(group, 1000).getError().getMessage().contains("a heap of at least 2 GiB");
        } catch (StatusRuntimeException notNow) {
            return false;
        }
    }

    private static LocalClusterBuilder builder(String heap) {
        return ServerProcesses.builder("full-metadata-" + heap)
                .servers(ClusterUnderTest.SERVERS)
                .classPath(System.getProperty("java.class.path"))
                .profile("unlimited")
                .jvmOptions("-Xmx" + heap)
                .setting("cluster.secret", ClusterUnderTest.SECRET);
    }

    private void start(LocalClusterBuilder builder, int topics, int shards, double share) throws IOException {
        cluster = ClusterUnderTest.of(builder.start());
        channel = Grpc.newChannelBuilder(cluster.endpoints().get(0), InsecureChannelCredentials.create())
                .build();
        IntStream.range(0, topics).forEach(i -> cluster.createStream("topic-" + i, shards));
        cluster.awaitHealthy();
        servers().forEach(LocalServer::stop);
        enlarge(share);
        startAll();
    }

    /** The idle cluster has appended only entries that change nothing, so each server gets the same state at its own position. */
    private void enlarge(double share) throws IOException {
        List<MetadataSnapshot> stored = new ArrayList<>();
        for (LocalServer server : servers()) {
            stored.add(MetadataSnapshot.decode(Files.readAllBytes(snapshot(server))));
        }
        MetadataSnapshot state = Collections.max(
                stored, Comparator.comparingLong(it -> it.position().index()));
        FullMetadata full = new FullMetadata(
                state, TOPIC, state.image().stream(TOPIC).orElseThrow().createdMillis(), share);
        for (FullMetadata.Kind kind : FullMetadata.Kind.values()) {
            state = full.add(kind);
        }
        for (int i = 0; i < stored.size(); i++) {
            MetadataSnapshot own = new MetadataSnapshot(
                    state.image(),
                    state.coordination(),
                    state.registry(),
                    stored.get(i).position());
            DurableFiles.replace(snapshot(cluster.server(i)), own::writeTo);
        }
    }

    private void survive() throws IOException {
        commitAgain();
        LocalServer leader = cluster.server(cluster.leadingController());
        long position = Files.getLastModifiedTime(snapshot(leader)).toMillis();
        leader.kill();
        commitAgain();
        leader.start();
        commitAgain();
        assertThat(servers()).as(cluster::logs).allMatch(LocalServer::isAlive);
        servers().forEach(LocalServer::stop);
        assertThat(Files.getLastModifiedTime(snapshot(leader)).toMillis())
                .as("a new snapshot")
                .isGreaterThan(position);
        long committed = offset;
        startAll();
        assertThat(stub().fetchOffsets(FetchOffsetsRequest.newBuilder()
                                .setGroupName(FullMetadata.kafkaGroup(0))
                                .setAll(true)
                                .build())
                        .getOffsets(0)
                        .getOffset())
                .isEqualTo(committed);
        commitAgain();
        System.out.println("The snapshot has " + Files.size(snapshot(leader)) + " bytes. "
                + cluster.probe(0).status().getImbalancesList());
        assertThat(servers()).as(cluster::logs).allMatch(LocalServer::isAlive);
    }

    private void startAll() {
        servers().stream()
                .map(server -> CompletableFuture.runAsync(server::start, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        cluster.leadingController();
    }

    private void commitAgain() {
        offset++;
        Await.until(
                "an existing offset is committed",
                TIMEOUT,
                () -> {
                    channel.shutdownNow();
                    int alive = cluster.server(0).isAlive() ? 0 : 1;
                    channel = Grpc.newChannelBuilder(
                                    cluster.endpoints().get(alive), InsecureChannelCredentials.create())
                            .build();
                    try {
                        return commit(FullMetadata.kafkaGroup(0), 1)
                                .getResultsList()
                                .equals(List.of("NONE"));
                    } catch (StatusRuntimeException notNow) {
                        return false;
                    }
                },
                cluster::logs);
    }

    private KafkaGroupResponse commit(String group, int partitions) {
        CommitOffsetsRequest.Builder request =
                CommitOffsetsRequest.newBuilder().setGroupName(group).setGeneration(-1);
        IntStream.range(0, partitions)
                .forEach(i -> request.addOffsetsBuilder()
                        .setTopicName(TOPIC)
                        .setPartition(i)
                        .setOffset(offset));
        return stub().commitOffsets(request.build());
    }

    private KafkaGroupServiceGrpc.KafkaGroupServiceBlockingStub stub() {
        return KafkaGroupServiceGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    private List<LocalServer> servers() {
        return IntStream.range(0, ClusterUnderTest.SERVERS)
                .mapToObj(cluster::server)
                .toList();
    }

    private static Path snapshot(LocalServer server) {
        return server.dataDir().resolve("metadata").resolve(MetadataStateMachine.FILE);
    }
}
