package io.millrace.flink.source;

import io.millrace.client.ShardFilter;
import io.millrace.client.StartPosition;
import io.millrace.common.error.MillraceException;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.connector.source.SplitsAssignment;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists shards and assigns them, as {@link ShardLineage} decides. The readers' reports drive it. */
final class ShardEnumerator implements SplitEnumerator<ShardSplit, ShardLineage> {
    private static final Logger LOG = LoggerFactory.getLogger(ShardEnumerator.class);
    private static final long LISTING_PAUSE_NANOS = Duration.ofMillis(500).toNanos();

    private final SplitEnumeratorContext<ShardSplit> context;
    private final Configuration options;
    private final ShardLineage lineage;
    private final SourceStream source;
    private final BooleanSupplier takesCheckpoints;
    private final String stream;
    private final boolean bounded;
    private final Optional<GroupPositions> positions;
    private boolean isListing;
    private boolean hasCheckpoints;
    private long nextListingNanos;
    /** An expired shard names no children, so it is kept until a listing that began after its end was reported. */
    private final Set<String> expired = new HashSet<>();

    private final Set<String> expiredAndListed = new HashSet<>();
    private final Set<Integer> reporters = new HashSet<>();

    private record Listing(long streamUid, List<ShardLineage.Listed> shards, Map<String, Long> startOffsets) {}

    /** @param takesCheckpoints is asked once, when the job is running */
    ShardEnumerator(
            SplitEnumeratorContext<ShardSplit> context,
            Configuration options,
            ShardLineage lineage,
            SourceStream source,
            BooleanSupplier takesCheckpoints) {
        this.context = context;
        this.options = options;
        this.lineage = lineage;
        stream = options.get(MillraceOptions.STREAM);
        bounded = options.get(MillraceOptions.BOUNDED);
        lineage.begin(bounded, options.get(MillraceOptions.START));
        this.source = source;
        this.takesCheckpoints = takesCheckpoints;
        nextListingNanos = now();
        // The context's one worker thread also lists shards, which must not wait for a slow commit.
        positions = options.getOptional(MillraceOptions.GROUP)
                .map(group -> new GroupPositions(source, group, stream, task -> {
                    Thread thread = new Thread(task, "millrace-flink-positions");
                    thread.setDaemon(true);
                    thread.start();
                }));
    }

    private long now() {
        return source.environment().time().monotonicNanos();
    }

    @Override
    public void start() {
        listIfNeeded();
    }

    private void listIfNeeded() {
        boolean isNeeded = lineage.awaitsListing() || !expired.isEmpty() || (!bounded && lineage.lacksChildren());
        if (isNeeded && !lineage.mustResume() && !isListing && now() - nextListingNanos >= 0) {
            isListing = true;
            ShardFilter filter = lineage.isListed() ? ShardFilter.after(lineage.newest()) : ShardFilter.all();
            Set<String> covered = Set.copyOf(expired);
            boolean findsStarts = !lineage.isListed()
                    && options.get(MillraceOptions.CHILD_START) != MillraceOptions.ChildStart.IMMEDIATELY;
            context.callAsync(() -> list(filter, findsStarts), (listing, failure) -> listed(listing, failure, covered));
        }
    }

    private Listing list(ShardFilter filter, boolean findsStarts) throws InterruptedException, ExecutionException {
        long uid = source.uid();
        List<ShardLineage.Listed> shards = source.shards(filter);
        return new Listing(
                uid,
                shards,
                findsStarts ? StartOffsets.find(source, stream, shards, MillraceSource.start(options)) : Map.of());
    }

    private void listed(Listing listing, @Nullable Throwable failure, Set<String> covered) {
        isListing = false;
        nextListingNanos = now() + LISTING_PAUSE_NANOS;
        if (failure instanceof MillraceException known && !Failures.isPermanent(known)) {
            LOG.warn("Cannot list the shards of stream {}, still trying: {}", stream, known.getMessage());
            return;
        }
        if (failure != null) {
            throw new SuppressRestartsException(failure);
        }
        if (lineage.isListed() && lineage.streamUid() != listing.streamUid) {
            throw MillraceSource.recreated(stream);
        }
        boolean startsAtLatest = MillraceSource.start(options).kind() == StartPosition.Kind.LATEST;
        lineage.listed(listing.streamUid, listing.shards, startsAtLatest);
        listing.startOffsets.forEach((shard, offset) -> lineage.startAt(shard, offset, startsAtLatest));
        expired.removeAll(covered);
        expiredAndListed.addAll(covered);
        assign();
    }

    private void assign() {
        lineage.advance(
                context.currentParallelism(),
                options.get(MillraceOptions.ARRIVAL_WATERMARKS),
                options.get(MillraceOptions.CHILD_START) != MillraceOptions.ChildStart.IMMEDIATELY,
                bounded);
        context.registeredReaders().keySet().forEach(this::addReader);
    }

    @Override
    public void addReader(int reader) {
        List<ShardSplit> splits = lineage.take(reader, context.currentParallelism());
        if (!splits.isEmpty()) {
            context.assignSplits(new SplitsAssignment<>(Map.of(reader, splits)));
        }
    }

    @Override
    public void handleSourceEvent(int reader, SourceEvent event) {
        List<ShardSplit> splits = new ArrayList<>();
        for (ShardSplit split : ((ReaderReport) event).splits()) {
            if (!bounded
                    && split.ended()
                    && split.children().isEmpty()
                    && !expiredAndListed.contains(split.shardId())) {
                expired.add(split.shardId());
            } else {
                splits.add(split);
            }
        }
        lineage.reported(reader, splits);
        if (reporters.isEmpty()) {
            hasCheckpoints = takesCheckpoints.getAsBoolean();
        }
        reporters.add(reader);
        if (lineage.mustResume() && reporters.size() == context.currentParallelism()) {
            lineage.resume();
        }
        listIfNeeded();
        if (lineage.awaitsListing() || lineage.mustResume()) {
            context.sendEventToSourceReader(
                    reader,
                    new EnumeratorReply(Long.MIN_VALUE, List.of(), EnumeratorReply.Phase.STARTING, hasCheckpoints));
            return;
        }
        assign();
        // In a batch job, other readers may be waiting for this reader's slot.
        boolean isComplete = bounded
                && (!lineage.hasUnassigned()
                        || options.get(MillraceOptions.CHILD_START) == MillraceOptions.ChildStart.IMMEDIATELY);
        context.sendEventToSourceReader(
                reader,
                new EnumeratorReply(
                        isComplete ? Long.MAX_VALUE : lineage.watermark(),
                        lineage.released(splits),
                        isComplete ? EnumeratorReply.Phase.ASSIGNED_ALL : EnumeratorReply.Phase.RUNNING,
                        hasCheckpoints));
    }

    @Override
    public void handleSplitRequest(int reader, @Nullable String host) {
        // Readers do not request splits.
    }

    /** The splits return to the same reader, because the watermarks of the others may have passed them. */
    @Override
    public void addSplitsBack(List<ShardSplit> splits, int reader) {
        lineage.queue(reader, splits);
    }

    /** Flink serializes the result before it calls the enumerator again. */
    @Override
    public ShardLineage snapshotState(long checkpointId) {
        positions.ifPresent(
                group -> lineage.offsets().ifPresent(offsets -> group.checkpointStarted(checkpointId, offsets)));
        return lineage;
    }

    @Override
    public void notifyCheckpointComplete(long checkpointId) {
        positions.ifPresent(group -> group.checkpointCompleted(checkpointId));
    }

    @Override
    public void close() {
        source.close();
    }
}
