package io.millrace.node.job.clean;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.FakeLog;
import io.millrace.node.fake.LateNews;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.internal.v1.DropRecordsRequest;
import io.millrace.proto.internal.v1.DropRecordsResponse;
import io.millrace.proto.internal.v1.ListKeysRequest;
import io.millrace.proto.internal.v1.ListKeysResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A compacted topic whose lineage a test builds. Each partition has a group of its own, and one real store stands in for all of them. */
final class SweptWorld implements AutoCloseable, AncestorLeaders {

    static final PlacementInfo ONLY_KAFKA = PlacementInfo.unused(KeyHash.JAVA).withCandidates(Set.of(KeyHash.JAVA));
    static final PlacementInfo CHECKED = ONLY_KAFKA.withRouted(true);

    final ManualEnvironment env = new ManualEnvironment();
    final FakeCluster view = new FakeCluster(new NodeId("leader"));
    final LateNews news = new LateNews(view);
    final List<ShardInfo> shards = new ArrayList<>();

    /** The partitions whose leader does not respond to other cleaners. */
    final Set<Integer> unreachable = new HashSet<>();

    long mapBytes = 1 << 20;
    boolean audited;
    int calls;
    int failedCalls;
    Cleaner cleaner;
    SweepApi api;
    CollectorRegistry registry;

    private final ReplicaRig rig;
    private final Map<Integer, List<PartitionInfo.Link>> links = new HashMap<>();

    SweptWorld(Path directory) {
        rig = new ReplicaRig(directory);
        view.learn(Samples.cluster(), Samples.stream(StreamStatus.ACTIVE));
        configure(Map.of(), CHECKED);
        restart();
    }

    void configure(Map<String, String> configs, PlacementInfo placement) {
        Map<String, String> all = new HashMap<>(Map.of(
                "cleanup.policy",
                "compact",
                "segment.ms",
                "1",
                "min.cleanable.dirty.ratio",
                "0",
                "delete.retention.ms",
                "0"));
        all.putAll(configs);
        view.learn(TopicRecords.topic(
                Samples.STREAM_UID,
                new TopicInfo(Partitioning.FIXED, true, all)
                        .withCleaningConfirmed(true)
                        .withPlacement(placement)));
    }

    /** Replaces the cleaner with one that knows only what is stored. */
    void restart() {
        registry = new CollectorRegistry();
        ShardRewriter rewriter = new ShardRewriter(new DataKeys(
                view::image, MasterKeys.ofKeyring(List::of, env.random("keyring")), env.time(), env.random("nonces")));
        api = new SweepApi(view, env.time(), rewriter, uid -> audited, Runnable::run);
        cleaner = new Cleaner(
                env,
                view,
                news,
                rewriter,
                this,
                () -> new CleanerSettings(1 << 30, mapBytes, Duration.ofSeconds(15)),
                uid -> false,
                (image, stream, shard) -> List.of(),
                new JobRunner(env),
                registry);
    }

    /** Closes the parents, opens a child at the end of a partition, and returns its number. */
    int shard(int partition, int... parents) {
        GroupId group = new GroupId(partition + 1);
        if (!links.containsKey(partition)) {
            view.learn(MetadataRecords.group(group, List.of(view.self())));
            view.replica(new CleanedWorld.Led(rig.replica, new FakeLog(group, view.self(), this::propose)));
        }
        List<PartitionInfo.Link> chain = links.computeIfAbsent(partition, any -> new ArrayList<>());
        int number = shards.size();
        List<ShardInfo> closed = Arrays.stream(parents).mapToObj(shards::get).toList();
        ShardInfo child = new ShardInfo(
                10 + number,
                new ShardId(number),
                HashKeyRange.ALL,
                group,
                1000 + number,
                closed.stream().map(ShardInfo::id).toList(),
                0,
                -1);
        rig.apply(Samples.reshard(closed, List.of(child)));
        long base = 0;
        if (!chain.isEmpty()) {
            PartitionInfo.Link last = chain.get(chain.size() - 1);
            base = last.baseOffset()
                    + rig.replica
                            .shard(uid(last.shard().number()))
                            .orElseThrow()
                            .offsets()
                            .end();
        }
        shards.add(child);
        chain.add(new PartitionInfo.Link(child.id(), base));
        view.learn(
                Samples.record(child),
                TopicRecords.partition(
                        Samples.STREAM_UID, new PartitionInfo(partition, group, chain, OptionalLong.empty())));
        return number;
    }

