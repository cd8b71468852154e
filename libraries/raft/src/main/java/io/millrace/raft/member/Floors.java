package io.millrace.raft.member;

import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.log.DoubtfulTail;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/** Derives the floor of a replica with a {@link DoubtfulTail} from what the other members have said since it started. Pure. */
final class Floors {

    private Floors() {}

    /**
     * Returns a position such that every log that reaches it has all committed entries that the replica may have lost. Three facts
     * give one:
     *
     * <ul>
     *   <li>A log with an entry of a later term than the replica's has everything that was committed before that term.
     *   <li>So does the log of a leader in the replica's term or a later one, up to its present end.
     *   <li>A committed entry was synced on two replicas, of which one may be corrupt. So the most recent log of all members has it.
     * </ul>
     *
     * @param term the replica's current term
     * @param members all members that the replica knows, with itself
     * @param answers the responses of the others, by their IDs
     */
    static LogPosition lowest(
            String self, long term, Set<String> members, Map<String, DescribeReplicaResponse> answers) {
        Stream<LogPosition> ofLeaders = answers.values().stream()
                .filter(other -> other.getRunning() && other.getLeads() && other.getTerm() >= term)
                .filter(Floors::tellsItsEnd)
                .map(Floors::end);
        // Another member may know of members that were added in the lost entries.
        boolean haveAllAnswered = Stream.concat(
                        members.stream(), answers.values().stream().flatMap(other -> other.getMembersList().stream()))
                .filter(member -> !member.equals(self))
                .map(answers::get)
                .allMatch(other -> other != null && (other.getWaiting() || (other.getRunning() && tellsItsEnd(other))));
        LogPosition latest = answers.values().stream()
                .filter(DescribeReplicaResponse::getRunning)
                .map(Floors::end)
                .max(DoubtfulTail.RECENCY)
                .orElse(LogPosition.NONE);
        return Stream.concat(ofLeaders, haveAllAnswered ? Stream.of(latest) : Stream.empty())
                .reduce(new LogPosition(term, Long.MAX_VALUE), BinaryOperator.minBy(DoubtfulTail.RECENCY));
    }

    /** Earlier versions name no term if their log is empty, and the earliest never do. */
    private static boolean tellsItsEnd(DescribeReplicaResponse other) {
        return other.getLastLogTerm() > 0 || other.hasAppliedTerm();
    }

    /** A log is empty after a checkpoint has replaced it. */
    private static LogPosition end(DescribeReplicaResponse other) {
        return other.getLastLogTerm() > 0
                ? new LogPosition(other.getLastLogTerm(), other.getLastLogIndex())
                : new LogPosition(other.getAppliedTerm(), other.getAppliedIndex());
    }
}
