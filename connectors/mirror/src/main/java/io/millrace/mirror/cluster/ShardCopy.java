package io.millrace.mirror.cluster;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.proto.api.v1.Encryption;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Copies some records of one shard. An instance serves one step, on one thread.
 *
 * <p>The source position of the copy holds a recent time at which it was complete, or at which it began. It tells a new copy,
 * which may begin at any offset, from one that has missed records, and it shows whether records or tombstones may have
 * expired since. If tombstones may have, the position begins with the time of that doubt, until a {@link TombstoneAudit} has settled it.
 */
final class ShardCopy {
    private static final int PAGE_BYTES = 1 << 20;
    private static final long STEP_MILLIS = 2000;

    /**
     * A copy that is less far behind trusts configs that let the cleaner overtake it, so that a busy cleaner does not begin one audit
     * after another. They must not have changed since the copy was complete.
     */
    static final long UNWATCHED_MILLIS = 10_000;

    /** For this long, a copy that keeps up relies on the step's state of the source, which spares a call for each shard. */
    private static final long FRESH_MILLIS = 1000;

    /** Keeps an idle copy with a very short retention period from writing its position in every step. */
    private static final long MIN_MARK_MILLIS = 1000;

    private static final String SINCE = "since ";
    private static final String DOUBT = "doubt ";

    /** The position of a closed shard that had no records left when the copy began. Its children still count as new. */
    private static final String EXPIRED = "expired";

    private final StreamCopy.Route route;
    private final StreamState source;
    private final StreamState copy;
    private final int number;
    private final ImportState original;
    private final ImportState before;
    private final TopicInfo topic;

    /** How long the source keeps tombstones. The copy's own config may be longer, because of the {@link DeletionDelay}. */
    private final long tombstoneMillis;

    /** Whether the source's configs let it compact records that are younger than {@link #UNWATCHED_MILLIS}. */
    private final boolean cleansEagerly;

    private final long observedMillis;
    private long doubtMillis;

    /** Creates a step toward a state of the source that was read at or after {@code observedMillis}. */
    ShardCopy(StreamCopy.Route route, StreamState source, StreamState copy, int number, long observedMillis) {
        this.route = route;
        this.source = source;
        this.copy = copy;
        this.number = number;
        this.observedMillis = observedMillis;
        original = source.state(number);
        before = copy.state(number);
        topic = TopicInfo.NONE.withConfigs(copy.layout().getSettings().getConfigsMap());
        TopicInfo configs =
                TopicInfo.NONE.withConfigs(source.layout().getSettings().getConfigsMap());
        tombstoneMillis = configs.deleteRetentionMillis();
        cleansEagerly = configs.isCompacted()
                && configs.minCompactionLagMillis() <= UNWATCHED_MILLIS
                && Math.min(configs.segmentMillis(), configs.maxCompactionLagMillis()) <= UNWATCHED_MILLIS;
        doubtMillis = before.getSourcePosition().isEmpty()
                ? parents().mapToLong(ShardCopy::doubtMillis).max().orElse(0)
                : doubtMillis(before);
    }

    static long doubtMillis(ImportState state) {
        String position = state.getSourcePosition();
        return position.startsWith(DOUBT) ? Long.parseLong(position.split(" ", -1)[1]) : 0;
    }

    static String withoutDoubt(ImportState state) {
        String position = state.getSourcePosition();
        return position.startsWith(DOUBT) ? position.substring(position.indexOf(SINCE)) : position;
    }

    /** Returns the state of the copy afterward. */
    ImportState run() {
        ImportState.Builder state = before.toBuilder();
        long target = original.getStableOffset();
        long from = Math.max(before.getEndOffset(), Math.min(route.starts().getOrDefault(number, 0L), target));
        long first = Math.max(
                before.getEndOffset() == 0 ? from : 0, route.followsDeletions() ? original.getFirstOffset() : 0);
        if (from >= target) {
            if (from > before.getEndOffset() || first > before.getFirstOffset() || needsMark()) {
                store(state, new Page(List.of(), from, 0, 0), first);
            }
            return state.build();
        }
        try {
            String iterator = iterator(from);
            long began = route.time().monotonicNanos();
            do {
                GetRecordsResponse response = read(iterator);
                Page page = Page.of(from, response);
                if (page.end() == from || !store(state, page, Math.max(first, checked(page, from, response)))) {
                    break;
                }
                from = page.end();
                iterator = from == response.getNextOffset() ? response.getNextShardIterator() : iterator(from);
            } while (from < target
                    && TimeUnit.NANOSECONDS.toMillis(route.time().monotonicNanos() - began) < STEP_MILLIS);
        } catch (MillraceException e) {
            // The shard's read limit paces the copy, and shows as lag.
            if (e.code() != ErrorCode.THROUGHPUT_EXCEEDED) {
                throw e;
            }
        }
        return state.build();
    }

