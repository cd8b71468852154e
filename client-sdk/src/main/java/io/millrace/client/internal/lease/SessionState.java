package io.millrace.client.internal.lease;

import io.millrace.common.error.ExponentialBackoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** The session of a worker with the coordinator, and its clock. Owned by its {@link WorkerMachine}. */
final class SessionState {

    /** A coordinator that does not answer for so long is given up. */
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(3).toNanos();

    /** How often that time doubles for joining: a busy coordinator must not begin anew each time. */
    private static final int DOUBLINGS = 2;

    private static final ExponentialBackoff RECONNECT = ExponentialBackoff.ofMillis(50, 1000);

    /** A heartbeat that is not answered yet. */
    private record Sent(long number, long atNanos) {}

    private final Deque<Sent> unanswered = new ArrayDeque<>();
    private int number;
    private boolean connecting;
    private boolean joined;
    private long connectedAt;
    private long connectAt;
    private long heartbeatAt;
    private long heartbeatNanos;
    private long failoverNanos;
    private long heartbeats;
    private long failures;
    private int silences;
    private Optional<String> leader = Optional.empty();
    private long actUntil;

    boolean is(int session) {
        return session == number && (connecting || joined);
    }

    boolean isJoined() {
        return joined;
    }

    boolean isConnecting() {
        return connecting;
    }

    Optional<String> leader() {
        return leader;
    }

    long actUntil() {
        return actUntil;
    }

    long failoverMillis() {
        return failoverNanos / 1_000_000;
    }

    boolean mayConnect(long now) {
        return !joined && !connecting && now >= connectAt;
    }

    int connect(long now) {
        connecting = true;
        connectedAt = now;
        unanswered.clear();
        return ++number;
    }

    void joined(WorkerEvent.Joined event, long now) {
        connecting = false;
        joined = true;
        failures = 0;
        silences = 0;
        heartbeats = 0;
        leader = Optional.empty();
        heartbeatNanos = event.heartbeat().toNanos();
        failoverNanos = event.failover().toNanos();
        heartbeatAt = now + heartbeatNanos;
        extend(event.sentAtNanos());
    }

    /** The session is over; the next one begins at once at a leader that was named, else after a pause that grows. */
    void ended(Optional<String> namedLeader, long now) {
        connecting = false;
        joined = false;
        leader = namedLeader;
        failures++;
        boolean atOnce = namedLeader.isPresent() && failures <= 3;
        connectAt = atOnce ? now : now + RECONNECT.delay(failures).toNanos();
    }

    boolean isHeartbeatDue(long now) {
        return joined && now >= heartbeatAt;
    }

    long heartbeat(long now) {
        heartbeatAt = now + heartbeatNanos;
        unanswered.addLast(new Sent(++heartbeats, now));
        return heartbeats;
    }

    void answered(long heartbeat) {
        while (!unanswered.isEmpty() && unanswered.getFirst().number <= heartbeat) {
            extend(unanswered.removeFirst().atNanos);
        }
    }

    /** It is given up because {@link #isSilent}. */
    void countSilence() {
        if (connecting) {
            silences++;
        }
    }

    /** The coordinator says nothing although it should have. */
    boolean isSilent(long now) {
        if (connecting) {
            return now - connectedAt > TIMEOUT_NANOS << Math.min(silences, DOUBLINGS);
        }
        return joined && !unanswered.isEmpty() && now - unanswered.getFirst().atNanos > TIMEOUT_NANOS;
    }

    private void extend(long sentAt) {
        actUntil = Math.max(actUntil, sentAt + failoverNanos);
    }
}
