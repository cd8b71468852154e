package io.millrace.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CopyFences;
import io.millrace.controller.erasure.ErasureLedgerApi;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.mirror.MirrorReports;
import io.millrace.controller.mirror.MirrorStreamApi;
import io.millrace.controller.placement.Loads;
import io.millrace.controller.process.DataGroupCommand;
import io.millrace.controller.process.PhaseWork;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeImportsResponse;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportBlocksResponse;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListMirrorsRequest;
import io.millrace.proto.api.v1.ListMirrorsResponse;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import io.millrace.proto.api.v1.ShardIdentity;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.storage.v1.ConfigureTopicCommand;
import io.millrace.proto.storage.v1.CreateTopicCommand;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.ShardFence;
import io.millrace.proto.storage.v1.TopicCommand;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster with the real decisions of the controller, and a model of its shards. Its processes advance one replica group at a
 * time, so shards follow the metadata late and unevenly.
 */
final class SimulatedSite {
    private static final class ModelShard {
        final NavigableMap<Long, ByteString> blocks = new TreeMap<>();
        final ImportState.Builder state = ImportState.newBuilder();
    }

    private final TimeSource time;
    private final MirrorReports reports;
    private final Map<Long, ModelShard> shards = new HashMap<>();
    private final Map<Long, Integer> callsDone = new HashMap<>();
    private MetadataImage image = MetadataImage.EMPTY;

    SimulatedSite(String id, TimeSource time) {
        this.time = time;
        reports = new MirrorReports(time, () -> {});
        NodeId node = new NodeId("n1");
        decide(MetadataCommands.createCluster(id, "00".repeat(32), FeatureLevels.KNOWN));
        decide(MetadataCommands.registerNode(new NodeInfo(node, "zone", "n1:7400", "n1:7401", 1, "test")));
        decide(MetadataCommands.createGroups(List.of(
                new GroupInfo(new GroupId(1), List.of(node), 0), new GroupInfo(new GroupId(2), List.of(node), 0))));
    }

