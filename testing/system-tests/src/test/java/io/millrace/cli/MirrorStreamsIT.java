package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.MillraceClient;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ShardDescription;
import io.millrace.client.StreamReader;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.ImportedBlock;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One stream of a server copies another through the public calls, and then takes its place. */
class MirrorStreamsIT {
    private static final String SOURCE = "orders";
    private static final String COPY = "copy";
    private static final String OWNER = "this test";

    @SharedCluster
    private static TestCluster cluster;

    @AfterEach
    void deleteStreams() {
        List.of(SOURCE, COPY).forEach(cluster.streams()::delete);
    }

    @Test
    void aCopyKeepsSequenceNumbersAcrossAReshardAndTakesOver() throws Exception {
        copyAndTakeOver(cluster.client());
    }

    @Test
    void aRunningReaderGetsShardsThatOpenAfterThoseWithHigherNumbers() {
        MillraceClient client = cluster.client();
        ClusterCalls calls = ClusterCalls.of(client);
        client.admin().createStream(SOURCE, 2);
        client.admin().awaitActive(SOURCE, Await.LIMIT);
        for (ShardDescription shard : client.admin().listShards(SOURCE)) {
            client.admin().splitShard(SOURCE, shard.shardId(), shard.range().middle());
            ready(calls, SOURCE);
        }
        List<String> keys = IntStream.range(0, 40).mapToObj(i -> "key-" + i).toList();
        keys.forEach(key -> client.put(SOURCE, key, new byte[] {1}));
        // Shard 1 has expired, so the copy begins with the shards 0, 4 and 5.
        StreamLayout source = ready(calls, SOURCE).toBuilder().removeShards(1).build();
        follow(calls, source, List.of());
        copy(calls, 4);
        copy(calls, 5);

        try (StreamReader reader = client.reader(COPY, ReaderOptions.subscribed())) {
            List<ReadRecord> read = new ArrayList<>();
            Await.until("the reader has begun", () -> read.addAll(reader.poll(Duration.ofMillis(100))));
            follow(calls, source, List.of(0));
            copy(calls, 2);
            copy(calls, 3);
            Await.until("the reader has all records", () -> {
                read.addAll(reader.poll(Duration.ofMillis(100)));
                return read.size() >= keys.size();
            });
            assertThat(read).extracting(ReadRecord::partitionKey).containsExactlyInAnyOrderElementsOf(keys);
        }
    }

    private static void copyAndTakeOver(MillraceClient client) {
        ClusterCalls calls = ClusterCalls.of(client);
        client.admin().createStream(SOURCE, 1);
        client.admin().awaitActive(SOURCE, Await.LIMIT);
        put(client, SOURCE);
        client.admin().updateShardCount(SOURCE, 2);
        ready(calls, SOURCE);
        put(client, SOURCE);
        SequenceNumber last = put(client, SOURCE);

        Lineage lineage = ready(calls, SOURCE).getLineage();
        calls.call(
                MirrorStreamServiceGrpc.getDemoteStreamMethod(),
                DemoteStreamRequest.newBuilder()
                        .setStreamName(SOURCE)
                        .setOwner(OWNER)
                        .setOrigin(lineage.getOrigin())
                        .setSuccessor("here")
                        .build());
        StreamLayout source = ready(calls, SOURCE);
        assertThatThrownBy(() -> put(client, SOURCE)).hasMessageContaining("is a mirror");

        follow(calls, source, List.of());
        copy(calls, 0);
        follow(calls, source, List.of(0));
        copy(calls, 1);
        copy(calls, 2);
        assertThatThrownBy(() -> put(client, COPY)).hasMessageContaining("is a mirror");
        assertThatThrownBy(() -> client.admin().updateShardCount(COPY, 4)).hasMessageContaining("read-only copy");
        for (int shard = 0; shard < 3; shard++) {
            assertThat(read(calls, COPY, shard)).isEqualTo(read(calls, SOURCE, shard));
        }

        calls.call(
                MirrorStreamServiceGrpc.getPromoteStreamMethod(),
                PromoteStreamRequest.newBuilder()
                        .setStreamName(COPY)
                        .setOwner(OWNER)
                        .build());
        ready(calls, COPY);
        assertThat(put(client, COPY))
                .isEqualTo(new SequenceNumber(last.epochSeconds(), last.shardNumber(), last.offset() + 1));
    }

    private static SequenceNumber put(MillraceClient client, String stream) {
        return SequenceNumber.parse(
                client.put(stream, "key", new byte[] {1}).sequenceNumber().toString());
    }

    private static void follow(ClusterCalls calls, StreamLayout source, List<Integer> copied) {
        calls.call(
                MirrorStreamServiceGrpc.getFollowSourceMethod(),
                FollowSourceRequest.newBuilder()
                        .setStreamName(COPY)
                        .setOwner(OWNER)
                        .setLineage(source.getLineage())
                        .setSettings(source.getSettings())
                        .addAllShards(source.getShardsList())
                        .addAllCopiedShards(copied)
                        .build());
        ready(calls, COPY);
    }

    private static void copy(ClusterCalls calls, int shard) {
        ImportBlocksRequest.Builder request =
                ImportBlocksRequest.newBuilder().setStreamName(COPY).setShardNumber(shard);
        read(calls, SOURCE, shard)
                .forEach(slice -> request.addBlocks(ImportedBlock.newBuilder()
                        .setBaseOffset(slice.getBaseOffset())
                        .setBlock(slice.getBlock())));
        if (request.getBlocksCount() > 0) {
            new Imports(calls).append(request.build());
        }
    }

    private static List<BlockSlice> read(ClusterCalls calls, String stream, int shard) {
        String iterator = calls.call(
                        StreamServiceGrpc.getGetShardIteratorMethod(),
                        GetShardIteratorRequest.newBuilder()
                                .setStreamName(stream)
                                .setShardId(new ShardId(shard).toString())
                                .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                                .build())
                .getShardIterator();
        return calls.call(
                        StreamServiceGrpc.getGetRecordsMethod(),
                        GetRecordsRequest.newBuilder()
                                .setMaxBlockVersion(BlockHeader.SPARSE)
                                .setShardIterator(iterator)
                                .build())
                .getBlocksList();
    }

    /** Waits until the controller and the node both have the stream's shards. */
    private static StreamLayout ready(ClusterCalls calls, String stream) {
        Supplier<StreamLayout> layout = () -> calls.call(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(stream).build());
        Await.until(stream + " is ready", () -> {
            StreamLayout now = layout.get();
            try {
                Collection<ImportState> shards =
                        new Imports(calls).describe(stream, 0).values();
                return now.getReady()
                        && shards.size() == now.getShardsCount()
                        && shards.stream()
                                .allMatch(shard ->
                                        shard.getMirror() != now.getOwner().isEmpty());
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.RESOURCE_NOT_FOUND && !ClusterCalls.isTransient(e)) {
                    throw e;
                }
                return false;
            }
        });
        return layout.get();
    }
}
