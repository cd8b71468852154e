package io.millrace.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class RejoinTest {
    private final Rejoin rejoin = new Rejoin(new LogPosition(1, 5));

    /** Otherwise the follower could be elected with the empty replica's vote, without entry 20. */
    @Test
    void waitsUntilTheFollowerHasWhatTheLeaderHadAtFirst() {
        assertThat(rejoin.isSafe(List.of(member(true, 20, 20), member(false, 19, 19))))
                .isFalse();
        assertThat(rejoin.isSafe(List.of(member(true, 90, 95), member(false, 20, 80))))
                .isTrue();
    }

    @Test
    void waitsForALeader() {
        assertThat(rejoin.isSafe(List.of(member(false, 20, 20), member(false, 20, 20))))
                .isFalse();
    }

    /** The later leader may have committed entries with this replica alone, which the earlier one has never seen. */
    @Test
    void doesNotTrustADeposedLeader() {
        DescribeReplicaResponse later =
                member(false, 20, 30).toBuilder().setTerm(3).build();
        assertThat(rejoin.isSafe(List.of(member(true, 20, 20), later))).isFalse();
    }

    @Test
    void followsTheLaterOfTwoLeaders() {
        DescribeReplicaResponse later =
                member(true, 30, 30).toBuilder().setTerm(3).build();
        assertThat(rejoin.isSafe(List.of(member(true, 20, 20), later))).isFalse();
        assertThat(rejoin.isSafe(
                        List.of(member(false, 30, 30).toBuilder().setTerm(3).build(), later)))
                .isTrue();
    }

    @Test
    void doesNotTrustALeaderFromBeforeItsOwnState() {
        assertThat(new Rejoin(new LogPosition(3, 5)).isSafe(List.of(member(true, 20, 20), member(false, 20, 20))))
                .isFalse();
    }

    private static DescribeReplicaResponse member(boolean leads, long applied, long last) {
        return DescribeReplicaResponse.newBuilder()
                .setRunning(true)
                .setLeads(leads)
                .setTerm(2)
                .setAppliedIndex(applied)
                .setLastLogIndex(last)
                .build();
    }
}
