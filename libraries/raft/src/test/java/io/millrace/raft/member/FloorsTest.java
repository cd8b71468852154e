package io.millrace.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The replica "b" is in term 5, and may have lost entries. */
class FloorsTest {

    private static final LogPosition LATER_TERMS = new LogPosition(5, Long.MAX_VALUE);

    private static LogPosition floor(Map<String, DescribeReplicaResponse> answers) {
        return Floors.lowest(5, Set.of("a", "c"), answers);
    }

    private static DescribeReplicaResponse.Builder endsAt(long term, long index) {
        return DescribeReplicaResponse.newBuilder()
                .setRunning(true)
                .setTerm(term)
                .setLastLogTerm(term)
                .setLastLogIndex(index);
    }

    @Test
    void oneFollowerOrADeposedLeaderProvesNothing() {
        assertThat(floor(Map.of())).isEqualTo(LATER_TERMS);
        assertThat(floor(Map.of("c", endsAt(5, 10).build()))).isEqualTo(LATER_TERMS);
        assertThat(floor(Map.of("c", endsAt(4, 10).setLeads(true).build()))).isEqualTo(LATER_TERMS);
    }

    @Test
    void theLeaderHasEverything() {
        assertThat(floor(Map.of("a", endsAt(5, 10).setLeads(true).build()))).isEqualTo(new LogPosition(5, 10));
    }

    @Test
    void theMostRecentOfAllLogsHasEverything() {
        assertThat(floor(Map.of("a", endsAt(5, 10).build(), "c", endsAt(4, 90).build())))
                .isEqualTo(new LogPosition(5, 10));
        DescribeReplicaResponse installed =
                endsAt(0, 0).setAppliedTerm(5).setAppliedIndex(20).build();
        assertThat(floor(Map.of("a", endsAt(5, 10).build(), "c", installed))).isEqualTo(new LogPosition(5, 20));
    }

    @Test
    void aMemberThatDoesNotRunHasNotAnswered() {
        DescribeReplicaResponse a = endsAt(5, 10).build();
        assertThat(floor(Map.of("a", a, "c", DescribeReplicaResponse.getDefaultInstance())))
                .isEqualTo(LATER_TERMS);
        DescribeReplicaResponse withoutLog =
                DescribeReplicaResponse.newBuilder().setWaiting(true).build();
        assertThat(floor(Map.of("a", a, "c", withoutLog))).isEqualTo(LATER_TERMS);
    }

    @Test
    void aFormerLeaderOfItsTermHasEverythingUnlessItHasRestarted() {
        assertThat(floor(Map.of("a", endsAt(5, 10).setLastLedTerm(5).build()))).isEqualTo(new LogPosition(5, 10));
        assertThat(floor(Map.of("a", endsAt(5, 10).setLastLedTerm(4).build()))).isEqualTo(LATER_TERMS);
    }

    @Test
    void aCopyBelievesOnlyAllMembersOrThePresentLeader() {
        Set<String> others = Set.of("a", "c");
        LogPosition unknown = new LogPosition(Long.MAX_VALUE, Long.MAX_VALUE);
        DescribeReplicaResponse formerLeader = endsAt(7, 10).setLastLedTerm(7).build();
        assertThat(Floors.lowestForCopy(5, others, Map.of("c", formerLeader))).isEqualTo(unknown);
        assertThat(Floors.lowestForCopy(
                        5, others, Map.of("c", endsAt(4, 10).setLeads(true).build())))
                .isEqualTo(unknown);
        assertThat(Floors.lowestForCopy(
                        5, others, Map.of("c", endsAt(7, 10).setLeads(true).build())))
                .isEqualTo(new LogPosition(7, 10));
        assertThat(Floors.lowestForCopy(5, others, Map.of("a", endsAt(8, 20).build(), "c", formerLeader)))
                .isEqualTo(new LogPosition(8, 20));
    }

    @Test
    void onlyAMoreRecentLogNamesFurtherWitnesses() {
        Map<String, DescribeReplicaResponse> answers = Map.of(
                "a", endsAt(5, 10).addMembers("added").build(),
                "c", endsAt(4, 3).addMembers("removed").build());
        assertThat(Floors.witnesses(Set.of("a", "b", "c"), new LogPosition(5, 8), answers))
                .containsExactlyInAnyOrder("a", "b", "c", "added");
    }

    @Test
    void anOnlyReplicaHasNobodyToAsk() {
        assertThat(Floors.lowest(5, Set.of(), Map.of())).isEqualTo(LogPosition.NONE);
    }
}
