package io.millrace.node.partition;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.env.Environment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.fake.FakeLog;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.node.fake.ServingNode;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.write.BatcherSettings;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListPartitionOffsetsRequest;
import io.millrace.proto.api.v1.PartitionAppend;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionBatches;
import io.millrace.proto.api.v1.PartitionFetch;
import io.millrace.proto.api.v1.PartitionOffset;
import io.millrace.proto.api.v1.PartitionOffsetQuery;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.PartitionTrim;
import io.millrace.proto.api.v1.TrimPartitionsRequest;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** One node that leads a fixed stream of two partitions on a real replica, with a log and a clock that the test controls. */
public final class PartitionRig implements AutoCloseable {
    public static final ShardInfo FIRST = Samples.shard(0, 2, ReplicaRig.GROUP);
    static final ShardInfo SECOND = Samples.shard(1, 2, ReplicaRig.GROUP);

    public final ManualEnvironment env = new ManualEnvironment();
    public final ServingNode node;
    final FakeLog log;
    final PartitionServiceGrpc.PartitionServiceBlockingStub calls;
    final PartitionServiceGrpc.PartitionServiceFutureStub futures;

    private final Path directory;
    private final Server server;
    private final ManagedChannel channel;
    private final BlockingQueue<AppendBatchesResponse> responses = new LinkedBlockingQueue<>();
    private final List<PartitionInfo.Link> chain = new ArrayList<>(List.of(new PartitionInfo.Link(FIRST.id(), 0)));
    private StreamObserver<AppendBatchesRequest> appends;
    private ReplicaRig disk;
    private ShardInfo last = FIRST;

    public PartitionRig(Path directory, DataPlaneSettings settings) throws IOException {
        this(directory, settings, machine -> machine);
    }

