package io.millrace.workers;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.StallLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the log, the metrics and the controllers which deliveries or functions are stalled on this server. Not
 * thread-safe.
 *
 * @param <D> the type of the definitions
 */
public final class StallReporter<D> {

    private static final Logger LOG = LoggerFactory.getLogger(StallReporter.class);

    /** A failure that a retry overcomes this soon is not a stall. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final Duration LOG_INTERVAL = Duration.ofMinutes(5);

    /**
     * What differs between deliveries and functions.
     *
     * @param <D> the type of the definitions
     */
    public interface Kind<D> {

        String id(D definition);

        /** Names a definition at the start of a sentence, such as {@code Delivery archive}. */
        String title(D definition);

        /** Sets the metric to the duration of the longest stall. */
        void show(D definition, Stall.Cause cause, long millis);

        /** Removes the series that {@link #show} has set. */
        void hide(D definition, Stall.Cause cause);

        /**
         * Replaces this server's report at the controllers, and waits for them.
         *
         * @param stalls longest first; empty to withdraw the report
         * @throws MillraceException if the controllers cannot be reached
         */
        void report(D definition, List<Stall> stalls);
    }

    private record Reported<D>(
            D definition, Stall.Cause cause, Set<String> shards, long loggedMillis, long reportedMillis) {}

    private final Kind<D> kind;
    private final TimeSource time;
    private Map<String, Reported<D>> reportedById = new HashMap<>();

    public StallReporter(Kind<D> kind, TimeSource time) {
        this.kind = kind;
        this.time = time;
    }

    /** Reports changes at once, and repeats the stalls that last. Call it about once a second. */
    public void update(List<D> active, Function<D, List<Stall>> stalls) {
        long now = time.wallMillis();
        Map<String, Reported<D>> ended = reportedById;
        Map<String, Reported<D>> lasting = new HashMap<>();
        List<Runnable> reports = new ArrayList<>();
        for (D definition : active) {
            Reported<D> before = ended.get(kind.id(definition));
            List<Stall> current = stalls.apply(definition).stream()
                    .filter(stall -> now - stall.sinceMillis() >= GRACE.toMillis()
                            || (before != null && before.shards().contains(stall.shardId())))
                    .sorted(Comparator.comparingLong(Stall::sinceMillis))
                    .limit(StallLimits.MAX_SOURCES)
                    .map(StallReporter::printable)
                    .toList();
            if (!current.isEmpty()) {
                lasting.put(kind.id(definition), announce(definition, current, before, now, reports));
            }
        }
        ended.keySet().removeAll(lasting.keySet());
        for (Reported<D> before : ended.values()) {
            kind.hide(before.definition(), before.cause());
            LOG.info("{} is no longer stalled on this server", kind.title(before.definition()));
            reports.add(() -> kind.report(before.definition(), List.of()));
        }
        reportedById = lasting;
        try {
            reports.forEach(Runnable::run);
        } catch (MillraceException e) {
            LOG.debug("The controllers did not receive the report of stalls: {}", e.getMessage());
        }
    }

    private Reported<D> announce(
            D definition, List<Stall> stalls, @Nullable Reported<D> before, long now, List<Runnable> reports) {
        Stall longest = stalls.get(0);
        Set<String> shards = stalls.stream().map(Stall::shardId).collect(Collectors.toSet());
        Reported<D> same = before != null && before.cause() == longest.cause() ? before : null;
        if (before != null && same == null) {
            kind.hide(before.definition(), before.cause());
        }
        kind.show(definition, longest.cause(), now - longest.sinceMillis());
        long logged = now;
        if (same != null && now - same.loggedMillis() < LOG_INTERVAL.toMillis()) {
            logged = same.loggedMillis();
        } else {
            LOG.warn(
                    "{} has been stalled since {}: {}",
                    SafeText.of(kind.title(definition)),
                    Instant.ofEpochMilli(longest.sinceMillis()),
                    (longest.shardId() + " " + longest.reason()).strip());
        }
        long reported = now;
        if (same != null
                && same.shards().equals(shards)
                && now - same.reportedMillis() < StallLimits.REPORT_INTERVAL.toMillis()) {
            reported = same.reportedMillis();
        } else {
            reports.add(() -> kind.report(definition, stalls));
        }
        return new Reported<>(definition, longest.cause(), shards, logged, reported);
    }

    /** Reasons quote the responses of endpoints. A shortened one ends in three dots, which count toward the limit. */
    private static Stall printable(Stall stall) {
        String line =
                QuotedText.shortened(stall.reason(), StallLimits.MAX_REASON - 3).replaceAll("\\p{Cc}+", " ");
        return new Stall(
                stall.cause(),
                stall.sinceMillis(),
                new String(line.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8),
                stall.shardId());
    }
}
