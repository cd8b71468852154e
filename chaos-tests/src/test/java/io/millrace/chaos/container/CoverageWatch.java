package io.millrace.chaos.container;

import io.millrace.chaos.check.Coverage;
import io.millrace.chaos.check.StorageEvent;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Follows the {@link Coverage} of one history, from the moment of its creation. For one thread.
 *
 * <p>A history in containers that has records wants rolls and packs. From a minute on, it also wants purges, unless it
 * has transactions or moves. {@code KafkaHistoryIT} and {@code MoveHistoryIT} want all three. The history of the whole
 * product wants packs, and with the full load also rolls, purges, and an installation after a long absence.
 */
final class CoverageWatch {
    /** With these variables, the light load of a history rolls, purges and packs log files, and the servers log it. */
    static final Map<String, String> SERVER_SETTINGS = Map.of(
            "MILLRACE_LOG_LEVEL", "debug",
            "MILLRACE_RAFT_SEGMENT_SIZE", "1MiB",
            "MILLRACE_RAFT_KEEP_LOG", "1MiB",
            "MILLRACE_STORAGE_PACK_SIZE", "2MiB",
            "MILLRACE_STORAGE_PACK_DELAY", "2s",
            "MILLRACE_RETENTION_RECLAIM_INTERVAL", "1s");

    private static final Duration LIMIT = Duration.ofMinutes(3L * Writers.SLOWDOWN);
    private static final Duration POLL = Duration.ofSeconds(2);

    private final Supplier<Stream<String>> logs;
    private final Set<StorageEvent> wanted;
    private final Coverage before;

    /** @param logs returns all lines that the servers have logged */
    CoverageWatch(Supplier<Stream<String>> logs, Set<StorageEvent> wanted) {
        this.logs = logs;
        this.wanted = Set.copyOf(wanted);
        before = Coverage.of(logs.get());
    }

    /** Lets the writers continue until the wanted events have happened, so that a slow machine does not fail the history. */
    void awaitWanted() {
        try {
            Await.until(
                    "the history has covered " + wanted,
                    LIMIT,
                    POLL,
                    () -> soFar().missing(wanted).isEmpty(),
                    () -> soFar().toString());
        } catch (AssertionError e) {
            // It becomes a finding, and the records are still checked.
            System.out.println(e.getMessage());
        }
    }

    /** @param corrupted whether the test has damaged files on purpose */
    void record(List<Recorder> recorders, boolean corrupted) {
        Coverage coverage = soFar();
        recorders.forEach(recorder -> recorder.covered(coverage.toString(), coverage.findings(wanted, corrupted)));
    }

    private Coverage soFar() {
        return Coverage.of(logs.get()).since(before);
    }
}