    /** @param wrap makes the node's environment from {@link #env} */
    PartitionRig(Path directory, DataPlaneSettings settings, UnaryOperator<Environment> wrap) throws IOException {
        this.directory = directory;
        node = ServingNode.start(wrap.apply(env), Limits.AWS_2026, settings, "a")
                .get(0);
        log = new FakeLog(ReplicaRig.GROUP, node.id, command -> apply(parse(command)));
        open();
        apply(Samples.open(FIRST, SECOND));
        node.cluster.leader(ReplicaRig.GROUP, node.id);
        node.cluster.learn(
                MetadataRecords.cluster(new ClusterInfo("cluster", Samples.TOKEN_KEY, 1000, FeatureLevels.KNOWN)),
                MetadataRecords.group(ReplicaRig.GROUP, List.of(node.id)),
                Samples.stream(StreamStatus.ACTIVE),
                Samples.record(FIRST),
                Samples.record(SECOND));
        configure(Map.of());
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .addService(node.plane.partitionService())
                .addService(node.plane.erasureService())
                .addService(node.plane.importService())
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).build();
        calls = PartitionServiceGrpc.newBlockingStub(channel);
        futures = PartitionServiceGrpc.newFutureStub(channel);
        appends = connect();
    }

    /** Sends further batches through a new call, as a new Kafka connection does. */
    void reconnect() {
        appends = connect();
    }

    private StreamObserver<AppendBatchesRequest> connect() {
        return PartitionServiceGrpc.newStub(channel).appendBatches(new StreamObserver<>() {
            @Override
            public void onNext(AppendBatchesResponse response) {
                responses.add(response);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        });
    }

    /**
     * Small appends do not linger, because the clock stands still. Retention is never due, because it asks the controllers on a
     * thread of its own, at a moment that the test does not control.
     */
    public static DataPlaneSettings settings(BatcherSettings batcher) {
        DataPlaneSettings d = DataPlaneSettings.DEFAULTS;
        return new DataPlaneSettings(
                batcher,
                () -> Duration.ZERO,
                d.peerTimeout(),
                d.waitingPolls(),
                d.queues(),
                d.eventBytes(),
                Duration.ofDays(365),
                d.audits(),
                d.watermarks(),
                d.cleaner());
    }

    private void open() {
        disk = new ReplicaRig(directory);
        disk.replica.attach(log, () -> node.cluster.image().cluster());
        node.cluster.replica(disk.replica);
    }

    /** Loads the replica from its files again. */
    public synchronized void restart() {
        disk.persist();
        disk.close();
        open();
    }

    public static GroupCommand parse(ByteBuffer command) {
        try {
            return GroupCommand.parseFrom(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public synchronized GroupResult apply(GroupCommand command) {
        return disk.apply(command);
    }

    /** The node has no controllers that could decide about the placement of keys, so that is unchecked by default. */
    void configure(Map<String, String> configs) {
        Map<String, String> defaults = Map.of(TopicConfigs.KEY_PLACEMENT, TopicConfigs.UNCHECKED);
        node.cluster.learn(
                TopicRecords.topic(Samples.STREAM_UID, new TopicInfo(Partitioning.FIXED, true, configs, defaults)));
    }

    /** Returns the open shard of the first partition. */
    public ShardInfo lastShard() {
        return last;
    }

    /** Seals the first partition's shard and opens its heir, and returns the step that tells the node's metadata. */
    public Runnable continueFirstPartition() {
        ShardInfo heir = Samples.child(chain.size() + 1, last.range(), last);
        GroupCommand.Builder reshard = Samples.reshard(List.of(last), List.of(heir)).toBuilder();
        reshard.getReshardBuilder().getOpenShardsBuilder(0).setHeirOfShardUid(last.uid());
        apply(reshard.build());
        long end = disk.replica.shard(last.uid()).orElseThrow().offsets().end();
        chain.add(new PartitionInfo.Link(heir.id(), chain.get(chain.size() - 1).baseOffset() + end));
        last = heir;
        List<PartitionInfo.Link> links = List.copyOf(chain);
        return () -> node.cluster.learn(
                Samples.record(heir),
                TopicRecords.partition(
                        Samples.STREAM_UID, new PartitionInfo(0, ReplicaRig.GROUP, links, OptionalLong.empty())),
                TopicRecords.partition(Samples.STREAM_UID, PartitionInfo.startingWith(1, SECOND)));
    }

    /** Makes the first shard a copy, imports a batch of one record, and promotes the stream. */
    void promoteWith(ByteBuffer batch) {
        fence(1, true);
        ImportBlocksRequest.Builder request = ImportBlocksRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .setStreamUid(Samples.STREAM_UID)
                .setProducersFrom(0)
                .setToOffset(1);
        request.addBlocksBuilder()
                .setArrivalMillis(1)
                .setBlock(ByteString.copyFrom(BatchBlocks.finish(BatchBlocks.allocate(batch), batch.remaining())));
        var unused = ImportServiceGrpc.newBlockingStub(channel).importBlocks(request.build());
        fence(2, false);
        node.cluster.learn(MirrorStreams.record(MirrorStreamState.newBuilder()
                .setStreamUid(Samples.STREAM_UID)
                .setLineage(Lineage.newBuilder().setPromotions(1).putPromotedAt(0, 1))));
    }

    private void fence(long epoch, boolean mirror) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getReshardBuilder()
                .addFenceShardUids(FIRST.uid())
                .getFenceBuilder()
                .setEpoch(epoch)
                .setMirror(mirror);
        apply(command.build());
    }

    /** Returns a batch without keys that has a record of this size for each timestamp. */
    public static ByteBuffer batch(int valueBytes, long... timestamps) {
        BatchBuilder builder = new BatchBuilder(0, false);
        for (long timestamp : timestamps) {
            builder.add(new BatchRecord(null, ByteBuffer.allocate(valueBytes), RecordHeaders.NONE, timestamp));
        }
        return builder.build(BatchCompression.NONE);
    }

    static ByteBuffer idempotent(long producer, int epoch, int sequence, int records) {
        return withChecksum(batch(1, new long[records])
                .putLong(43, producer)
                .putShort(51, (short) epoch)
                .putInt(53, sequence));
    }

    static ByteBuffer withChecksum(ByteBuffer batch) {
        CRC32C crc = new CRC32C();
        crc.update(batch.duplicate().position(21));
        return batch.putInt(17, (int) crc.getValue());
    }

    static PartitionBatch.Builder to(int partition, ByteBuffer batch) {
        return PartitionBatch.newBuilder()
                .setStreamName(Samples.STREAM)
                .setPartition(partition)
                .setData(ByteString.copyFrom(batch.duplicate()));
    }

    void send(PartitionBatch.Builder... batches) {
        send(AppendBatchesRequest.newBuilder()
                .addAllBatches(
                        Stream.of(batches).map(PartitionBatch.Builder::build).toList())
                .build());
    }

    void send(AppendBatchesRequest request) {
        appends.onNext(request);
    }

    boolean hasResponse() {
        return !responses.isEmpty();
    }

    AppendBatchesResponse response() {
        try {
            return Objects.requireNonNull(responses.poll(Await.LIMIT.toSeconds(), TimeUnit.SECONDS), "no response");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Appends to the first partition. */
    public PartitionAppend append(ByteBuffer batch) {
        send(to(0, batch));
        return response().getResults(0);
    }

    static PartitionFetch.Builder read(int partition, long offset) {
        return PartitionFetch.newBuilder()
                .setStreamName(Samples.STREAM)
                .setPartition(partition)
                .setOffset(offset)
                .setMaxBytes(1 << 20);
    }

    PartitionBatches fetch(PartitionFetch.Builder partition) {
        return calls.fetchBatches(FetchBatchesRequest.newBuilder()
                        .setMaxBytes(1 << 20)
                        .addPartitions(partition)
                        .build())
                .getResults(0);
    }

    PartitionOffset offset(long timestamp) {
        return calls.listPartitionOffsets(ListPartitionOffsetsRequest.newBuilder()
                        .addPartitions(PartitionOffsetQuery.newBuilder()
                                .setStreamName(Samples.STREAM)
                                .setTimestampMillis(timestamp))
                        .build())
                .getResults(0);
    }

    PartitionOffset trim(long before) {
        return calls.trimPartitions(TrimPartitionsRequest.newBuilder()
                        .addPartitions(PartitionTrim.newBuilder()
                                .setStreamName(Samples.STREAM)
                                .setBeforeOffset(before))
                        .build())
                .getResults(0);
    }

    /** Returns the offsets of each batch, such as "3-5". */
    static List<String> ranges(PartitionBatches fetched) {
        List<String> ranges = new ArrayList<>();
        ByteBuffer data = fetched.getData().asReadOnlyByteBuffer();
        for (int at = 0; at < data.limit(); at += 12 + data.getInt(at + 8)) {
            RecordBatch batch = RecordBatch.of(data.slice(at, 12 + data.getInt(at + 8)));
            batch.validate();
            ranges.add(data.getLong(at) + "-" + (data.getLong(at) + batch.count() - 1));
        }
        return ranges;
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
        node.close();
        disk.close();
    }
}