    int partitionOf(int shard) {
        return shards.get(shard).group().value() - 1;
    }

    /** Merges one open shard of each partition into an empty one, and returns the children of that. */
    int[] barrier(int... open) {
        int root = open[0];
        for (int i = 1; i < open.length; i++) {
            root = shard(partitionOf(root), root, open[i]);
        }
        int parent = root;
        return Arrays.stream(open).map(old -> shard(partitionOf(old), parent)).toArray();
    }

    private long uid(int shard) {
        return shards.get(shard).uid();
    }

    private GroupResult propose(ByteBuffer bytes) {
        try {
            return rig.apply(GroupCommand.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    /** Appends one Kafka batch. A record is written as "key=value", or as "key" alone for a tombstone. */
    void append(int shard, String... records) {
        appendIn(0, shard, records);
    }

    void appendIn(long transaction, int shard, String... records) {
        long now = env.time().wallMillis();
        BatchBuilder batch = new BatchBuilder(64, false);
        for (String record : records) {
            String[] parts = record.split("=", 2);
            batch.add(new BatchRecord(
                    CleanedWorld.bytes(parts[0]),
                    parts.length == 1 ? null : CleanedWorld.bytes(parts[1]),
                    RecordHeaders.NONE,
                    now));
        }
        byte[] block = BatchBlocks.of(batch, BatchCompression.NONE, 0);
        BlockHeader.stampArrival(block, now);
        rig.apply(Commands.append(now, Commands.inTransaction(Commands.block(uid(shard), block), transaction)));
    }

    void abort(long transaction) {
        rig.apply(Commands.abort(transaction));
    }

    void commit(long transaction) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getEndTransactionsBuilder().addCommitted(transaction);
        rig.apply(command.build());
    }

    /** Lets time pass, and steps the cleaner until it rests. It does so three times, which is enough for a tombstone to go. */
    void clean(Duration each) {
        for (int round = 0; round < 3; round++) {
            env.advance(each);
            for (int steps = 0, rests = 0; rests < 2; steps++) {
                assertThat(steps).as("the cleaner's steps").isLessThan(100_000);
                rests += cleaner.step().toSeconds() >= 15 ? 1 : 0;
            }
        }
    }

    /** Returns the stable records of a shard in the form that {@link #append} takes. */
    List<String> texts(int shard) {
        List<String> texts = new ArrayList<>();
        for (StoredBlock block : rig.replica
                .maintenance()
                .space()
                .scan(uid(shard), 0, Integer.MAX_VALUE)
                .blocks()) {
            if (block.header().hasRecords()) {
                for (StoredRecord record : Block.read(block.bytes())) {
                    BatchRecord original = record.original();
                    texts.add(text(original.key()) + (original.value() == null ? "" : "=" + text(original.value())));
                }
            }
        }
        return texts;
    }

    private static String text(ByteBuffer bytes) {
        return StandardCharsets.ISO_8859_1.decode(bytes.duplicate()).toString();
    }

    @Override
    public CompletableFuture<ListKeysResponse> list(GroupId group, ListKeysRequest request) {
        return call(group, () -> api.list(request));
    }

    @Override
    public CompletableFuture<DropRecordsResponse> drop(GroupId group, DropRecordsRequest request) {
        return call(group, () -> api.drop(request));
    }

    private <T> CompletableFuture<T> call(GroupId group, Supplier<T> handler) {
        calls++;
        if (unreachable.contains(group.value() - 1)) {
            failedCalls++;
            env.advance(Duration.ofSeconds(2));
            return CompletableFuture.failedFuture(new MillraceException(ErrorCode.UNAVAILABLE, "No response."));
        }
        return CompletableFuture.supplyAsync(handler, Runnable::run);
    }

    @Override
    public void close() {
        rig.close();
    }
}
