package io.millrace.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.raft.transport.SilentPeers.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SilentPeersTest {
    private static final RaftPeerId PEER = RaftPeerId.valueOf("n1");
    private static final RaftPeerId OTHER = RaftPeerId.valueOf("n2");
    private static final int TIMEOUT_ROUNDS = 6;

    private final SilentPeers silent = new SilentPeers(TIMEOUT_ROUNDS);

    /** Returns how many whole rounds the peer is given, while its other connection and another peer respond. */
    private int roundsUntilReplaced(Kind unanswered) {
        for (int rounds = 0; rounds < 1000; rounds++) {
            for (Kind kind : Kind.values()) {
                silent.sent(OTHER, kind);
                silent.responded(OTHER, kind);
            }
            silent.sent(PEER, unanswered);
            silent.responded(PEER, unanswered == Kind.HEARTBEATS ? Kind.ENTRIES : Kind.HEARTBEATS);
            List<RaftPeerId> found = silent.round();
            if (!found.isEmpty()) {
                assertThat(found).containsExactly(PEER);
                return rounds;
            }
        }
        throw new AssertionError("The connections were never replaced.");
    }

    @ParameterizedTest
    @CsvSource({"HEARTBEATS, 6", "NOTIFICATIONS, 6", "VOTES, 3"})
    void aPeerThatStaysAwayIsTriedAtTheSamePace(Kind kind, int rounds) {
        assertThat(Stream.generate(() -> roundsUntilReplaced(kind)).limit(10)).containsOnly(rounds);
    }

    @Test
    void slowEntriesGetMoreTimeUntilOneIsAcknowledged() {
        assertThat(Stream.generate(() -> roundsUntilReplaced(Kind.ENTRIES)).limit(6))
                .containsExactly(6, 12, 24, 48, 96, 96);

        silent.responded(PEER, Kind.ENTRIES);

        assertThat(roundsUntilReplaced(Kind.ENTRIES)).isEqualTo(TIMEOUT_ROUNDS);
    }

    @Test
    void aPeerThatAcceptsEntriesMayBeTooLateForEveryVote() {
        for (int election = 0; election < 20; election++) {
            silent.sent(PEER, Kind.VOTES);
            assertThat(silent.round()).isEmpty();
            silent.responded(PEER, Kind.ENTRIES);
        }
    }

    @Test
    void aLostResponseCostsOneReplacementAndAnAbandonedVoteNone() {
        silent.sent(PEER, Kind.ENTRIES);
        silent.sent(OTHER, Kind.VOTES);
        List<RaftPeerId> replaced = new ArrayList<>();

        for (int round = 0; round < 1000; round++) {
            replaced.addAll(silent.round());
        }

        assertThat(replaced).containsExactly(PEER);
    }
}
