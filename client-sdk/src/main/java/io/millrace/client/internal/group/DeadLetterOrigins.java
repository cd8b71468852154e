package io.millrace.client.internal.group;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/** Makes a dead-letter stream remember a source before it gets its records, and then asks another guard. Thread-safe. */
public final class DeadLetterOrigins implements DeadLetters.Guard {

    /** A burst of dead letters shares one call. Later ones repeat it, because either name may belong to a new stream. */
    private static final long INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final BiConsumer<String, String> recorder;
    private final TimeSource time;
    private final DeadLetters.Guard next;
    private final Map<String, Long> recordedNanos = new HashMap<>();

    /** @param recorder takes the source and the destination, and throws unless the servers have stored the origin */
    public DeadLetterOrigins(BiConsumer<String, String> recorder, TimeSource time, DeadLetters.Guard next) {
        this.recorder = recorder;
        this.time = time;
        this.next = next;
    }

    @Override
    public synchronized void protect(String source, String destination) {
        long now = time.monotonicNanos();
        Long last = recordedNanos.get(source);
        if (last == null || now - last >= INTERVAL_NANOS) {
            recorder.accept(source, destination);
            recordedNanos.put(source, now);
        }
        next.protect(source, destination);
    }

    @Override
    public void noteEncrypted(String source) {
        next.noteEncrypted(source);
    }
}
