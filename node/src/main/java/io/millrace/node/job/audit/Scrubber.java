package io.millrace.node.job.audit;

import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.comparison.BlockEntry;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.peer.Peers;
import io.millrace.node.reader.RunMessages;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import io.millrace.proto.internal.v1.ReadRangeRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the corrupt blocks of this node's replicas from other replicas, and drives their verification. Unlike an
 * audit, it runs on every replica and needs no leader. It runs only on the audit thread.
 */
public final class Scrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    private static final Duration ROUND = Duration.ofSeconds(1);
    private static final int BLOCKS_PER_SYNC = 256;
    private static final int RETRY_ROUNDS = 5;
    private static final int LOST_RETRY_ROUNDS = 60;
    private static final int MAX_FETCHED_BYTES = 4 << 20;

    private final ClusterView view;
    private final Peers peers;
    private final Executor thread;
    private final Timers.Timer timer;
    private final AtomicBoolean roundQueued = new AtomicBoolean();
    private final Set<GroupId> busy = new HashSet<>();
    private long round;

    /**
     * Another replica's response about a block. A response with neither a copy nor a report of corruption is
     * inconclusive.
     */
    private record Answer(List<StoredBlock> copies, long generation, boolean corrupt) {}

    /** @param thread a single thread, which may read from disk */
    public Scrubber(Timers timers, ClusterView view, Peers peers, Executor thread) {
        this.view = view;
        this.peers = peers;
        this.thread = thread;
        timer = timers.every(ROUND, () -> {
            if (roundQueued.compareAndSet(false, true)) {
                thread.execute(this::startRound);
            }
        });
    }

    @Override
    public void close() {
        timer.cancel();
    }

    private void startRound() {
        roundQueued.set(false);
        round++;
        for (GroupId group : view.image().groups().keySet()) {
            view.replica(group)
                    .ifPresent(replica -> replica.maintenance().integrity().ifPresent(integrity -> {
                        if (busy.add(group)) {
                            step(replica, integrity);
                        }
                    }));
        }
    }

    private void step(GroupReplica replica, ReplicaIntegrity integrity) {
        var unused = CompletableFuture.completedFuture(integrity.corrupt().due(round, BLOCKS_PER_SYNC))
                .thenCompose(due -> due.isEmpty()
                        ? CompletableFuture.completedFuture(integrity.verifySome())
                        : repair(replica, integrity, due))
                .whenCompleteAsync(
                        (more, failure) -> {
                            if (failure != null) {
                                LOG.info(
                                        "{}: the check of its blocks is postponed: {}",
                                        replica.group(),
                                        GrpcErrors.unwrap(failure).getMessage());
                            }
                            if (Boolean.TRUE.equals(more)) {
                                step(replica, integrity);
                            } else {
                                busy.remove(replica.group());
                            }
                        },
                        thread);
    }

    /** A block counts as repaired only once the repair is durable. */
    private CompletableFuture<Boolean> repair(
            GroupReplica replica, ReplicaIntegrity integrity, List<CorruptBlocks.Id> due) {
        List<CorruptBlocks.Id> intact = new ArrayList<>();
        CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
        for (CorruptBlocks.Id block : due) {
            all = all.thenComposeAsync(previous -> repair(replica, integrity, block), thread)
                    .thenAccept(repaired -> {
                        if (repaired) {
                            intact.add(block);
                        }
                    });
        }
        return all.thenApplyAsync(
                done -> {
                    if (!intact.isEmpty()) {
                        replica.maintenance().ranges().sync();
                    }
                    intact.forEach(integrity.corrupt()::resolved);
                    return true;
                },
                thread);
    }

    private CompletableFuture<Boolean> repair(
            GroupReplica replica, ReplicaIntegrity integrity, CorruptBlocks.Id block) {
        Optional<CorruptBlocks.Extent> corrupt = integrity.extentIfCorrupt(block);
        if (corrupt.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        CorruptBlocks.Extent extent = corrupt.get();
        // The beginning of the extent may have left the other replicas already.
        CorruptBlocks.Id wanted =
                new CorruptBlocks.Id(block.shardUid(), Math.max(block.offset(), localOffset(replica, extent)));
        // Ask all replicas, which also makes each of them check its own copy.
        List<CompletableFuture<Answer>> asked = new ArrayList<>(List.of(fromCache(replica, wanted)));
        boolean several = integrity.hasUnknownBlocks(extent);
        List<NodeId> others = view.image().group(replica.group()).map(GroupInfo::replicas).orElse(List.of()).stream()
                .filter(member -> !member.equals(view.self()))
                .toList();
        others.forEach(member -> asked.add(
                ask(member, replica.group(), wanted, several ? Math.max(1, extent.to() - wanted.offset()) : 1)));
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new)).thenCompose(answered -> {
            List<Answer> answers = asked.stream().map(CompletableFuture::join).toList();
            CompletableFuture<Boolean> lost = CompletableFuture.completedFuture(
                    extent.exact() && answers.stream().allMatch(Answer::corrupt));
            for (NodeId member : several ? others : List.<NodeId>of()) {
                lost = lost.thenCompose(soFar -> soFar
                        ? lacksAll(member, replica, integrity.corrupt(), extent)
                        : CompletableFuture.completedFuture(false));
            }
            return lost.thenApplyAsync(
                    everywhere -> decide(replica, integrity.corrupt(), block, extent, answers, everywhere), thread);
        });
    }

    /** A replica that has lost the first block of an extent may have later ones. Those are repaired first, which narrows the extent. */
    private CompletableFuture<Boolean> lacksAll(
            NodeId member, GroupReplica replica, CorruptBlocks corrupt, CorruptBlocks.Extent extent) {
        ReadRangeRequest request = ReadRangeRequest.newBuilder()
                .setGroup(replica.group().value())
                .setShardUid(extent.shardUid())
                .setFromOffset(Math.max(localOffset(replica, extent), extent.from()))
                .setToOffset(extent.to())
                .setListBlocks(true)
                .build();
        return CompletableFuture.completedFuture(member)
                .thenCompose(it -> peers.auditRange(view.endpoint(it).orElseThrow(), request))
                .handle((response, failure) -> {
                    if (failure != null
                            || !(AuditMessages.answer(response) instanceof ReplicaAnswer.Read read)
                            || read.generation() != extent.generation()) {
                        return false;
                    }
                    Optional<BlockEntry> intact =
                            read.entries().stream().filter(BlockEntry::isIntact).findFirst();
                    intact.ifPresent(
                            entry -> corrupt.found(new CorruptBlocks.Id(extent.shardUid(), entry.baseOffset())));
                    return intact.isEmpty();
                });
    }

    /** @param answers the responses, beginning with this replica's own */
    private boolean decide(
            GroupReplica replica,
            CorruptBlocks corrupt,
            CorruptBlocks.Id block,
            CorruptBlocks.Extent extent,
            List<Answer> answers,
            boolean lostEverywhere) {
        for (Answer answer : answers) {
            long repaired = answer.copies().stream()
                    .takeWhile(copy -> copy.baseOffset() < extent.to()
                            && replica.maintenance()
                                    .repair(block.shardUid(), answer.generation(), copy.baseOffset(), copy.bytes()))
                    .count();
            if (repaired > 0) {
                return true;
            }
        }
        List<StoredBlock> others = answers.stream()
                .skip(1)
                .filter(answer -> answer.generation() == extent.generation())
                .flatMap(answer -> answer.copies().stream().limit(1))
                .toList();
        if (!extent.exact() && !others.isEmpty() && others.size() == answers.size() - 1) {
            // The index is corrupt and all other replicas are intact at this position, so this may trigger a rebuild of
            // the whole replica.
            if (replica.maintenance()
                    .ranges()
                    .replace(
                            block.shardUid(),
                            extent.generation(),
                            others.subList(0, 1),
                            StoredRanges.ReplaceReason.DAMAGED)) {
                return true;
            }
        }
        if (!lostEverywhere) {
            corrupt.postpone(block, round + RETRY_ROUNDS);
        } else if (corrupt.lost(block, extent, round + LOST_RETRY_ROUNDS)) {
            LOG.error(
                    "{}: no replica has an intact copy of offsets {} to {} of shard {}; see MillraceRecordsLost in docs/operate/alerts.md",
                    replica.group(),
                    extent.from(),
                    extent.to() - 1,
                    block.shardUid());
        }
        return false;
    }

    /** The tail cache may still hold a block that is corrupt on disk. */
    private static CompletableFuture<Answer> fromCache(GroupReplica replica, CorruptBlocks.Id block) {
        return answer(
                CompletableFuture.completedFuture(block)
                        .thenApply(id -> replica.records().peek(id.shardUid(), id.offset())),
                block);
    }

    private CompletableFuture<Answer> ask(NodeId member, GroupId group, CorruptBlocks.Id block, long records) {
        FetchBlocksRequest request = FetchBlocksRequest.newBuilder()
                .setGroup(group.value())
                .setShardUid(block.shardUid())
                .setFromOffset(block.offset())
                .setMaxRecords((int) Math.min(records, Integer.MAX_VALUE))
                .setMaxBytes(records > 1 ? MAX_FETCHED_BYTES : 1)
                .build();
        return answer(
                view.endpoint(member)
                        .map(endpoint -> peers.blocks(endpoint, request).thenApply(RunMessages::run))
                        .orElseGet(() -> CompletableFuture.failedFuture(new MillraceException(
                                ErrorCode.UNAVAILABLE, "Node " + member + " has no known address."))),
                block);
    }

    private static CompletableFuture<Answer> answer(CompletableFuture<StoredRun> read, CorruptBlocks.Id block) {
        return read.handle((run, failure) -> failure == null
                ? new Answer(
                        run.first()
                                .filter(found -> found.baseOffset() <= block.offset())
                                .map(found -> run.blocks())
                                .orElse(List.of()),
                        run.generation(),
                        false)
                : new Answer(List.of(), 0, GrpcErrors.fromStatus(failure).code() == ErrorCode.CORRUPT));
    }

    private static long localOffset(GroupReplica replica, CorruptBlocks.Extent extent) {
        return replica.shard(extent.shardUid())
                .map(shard -> shard.offsets().local())
                .orElse(0L);
    }
}
