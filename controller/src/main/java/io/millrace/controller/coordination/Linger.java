package io.millrace.controller.coordination;

import java.time.Duration;
import java.util.function.BiConsumer;

/**
 * Pauses a {@link WriteQueue}. An entry costs much the same whatever it holds, so after an entry that several clients shared, the next one
 * waits briefly for more. A lone client never waits. One thread.
 */
public final class Linger {

    private static final int MIN_SHARED_WRITES = 4;
    private static final int WRITES_PER_MILLI = 3;
    private static final int MAX_MILLIS = 5;

    private final BiConsumer<Duration, Runnable> later;
    private boolean isOn;

    /** @param later runs a task on the coordinator's thread after a delay */
    public Linger(BiConsumer<Duration, Runnable> later) {
        this.later = later;
    }

    public boolean isOn() {
        return isOn;
    }

    /** Is told how many writes an entry had, and what to run when a pause ends. */
    public void written(int writes, Runnable resume) {
        if (writes >= MIN_SHARED_WRITES) {
            isOn = true;
            later.accept(Duration.ofMillis(Math.min(MAX_MILLIS, writes / WRITES_PER_MILLI)), () -> {
                isOn = false;
                resume.run();
            });
        }
    }
}