    void create(String stream, int shardCount) {
        decide(MetadataCommands.createStream(
                stream, shardCount, Duration.ofDays(1), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        settle();
    }

    void createTopic(String name, int partitions, Map<String, String> configs) {
        decide(TopicCommands.entry(TopicCommand.newBuilder()
                .setCreate(CreateTopicCommand.newBuilder()
                        .setName(name)
                        .setPartitionCount(partitions)
                        .putAllConfigs(configs))));
        settle();
    }

    void configure(String name, String config, String value) {
        decide(TopicCommands.entry(TopicCommand.newBuilder()
                .setConfigure(ConfigureTopicCommand.newBuilder().setName(name).putSet(config, value))));
        settle();
    }

    /** Deletes all records, as DeleteRecords and a size limit can. */
    void deleteRecords(String name) {
        shardsOf(name).map(this::model).forEach(shard -> {
            shard.blocks.clear();
            shard.state.setFirstOffset(shard.state.getEndOffset());
        });
    }

    /** Runs the cleaner to the end of each partition. Each of the records must have a block of its own. */
    void compact(String name, Set<SequenceNumber> removed) {
        removed.forEach(
                record -> model(shard(name, record.shardNumber())).blocks.remove(record.offset()));
        for (LayoutShard shard : layout(name).getShardsList()) {
            ImportState.Builder state = model(shard(name, shard.getNumber())).state;
            state.setCleanedBelow(shard.getBaseOffset() + state.getEndOffset());
        }
    }

    /** Splits or merges shards, if the stream is writable and at rest. */
    void reshard(String name, Random random) {
        image.stream(name)
                .filter(stream -> !stream.isMirror() && image.processes().isEmpty())
                .ifPresent(stream -> {
                    List<ShardId> open = List.copyOf(stream.openShards().values());
                    int at = random.nextInt(open.size());
                    decide(
                            at > 0 && random.nextBoolean()
                                    ? MetadataCommands.mergeShards(name, open.get(at - 1), open.get(at))
                                    : MetadataCommands.splitShard(
                                            name,
                                            open.get(at),
                                            stream.shard(open.get(at))
                                                    .orElseThrow()
                                                    .range()
                                                    .middle()));
                });
    }

    /** Returns the shards that accept records, whatever the metadata says. */
    List<ShardInfo> writable(String name) {
        return shardsOf(name)
                .filter(shard ->
                        !model(shard).state.getMirror() && !model(shard).state.getClosed())
                .toList();
    }

    /** Stores a record, and returns its sequence number. */
    SequenceNumber put(ShardInfo shard, String value) {
        BlockEncoder block = new BlockEncoder(64);
        block.add(value.getBytes(UTF_8), null, ByteBuffer.allocate(0));
        return append(shard, block.encode(time.wallMillis()));
    }

    /** Stores a Kafka record, which is a tombstone if it has no value. */
    SequenceNumber put(ShardInfo shard, String key, @Nullable String value) {
        BatchBuilder batch = new BatchBuilder(64, false);
        batch.add(new BatchRecord(
                UTF_8.encode(key), value == null ? null : UTF_8.encode(value), RecordHeaders.NONE, time.wallMillis()));
        return append(shard, BatchBlocks.of(batch, BatchCompression.NONE, time.wallMillis()));
    }

    private SequenceNumber append(ShardInfo shard, byte[] block) {
        ModelShard model = model(shard);
        long offset = model.state.getEndOffset();
        model.blocks.put(offset, ByteString.copyFrom(block));
        model.state.setEndOffset(offset + 1).setLastArrivalMillis(time.wallMillis());
        return new SequenceNumber(shard.epochSeconds(), shard.id().number(), offset);
    }

    StreamLayout layout(String stream) {
        return MirrorStreamApi.layout(image, stream);
    }

    boolean isCommitted(String stream, SequenceNumber record) {
        return record.offset()
                < model(shard(stream, record.shardNumber())).state.getStableOffset();
    }

    boolean isFenced(List<CopyFence> copies) {
        return CopyFences.refusal(image, copies).isPresent();
    }

    String kafkaOffset(String stream, SequenceNumber record) {
        LayoutShard shard = layout(stream).getShardsList().stream()
                .filter(it -> it.getNumber() == record.shardNumber())
                .findFirst()
                .orElseThrow();
        return shard.getPartition() + "@" + (shard.getBaseOffset() + record.offset());
    }

    /** Returns the partition key of each record. */
    Map<SequenceNumber, String> records(String stream) {
        return new HashMap<>(Maps.transformValues(contents(stream), StoredRecord::partitionKey));
    }

    Map<SequenceNumber, StoredRecord> contents(String stream) {
        Map<SequenceNumber, StoredRecord> records = new HashMap<>();
        shardsOf(stream)
                .forEach(shard -> model(shard).blocks.forEach((base, block) -> {
                    for (StoredRecord record : Block.read(block.toByteArray())) {
                        long offset = base + record.index();
                        if (offset >= model(shard).state.getFirstOffset()) {
                            records.put(
                                    new SequenceNumber(
                                            shard.epochSeconds(), shard.id().number(), offset),
                                    record);
                        }
                    }
                }));
        return records;
    }

    boolean has(String stream) {
        return image.stream(stream).isPresent();
    }

    void settle() {
        do {
            advance();
        } while (!image.processes().isEmpty());
    }

    /** Commits the open transactions, which hold all new records. */
    void commit() {
        shards.values().forEach(shard -> shard.state.setStableOffset(shard.state.getEndOffset()));
    }

    /** Takes one step of each process. */
    void advance() {
        for (ProcessInfo process : image.processes().values()) {
            PhaseWork work = ProcessSteps.step(process, image);
            int done = callsDone.merge(process.id(), 1, Integer::sum) - 1;
            if (done < work.calls().size()) {
                apply(work.calls().get(done).command());
            } else {
                callsDone.remove(process.id());
                Map<Integer, Long> ends = work.measured().stream()
                        .collect(Collectors.toMap(
                                shard -> shard.id().number(),
                                shard -> model(shard).state.getEndOffset()));
                decide(ends.isEmpty() ? work.whenDone() : TopicCommands.withParentEnds(work.whenDone(), ends));
            }
        }
    }

    private void apply(DataGroupCommand command) {
        if (command instanceof DataGroupCommand.Open open) {
            open(open.shards(), open.fence());
        } else if (command instanceof DataGroupCommand.Reshard reshard) {
            reshard.seal().forEach(uid -> shards.get(uid).state.setClosed(true));
            open(reshard.open(), reshard.fence());
        } else if (command instanceof DataGroupCommand.Fence fence) {
            fence.shardUids()
                    .forEach(
                            uid -> shards.get(uid).state.setMirror(fence.fence().getMirror()));
        } else {
            ((DataGroupCommand.Drop) command).shardUids().forEach(shards::remove);
        }
    }

    private void open(List<ShardInfo> opened, ShardFence fence) {
        opened.forEach(shard -> shards.computeIfAbsent(shard.uid(), any -> new ModelShard())
                .state
                .setShardNumber(shard.id().number())
                .setClosed(!shard.isOpen())
                .setMirror(fence.getMirror()));
    }

    /** Serves a call. The result is empty if the response is the default one. */
    Optional<Object> serve(Object request) {
        MetadataEntry.Builder entry = MetadataEntry.newBuilder();
        if (request instanceof DescribeLayoutRequest it) {
            return Optional.of(MirrorStreamApi.layout(image, it.getStreamName()));
        } else if (request instanceof FollowSourceRequest it) {
            if (it.getCopiedShardsCount() > 0 || it.hasStreamUid()) {
                requireNamedUid(it.getStreamName(), it.getStreamUid());
            }
            decide(entry.setFollowSource(it).build());
            return Optional.of(MirrorStreamApi.layout(image, it.getStreamName()));
        } else if (request instanceof PromoteStreamRequest it) {
            requireNamedUid(it.getStreamName(), it.getStreamUid());
            decide(entry.setPromoteStream(it).build());
            return Optional.of(layout(it.getStreamName()));
        } else if (request instanceof DemoteStreamRequest it) {
            decide(entry.setDemoteStream(it).build());
        } else if (request instanceof DeleteStreamRequest it) {
            requireNamedUid(it.getStreamName(), it.getStreamUid());
            decide(MetadataCommands.deleteStream(it.getStreamName(), true));
        } else if (request instanceof ListErasuresRequest it) {
            return Optional.of(ErasureLedgerApi.list(image, it));
        } else if (request instanceof ErasureFollower it) {
            decide(ErasureCommands.entry(ErasureCommand.newBuilder().setFollow(it)));
        } else if (request instanceof ReportMirrorRequest it) {
            reports.add(image, it);
        } else if (request instanceof ListMirrorsRequest) {
            return Optional.of(ListMirrorsResponse.newBuilder()
                    .addAllStreams(reports.list(image))
                    .build());
        } else if (request instanceof ListStreamsRequest) {
            ListStreamsResponse.Builder response = ListStreamsResponse.newBuilder();
            image.streams()
                    .keySet()
                    .forEach(name -> response.addStreamsBuilder().setStreamName(name));
            return Optional.of(response.build());
        } else if (request instanceof DescribeImportsRequest it) {
            requireUid(it.getStreamName(), it.getStreamUid());
            return Optional.of(DescribeImportsResponse.newBuilder()
                    .addAllShards(shardsOf(it.getStreamName())
                            .map(shard -> model(shard).state.build())
                            .toList())
                    .build());
        } else if (request instanceof ImportBlocksRequest it) {
            return Optional.of(ImportBlocksResponse.newBuilder()
                    .setImported(store(it))
                    .setEndOffset(model(shard(it.getStreamName(), it.getShardNumber()))
                            .state
                            .getEndOffset())
                    .build());
        } else if (request instanceof GetShardIteratorRequest it) {
            SequenceNumber start = SequenceNumber.parse(it.getStart().getSequenceNumber());
            return Optional.of(GetShardIteratorResponse.newBuilder()
                    .setShardIterator(
                            shard(it.getStreamName(), start.shardNumber()).uid() + " " + start.offset())
                    .build());
        } else if (request instanceof GetRecordsRequest it) {
            String[] iterator = it.getShardIterator().split(" ", -1);
            return Optional.of(read(Long.parseLong(iterator[0]), Long.parseLong(iterator[1])));
        }
        return Optional.empty();
    }

    private boolean store(ImportBlocksRequest request) {
        requireUid(request.getStreamName(), request.getStreamUid());
        ModelShard shard = model(shard(request.getStreamName(), request.getShardNumber()));
        if (!shard.state.getMirror()) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "The shard is writable.");
        }
        if (shard.state.getEndOffset() != request.getFromOffset()) {
            return false;
        }
        if (shard.state.getClosed()) {
            throw new MillraceException(ErrorCode.SHARD_CLOSED, "The shard is closed.");
        }
        request.getBlocksList().forEach(block -> shard.blocks.put(block.getBaseOffset(), block.getBlock()));
        long end = request.getBlocksList().stream()
                .mapToLong(block -> block.getBaseOffset() + span(block.getBlock()))
                .reduce(Math.max(request.getFromOffset(), request.getToOffset()), Math::max);
        shard.state
                .setFirstOffset(Math.max(shard.state.getFirstOffset(), request.getFirstOffset()))
                .setEndOffset(end)
                .setStableOffset(end);
        shard.blocks.entrySet().removeIf(block -> block.getKey() + span(block.getValue()) <= request.getFirstOffset());
        if (!request.getSourcePosition().isEmpty()) {
            shard.state.setSourcePosition(request.getSourcePosition());
        }
        return true;
    }

