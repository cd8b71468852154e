package io.millrace.node.job.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.Detail;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.fake.NoTransactions;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.ReplicaMaintenance;
import io.millrace.node.replica.ReplicaQueues;
import io.millrace.node.replica.ReplicaTransactions;
import io.millrace.node.replica.read.ReplicaRecords;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.proto.internal.v1.AuditState;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Audits and repairs three real replicas while they apply replacements at different times. A seed chooses the steps. No
 * replica may ever hold a block that a replacement which it has applied has removed.
 */
class ReplacementAuditTest {

    private static final long UID = 1;
    private static final int BLOCKS = 12;
    private static final int STEPS = 40;
    private static final int SEEDS = 6;

    @TempDir
    Path directory;

    @Test
    void oldBlocksNeverReturn() {
        for (int seed = 0; seed < SEEDS; seed++) {
            run(seed, UnaryOperator.identity());
        }
    }

    @Test
    @Tag("planted-bugs")
    void replicasThatIgnoreTheGenerationAreCaught() {
        assertThatThrownBy(() -> IntStream.range(0, SEEDS).forEach(seed -> run(seed, IgnoresGenerations::new)))
                .hasMessageContaining("an old block has returned");
    }

    private void run(int seed, UnaryOperator<GroupReplica> bug) {
        try (AuditTrio trio = new AuditTrio(directory.resolve("seed-" + seed))) {
            for (int node = 0; node < 3; node++) {
                trio.nodes.get(node).cluster.replica(bug.apply(trio.rigs.get(node).replica));
            }
            trio.fill(UID, BLOCKS);
            Random random = new Random(seed);
            List<Long> replaced = new ArrayList<>();
            for (int step = 0; step < STEPS; step++) {
                int node = random.nextInt(3);
                long base = (long) AuditTrio.RECORDS * random.nextInt(BLOCKS);
                switch (random.nextInt(5)) {
                    case 0 -> {
                        replaced.add(base);
                        catchUp(trio, 0, replaced);
                    }
                    case 1 -> catchUp(trio, node, replaced);
                    case 2 -> corruptAndRead(trio, node, replaced.isEmpty() ? base : replaced.get(replaced.size() - 1));
                    default -> trio.audited(0);
                }
                check(trio, replaced, "seed " + seed + ", step " + step);
            }
            IntStream.range(0, 3).forEach(node -> catchUp(trio, node, replaced));
            AuditState last = trio.audited(0);
            check(trio, replaced, "seed " + seed + ", at the end");
            assertThat(last.getPass().getNotComparedList()).isEmpty();
        }
    }

    private static long generation(AuditTrio trio, int node) {
        return trio.rigs.get(node).replica.shard(UID).orElseThrow().generation();
    }

    private static void catchUp(AuditTrio trio, int node, List<Long> replaced) {
        for (long next = generation(trio, node); next < replaced.size(); next++) {
            long base = replaced.get((int) next);
            trio.rigs.get(node).apply(Commands.gap(UID, next, base, base + AuditTrio.RECORDS, 1000));
        }
    }

    /** A corrupt header lets any copy fit. The read reports the block, so the scrubber asks the peers for one. */
    private static void corruptAndRead(AuditTrio trio, int node, long base) {
        trio.stores.get(node).damageIsInjected = true;
        GroupReplica replica = trio.rigs.get(node).replica;
        try {
            StoredBlock intact = trio.block(node, UID, base);
            byte[] corrupt = intact.bytes().clone();
            corrupt[5] ^= 1;
            replica.maintenance()
                    .ranges()
                    .replace(
                            UID,
                            generation(trio, node),
                            List.of(new StoredBlock(base, intact.header(), corrupt)),
                            StoredRanges.ReplaceReason.DAMAGED);
            replica.records().peek(UID, base);
        } catch (MillraceException e) {
            assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT);
        }
        trio.env.advance(Duration.ofSeconds(1));
    }

    private static void check(AuditTrio trio, List<Long> replaced, String when) {
        for (int node = 0; node < 3; node++) {
            for (long base : replaced.subList(0, (int) generation(trio, node))) {
                try {
                    assertThat(trio.block(node, UID, base).header().isGap())
                            .as("%s: an old block has returned to offset %d of node %d", when, base, node)
                            .isTrue();
                } catch (MillraceException notRepairedYet) {
                    assertThat(notRepairedYet.code()).isEqualTo(ErrorCode.CORRUPT);
                }
            }
        }
    }

    /** The planted bug: every answer claims generation 0, and every repair is taken to be of the current generation. */
    private record IgnoresGenerations(GroupReplica real) implements GroupReplica, ReplicaMaintenance, StoredRanges {

        @Override
        public ReplicaAnswer read(AuditRange range, Detail detail) {
            ReplicaAnswer answer = real.maintenance().ranges().read(range, detail);
            return answer instanceof ReplicaAnswer.Read it
                    ? new ReplicaAnswer.Read(
                            it.coveredTo(), it.digest(), it.blocks(), it.bytes(), it.intact(), it.entries(), 0)
                    : answer;
        }

        @Override
        public boolean replace(long shardUid, long generation, List<StoredBlock> blocks, ReplaceReason reason) {
            return real.maintenance().ranges().replace(shardUid, current(shardUid), blocks, reason);
        }

        @Override
        public boolean repair(long shardUid, long generation, long baseOffset, byte[] block) {
            return real.maintenance().repair(shardUid, current(shardUid), baseOffset, block);
        }

        private long current(long shardUid) {
            return real.shard(shardUid).orElseThrow().generation();
        }

        @Override
        public void sync() {
            real.maintenance().ranges().sync();
        }

        @Override
        public GroupId group() {
            return real.group();
        }

        @Override
        public CommandLog<GroupResult> log() {
            return real.log();
        }

        @Override
        public CompletableFuture<Committed<GroupResult>> propose(GroupCommand command) {
            return real.propose(command);
        }

        @Override
        public Optional<ShardView> shard(long shardUid) {
            return real.shard(shardUid);
        }

        @Override
        public Collection<ShardView> shards() {
            return real.shards();
        }

        @Override
        public Optional<AppendOutcome> answerIfSealed(long shardUid, BlockOffer offer) {
            return real.answerIfSealed(shardUid, offer);
        }

        @Override
        public ReplicaTransactions transactions() {
            return new NoTransactions();
        }

        @Override
        public ReplicaQueues queues() {
            return real.queues();
        }

        @Override
        public ReplicaRecords records() {
            return real.records();
        }

        @Override
        public ReplicaMaintenance maintenance() {
            return this;
        }

        @Override
        public ReplicaSpace space() {
            return real.maintenance().space();
        }

        @Override
        public long storedBytes(long shardUid) {
            return real.maintenance().storedBytes(shardUid);
        }

        @Override
        public Optional<StoredBlock> storedBlock(long shardUid, long offset) {
            return real.maintenance().storedBlock(shardUid, offset);
        }

        @Override
        public StoredRanges ranges() {
            return this;
        }

        @Override
        public Optional<ReplicaIntegrity> integrity() {
            return real.maintenance().integrity();
        }

        @Override
        public ShardDigestResult digest(long shardUid) {
            return real.maintenance().digest(shardUid);
        }
    }
}
