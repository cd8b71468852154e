package io.millrace.flink.source;

import io.millrace.client.ReadRecord;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardSetReader;
import io.millrace.common.error.MillraceException;
import io.millrace.flink.BadRecords;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SourceOutput;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.metrics.Counter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the shards of one task. It keeps an ended split, which holds the watermark, until the enumerator has assigned
 * the children. Flink calls it from the task's thread only.
 */
final class ShardsReader<T> implements SourceReader<T, ShardSplit> {
    private static final Logger LOG = LoggerFactory.getLogger(ShardsReader.class);
    private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);
    private static final long STALL_WARNING_NANOS = Duration.ofMinutes(2).toNanos();
    /** A quiet shard reports once a second. Without reports, it may have records that cannot be read yet. */
    private static final long QUIET_REPORT_NANOS = Duration.ofSeconds(5).toNanos();

    private final SourceReaderContext context;
    private final Configuration options;
    private final String stream;
    private final boolean hasArrivalWatermarks;
    private final boolean bounded;
    private final SourceStream source;
    private final ShardSetReader shards;
    private final RecordEmitter<T> emitter;
    private final Counter expiredRecords;
    private final Map<String, ShardProgress> splits = new LinkedHashMap<>();
    private final List<String> released = new ArrayList<>();

    private CompletableFuture<Void> wakeUp = CompletableFuture.completedFuture(null);
    private long nextReportNanos;
    private long watermarkLimit = Long.MIN_VALUE;
    private long emittedWatermark = Long.MIN_VALUE;
    private boolean hasNewReply;
    private boolean hasAllSplits;
    private boolean hasCheckpoints = true;
    private boolean awaitsReply;
    /** The time of the last event, or of the last report without open shards. The thread of the metrics reads it. */
    private volatile long progressNanos;

    ShardsReader(SourceReaderContext context, Configuration options, RecordDecoder<T> decoder, SourceStream source) {
        this.context = context;
        this.options = options;
        stream = options.get(MillraceOptions.STREAM);
        hasArrivalWatermarks = options.get(MillraceOptions.ARRIVAL_WATERMARKS);
        bounded = options.get(MillraceOptions.BOUNDED);
        this.source = source;
        try {
            shards = source.reader(options.get(MillraceOptions.BUFFER_SIZE).getBytes());
        } catch (MillraceException e) {
            source.close();
            throw Failures.of(e);
        }
        emitter = new RecordEmitter<>(
                decoder,
                context,
                new BadRecords(
                        options,
                        context.metricGroup().getNumRecordsInErrorsCounter(),
                        source.environment().time()::monotonicNanos));
        expiredRecords = context.metricGroup().counter("numRecordsExpired");
        context.metricGroup().gauge("millisBehindLatest", shards::millisBehindLatest);
        progressNanos = now();
        context.metricGroup().gauge("millisSinceLastRead", () -> TimeUnit.NANOSECONDS.toMillis(now() - progressNanos));
        nextReportNanos = now();
    }

    private long now() {
        return source.environment().time().monotonicNanos();
    }

    @Override
    public void start() {
        // The first call of pollNext reports to the enumerator.
    }

    @Override
    public void addSplits(List<ShardSplit> added) {
        for (ShardSplit given : added) {
            // A bounded run also ends the shards that are open.
            ShardSplit split = !bounded && given.children().isEmpty() ? given.reopened() : given;
            if (split.streamUid() != shards.streamUid()) {
                throw MillraceSource.recreated(stream);
            }
            splits.put(split.shardId(), new ShardProgress(split, now()));
            if (split.ended()) {
                continue;
            }
            if (split.offset() == ShardEvent.UNKNOWN_OFFSET) {
                shards.add(
                        split.shardId(),
                        split.start().isEmpty() ? MillraceSource.start(options) : MillraceSource.start(split.start()));
            } else {
                shards.add(split.shardId(), split.offset());
            }
        }
    }

    @Override
    public InputStatus pollNext(ReaderOutput<T> output) {
        if (hasNewReply) {
            hasNewReply = false;
            applyReply(output);
        }
        if (now() - nextReportNanos >= 0) {
            report();
            markQuietShardsIdle(output);
        }
        Optional<ShardEvent> event;
        try {
            event = shards.poll();
        } catch (MillraceException e) {
            throw Failures.of(e);
        }
        if (event.isPresent()) {
            process(event.get(), output);
            return InputStatus.MORE_AVAILABLE;
        }
        // A finished task has no state, so the enumerator must have taken over all of its positions.
        if (!hasAllSplits || !splits.isEmpty()) {
            return InputStatus.NOTHING_AVAILABLE;
        }
        // Flink drops the final watermark of an idle task, and the last windows would never close.
        output.markActive();
        return InputStatus.END_OF_INPUT;
    }

    private void applyReply(ReaderOutput<T> output) {
        if (!hasArrivalWatermarks) {
            // A child must hold the watermark before its parent lets go of it.
            splits.keySet().forEach(output::createOutputForSplit);
        }
        if (!hasArrivalWatermarks && splits.isEmpty()) {
            // Flink keeps the last status of a task's splits when none is left.
            released.forEach(shardId -> output.createOutputForSplit(shardId).markIdle());
        }
        released.forEach(output::releaseOutputForSplit);
        released.clear();
        if (hasArrivalWatermarks) {

            long lowest =
                    splits.values().stream().mapToLong(split -> split.watermark).reduce(watermarkLimit, Math::min);

            if (lowest > emittedWatermark && lowest != Long.MAX_VALUE) {
                emittedWatermark = lowest;
                output.emitWatermark(new Watermark(lowest));
            }
        } else if (splits.isEmpty()) {
            output.markIdle();
        }
    }

    /**
     * Each periodic watermark makes every split active again, even if it repeats the previous one. The task's watermark
     * therefore advances only if all quiet shards are marked between two periodic watermarks.
     */
    private void markQuietShardsIdle(ReaderOutput<T> output) {
        long now = now();
        int idle = 0;
        for (ShardProgress split : splits.values()) {
            if (split.isQuiet && now - split.heardNanos < QUIET_REPORT_NANOS) {
                output.createOutputForSplit(split.assigned.shardId()).markIdle();
                idle++;
            }
        }
        if (idle > 0 && idle == splits.size()) {
            output.markIdle();
        }
    }

    private void report() {
        long now = now();
        nextReportNanos = now + REPORT_INTERVAL.toNanos();
        if (splits.values().stream().allMatch(split -> split.ended)) {
            progressNanos = now;
        }
        if (hasAllSplits || !hasCheckpoints) {
            // No child is left to wait for an ended shard, or it would wait forever.
            splits.values().forEach(split -> split.isEndConfirmed = split.ended);
        }
        // A reply must not be on its way when the task finishes.
        if (!awaitsReply && !(hasAllSplits && splits.isEmpty())) {
            awaitsReply = true;
            context.sendSourceEventToCoordinator(new ReaderReport(
                    splits.values().stream().map(ShardProgress::report).toList()));
        }
        for (ShardProgress split : splits.values()) {
            if (split.ended && !split.isEndConfirmed && now - split.activeNanos > STALL_WARNING_NANOS) {
                split.activeNanos = now;
                LOG.warn(
                        "The children of {} of stream {} wait for a checkpoint. Check whether checkpoints fail, or shorten their interval.",
                        split.assigned.shardId(),
                        stream);
            }
        }
    }

    private void process(ShardEvent event, ReaderOutput<T> output) {
        ShardProgress split = Objects.requireNonNull(splits.get(event.shardId()));
        checkExpiry(event, split);
        SourceOutput<T> target = hasArrivalWatermarks ? output : output.createOutputForSplit(event.shardId());
        if (split.isQuiet && !event.records().isEmpty()) {
            target.markActive();
            output.markActive();
        }
        split.isQuiet = false;
        split.heardNanos = now();
        progressNanos = split.heardNanos;
        for (ReadRecord record : event.records()) {
            emitter.emit(record, hasArrivalWatermarks ? split.watermark : Long.MIN_VALUE, target);
        }
        split.advance(event);
        boolean isCaughtUp = event.status() == ShardEvent.Status.CAUGHT_UP;
        if (!event.records().isEmpty()) {
            split.activeNanos = now();
        } else if (event.status() != ShardEvent.Status.BEHIND && (bounded || !isCaughtUp)) {
            end(split, event.children());
        } else if (isCaughtUp
                && !hasArrivalWatermarks
                && now() - split.activeNanos
                        >= options.get(MillraceOptions.IDLE_TIMEOUT).toNanos()) {
            split.isQuiet = true;
        }
    }

    private void end(ShardProgress split, List<String> children) {
        shards.remove(split.assigned.shardId());
        split.ended = true;
        split.children = children;
        split.activeNanos = now();
        split.isEndConfirmed = options.get(MillraceOptions.CHILD_START) != MillraceOptions.ChildStart.CHECKPOINT
                || (bounded && children.isEmpty());
        if (split.isEndConfirmed) {
            nextReportNanos = now();
        }
    }

    private void checkExpiry(ShardEvent event, ShardProgress split) {
        boolean isGone = event.status() == ShardEvent.Status.EXPIRED && split.offset != ShardEvent.UNKNOWN_OFFSET;
        if (split.isProvisional || (event.missedRecords() == 0 && !isGone)) {
            return;
        }
        expiredRecords.inc(event.missedRecords());
        String problem = isGone
                ? event.shardId() + " of stream " + stream + " expired before it was read to its end"
                : event.missedRecords() + " records in " + event.shardId() + " of stream " + stream
                        + " expired or were lost before they were read";
        if (options.get(MillraceOptions.ON_EXPIRED) == MillraceOptions.Reaction.FAIL) {
            throw Failures.permanent(problem + ". Set 'scan.on-expired' to 'skip' to continue without them.");
        }
        LOG.warn("Continuing although {}", problem);
    }

    @Override
    public CompletableFuture<Void> isAvailable() {
        return shards.available().isDone() ? CompletableFuture.completedFuture(null) : nextWakeUp();
    }

    private CompletableFuture<Void> nextWakeUp() {
        if (wakeUp.isDone()) {
            // The client's future completes on an event. Completing it earlier makes the client create a new one.
            CompletableFuture<Void> next = shards.available();
            var timer = source.environment()
                    .timers()
                    .after(Duration.ofNanos(Math.max(0, nextReportNanos - now())), () -> next.complete(null));
            var unused = next.thenRun(timer::cancel);
            wakeUp = next;
        }
        return wakeUp;
    }

    @Override
    public void handleSourceEvents(SourceEvent event) {
        EnumeratorReply reply = (EnumeratorReply) event;
        awaitsReply = false;
        hasCheckpoints = reply.hasCheckpoints();
        if (reply.phase() != EnumeratorReply.Phase.STARTING) {
            watermarkLimit = reply.watermark();
            hasAllSplits = reply.phase() == EnumeratorReply.Phase.ASSIGNED_ALL;
            release(reply.released());
        }
    }

    private void release(List<String> shardIds) {
        for (String shardId : shardIds) {
            if (splits.remove(shardId) != null) {
                released.add(shardId);
            }
        }
        hasNewReply = true;
        wakeUp.complete(null);
    }

    @Override
    public void notifyNoMoreSplits() {
        // The enumerator says so in its reply.
    }

    @Override
    public List<ShardSplit> snapshotState(long checkpointId) {
        splits.values().forEach(split -> split.isProvisional = false);
        splits.values().stream()
                .filter(split -> split.ended)
                .forEach(split -> split.endCheckpoint = Math.min(split.endCheckpoint, checkpointId));
        return splits.values().stream().map(ShardProgress::snapshot).toList();
    }

    /** All records of a parent have now passed through the job, so those of its children cannot overtake them. */
    @Override
    public void notifyCheckpointComplete(long checkpointId) {
        for (ShardProgress split : splits.values()) {
            if (split.endCheckpoint <= checkpointId && !split.isEndConfirmed) {
                split.isEndConfirmed = true;
                nextReportNanos = now();
                wakeUp.complete(null);
            }
        }
    }

    @Override
    public void pauseOrResumeSplits(Collection<String> toPause, Collection<String> toResume) {
        toPause.forEach(shardId -> shards.setPaused(shardId, true));
        toResume.forEach(shardId -> shards.setPaused(shardId, false));
    }

    @Override
    public void close() {
        try (source;
                shards) {
            emitter.close();
        }
    }
}
