package io.millrace.console;

import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What came into each stream in the last hour: finer for the last minutes, so that there is soon something to see. Guarded by its user. */
final class Rates {

    static final Duration KEPT = Duration.ofHours(1);
    static final Duration FINE = Duration.ofMinutes(5);
    private static final long FINE_STEP = Duration.ofSeconds(10).toNanos();
    private static final long STEP = Duration.ofMinutes(1).toNanos();

    private final Deque<Moment> latest = new ArrayDeque<>();
    private final Deque<Moment> minutes = new ArrayDeque<>();

    /** Bytes and records a second that came into each stream. */
    private record Moment(long nanos, Map<String, double[]> streams) {}

    /**
     * What came in at a moment.
     *
     * @param age how long ago that was
     * @param bytes a second
     * @param records a second
     */
    record Point(Duration age, double bytes, double records) {}

    /** Adds a moment, unless the last one was just now. */
    void add(long nowNanos, Map<String, DescribeStreamLoadResponse> loads) {
        if (isSoon(latest.peekLast(), nowNanos, FINE_STEP)) {
            return;
        }
        Map<String, double[]> streams = new HashMap<>();
        loads.forEach(
                (name, load) -> streams.put(name, new double[] {load.getBytesPerSecond(), load.getRecordsPerSecond()}));
        Moment moment = new Moment(nowNanos, streams);
        latest.addLast(moment);
        if (!isSoon(minutes.peekLast(), nowNanos, STEP)) {
            minutes.addLast(moment);
        }
        Predicate<Moment> isOld = one -> nowNanos - one.nanos() > KEPT.toNanos();
        minutes.removeIf(isOld);
        latest.removeIf(one -> nowNanos - one.nanos() > FINE.toNanos());
    }

    private static boolean isSoon(@Nullable Moment last, long nowNanos, long step) {
        return last != null && nowNanos - last.nanos() < step;
    }

    /** The sum of streams, the oldest first. Moments before the first of them was there are left out. */
    List<Point> sum(Collection<String> names, long nowNanos) {
        List<Point> points = new ArrayList<>();
        long fineFrom = latest.isEmpty() ? Long.MAX_VALUE : latest.getFirst().nanos();
        minutes.stream()
                .filter(moment -> moment.nanos() < fineFrom)
                .forEach(moment -> add(points, moment, names, nowNanos));
        latest.forEach(moment -> add(points, moment, names, nowNanos));
        return points;
    }

    private static void add(List<Point> points, Moment moment, Collection<String> names, long nowNanos) {
        double bytes = 0;
        double records = 0;
        boolean isThere = false;
        for (String name : names) {
            double[] rate = moment.streams().get(name);
            if (rate != null) {
                isThere = true;
                bytes += rate[0];
                records += rate[1];
            }
        }
        if (isThere) {
            points.add(new Point(Duration.ofNanos(nowNanos - moment.nanos()), bytes, records));
        }
    }
}
