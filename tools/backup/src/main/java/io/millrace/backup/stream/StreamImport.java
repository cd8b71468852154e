package io.millrace.backup.stream;

import io.millrace.backup.stream.TargetStream.State;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.Parallel;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.StreamLayout;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;

/**
 * The steps of a restore in the cluster. Each reads from the stream what is left to do, so a run may be killed at any point.
 *
 * <ol>
 *   <li>{@link #create} makes a mirror stream, which rejects producers and deletes nothing.
 *   <li>{@link #fill} imports records and repeats reshards. An import is conditional on the end of its shard, so none is stored twice.
 *   <li>{@link #finish} compares the offsets with the backup, stores the consumers' positions, appends a gap to each open shard, sets the final limits, and only then
 *       makes the stream writable.
 * </ol>
 */
final class StreamImport {

    /** Servers replace a future time with their own. An older gap would expire early, with the positions that lie in it. */
    private static final long NOW = Long.MAX_VALUE;

    private final BackedUpStream stream;
    private final StreamRecords records;
    private final TargetStream target;
    private final RestoreMark mark;
    private final String keyId;

    /** Ends the read of a shard that another run has moved on. */
    private static final class Overtaken extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** @param keyId the master key of the restored stream, or empty if it need not be encrypted */
    StreamImport(BackedUpStream stream, StreamRecords records, TargetStream target, RestoreMark mark, String keyId) {
        this.stream = stream;
        this.records = records;
        this.target = target;
        this.mark = mark;
        this.keyId = keyId;
    }

    void create() {
        var unused = target.follow(request()
                .setOrigins(stream.origins())
                .setSettings(RestoredSettings.whileUnfinished(stream.layout().getSettings()).toBuilder()
                        .setEncryptionKeyId(keyId)));
    }

    /** @param progress gets the sizes of the parts that are stored, on any of the threads */
    void fill(Executor threads, LongConsumer progress) throws IOException {
        try {
            importRecords(threads, progress);
        } catch (MillraceException e) {
            requireFinishedByAnotherRun(e);
        }
    }

    /** A stream rejects the calls of a run as soon as another run has made it writable. */
    private void requireFinishedByAnotherRun(MillraceException failure) {
        if (failure.code() != ErrorCode.RESOURCE_IN_USE
                || RestoreMark.isUnfinished(target.state(mark).layout())) {
            throw failure;
        }
    }

    private void importRecords(Executor threads, LongConsumer progress) throws IOException {
        while (true) {
            State state = target.state(mark);
            if (!RestoreMark.isUnfinished(state.layout())) {
                return;
            }
            requireEncryption(state.layout());
            if (reshard(state)) {
                continue;
            }
            List<SourceShard> due = records.shards().stream()
                    .filter(shard -> state.isOpen(shard) && state.end(shard) < shard.end())
                    .toList();
            if (due.isEmpty()) {
                return;
            }
            Parallel.each(records.prepare(due, state::end), threads, shard -> copy(state, shard, progress));
        }
    }

    private void requireEncryption(StreamLayout copy) {
        if (!keyId.isEmpty() && copy.getSettings().getEncryptionKeyId().isEmpty()) {
            throw CommandFailure.refused("The restored records must be encrypted, but stream '" + target.name()
                    + "' is not. Run 'millrace stream encrypt " + target.name() + "'.");
        }
    }

    /** Returns whether the cluster has begun to replace complete parents with their children. */
    private boolean reshard(State state) {
        List<Integer> copied = records.shards().stream()
                .filter(shard -> shard.layout().getClosed() && state.isOpen(shard) && state.end(shard) == shard.end())
                .map(SourceShard::number)
                .toList();
        if (copied.isEmpty()) {
            return false;
        }
        StreamLayout after = target.change(state, request().addAllCopiedShards(copied));
        return !after.getReady() || after.getShardsCount() != state.layout().getShardsCount();
    }

    private void copy(State state, SourceShard shard, LongConsumer progress) {
        ImportPages pages = new ImportPages(state.end(shard), shard.first(), page -> {
            if (!target.append(state, shard.number(), page)) {
                throw new Overtaken();
            }
        });
        try {
            records.read(shard, pages, progress);
        } catch (Overtaken expected) {
            // The next round continues where the shard ends now.
        }
    }

