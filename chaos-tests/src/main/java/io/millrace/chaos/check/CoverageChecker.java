package io.millrace.chaos.check;

import io.millrace.chaos.history.History;
import io.millrace.chaos.history.Op;
import java.util.List;

/** Reports the findings of the {@link Coverage} that was recorded at the end of a history. */
public final class CoverageChecker implements Checker {

    @Override
    public List<Finding> check(History history) {
        return history.faults()
                .filter(op -> op.function().equals(Op.COVERED) && !op.isOk())
                .map(op -> new Finding(op.key(), op.note()))
                .toList();
    }
}
