package io.millrace.controller.coordination.job;

import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Answers a call when its command is decided.
 *
 * @param result gets the answer, or the refusal
 * @param answer of an accepted command
 */
public record DecidedAnswer<A>(CompletableFuture<A> result, Function<Answer, A> answer)
        implements CoordinationLog.Decision {

    @Override
    public void decided(CoordinationOutcome outcome) {
        if (outcome instanceof CoordinationOutcome.Accepted accepted) {
            result.complete(answer.apply(accepted.answer()));
        } else {
            result.completeExceptionally(((Refused) outcome).exception());
        }
    }

    @Override
    public void failed(MillraceException reason) {
        result.completeExceptionally(reason);
    }
}