    /**
     * Returns the writable stream.
     *
     * @param chosenGap the operator's choice, or 0
     */
    State finish(MirroredSettings settings, long chosenGap, boolean withOffsets, long nowMillis) {
        State filled = target.state(mark);
        if (!RestoreMark.isUnfinished(filled.layout())) {
            return filled;
        }
        requireComplete(filled);
        try {
            if (withOffsets) {
                target.store(filled, stream.positions());
            }
            makeWritable(filled, settings, gap(filled, chosenGap, nowMillis));
        } catch (MillraceException e) {
            requireFinishedByAnotherRun(e);
        }
        return target.state(mark);
    }

    /** All shards get the same gap, so that of an interrupted run comes first. */
    private long gap(State filled, long chosenGap, long nowMillis) {
        long begun = records.shards().stream()
                .mapToLong(shard -> filled.isOpen(shard) ? filled.end(shard) - shard.end() : 0)
                .reduce(0, Math::max);
        if (begun > 0 && chosenGap > 0 && begun != chosenGap) {
            throw CommandFailure.refused("An earlier run has begun to add a gap of " + begun + " offsets, so --gap "
                    + chosenGap + " cannot apply. Leave it out.");
        }
        if (begun > 0 || chosenGap > 0) {
            return Math.max(begun, chosenGap);
        }
        long safeGap = mark.safeGap(stream.backup(), nowMillis);
        List<State> later;
        try {
            later = filled.layout()
                            .getClusterId()
                            .equals(stream.backup().manifest().clusterId())
                    ? target.successors(stream.info().uid(), filled)
                    : List.of();
        } catch (CommandFailure e) {
            throw CommandFailure.refused(
                    "The end of the original or of an earlier restore cannot be measured. " + e.getMessage()
                            + " To go on without it, add --gap " + safeGap + ".",
                    e);
        }
        if (later.isEmpty() || !later.stream().allMatch(other -> NeededGap.isKnown(filled, other))) {
            return safeGap;
        }
        return Math.min(
                MirrorStreams.MAX_GAP,
                later.stream()
                        .mapToLong(other -> NeededGap.between(filled, other))
                        .reduce(0, Math::max));
    }

    private void makeWritable(State filled, MirroredSettings settings, long gap) {
        Map<Integer, Long> ends = new TreeMap<>();
        for (SourceShard shard : records.shards()) {
            if (filled.isOpen(shard)) {
                ends.put(shard.number(), shard.end());
                appendGap(filled, shard, gap);
            }
        }
        String currentKey = filled.layout().getSettings().getEncryptionKeyId();
        var unused =
                target.change(filled, request().setSettings(settings.toBuilder().setEncryptionKeyId(currentKey)));
        target.promote(filled, ends, gap);
    }

    private void appendGap(State state, SourceShard shard, long gap) {
        ImportBlocksRequest.Builder request = ImportBlocksRequest.newBuilder()
                .setFromOffset(shard.end())
                .setToOffset(shard.end() + gap)
                .setGapArrivalMillis(NOW);
        if (state.end(shard) != request.getToOffset() && !target.append(state, shard.number(), request)) {
            throw CommandFailure.refused("Something else has imported records into " + new ShardId(shard.number())
                    + " of stream '" + target.name() + "'.");
        }
    }

    private void requireComplete(State state) {
        Optional<SourceShard> wrong = records.shards().stream()
                .filter(shard -> !hasRecords(state, shard)
                        || state.isOpen(shard) == shard.layout().getClosed())
                .findFirst();
        if (wrong.isPresent()) {
            SourceShard shard = wrong.get();
            throw CommandFailure.refused("In the backup, " + new ShardId(shard.number()) + " has the offsets from "
                    + shard.first() + " up to " + shard.end() + ", but in stream '" + target.name()
                    + "' it has those from "
                    + state.of(shard).getFirstOffset() + " up to " + state.end(shard)
                    + ". Its records were deleted during the restore, or its reshards cannot be repeated.");
        }
    }

    /** Returns whether a shard has all the offsets that it has in the backup. */
    static boolean hasRecords(State state, SourceShard shard) {
        return shard.isEmpty()
                || (state.of(shard).getFirstOffset() == shard.first() && state.end(shard) >= shard.end());
    }

    private FollowSourceRequest.Builder request() {
        StreamLayout source = stream.layout();
        return FollowSourceRequest.newBuilder()
                .setLineage(Lineage.newBuilder()
                        .setOrigin(mark.origin())
                        .setNewPartitionOffset(source.getLineage().getNewPartitionOffset()))
                .addAllShards(records.shards().stream().map(SourceShard::layout).toList())
                .putAllIdlePartitions(source.getIdlePartitionsMap())
                .setNextShardNumber(source.getNextShardNumber());
    }
}
