package io.millrace.mirror.cluster;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ImportErasureRequest;
import io.millrace.proto.api.v1.ImportErasureResponse;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.api.v1.StreamLayout;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Takes the erasures of a source to its copy, whose servers apply them, and tells the source how far they are. Each cluster follows the
 * ledger of the other, because the source keeps its records when the copy is promoted. Thread-safe.
 */
final class ErasureMirror {
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    private final ClusterCalls source;
    private final ClusterCalls destination;
    private final Mirror.Context context;
    private final Map<String, Check> checks = new ConcurrentHashMap<>();

    /** The last look at the ledger of a stream whose copy has a UID. */
    private record Check(long copyUid, long nanos, boolean isStranded) {}

    ErasureMirror(ClusterCalls source, ClusterCalls destination, Mirror.Context context) {
        this.source = source;
        this.destination = destination;
        this.context = context;
    }

    /** Makes a copy known to its source before it gets records, and then follows the ledger every few seconds. */
    void step(StreamLayout original, Optional<StreamLayout> copy) {
        if (copy.isEmpty()) {
            list(destination, "", Long.MAX_VALUE).ifPresent(ours -> follower(source, original, ours.getClusterId()));
            return;
        }
        Check last = checks.get(original.getStreamName());
        if (last == null
                || last.copyUid() != copy.get().getStreamUid()
                || context.time().monotonicNanos() - last.nanos() >= INTERVAL.toNanos()) {
            var unused = follow(original, copy.get());
        }
    }

    /** Follows the ledger now, and returns whether the servers have nothing left to apply. */
    boolean follow(StreamLayout original, StreamLayout copy) {
        String name = original.getStreamName();
        boolean canApply = follower(destination, copy, original.getClusterId()).isPresent();
        Optional<ErasureFollower> known = follower(source, original, copy.getClusterId());
        Optional<ListErasuresResponse> due =
                known.flatMap(it -> list(source, name, it.getApplied())).filter(page -> page.getEntriesCount() > 0);
        if (due.isEmpty() || !canApply) {
            note(copy, due.map(any -> "The upgrade of this cluster is not finalized."));
            return true;
        }
        ErasureFollower before = known.orElseThrow();
        ErasureFollower.Builder after = before.toBuilder();
        boolean isApplied = true;
        Optional<String> unsaved = Optional.empty();
        for (ErasureEntry entry : due.get().getEntriesList()) {
            if (isApplied || entry.getNumber() > before.getReceived()) {
                ImportErasureResponse response = take(entry, original, copy);
                if (isApplied && unsaved.isEmpty()) {
                    unsaved = Stream.concat(
                                    response.getUnsavedPlacesList().stream()
                                            .flatMap(place -> context.saveErasures().apply(place).stream()),
                                    response.getSilentMirrorsList().stream().map(ErasureMirror::lacking))
                            .reduce((one, other) -> one + " " + other);
                }
                isApplied &= response.getApplied();
                after.setReceived(Math.max(after.getReceived(), entry.getNumber()));
                if (isApplied && unsaved.isEmpty()) {
                    after.setApplied(entry.getNumber());
                }
            }
        }
        note(copy, unsaved);
        if (unsaved.isPresent()) {
            // An erasure waits for an entry that was received, but only an operator or the next backup can help here.
            after.setReceived(after.getApplied());
        }
        if (!after.build().equals(before)) {
            source.call(ErasureLedgerServiceGrpc.getFollowErasuresMethod(), after.build());
        }
        return isApplied && (unsaved.isPresent() || !due.get().getMore());
    }

    private static String lacking(ErasureFollower mirror) {
        return "Cluster " + mirror.getName() + " has the records of stream " + mirror.getStreamName()
                + ", and has not received an erasure yet. Let 'millrace mirror run' copy that stream there."
                + " If its copy no longer exists, run 'millrace erasure forget " + mirror.getName() + "' here.";
    }

    /** An entry never returns to the cluster that it came from, where it would erase later records from copies that are new since. */
    private ImportErasureResponse take(ErasureEntry entry, StreamLayout original, StreamLayout copy) {
        return entry.getSourceClusterId().equals(copy.getClusterId())
                ? ImportErasureResponse.newBuilder().setApplied(true).build()
                : destination.call(
                        ErasureLedgerServiceGrpc.getImportErasureMethod(),
                        ImportErasureRequest.newBuilder()
                                .setStreamName(copy.getStreamName())
                                .setStreamUid(copy.getStreamUid())
                                .setErasure(entry.getErasure())
                                .setSourceClusterId(original.getClusterId())
                                .build());
    }

    /** Notes a look at the ledger, and reports an obstacle once. */
    private void note(StreamLayout copy, Optional<String> obstacle) {
        String name = copy.getStreamName();
        Check last =
                checks.put(name, new Check(copy.getStreamUid(), context.time().monotonicNanos(), obstacle.isPresent()));
        if (obstacle.isPresent() && (last == null || !last.isStranded())) {
            context.notices().accept("The erasures of stream " + name + " fail at its source. " + obstacle.get());
        }
    }

    /** Returns another cluster as a follower of a stream, and adds it if necessary. Empty if the stream's cluster has no ledger yet. */
    private static Optional<ErasureFollower> follower(ClusterCalls calls, StreamLayout stream, String otherCluster) {
        return list(calls, stream.getStreamName(), Long.MAX_VALUE)
                .filter(ListErasuresResponse::getHasLedger)
                .map(ledger -> ledger.getFollowersList().stream()
                        .filter(it -> it.getName().equals(otherCluster) && it.getStreamUid() == stream.getStreamUid())
                        .findFirst()
                        .orElseGet(() -> {
                            ErasureFollower added = ErasureFollower.newBuilder()
                                    .setStreamName(stream.getStreamName())
                                    .setStreamUid(stream.getStreamUid())
                                    .setName(otherCluster)
                                    .build();
                            calls.call(ErasureLedgerServiceGrpc.getFollowErasuresMethod(), added);
                            return added;
                        }));
    }

    /** Returns empty for a cluster that has not been upgraded yet. */
    private static Optional<ListErasuresResponse> list(ClusterCalls calls, String stream, long after) {
        try {
            return Optional.of(calls.call(
                    ErasureLedgerServiceGrpc.getListErasuresMethod(),
                    ListErasuresRequest.newBuilder()
                            .setStreamName(stream)
                            .setAfterNumber(after)
                            .build()));
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNSUPPORTED) {
                throw e;
            }
            return Optional.empty();
        }
    }
}