    private GetRecordsResponse read(long uid, long from) {
        ModelShard shard = Optional.ofNullable(shards.get(uid)).orElseThrow(SimulatedSite::gone);
        GetRecordsResponse.Builder response = GetRecordsResponse.newBuilder()
                .setShard(ShardIdentity.newBuilder().setShardUid(uid));
        long at = Math.max(from, shard.state.getFirstOffset());
        while (at < shard.state.getStableOffset() && response.getBlocksCount() < 8) {
            Map.Entry<Long, ByteString> block = shard.blocks.floorEntry(at);
            long blockEnd = block == null ? 0 : block.getKey() + span(block.getValue());
            if (blockEnd > at) {
                response.addBlocksBuilder()
                        .setBaseOffset(block.getKey())
                        .setSkip((int) (at - block.getKey()))
                        .setTake((int) (blockEnd - at))
                        .setBlock(block.getValue());
                at = blockEnd;
            } else {
                long next = Objects.requireNonNullElse(shard.blocks.ceilingKey(at), shard.state.getStableOffset());
                response.addGapsBuilder().setFromOffset(at).setToOffset(next);
                at = next;
            }
        }
        return response.setNextOffset(at).setNextShardIterator(uid + " " + at).build();
    }

    private static long span(ByteString block) {
        return BlockHeader.read(block.asReadOnlyByteBuffer()).span();
    }

