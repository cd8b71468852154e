package io.millrace.node.job.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.comparison.AuditPass;
import io.millrace.node.comparison.AuditPosition;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.AuditScope;
import io.millrace.node.comparison.AuditTotals;
import io.millrace.node.comparison.Detail;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.internal.v1.AuditState;
import io.millrace.proto.internal.v1.DescribeAuditsRequest;
import io.millrace.proto.internal.v1.ReadRangeRequest;
import io.millrace.proto.internal.v1.StartAuditRequest;
import io.millrace.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Audits of three replicas on real stores, over gRPC. */
class AuditorTest {

    @TempDir
    Path directory;

    private AuditTrio trio;

    @BeforeEach
    void start() {
        trio = new AuditTrio(directory);
        trio.fill(1, 20);
        trio.fill(2, 20);
    }

    @AfterEach
    void stop() {
        trio.close();
    }

    @Test
    void equalReplicasAreFoundEqual() {
        AuditState state = trio.audited(0);
        assertThat(state.getPass().getTotals().getBlocks()).isEqualTo(40);
        assertThat(state.getPass().getTotals().getRecords()).isEqualTo(40 * AuditTrio.RECORDS);
        assertThat(state.getPass().getNotComparedList()).isEmpty();
        assertThat(state.getWholeMillis()).isPositive();
        assertThat(trio.metric(0, "millrace_audit_divergent_blocks_total")).isZero();
    }

    @Test
    void aFollowersForgedBlockIsReplaced() {
        isReplaced(2);
    }

    @Test
    void theLeadersForgedBlockIsReplaced() {
        isReplaced(0);
    }

    private void isReplaced(int wrong) {
        trio.forge(wrong, 2, 9);
        assertThat(equalReplicas(2)).isFalse();
        AuditState state = trio.audited(0);
        assertThat(state.getPass().getTotals().getDivergent()).isEqualTo(1);
        assertThat(state.getPass().getTotals().getRepaired()).isEqualTo(1);
        assertThat(state.getUndecidedList()).isEmpty();
        assertThat(equalReplicas(2)).isTrue();
        assertThat(trio.block(wrong, 2, 9).bytes())
                .as("what readers get")
                .isEqualTo(trio.block(1, 2, 9).bytes());
        assertThat(trio.metric(0, "millrace_audit_divergent_blocks_total")).isEqualTo(1);
        assertThat(trio.metric(0, "millrace_audit_repaired_blocks_total")).isEqualTo(1);
        assertThat(trio.metric(0, "millrace_audit_undecided_ranges")).isZero();
    }

    @Test
    void damageThatNobodyHasReadIsRepaired() {
        trio.damage(0, 1, 0);
        trio.damage(1, 1, 57);
        AuditState state = trio.audited(0);
        assertThat(trio.rigs.get(0).damaged).contains(0L);
        assertThat(trio.rigs.get(1).damaged).contains(57L);
        assertThat(state.getPass().getTotals().getDamaged()).isEqualTo(2);
        assertThat(state.getPass().getTotals().getRepaired()).isEqualTo(2);
        assertThat(equalReplicas(1)).isTrue();
        assertThat(trio.metric(0, "millrace_audit_damaged_blocks_total")).isEqualTo(2);
    }

    @Test
    void withoutAMajorityNothingIsReplacedUntilThereIsOne() {
        trio.forge(1, 1, 3);
        byte[] before = trio.block(1, 1, 3).bytes();
        trio.nodes.get(2).silence();
        AuditState state = trio.audited(0);
        assertThat(state.getUndecidedList())
                .singleElement()
                .satisfies(left -> assertThat(left.getWhy()).contains("fewer than 2 replicas agree"));
        assertThat(state.getPass().getNotComparedList())
                .singleElement()
                .satisfies(node -> assertThat(node.getNodeId()).isEqualTo("c"));
        assertThat(state.getWholeMillis()).isZero();
        assertThat(trio.metric(0, "millrace_audit_undecided_ranges")).isEqualTo(1);
        assertThat(trio.block(1, 1, 3).bytes()).isEqualTo(before);
    }

