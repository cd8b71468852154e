package io.millrace.node.job.erase;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.ErasureLedger.Row;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.cluster.ClusterView;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.internal.v1.ErasureState;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Applies the entries that a mirror or a restore has added to the ledger, as a client would drive an erasure. A purge changes leaders, so a
 * stream is the duty of a fixed node: the first replica of its first shard. It does not block. One thread at a time.
 */
public final class PendingErasures {
    private static final Duration IDLE_PAUSE = Duration.ofSeconds(1);
    private static final Duration BUSY_PAUSE = Duration.ofMillis(10);
    private static final int MAX_CALLS = 4;

    private final ClusterView view;
    private final ErasureApi erasures;
    private final LongSupplier ids;
    private final JobFailures<Long> failures;
    private final Map<Long, EraseKeysRequest> next = new HashMap<>();
    private final Map<Long, CompletableFuture<EraseKeysResponse>> calls = new HashMap<>();

    /** The streams whose last erasure has failed as a whole. They count as failing until another one succeeds. */
    private final Set<Long> ended = new HashSet<>();

    private int turn;

    public PendingErasures(ClusterView view, ErasureApi erasures, LongSupplier ids, JobFailures<Long> failures) {
        this.view = view;
        this.erasures = erasures;
        this.ids = ids;
        this.failures = failures;
    }

    /** Returns the pause before the next step. */
    public Duration step() {
        MetadataImage image = view.image();
        List<Long> due = image.erasures().unapplied().keySet().stream()
                .filter(uid -> image.stream(uid).filter(it -> isDuty(image, it)).isPresent())
                .toList();
        next.keySet().retainAll(due);
        calls.keySet().retainAll(due);
        ended.retainAll(due);
        failures.retain(due);
        List.copyOf(calls.keySet()).forEach(this::collect);
        // A stream that waits must not keep the others from their turns.
        for (int i = 0; i < due.size() && calls.size() < MAX_CALLS; i++) {
            turn = (turn + 1) % due.size();
            long uid = due.get(turn);
            if (!calls.containsKey(uid) && !failures.mustWait(uid) && (next.containsKey(uid) || mayBegin(image, uid))) {
                calls.put(uid, erasures.step(next.computeIfAbsent(uid, first -> begin(image, uid))));
            }
        }
        return calls.isEmpty() ? IDLE_PAUSE : BUSY_PAUSE;
    }

    private boolean isDuty(MetadataImage image, StreamInfo stream) {
        return !image.cluster().restore().isPending()
                && stream.allShards().stream()
                        .findFirst()
                        .flatMap(shard -> image.group(shard.group()))
                        .map(GroupInfo::replicas)
                        .filter(replicas -> replicas.getFirst().equals(view.self()))
                        .isPresent();
    }

    /** The children of a reshard that a restored cluster continues may have records, and no search finds them before it ends. */
    private static boolean mayBegin(MetadataImage image, long uid) {
        return image.stream(uid).orElseThrow().status() != StreamStatus.UPDATING;
    }

    private EraseKeysRequest begin(MetadataImage image, long uid) {
        return EraseKeysRequest.newBuilder()
                .setStreamName(DeletedStreams.publicName(image.stream(uid).orElseThrow()))
                .setContinuation(ErasureState.newBuilder()
                        .setId(ids.getAsLong())
                        .setStreamUid(uid)
                        .setLedgerStreamUid(uid)
                        .setLedgerThrough(image.erasures().unappliedOf(uid).stream()
                                .mapToLong(Row::number)
                                .max()
                                .orElseThrow())
                        .build()
                        .toByteString())
                .build();
    }

    private void collect(long uid) {
        CompletableFuture<EraseKeysResponse> call = calls.get(uid);
        EraseKeysRequest request = next.get(uid);
        if (call == null || request == null || !call.isDone()) {
            return;
        }
        calls.remove(uid);
        if (call.isCompletedExceptionally()) {
            var unused = failures.failed(
                    uid, "Applying the ledger of erasures to stream " + request.getStreamName(), call.exceptionNow());
            // These failures end an erasure. After any other, its step is repeated.
            if (Set.of(ErrorCode.VALIDATION, ErrorCode.RESOURCE_IN_USE, ErrorCode.RESOURCE_NOT_FOUND)
                    .contains(GrpcErrors.fromStatus(call.exceptionNow()).code())) {
                next.remove(uid);
                ended.add(uid);
            }
        } else if (call.resultNow().getContinuation().isEmpty()) {
            failures.succeeded(uid);
            next.remove(uid);
            ended.remove(uid);
        } else {
            if (!ended.contains(uid)) {
                failures.succeeded(uid);
            }
            next.put(
                    uid,
                    request.toBuilder()
                            .setContinuation(call.resultNow().getContinuation())
                            .build());
        }
    }
}
