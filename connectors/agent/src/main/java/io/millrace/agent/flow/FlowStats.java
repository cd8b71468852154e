package io.millrace.agent.flow;

import io.millrace.agent.follow.Follower;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Numbers of a flow. Written by its thread, read by any. */
public final class FlowStats {

    /** Records cut out of files, or messages received. */
    public final AtomicLong parsedRecords = new AtomicLong();
    /** Their bytes in the files. */
    public final AtomicLong parsedBytes = new AtomicLong();
    /** Records that are stored. */
    public final AtomicLong sentRecords = new AtomicLong();
    /** Records that may be stored twice. */
    public final AtomicLong doubtfulRecords = new AtomicLong();
    /** Records that a conversion could not read; they were sent as they were. */
    public final AtomicLong unreadableRecords = new AtomicLong();
    /** Records that were longer than a stream takes. */
    public final AtomicLong cutOffRecords = new AtomicLong();
    /** Files that were deleted or truncated before they were read to their end. */
    public final AtomicLong lostFiles = new AtomicLong();
    /** Bytes in them that are known to be lost. */
    public final AtomicLong lostBytes = new AtomicLong();
    /** Connections to an MQTT broker that failed or were lost. */
    public final AtomicLong brokerFailures = new AtomicLong();
    /** Times that an MQTT broker had discarded the flow's session. */
    public final AtomicLong lostSessions = new AtomicLong();

    private final Map<Stall.Cause, Stall> delays = new ConcurrentHashMap<>();
    private volatile Optional<String> connectionFailure = Optional.empty();
    private volatile String summary = "";
    private volatile Follower.Lag lag = new Follower.Lag(0, 0, 0);

    /** Returns what has been keeping the flow from making progress for longer than is normal. */
    public List<Stall> stalls(long nowMillis) {
        return delays.values().stream()
                .filter(delay -> nowMillis - delay.sinceMillis()
                        >= delay.cause().threshold.toMillis())
                .sorted(Comparator.comparing(Stall::cause))
                .toList();
    }

    /** Starts a delay, or updates the reason of one that has started. */
    public void delayed(Stall.Cause cause, String reason, long nowMillis) {
        delays.merge(
                cause,
                new Stall(cause, reason, nowMillis),
                (old, fresh) -> new Stall(cause, reason, old.sinceMillis()));
    }

    public void resumed(Stall.Cause cause) {
        delays.remove(cause);
    }

    /** Says why the producer could not be created; empty once it exists. Called by the thread that connects. */
    public void connectionFailure(Optional<String> reason) {
        connectionFailure = reason;
    }

    public Optional<String> connectionFailure() {
        return connectionFailure;
    }

    public void summary(String text) {
        summary = text;
    }

    /** A line for {@code agent status}. It is empty for flows whose progress is in a journal. */
    public String summary() {
        return summary;
    }

    public void lag(Follower.Lag now) {
        lag = now;
    }

    /** How far behind the files' ends the stream is. */
    public Follower.Lag lag() {
        return lag;
    }
}
