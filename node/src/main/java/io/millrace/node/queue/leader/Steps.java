package io.millrace.node.queue.leader;

import io.millrace.common.error.MillraceException;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.SettleStep;
import io.millrace.proto.storage.v1.Settlement;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Commits the steps of one queue. A rejection fails the future with a {@link MillraceException}. Thread-safe. */
final class Steps {

    private final QueueHost host;
    private volatile @Nullable MillraceException ended;

    Steps(QueueHost host) {
        this.host = host;
    }

    <R extends StepResult> CompletableFuture<R> commit(QueueStep.Builder step, Class<R> result) {
        return commit(step, null, result);
    }

    <R extends StepResult> CompletableFuture<R> commit(
            QueueStep.Builder step, @Nullable ByteBuffer block, Class<R> type) {
        MillraceException reason = ended;
        if (reason != null && (step.hasSend() || step.hasAdmit())) {
            return CompletableFuture.failedFuture(reason);
        }
        return host.commit(step.setQueueUid(host.definition().uid()).build(), block)
                .thenApply(result -> {
                    if (result instanceof StepResult.Refused refused) {
                        throw new MillraceException(refused.code(), refused.message());
                    }
                    return type.cast(result);
                });
    }

    /**
     * Rejects further steps that add messages. If this server leads again, it would commit them, although its new term may have
     * given their groups other {@link Hashes}.
     */
    void endTerm(MillraceException reason) {
        ended = reason;
    }

    CompletableFuture<StepResult.Settled> settle(SettleStep.Builder step) {
        return commit(QueueStep.newBuilder().setSettle(step), StepResult.Settled.class);
    }

    /** Returns a step that deletes taken messages, or with HIDE makes them available again. */
    static SettleStep.Builder settling(Collection<StoredMessage> messages, Settlement.Action action) {
        SettleStep.Builder step = SettleStep.newBuilder();
        messages.forEach(message -> step.addSettlementsBuilder()
                .setSequence(message.sequence())
                .setReceipt(message.row().getReceipt())
                .setAction(action));
        return step;
    }
}
