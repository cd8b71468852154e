package io.millrace.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.raft.RaftTuning;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

class LeadershipCheckTest {

    private static final RaftPeerId SELF = RaftPeerId.valueOf("self");
    private static final RaftPeerId B = RaftPeerId.valueOf("b");
    private static final RaftPeerId C = RaftPeerId.valueOf("c");
    private static final RaftPeerId D = RaftPeerId.valueOf("d");
    private static final RaftPeerId E = RaftPeerId.valueOf("e");

    /** Elections after 800 to 1200 ms. */
    private static final RaftTuning.Timeouts TIMEOUTS = RaftTuning.Timeouts.DEFAULT;

    private final Clock clock = new Clock();
    private List<List<RaftPeerId>> voters = List.of(List.of(SELF, B, C));
    private final LeadershipCheck check =
            new LeadershipCheck(new GroupId(1), SELF, () -> voters, TIMEOUTS, clock, Runnable::run);
    private final Object term = new Object();
    private final Follower b = new Follower(B, term);
    private final Follower c = new Follower(C, term);

    @Test
    void confirmsByAnAppendThatWasMadeAfterTheCall() {
        b.send();
        clock.advance(1);
        CompletableFuture<Void> read = check.confirm();
        assertThat(b.asked + c.asked).isEqualTo(2);
        b.accept();
        assertThat(read)
                .as("that append may have been accepted before another leader was elected")
                .isNotDone();
        assertThat(b.asked)
                .as("asked again, for its heartbeat may be the one that was under way")
                .isEqualTo(2);
        clock.advance(1);
        b.send();
        b.accept();
        assertThat(read).isCompleted();
    }

    @Test
    void asksAgainEachTimeAlthoughNothingHappened() {
        for (int i = 0; i < 3; i++) {
            clock.advance(1);
            CompletableFuture<Void> read = check.confirm();
            assertThat(read).isNotDone();
            clock.advance(1);
            c.send();
            c.accept();
            assertThat(read).isCompleted();
        }
    }

    @Test
    void aReadDoesNotJoinAConfirmationThatBeganBefore() {
        CompletableFuture<Void> first = check.confirm();
        clock.advance(1);
        b.send();
        clock.advance(1);
        CompletableFuture<Void> second = check.confirm();
        b.accept();
        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
        clock.advance(1);
        b.send();
        b.accept();
        assertThat(second).isCompleted();
    }

    @Test
    void whoWaitsForMembersThatLeaveWaitsNoMore() {
        CompletableFuture<Void> read = check.confirm();
        voters = List.of(List.of(SELF));
        assertThat(read).isNotDone();
        check.membersChanged();
        assertThat(read).isCompleted();
    }

    @Test
    void failsWhatWaitsWhenTheLeadershipIsLost() {
        CompletableFuture<Void> first = check.confirm();
        check.lost();
        assertNoLeader(first);
        CompletableFuture<Void> second = check.confirm();
        clock.advance(1);
        Follower ofTheNextTerm = new Follower(B, new Object());
        ofTheNextTerm.send();
        ofTheNextTerm.accept();
        assertNoLeader(second);
    }

    @Test
    void needsAMajorityOfFormerAndNewMembersWhileTheyChange() {
        voters = List.of(List.of(SELF, D, E), List.of(SELF, B, C));
        Follower d = new Follower(D, term);
        CompletableFuture<Void> read = check.confirm();
        clock.advance(1);
        b.send();
        b.accept();
        c.send();
        c.accept();
        assertThat(read).isNotDone();
        assertThat(check.holdsLease()).isFalse();
        d.send();
        d.accept();
        assertThat(read).isCompleted();
        assertThat(check.holdsLease()).isTrue();
    }

    @Test
    void aMemberAloneNeedsNobody() {
        voters = List.of(List.of(SELF));
        assertThat(check.confirm()).isCompleted();
        assertThat(check.holdsLease()).isTrue();
    }

    @Test
    void holdsALeaseFromTheSendingOfWhatAMajorityAccepted() {
        assertThat(check.holdsLease()).isFalse();
        b.send();
        clock.advance(300);
        b.accept();
        assertThat(check.holdsLease()).isTrue();
        clock.advance(419);
        assertThat(check.holdsLease()).isTrue();
        clock.advance(1);
        assertThat(check.holdsLease()).as("720 ms after it was sent").isFalse();
        assertThat(b.asked + c.asked).as("a lease costs no message").isZero();
    }

    /** Silence lets a member agree to an election, which may go on while it hears its leader again. */
    @Test
    void countsAMemberAgainWhenAnElectionSinceItsSilenceMustBeOver() {
        heartbeats(b, 3);
        assertThat(check.holdsLease()).isTrue();
        clock.advance(800);
        heartbeats(b, 6);
        assertThat(check.holdsLease()).isFalse();
        heartbeats(b, 1);
        assertThat(check.holdsLease()).isTrue();
    }

    @Test
    void holdsNoLeaseUntilEachRequestToTakeOverIsRejected() {
        heartbeats(b, 1);
        Runnable first = check.handOverBegins();
        Runnable second = check.handOverBegins();
        second.run();
        heartbeats(b, 1000);
        assertThat(check.holdsLease()).isFalse();
        first.run();
        assertThat(check.holdsLease()).isTrue();
    }

    @Test
    void aRequestToTakeOverEndsOnlyTheLeaseOfItsTerm() {
        Runnable earlier = check.handOverBegins();
        heartbeats(new Follower(B, new Object()), 1);
        assertThat(check.holdsLease()).isTrue();
        check.handOverBegins();
        earlier.run();
        assertThat(check.holdsLease()).isFalse();
    }

    @Test
    void callsOfAnAppenderThatWasReplacedConfirmNothing() {
        b.send();
        Follower again = new Follower(B, term);
        clock.advance(1);
        CompletableFuture<Void> read = check.confirm();
        clock.advance(1);
        again.send();
        b.accept();
        assertThat(read).isNotDone();
        again.accept();
        assertThat(read).isCompleted();
    }

    private void heartbeats(Follower follower, int count) {
        for (int i = 0; i < count; i++) {
            clock.advance(400);
            follower.send();
            follower.accept();
        }
    }

    private static void assertNoLeader(CompletableFuture<Void> read) {
        assertThat(read.handle((done, failure) -> failure).join())
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_LEADER));
    }

    private final class Follower {

        private final LeadershipCheck.Member member;
        private long calls;
        private int asked;

        Follower(RaftPeerId id, Object term) {
            member = check.follows(term, id);
            member.askBy(() -> asked++);
        }

        void send() {
            member.sends(++calls);
        }

        /** Of the last append. */
        void accept() {
            member.accepted(calls);
        }
    }

    private static final class Clock implements TimeSource {

        private long nanos = Long.MAX_VALUE - 1_000_000_000;

        void advance(long millis) {
            nanos += Duration.ofMillis(millis).toNanos();
        }

        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }
    }
}