    @Test
    void anAuditGoesOnUnderAnotherLeader() {
        trio.nodes
                .get(0)
                .audits()
                .startAudit(StartAuditRequest.newBuilder().setAuditId(77).build());
        AuditState before = trio.awaitEnd(0, 77);
        trio.leader(1);
        Await.until("the new leader to know", () -> {
            trio.env.advance(Duration.ofSeconds(1));
            return trio.status(1).getState().getPass().getId() == 77;
        });
        assertThat(trio.status(1).getState().getSinceMillis()).isEqualTo(before.getSinceMillis());
        assertThat(trio.awaitEnd(1, 77).getWholeMillis()).isGreaterThanOrEqualTo(before.getWholeMillis());
        assertThat(trio.nodes
                        .get(0)
                        .audits()
                        .describeAudits(DescribeAuditsRequest.getDefaultInstance())
                        .getGroupsList())
                .isEmpty();
    }

    @Test
    void trimmedSealedAndDroppedShardsRaiseNoAlarm() {
        trio.apply(Commands.reshard(List.of(1L), List.of(4L)));
        trio.rigs.get(0).apply(Commands.trim(1, 30));
        trio.rigs.get(1).apply(Commands.trim(1, 30));
        trio.rigs.get(1).apply(Commands.drop(2));
        AuditState state = trio.audited(0);
        assertThat(state.getPass().getTotals().getDivergent()).isZero();
        assertThat(state.getPass().getTotals().getDamaged()).isZero();
        assertThat(state.getUndecidedList()).isEmpty();
        assertThat(state.getPass().getNotComparedList())
                .singleElement()
                .satisfies(node -> assertThat(node.getReason()).isEqualTo("does not have the shard"));
    }

    @Test
    void auditsBeginByThemselves() {
        Await.until("an audit", () -> {
            trio.env.advance(Duration.ofMinutes(5));
            return trio.status(0).getState().getWholeMillis() > 0;
        });
        assertThat(trio.metric(0, "millrace_audit_pass_age_seconds")).isLessThan(3600);
    }

    @Test
    void aNewLeaderFinishesAnIncrementalPassThatReadsOnlyNewBlocks() {
        trio.audited(0);
        long later = trio.env.time().wallMillis() + Duration.ofDays(2).toMillis();
        byte[] block = Commands.random(7, AuditTrio.RECORDS, 2000);
        trio.rigs.forEach(rig -> rig.append(later, Commands.block(2, block)));
        trio.forge(2, 2, 20 * AuditTrio.RECORDS);
        AuditPass pass = new AuditPass(
                99,
                0,
                later,
                0,
                AuditPosition.START,
                0,
                AuditPosition.END,
                null,
                Map.of(),
                AuditTotals.NONE,
                new AuditScope(later, later, 1000));
        ReadRangeRequest request = AuditMessages.request(
                AuditTrio.GROUP,
                new AuditRange(1, 0, 1),
                Detail.DIGEST,
                new io.millrace.node.comparison.AuditState(1, 0, pass, List.of(), 0, 0));
        assertThat(request.getState().hasPass()).as("what an older server sees").isFalse();
        trio.nodes.get(1).audits().readRange(request);

        trio.leader(1);
        AuditState state = trio.awaitEnd(1, 99);

        assertThat(state.getPass().getTotals().getRecords()).isEqualTo(AuditTrio.RECORDS);
        assertThat(equalReplicas(2)).isTrue();
        assertThat(state.getWholeMillis()).isZero();
        assertThat(state.getCompletedMillis()).isPositive();
    }

    @Test
    void aShardWhoseBlocksWereReplacedIsComparedWholeOnce() {
        GroupReplica replica = trio.rigs.get(0).replica;
        ShardView old = replica.shard(1).orElseThrow();
        long day = Duration.ofDays(1).toMillis();
        ShardChanges changes = new ShardChanges();
        changes.watch(List.of(old), day);
        changes.watch(
                List.of(new ShardView(1, old.streamUid(), 0, 0, old.range(), old.offsets(), 1, 1000, false)), day + 1);
        AuditRange all = new AuditRange(1, 0, 60);
        for (long since : new long[] {day, day + 1}) {
            var state = new io.millrace.node.comparison.AuditState(0, 0, null, List.of(), since, 0)
                    .begun(Duration.ofDays(1), 1, day + 2, () -> true);
            assertThat(changes.firstPart(replica, state, all).isPresent()).isEqualTo(since == day);
        }
    }

    private boolean equalReplicas(long uid) {
        return trio.rigs.stream()
                        .map(rig -> Arrays.hashCode(
                                rig.replica.maintenance().digest(uid).sha256()))
                        .distinct()
                        .count()
                == 1;
    }
}
