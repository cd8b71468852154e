package io.millrace.controller.mirror;

import io.millrace.common.concurrent.FairBudget;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.limits.Lane;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.api.v1.MirrorStatus;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** What mirrors have told the leading controller. A mirror that is silent counts as stalled, and its lag grows. Thread-safe. */
public final class MirrorReports {
    private static final long SILENCE_MILLIS = 60_000;

    /** For streams that no mirror has created. The limits of streams bound the other reports. */
    static final int MAX_UNCREATED = 100_000;

    private static final long PRUNE_MILLIS = 1_000;
    private static final int MAX_PROBLEM = 500;

    /**
     * Times are those of the monotonic clock.
     *
     * @param fenceEpoch changes when the stream is promoted, demoted or created again, which makes the report obsolete
     * @param completeMillis the time up to which the copy has all records, if that is known
     */
    private record Report(
            MirrorName mirror,
            long fenceEpoch,
            long heardMillis,
            OptionalLong completeMillis,
            String problem,
            String delayedChange) {}

    private final TimeSource time;
    private final Map<String, Report> byStream = new TreeMap<>();
    private final Runnable onPressure;

    /** The reports about streams that no mirror has created. Obsolete ones count until the next pruning. */
    private FairBudget uncreated = new FairBudget(MAX_UNCREATED);

    private long prunedMillis = Long.MIN_VALUE;

    /** @param onPressure is run for each report that is rejected for lack of room */
    public MirrorReports(TimeSource time, Runnable onPressure) {
        this.onPressure = onPressure;
        this.time = time;
    }

    /** Stores a report. It throws VALIDATION for a bad name or lag, and OVERLOADED if there are too many. */
    public synchronized void add(MetadataImage image, ReportMirrorRequest request) {
        String stream = request.getStreamName();
        MirrorName mirror = new MirrorName(request.getMirrorName());
        if (!stream.matches("[a-zA-Z0-9_.-]{1,249}") || request.getLagMillis() < 0) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "The report for stream '" + QuotedText.shortened(stream, 80)
                            + "' needs a valid stream name, and a lag below 2^63.");
        }
        if (!mirrorOf(image, stream).orElse(mirror).equals(mirror)) {
            return;
        }
        if (!byStream.containsKey(stream) && mirrorOf(image, stream).isEmpty() && !hasRoom(image, mirror)) {
            onPressure.run();
            throw new MillraceException(
                    ErrorCode.OVERLOADED,
                    "Mirror " + mirror + " reports on too many streams that it has not created. Select fewer.");
        }
        long now = nowMillis();
        long epoch = fenceEpoch(image, stream);
        Report last = byStream.get(stream);
        OptionalLong known = last == null || last.fenceEpoch() != epoch ? OptionalLong.empty() : last.completeMillis();
        OptionalLong complete = request.hasLagMillis()
                ? OptionalLong.of(Math.max(now - request.getLagMillis(), known.orElse(Long.MIN_VALUE)))
                : known;
        byStream.put(
                stream,
                new Report(
                        mirror,
                        epoch,
                        now,
                        complete,
                        QuotedText.shortened(request.getProblem(), MAX_PROBLEM),
                        QuotedText.shortened(request.getDelayedChange(), MAX_PROBLEM)));
    }

    private boolean hasRoom(MetadataImage image, MirrorName mirror) {
        if (take(mirror)) {
            return true;
        }
        if (prunedMillis > nowMillis() - PRUNE_MILLIS) {
            return false;
        }
        prune(image, nowMillis());
        return take(mirror);
    }

    private boolean take(MirrorName mirror) {
        return uncreated.tryTake(new Lane(mirror.value(), ""), 1);
    }

    private void prune(MetadataImage image, long now) {
        prunedMillis = now;
        byStream.entrySet().removeIf(entry -> isObsolete(image, entry.getKey(), entry.getValue(), now));
        uncreated = new FairBudget(MAX_UNCREATED);
        byStream.entrySet()
                .removeIf(entry -> mirrorOf(image, entry.getKey()).isEmpty()
                        && !take(entry.getValue().mirror()));
    }

    /** Returns the streams of all mirrors, by name. */
    public synchronized List<MirrorStatus> list(MetadataImage image) {
        long now = nowMillis();
        prune(image, now);
        for (StreamInfo stream : image.visibleStreams().values()) {
            if (stream.isMirror()) {
                MirrorName.ofOwner(stream.mirror().getOwner())
                        .ifPresent(mirror -> byStream.putIfAbsent(
                                stream.name(),
                                new Report(
                                        mirror, stream.mirror().getFenceEpoch(), now, OptionalLong.empty(), "", "")));
            }
        }
        return byStream.entrySet().stream()
                .map(entry -> status(entry.getKey(), entry.getValue(), now))
                .toList();
    }

    /** Describes each mirror that has stalled streams, for the cluster's status. */
    public List<String> problems(MetadataImage image) {
        return list(image).stream()
                .filter(status -> !status.getProblem().isEmpty())
                .collect(Collectors.groupingBy(MirrorStatus::getMirrorName, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(stalled -> "Mirror " + stalled.get(0).getMirrorName() + " is stalled at stream "
                        + stalled.get(0).getStreamName()
                        + (stalled.size() > 1 ? " and " + (stalled.size() - 1) + " more" : "") + ". "
                        + stalled.get(0).getProblem())
                .toList();
    }

    private static boolean isObsolete(MetadataImage image, String stream, Report report, long now) {
        return report.fenceEpoch() != fenceEpoch(image, stream)
                || mirrorOf(image, stream)
                        .map(mirror -> !mirror.equals(report.mirror()))
                        .orElse(report.problem().isEmpty() || now - report.heardMillis() > SILENCE_MILLIS);
    }

    private static MirrorStatus status(String stream, Report report, long now) {
        MirrorStatus.Builder status = MirrorStatus.newBuilder()
                .setStreamName(stream)
                .setMirrorName(report.mirror().value())
                .setProblem(report.problem())
                .setDelayedChange(report.delayedChange());
        report.completeMillis().ifPresent(complete -> status.setLagMillis(now - complete));
        long silence = now - report.heardMillis();
        if (silence > SILENCE_MILLIS) {
            status.setProblem("No copier has reported for " + silence / 1000 + " s. Start 'millrace mirror run "
                    + report.mirror() + "'.");
        }
        return status.build();
    }

    private static Optional<MirrorName> mirrorOf(MetadataImage image, String stream) {
        return image.stream(stream)
                .flatMap(found -> MirrorName.ofOwner(found.mirror().getOwner()));
    }

    private static long fenceEpoch(MetadataImage image, String stream) {
        return image.stream(stream).map(found -> found.mirror().getFenceEpoch()).orElse(0L);
    }

    private long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(time.monotonicNanos());
    }
}
