package io.millrace.node.queue;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.ProducerId;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.BlockCipher.KeyId;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.queue.leader.OwnShard;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.node.queue.leader.QueueHost;
import io.millrace.node.queue.leader.QueueHost.Records;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.serving.OriginRecorder;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.write.EncodedBlock;
import io.millrace.node.write.QueueWrite;
import io.millrace.node.write.WritePath;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.QueueStep;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives one led queue its log, its state and its records on this node. */
final class NodeQueueHost implements QueueHost {

    private static final Duration TRIM_INTERVAL = Duration.ofSeconds(30);

    private final Node node;
    private final GroupReplica replica;

    /** The last definition that was seen. It stays in use for calls that are under way when the queue is deleted. */
    private volatile QueueDefinition definition;

    private volatile long nextTrimNanos;

    /** What all queues of a node share. */
    record Node(
            ServingContext context,
            QueueCatalog catalog,
            RecentMetadata metadata,
            DataKeys keys,
            WritePath writes,
            QueueRecords records,
            Function<TransferMessagesRequest, CompletableFuture<TransferMessagesResponse>> transfers,
            Function<UpdateStreamSettingsRequest, CompletableFuture<?>> streamUpdates,
            OriginRecorder origins) {}

    NodeQueueHost(Node node, GroupReplica replica, QueueDefinition definition) {
        this.node = node;
        this.replica = replica;
        this.definition = definition;
        nextTrimNanos = node.context().env().time().monotonicNanos();
    }

    @Override
    public QueueDefinition definition() {
        QueueDefinition known = definition;
        QueueDefinition latest =
                find(known.name()).filter(queue -> queue.uid() == known.uid()).orElse(known);
        definition = latest;
        return latest;
    }

    @Override
    public Optional<QueueDefinition> find(String queue) {
        return node.catalog().find(queue);
    }

    @Override
    public boolean allows(int featureLevel) {
        return node.catalog().allows(featureLevel);
    }

    @Override
    public boolean hasRecentMetadata() {
        return node.metadata().isConfirmed();
    }

    @Override
    public CompletableFuture<StepResult> commit(QueueStep step, @Nullable ByteBuffer block) {
        CompletableFuture<StepResult> result = new CompletableFuture<>();
        EncodedBlock records =
                block == null ? null : new EncodedBlock(definition.ownShard().uid(), ProducerId.NONE, 0, block);
        node.writes().queueStep(replica.group(), new QueueWrite(step, records, result::complete));
        return result;
    }

    @Override
    public <T> T ask(Function<QueueView, T> question) {
        return replica.queues().ask(definition.uid(), question);
    }

    @Override
    public CompletableFuture<Void> confirmLeadership() {
        return replica.log().leaseBarrier();
    }

    /** Failures become UNAVAILABLE, because callers take RESOURCE_NOT_FOUND to mean that the queue does not exist. */
    @Override
    public CompletableFuture<List<Records>> read(long shardUid, long offset, int maxRecords) {
        return node.context()
                .catalog()
                .shard(definition().stream(), shardUid)
                .map(shard -> node.records().read(shard, offset, maxRecords))
                .orElseGet(() -> CompletableFuture.failedFuture(new MillraceException(
                        ErrorCode.UNAVAILABLE, "this server does not know shard " + shardUid + " yet")))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        GrpcErrors.unwrap(failure) instanceof MillraceException known
                                        && known.code() == ErrorCode.RESOURCE_NOT_FOUND
                                ? new MillraceException(
                                        ErrorCode.UNAVAILABLE, String.valueOf(known.getMessage()), known)
                                : failure));
    }

    @Override
    public CompletableFuture<Map<Long, ShardMeasure>> measure(Map<ShardInfo, ShardPosition> positions, boolean exact) {
        return node.records().measure(positions, exact);
    }

    @Override
    public CompletableFuture<TransferMessagesResponse> transfer(TransferMessagesRequest request) {
        return node.transfers().apply(request);
    }

    @Override
    public CompletableFuture<?> remember(StreamOrigin origin) {
        return node.origins()
                .record(
                        definition().stream(),
                        CopyOrigins.Kind.of(origin.getKind()),
                        origin.getStreamName(),
                        origin.getStreamUid());
    }

    @Override
    public CompletableFuture<?> encrypt(String masterKeyId) {
        return node.streamUpdates()
                .apply(UpdateStreamSettingsRequest.newBuilder()
                        .setStreamName(definition.stream().name())
                        .setEncryptionKeyId(masterKeyId)
                        .build());
    }

    @Override
    public byte[] deriveKey(int generation, String purpose) {
        return node.keys().derive(new KeyId(definition.stream().uid(), generation), purpose);
    }

    @Override
    public OwnShard ownShard() {
        return new ReplicaShard(replica, definition.ownShard().uid());
    }

    @Override
    public void trim() {
        long now = node.context().env().time().monotonicNanos();
        // The shard is looked at first: a message that is added afterward lies behind its end.
        Optional<ShardView> shard = replica.shard(definition.ownShard().uid());
        if (now - nextTrimNanos < 0
                || shard.isEmpty()
                || shard.get().offsets().first() == shard.get().offsets().end()) {
            return;
        }
        long first = ask(QueueView::oldestKept)
                .map(message ->
                        blockStart(message.row().getShardUid(), message.row().getOffset()))
                .orElse(shard.get().offsets().end());
        if (first > shard.get().offsets().first()) {
            nextTrimNanos = now + TRIM_INTERVAL.toNanos();
            GroupCommand.Builder command = GroupCommand.newBuilder();
            command.getTrimShardsBuilder()
                    .addTrimsBuilder()
                    .setShardUid(shard.get().uid())
                    .setFirstOffset(first);
            // If this fails, a later call trims.
            var unused = replica.propose(command.build());
        }
    }

    /** Only whole blocks are trimmed. A corrupt block stops the trimming until a read has it repaired. */
    private long blockStart(long shardUid, long offset) {
        try {
            return replica.maintenance()
                    .storedBlock(shardUid, offset)
                    .map(StoredBlock::baseOffset)
                    .orElse(0L);
        } catch (MillraceException corrupt) {
            return 0;
        }
    }
}
