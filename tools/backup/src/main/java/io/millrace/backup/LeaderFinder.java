package io.millrace.backup;

import io.grpc.Channel;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Pause;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Calls whoever leads a group, and tries again while there is no leader. */
final class LeaderFinder {

    private static final Duration MAX_WAIT = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(300);

    /** Another server, or the same one a moment later, may give the checkpoint. */
    private static final Set<ErrorCode> PASSING = Set.of(
            ErrorCode.NOT_LEADER,
            ErrorCode.NO_LEADER,
            ErrorCode.UNAVAILABLE,
            ErrorCode.TIMEOUT,
            ErrorCode.OVERLOADED,
            ErrorCode.OUTCOME_UNKNOWN,
            ErrorCode.RESOURCE_NOT_FOUND);

    private final Channels channels;
    private final Narrator narrator;

    LeaderFinder(Channels channels, Narrator narrator) {
        this.channels = channels;
        this.narrator = narrator;
    }

    /** A call that only the leader of a group serves. */
    @FunctionalInterface
    interface Call<T> {
        T at(String endpoint, Channel channel) throws IOException;
    }

    /** Finds the servers that may lead a group now. */
    @FunctionalInterface
    interface Lookup {
        List<String> endpoints() throws IOException;
    }

    /**
     * Makes a call to each server until the leader has served it.
     *
     * @param result what the leader does, in the past tense, for the error message
     */
    <T> T call(GroupId group, List<String> endpoints, String result, Call<T> call) throws IOException {
        return call(group, endpoints, () -> endpoints, result, call);
    }

    /** Does the same, and begins again instead of giving up if the lookup then finds further servers. */
    <T> T call(GroupId group, List<String> endpoints, Lookup lookup, String result, Call<T> call) throws IOException {
        long deadline = narrator.environment().time().monotonicNanos() + MAX_WAIT.toNanos();
        String last = "";
        do {
            Set<String> asked = new HashSet<>();
            Deque<String> candidates = new ArrayDeque<>(endpoints);
            while (!candidates.isEmpty()) {
                String endpoint = candidates.removeFirst();
                if (asked.add(endpoint)) {
                    try {
                        return call.at(endpoint, channels.to(endpoint));
                    } catch (MillraceException e) {
                        last = passing(group, endpoint, e);
                        e.leaderEndpoint().ifPresent(candidates::addFirst);
                    }
                }
            }
            Pause.of(PAUSE, narrator.environment());
        } while (narrator.environment().time().monotonicNanos() - deadline < 0);
        List<String> present = lookup.endpoints();
        if (!endpoints.containsAll(present)) {
            return call(group, present, lookup, result, call);
        }
        throw CommandFailure.refused(group + ": no leader " + result + " within " + MAX_WAIT.toSeconds()
                + " s; last attempt: " + last + ". 'millrace cluster status' shows what is wrong");
    }

    /** Describes a failure after which another attempt may succeed, and throws any other. */
    static String passing(GroupId group, String endpoint, MillraceException e) {
        if (PASSING.contains(e.code())) {
            return endpoint + ": " + e.getMessage();
        }
        throw new MillraceException(e.code(), group + " at " + endpoint + ": " + e.getMessage(), e);
    }
}