    static void requireEncryption(StreamLayout copy) {
        if (copy.getSettings().getEncryptionKeyId().isEmpty()) {
            throw new MirrorException(
                    "The source's records are encrypted, but the copy is not. Run 'millrace stream encrypt "
                            + copy.getStreamName() + "' in this cluster.");
        }
    }

    private String iterator(long offset) {
        return route.from()
                .calls()
                .call(
                        StreamServiceGrpc.getGetShardIteratorMethod(),
                        GetShardIteratorRequest.newBuilder()
                                .setStreamName(source.name())
                                .setShardId(new ShardId(number).toString())
                                .setStart(StartingPosition.newBuilder()
                                        .setType(StartType.AT_SEQUENCE_NUMBER)
                                        .setSequenceNumber(source.sequenceNumber(number, offset)))
                                .build())
                .getShardIterator();
    }

    private GetRecordsResponse read(String iterator) {
        // A poll that may wait does not count against the calls per second of other readers.
        GetRecordsResponse response = route.from()
                .calls()
                .call(
                        StreamServiceGrpc.getGetRecordsMethod(),
                        GetRecordsRequest.newBuilder()
                                .setShardIterator(iterator)
                                .setMaxBlockVersion(BlockHeader.SPARSE)
                                .setMaxBytes(PAGE_BYTES)
                                .setWaitMillis(1)
                                .build());
        if (response.getShard().getShardUid() != source.shard(number).getShardUid()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The source of stream " + source.name() + " was created again while it was read.");
        }
        return response;
    }

    /** Throws if the page must not be stored. Returns the offset below which the copy holds nothing, or 0. */
    private long checked(Page page, long from, GetRecordsResponse response) {
        if (response.getBlocksList().stream().anyMatch(slice -> slice.getEncryption() == Encryption.ENCRYPTION_KMS)) {
            requireEncryption(copy.layout());
        }
        Lineage lineage = source.layout().getLineage();
        Long promotedAt = lineage.getPromotedAtMap().get(number);
        boolean onlyForcedGap =
                promotedAt != null && from == promotedAt && page.gapsBelow() == promotedAt + lineage.getGap();
        if (page.gapsBelow() > 0
                && !onlyForcedGap
                && ((topic.isCompacted() && observedMillis - sinceMillis() > tombstoneMillis)
                        || wasCleanedUnwatched(from))) {
            doubtMillis = observedMillis;
        }
        if (page.missingBelow() == 0) {
            return 0;
        }
        boolean leading = page.missingBelow() <= page.start();
        String missing = "The source no longer has some records of " + this + " between the offsets " + from + " and "
                + page.missingBelow() + ".";
        if (!route.followsDeletions() && !(leading && from == 0 && isNew())) {
            if (leading && haveExpired(page.missingBelow())) {
                route.notices().accept(missing + " The copy would have expired them too, and continues.");
                return 0;
            }
            throw new MirrorException(
                    missing + " " + MirrorStreams.KEEP_THE_COPY
                            + " With --follow-deletions, the mirror continues, but deletes from the copy all that the source has deleted.");
        }
        route.notices().accept(missing + " The copy continues without them.");
        return leading && from == 0 ? page.missingBelow() : 0;
    }

    /**
     * Returns whether the source has compacted uncopied records at a time when its configs may have been different. The source is asked
     * after the page was read, because this process may have been frozen since the step began.
     */
    private boolean wasCleanedUnwatched(long from) {
        // A copy under another name only saves the records of a rejoin, and nothing would settle its doubt.
        if (!copy.name().equals(source.name())) {
            return false;
        }
        long now = route.time().wallMillis();
        if (now - sinceMillis() <= UNWATCHED_MILLIS) {
            if ((cleansEagerly && route.steadySinceMillis() <= sinceMillis()) || isNew()) {
                return false;
            }
            if (now - observedMillis <= FRESH_MILLIS) {
                return source.isCleaned(number, from);
            }
        }
        return sourceNow().isCleaned(number, from);
    }