    /** A request that names no UID could hit a later stream of the same name if it were late. */
    private void requireNamedUid(String name, long uid) {
        if (uid == 0) {
            throw new AssertionError("a request for stream " + name + " names no UID");
        }
        requireUid(name, uid);
    }

    private void requireUid(String name, long uid) {
        if (image.stream(name).filter(stream -> stream.uid() == uid).isEmpty()) {
            throw gone();
        }
    }

    private ShardInfo shard(String stream, int number) {
        return shardsOf(stream)
                .filter(shard -> shard.id().number() == number)
                .findFirst()
                .orElseThrow(SimulatedSite::gone);
    }

    private static MillraceException gone() {
        return new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "The shard does not exist.");
    }

    private Stream<ShardInfo> shardsOf(String name) {
        return image.stream(name).stream()
                .flatMap(stream -> stream.allShards().stream())
                .filter(shard -> shards.containsKey(shard.uid()));
    }

    private ModelShard model(ShardInfo shard) {
        return shards.get(shard.uid());
    }

    private void decide(MetadataEntry command) {
        Outcome outcome = CommandHandlers.decide(
                image, new Stamp(time.wallMillis(), Quotas.of(Limits.AWS_2026), Optional.of(Loads.UNKNOWN)), command);
        if (outcome instanceof Outcome.Refused refused) {
            throw refused.exception();
        }
        List<MetadataRecord> records = ((Outcome.Accepted) outcome).records();
        if (!records.isEmpty()) {
            image = MetadataDelta.next(image, image.version() + 1, records);
        }
    }
}
