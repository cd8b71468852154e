package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.node.catalog.Refusals;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.internal.v1.ErasureState;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Checks the requests of an erasure. Clients hold the continuation, so it counts only for the streams that follow from the name. Pure. */
final class ErasureRequests {
    private static final int MAX_KEYS = 10_000;
    private static final int MAX_BYTES = 1 << 20;

    private ErasureRequests() {}

    /** Returns the request's continuation, or the state with which an erasure begins. */
    static ErasureState state(MetadataImage image, EraseKeysRequest request, LongSupplier ids) {
        if (request.getContinuation().isEmpty()) {
            checkKeys(request.getKeysList());
            return ErasureState.newBuilder()
                    .setStreamUid(
                            roots(image, request.getStreamName(), 0).getFirst().uid())
                    .setId(ids.getAsLong())
                    .build();
        }
        ErasureState state;
        try {
            state = ErasureState.parseFrom(request.getContinuation());
        } catch (InvalidProtocolBufferException e) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "The continuation is not valid; start the erasure again.", e);
        }
        boolean isLedgers = state.getLedgerStreamUid() != 0;
        if (!isLedgers) {
            checkKeys(request.getKeysList());
        }
        boolean onlySearches = state.getGroup() == 0
                && !state.hasSweep()
                && !state.hasOutputs()
                && state.getFollowersMillis() == 0
                && !isLedgers;
        if (state.getGroup() < 0
                || state.getSweep().getGroup() < 0
                || state.getOffset() < 0
                || state.getShardEnd() < 0
                || (isLedgers && request.getKeysCount() > 0)
                || (request.getDryRun() && !onlySearches)) {
            throw foreign(request);
        }
        return state;
    }

    /** Returns the streams of an erasure, in the order in which it searches them. */
    static List<Target> targets(MetadataImage image, EraseKeysRequest request, ErasureState state) {
        // A mirror of a copy gets the entries of that copy, whose bounds cover the records that have yet to arrive.
        return Target.withCopies(image, roots(image, request.getStreamName(), state.getLedgerStreamUid())).stream()
                .filter(target -> target.isRoot()
                        || state.getLedgerStreamUid() == 0
                        || target.stream().isDeleted()
                        || MirrorName.ofOwner(target.stream().mirror().getOwner())
                                .isEmpty())
                .toList();
    }

    /** Returns the stream at which an erasure stands. */
    static Target target(MetadataImage image, EraseKeysRequest request, ErasureState state) {
        return targets(image, request, state).stream()
                .filter(target -> target.stream().uid() == state.getStreamUid())
                .findFirst()
                .orElseThrow(() -> foreign(request));
    }

    /**
     * Returns the stream with a name and the deleted ones that had it, the newest first.
     *
     * @param onlyUid unless it is 0, the stream whose entries in the ledger are applied. They concern only it and older deleted ones.
     */
    private static List<StreamInfo> roots(MetadataImage image, String name, long onlyUid) {
        List<StreamInfo> roots = Stream.concat(
                        DeletedStreams.named(image, name).stream(),
                        image.stream(name)
                                .filter(stream -> stream.status() != StreamStatus.CREATING
                                        && (onlyUid != 0 || !Queues.isOwnStream(image, name)))
                                .stream())
                .filter(stream ->
                        onlyUid == 0 || stream.uid() == onlyUid || (stream.isDeleted() && stream.uid() < onlyUid))
                .sorted(Comparator.comparingLong(StreamInfo::uid).reversed())
                .toList();
        if (roots.isEmpty()) {
            throw Refusals.streamNotFound(name);
        }
        return roots;
    }

    private static void checkKeys(List<ByteString> keys) {
        long bytes = keys.stream().mapToLong(ByteString::size).sum();
        if (keys.isEmpty() || keys.size() > MAX_KEYS || bytes > MAX_BYTES) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "An erasure takes 1 to " + MAX_KEYS + " keys of at most " + MAX_BYTES + " bytes together, not "
                            + keys.size() + " keys of " + bytes + " bytes.");
        }
        if (keys.contains(ByteString.EMPTY)) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "Key " + (keys.indexOf(ByteString.EMPTY) + 1) + " is empty; remove it.");
        }
    }

    private static MillraceException foreign(EraseKeysRequest request) {
        return new MillraceException(
                ErrorCode.VALIDATION,
                "The continuation belongs to another erasure, or stream " + request.getStreamName()
                        + " or a copy of it was purged or created again; start the erasure again.");
    }
}
