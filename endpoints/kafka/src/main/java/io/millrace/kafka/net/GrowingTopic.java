package io.millrace.kafka.net;

import io.millrace.common.metadata.Growth;
import io.millrace.kafka.api.Backend;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** What a port knows about the producers of a topic since it began to grow. Thread-safe. */
final class GrowingTopic {
    /** Longer than clients keep their metadata by default, which is ten minutes for Sarama. */
    private static final Duration MEMORY = Duration.ofMinutes(11);

    /** A producer that has refreshed needs its connection to send what it had queued before. */
    private static final Duration REMINDERS_WHILE_GROWING = Duration.ofMillis(1500);

    private static final Duration REMINDERS_AFTERWARD = Duration.ofMinutes(1);
    private static final int MAX_REMINDED = 1024;

    final Growth growth;

    private final Uuid id;
    private final Backend backend;
    private final long beganNanos;

    // Guarded by this.
    private final Map<Integer, Long> remindedNanos = new HashMap<>();
    private final Set<Integer> reconnecting = new HashSet<>();
    private int holds;
    private long quietNanos;

    GrowingTopic(Growth growth, Uuid id, Backend backend) {
        this.growth = growth;
        this.id = id;
        this.backend = backend;
        beganNanos = nanos();
        quietNanos = beganNanos;
    }

    String name() {
        return growth.stream().name();
    }

    Uuid id() {
        return id;
    }

    boolean is(@Nullable String name, Uuid topicId) {
        return name().equals(name) || id.equals(topicId);
    }

    /** Returns whether this server's metadata does not have the new partitions yet. */
    boolean isUnderWay() {
        return backend.image().get().processes().containsKey(growth.process().id());
    }

    boolean isYoungerThan(Duration age) {
        return nanos() - beganNanos < age.toNanos();
    }

    boolean isOver() {
        return !isYoungerThan(MEMORY) && !isUnderWay();
    }

    /** Keeps the topic from being drained until {@link #release}. */
    synchronized void hold() {
        holds++;
    }

    /** Ends a hold. The topic is not drained for the given time either. */
    synchronized void release(Duration after) {
        holds--;
        long until = nanos() + after.toNanos();
        if (until - quietNanos > 0) {
            quietNanos = until;
        }
    }

    synchronized boolean isDrained() {
        return holds == 0 && nanos() - quietNanos >= 0;
    }

    /** Returns whether it is time to make a producer refresh again, and assumes that the caller then does. */
    synchronized boolean reminds(int producer) {
        long now = nanos();
        Long last = remindedNanos.get(producer);
        if (last != null && now - last < (isUnderWay() ? REMINDERS_WHILE_GROWING : REMINDERS_AFTERWARD).toNanos()) {
            return false;
        }
        if (last == null && remindedNanos.size() >= MAX_REMINDED) {
            return false;
        }
        remindedNanos.put(producer, now);
        return true;
    }

    /**
     * Like {@link #reminds}, for a reminder that rejects the write. The time until the next one counts from the producer's return.
     * Otherwise, a producer that reconnects slowly could send its queued batches only after the growth.
     */
    synchronized boolean cutsOff(int producer) {
        if (reconnecting.remove(producer) && isUnderWay()) {
            remindedNanos.put(producer, nanos());
            return false;
        }
        boolean due = reminds(producer);
        if (due) {
            reconnecting.add(producer);
        }
        return due;
    }

    private long nanos() {
        return backend.environment().time().monotonicNanos();
    }
}
