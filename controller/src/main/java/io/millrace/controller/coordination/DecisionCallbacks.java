package io.millrace.controller.coordination;

import io.millrace.common.error.MillraceException;
import java.util.function.Consumer;

/**
 * What follows a command.
 *
 * @param accepted when it was accepted
 * @param failed when it was refused, or when nobody knows
 */
public record DecisionCallbacks(Consumer<CoordinationOutcome> accepted, Consumer<MillraceException> failed)
        implements CoordinationLog.Decision {

    @Override
    public void decided(CoordinationOutcome outcome) {
        if (outcome instanceof CoordinationOutcome.Refused refused) {
            failed.accept(refused.exception());
        } else {
            accepted.accept(outcome);
        }
    }

    @Override
    public void failed(MillraceException reason) {
        failed.accept(reason);
    }
}
