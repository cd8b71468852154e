package io.millrace.node.job.audit;

import io.millrace.common.id.GroupId;
import io.millrace.node.comparison.AuditPass;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.AuditState;
import io.millrace.node.comparison.BlockEntry;
import io.millrace.node.comparison.Detail;
import io.millrace.node.comparison.RangeHasher;
import io.millrace.node.comparison.RepairOrder;
import io.millrace.node.comparison.RepairOrder.Segment;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.repair.StoredRanges.ReplaceReason;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.files.StorageFailedException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** This node's replica: read and repaired on the audit thread, whoever asks. */
final class LocalReplica implements AuditedReplica {

    private final GroupReplica replica;
    private final BlockFetcher fetcher;
    private final Map<GroupId, Long> syncedPasses;
    private final Executor thread;

    /** @param syncedPasses the last pass for which each of the node's replicas was made durable */
    LocalReplica(GroupReplica replica, BlockFetcher fetcher, Map<GroupId, Long> syncedPasses, Executor thread) {
        this.replica = replica;
        this.fetcher = fetcher;
        this.syncedPasses = syncedPasses;
        this.thread = thread;
    }

    /** The state is at home here: it need not be remembered. */
    @Override
    public CompletableFuture<ReplicaAnswer> read(AuditRange range, Detail detail, AuditState state) {
        return CompletableFuture.supplyAsync(
                        () -> {
                            state.running().ifPresent(this::syncOnce);
                            return replica.maintenance().ranges().read(range, detail);
                        },
                        thread)
                .exceptionally(failure -> new ReplicaAnswer.Absent("cannot read its disk: " + failure.getMessage()));
    }

    /** An audit does not verify the log, so a restart after it must not need the entries that were applied before it. */
    private void syncOnce(AuditPass pass) {
        if (!Objects.equals(syncedPasses.put(replica.group(), pass.id()), pass.id())) {
            replica.maintenance().ranges().sync();
        }
    }

    @Override
    public CompletableFuture<Integer> repair(RepairOrder order) {
        CompletableFuture<Integer> replaced = CompletableFuture.completedFuture(0);
        for (Segment segment : order.segments()) {
            replaced = replaced.thenCompose(before -> fetcher.fetch(
                            replica.group(), order.shardUid(), order.source(), segment)
                    .thenApplyAsync(blocks -> before + put(order, segment, blocks), thread));
        }
        return replaced.thenApplyAsync(this::synced, thread);
    }

    private int put(RepairOrder order, Segment segment, List<StoredBlock> blocks) {
        if (order.rule() == RepairOrder.Rule.MAJORITY) {
            ReplaceReason reason = segment.damaged() ? ReplaceReason.DAMAGED : ReplaceReason.DIVERGENT;
            return replica.maintenance().ranges().replace(order.shardUid(), order.generation(), blocks, reason)
                    ? blocks.size()
                    : 0;
        }
        return (int) blocks.stream()
                .filter(block -> !isIntact(order.shardUid(), block))
                .filter(block -> replica.maintenance()
                        .repair(order.shardUid(), order.generation(), block.baseOffset(), block.bytes()))
                .count();
    }

    private boolean isIntact(long shardUid, StoredBlock block) {
        AuditRange place = new AuditRange(shardUid, block.baseOffset(), block.baseOffset() + 1);
        BlockEntry wanted = new BlockEntry(block.baseOffset(), block.endOffset(), RangeHasher.hash(block.bytes()));
        return replica.maintenance().ranges().read(place, Detail.BLOCKS) instanceof ReplicaAnswer.Read read
                && read.entries().equals(List.of(wanted));
    }

    /** @throws StorageFailedException when the disk does not take it */
    private int synced(int replaced) {
        if (replaced > 0) {
            replica.maintenance().ranges().sync();
        }
        return replaced;
    }
}