    /**
     * Returns whether the copy's own retention explains why the source lacks the records below an offset. The source remembers the time of
     * its last record only. For the others, it counts that the copy has been behind for a whole retention period.
     */
    private boolean haveExpired(long missingBelow) {
        MirroredSettings own = copy.layout().getSettings();
        if (!topic.expiresRecords() || DeletionDelay.isStricter(source.layout().getSettings(), own)) {
            return false;
        }
        ImportState now = sourceNow().state(number);
        long arrivalMillis = missingBelow == now.getEndOffset() ? now.getLastArrivalMillis() : sinceMillis();
        return missingBelow <= now.getFirstOffset()
                && route.time().wallMillis() - arrivalMillis >= own.getRetentionMillis();
    }

    private StreamState sourceNow() {
        return route.from()
                .state(source.layout())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "The source of stream " + source.name() + " has changed while it was read."));
    }

    private boolean store(ImportState.Builder state, Page page, long first) {
        boolean complete = !original.getClosed() && page.end() >= original.getEndOffset();
        boolean expired = isNew() && original.getClosed() && original.getFirstOffset() == original.getEndOffset();
        String position = expired
                ? EXPIRED
                : (doubtMillis == 0 ? "" : DOUBT + doubtMillis + " ")
                        + SINCE
                        + (complete ? observedMillis : sinceMillis());
        ImportBlocksRequest.Builder request = ImportBlocksRequest.newBuilder();
        // Producers count their records by the topic's name.
        if (original.hasProducersFrom() && copy.name().equals(source.name())) {
            request.setProducersFrom(original.getProducersFrom());
        }
        boolean stored = route.to()
                .append(
                        copy.layout(),
                        number,
                        request.setFromOffset(state.getEndOffset())
                                .setFirstOffset(Math.min(first, page.start()))
                                .addAllBlocks(page.blocks())
                                .setToOffset(page.end())
                                .setGapArrivalMillis(
                                        page.end() >= original.getEndOffset() ? original.getLastArrivalMillis() : 0)
                                .setSourcePosition(position));
        if (stored) {
            state.setEndOffset(page.end()).setSourcePosition(position);
            page.blocks().forEach(block -> state.setLastArrivalMillis(block.getArrivalMillis()));
        }
        return stored;
    }

    private boolean needsMark() {
        long age = observedMillis - sinceMillis();
        boolean retentionIsDue = topic.expiresRecords()
                && before.getEndOffset() == original.getEndOffset()
                && age > Math.max(MIN_MARK_MILLIS, copy.layout().getSettings().getRetentionMillis() / 10);
        return before.getSourcePosition().isEmpty()
                || (!original.getClosed() && (retentionIsDue || (topic.isCompacted() && age > tombstoneMillis / 10)));
    }

    private boolean isNew() {
        return before.getSourcePosition().isEmpty()
                && before.getEndOffset() == 0
                && parents().allMatch(parent -> parent.getSourcePosition().equals(EXPIRED));
    }

    /** Returns a time before which no tombstone was written that the copy lacks and needs. */
    private long sinceMillis() {
        return before.getSourcePosition().isEmpty() && before.getEndOffset() == 0
                ? parents().mapToLong(this::sinceMillis).min().orElse(observedMillis)
                : sinceMillis(before);
    }

    private long sinceMillis(ImportState state) {
        String position = withoutDoubt(state);
        if (position.equals(EXPIRED)) {
            return observedMillis;
        }
        return Math.max(
                state.getLastArrivalMillis(),
                position.startsWith(SINCE) ? Long.parseLong(position.substring(SINCE.length())) : 0);
    }

    private Stream<ImportState> parents() {
        return parents(copy.shard(number));
    }

    /** The merges of a barrier are opened closed, so no step gives them a position. The shards before them stand in. */
    private Stream<ImportState> parents(LayoutShard shard) {
        return shard.getParentsList().stream().filter(copy::has).flatMap(parent -> {
            boolean isMerge = shard.hasBarrier() && parent >= shard.getBarrier().getFirstShard();
            return isMerge && copy.state(parent).getSourcePosition().isEmpty()
                    ? parents(copy.shard(parent))
                    : Stream.of(copy.state(parent));
        });
    }

    @Override
    public String toString() {
        return new ShardId(number) + " of stream " + source.name();
    }
}
