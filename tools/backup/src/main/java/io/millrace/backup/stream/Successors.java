package io.millrace.backup.stream;

import io.millrace.backup.stream.TargetStream.State;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.ListDeletedStreamsRequest;
import io.millrace.proto.api.v1.ListDeletedStreamsResponse;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamSummary;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Measures the streams that have continued the offsets of a backup, whether they are deleted or not: the original under its present
 * name, its earlier restores, and the later streams that had the name of this restore. UIDs only grow, so older streams are none of
 * these. Calls block.
 *
 * @param name the name of this restore
 * @param restoredUid its UID
 * @param measuresDeleted whether the cluster can describe deleted streams
 * @param unrelated the UIDs that an attempt has ruled out. The next one skips them, so it is quick enough for a cluster that keeps deleting
 *     other streams.
 */
record Successors(
        ClusterCalls calls,
        String name,
        long originalUid,
        long restoredUid,
        BooleanSupplier measuresDeleted,
        Set<Long> unrelated) {

    Successors(ClusterCalls calls, String name, long originalUid, long restoredUid, BooleanSupplier measuresDeleted) {
        this(calls, name, originalUid, restoredUid, measuresDeleted, new HashSet<>());
    }

    /**
     * Returns an empty list if the cluster no longer has the original, or a later stream with this name.
     *
     * @throws MillraceException UNAVAILABLE if streams were deleted or undeleted meanwhile, or if a shard cannot be reached
     */
    List<State> measure() {
        List<ListDeletedStreamsResponse.Entry> deleted = deleted();
        boolean skipsDeleted = deleted.isEmpty() || !measuresDeleted.getAsBoolean();
        if (skipsDeleted && deleted.stream().anyMatch(it -> it.getStreamName().equals(name))) {
            return List.of();
        }
        List<State> found = new ArrayList<>();
        try {
            existing().stream()
                    .filter(it -> !unrelated.contains(it.getStreamUid()))
                    .forEach(it -> measure(it.getStreamName(), 0).ifPresent(found::add));
            if (!skipsDeleted) {
                deleted.stream()
                        .filter(it -> !unrelated.contains(it.getStreamUid()))
                        .forEach(it ->
                                measure(it.getStreamName(), it.getStreamUid()).ifPresent(found::add));
            }
        } catch (MillraceException e) {
            throw e.code() == ErrorCode.RESOURCE_NOT_FOUND ? changed() : e;
        }
        // A stream that has moved between the two lists may be in neither.
        if (!deleted.equals(deleted())) {
            throw changed();
        }
        boolean isComplete = found.stream().anyMatch(it -> it.layout().getStreamUid() == originalUid)
                && found.stream()
                        .noneMatch(it -> it.layout().getPurgedRestoresList().contains(name));
        return isComplete ? found : List.of();
    }

    private static MillraceException changed() {
        return new MillraceException(ErrorCode.UNAVAILABLE, "Streams keep being deleted or undeleted.");
    }

    /** @param deletedUid 0 for an existing stream */
    private Optional<State> measure(String stream, long deletedUid) {
        return calls.find(
                        MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                        DescribeLayoutRequest.newBuilder()
                                .setStreamName(stream)
                                .setDeletedUid(deletedUid)
                                .build())
                .filter(this::isSuccessor)
                .map(layout -> {
                    if (layout.getDeletionPending()) {
                        throw new MillraceException(
                                ErrorCode.UNAVAILABLE,
                                "The deletion of stream " + stream + " has not reached all its replica groups.");
                    }
                    Imports imports = new Imports(calls);
                    return new State(
                            layout,
                            deletedUid == 0
                                    ? imports.describe(stream, layout.getStreamUid())
                                    : imports.describeDeleted(stream, deletedUid));
                });
    }

    private boolean isSuccessor(StreamLayout layout) {
        boolean isSuccessor = layout.getStreamUid() == originalUid
                || (!RestoreMark.isUnfinished(layout)
                        && (layout.getStreamName().equals(name)
                                || RestoreMark.of(layout)
                                        .filter(mark -> mark.streamUid() == originalUid)
                                        .isPresent()));
        if (!isSuccessor && !RestoreMark.isUnfinished(layout)) {
            unrelated.add(layout.getStreamUid());
        }
        return isSuccessor;
    }

    private List<ListDeletedStreamsResponse.Entry> deleted() {
        return calls
                .call(
                        OperationsServiceGrpc.getListDeletedStreamsMethod(),
                        ListDeletedStreamsRequest.getDefaultInstance())
                .getStreamsList()
                .stream()
                .filter(it -> it.getStreamUid() >= originalUid)
                .toList();
    }

    private List<StreamSummary> existing() {
        return calls.allStreams().stream()
                .filter(it -> it.getStreamUid() >= originalUid && it.getStreamUid() != restoredUid)
                .toList();
    }
}
