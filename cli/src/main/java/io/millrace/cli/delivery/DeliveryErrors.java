package io.millrace.cli.delivery;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Pause;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.DeliveryClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.FailedRecords;
import io.millrace.client.RetryDescription;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Counts the error outputs of deliveries, and watches their retries. */
final class DeliveryErrors {

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** No count begins after so long, so that slow buckets do not hold up a list. */
    private static final Duration COUNTING = Duration.ofSeconds(10);

    private static final Duration SLOW_FAILURE = Duration.ofSeconds(2);

    /** For how many failures in a row a watcher waits. The cluster gives up on a lost server long before that. */
    private static final int MAX_FAILURES = 10;

    private static final Set<ErrorCode> TRANSIENT =
            Set.of(ErrorCode.UNAVAILABLE, ErrorCode.TIMEOUT, ErrorCode.NO_LEADER, ErrorCode.NOT_LEADER);

    private DeliveryErrors() {}

    /** Returns the counts by name. It leaves out those that cannot be had, and says why. */
    static Map<String, FailedRecords> count(
            ConnectionOptions connection, DeliveryClient client, List<DeliveryDescription> deliveries) {
        Map<String, FailedRecords> counts = new LinkedHashMap<>();
        Set<String> slowBuckets = new HashSet<>();
        String problem = "";
        TimeSource time = connection.context().environment().time();
        long endNanos = time.monotonicNanos() + COUNTING.toNanos();
        for (DeliveryDescription delivery : deliveries) {
            String bucket = delivery.destination().bucket();
            long begunNanos = time.monotonicNanos();
            if (begunNanos - endNanos >= 0) {
                problem = "That takes too long. `millrace delivery describe` counts those of one delivery.";
                break;
            }
            if (slowBuckets.contains(bucket)) {
                continue;
            }
            try {
                client.countErrors(delivery.name()).ifPresent(count -> counts.put(delivery.name(), count));
            } catch (MillraceException e) {
                problem = problem.isEmpty() ? String.valueOf(e.getMessage()) : problem;
                // Each further delivery to this bucket would cost the same wait, whatever the error is.
                if (time.monotonicNanos() - begunNanos > SLOW_FAILURE.toNanos()) {
                    slowBuckets.add(bucket);
                }
            }
        }
        if (!problem.isEmpty()) {
            connection.remark("Not all failed records are counted: " + problem);
        }
        return counts;
    }

    static String text(Optional<FailedRecords> count) {
        return count.map(it -> it.count() + (it.isLowerBound() ? "+" : "")).orElse("?");
    }

    static Map<String, Object> with(Map<String, Object> json, Optional<FailedRecords> count) {
        count.ifPresent(it -> {
            json.put("failedRecords", it.count());
            if (it.isLowerBound()) {
                json.put("moreFailedRecords", true);
            }
        });
        return json;
    }

    /** Waits for the end of a retry, however long it takes. */
    static RetryDescription watch(
            ConnectionOptions connection, DeliveryClient client, String name, RetryDescription started) {
        RetryDescription retry = started;
        Duration pause = FIRST_PAUSE;
        int failures = 0;
        try (ProgressDisplay progress = connection.progress("delivering again", ProgressDisplay.Unit.ITEMS)) {
            while (retry.isRunning()) {
                progress.update(retry.delivered(), 0, retry.objects() + " objects, " + retry.left() + " records left");
                Pause.of(pause, connection.context().environment());
                pause = Duration.ofMillis(Math.min(2 * pause.toMillis(), LONGEST_PAUSE.toMillis()));
                try {
                    retry = client.describeRetry(name, retry.id()).orElseThrow();
                    failures = 0;
                } catch (MillraceException e) {
                    if (!TRANSIENT.contains(e.code()) || ++failures == MAX_FAILURES) {
                        connection.remark("The retry may still be running. Run this command again to watch it.");
                        throw e;
                    }
                }
            }
        }
        return retry;
    }

    static Map<String, Object> json(RetryDescription retry) {
        Map<String, Object> json = Json.object();
        json.put("state", retry.state().name());
        json.put("server", retry.server());
        json.put("objects", retry.objects());
        json.put("delivered", retry.delivered());
        json.put("left", retry.left());
        json.put("reason", retry.failure().isEmpty() ? retry.reason() : retry.failure());
        return json;
    }

    static String line(String name, RetryDescription retry) {
        String counts = retry.delivered() + " records from " + retry.objects() + " objects were delivered, and "
                + retry.left() + " remain" + (retry.reason().isEmpty() ? "" : ": " + retry.reason());
        String ofFinished = retry.objects() == 0 ? "" : "; of the objects that it has tried, " + counts;
        return switch (retry.state()) {
            case RUNNING, STOPPING -> "a server is retrying the errors of " + name + ofFinished;
            case COMPLETED -> retry.objects() == 0 ? "there are no records in the error output of " + name : counts;
            case STOPPED -> "the retry was stopped" + ofFinished;
            case INTERRUPTED ->
                "the retry was interrupted (" + retry.failure() + "), and this command continues it" + ofFinished;
        };
    }
}
