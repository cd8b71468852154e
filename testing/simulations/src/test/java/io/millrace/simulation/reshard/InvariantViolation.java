package io.millrace.simulation.reshard;

/** An invariant of docs/internals/architecture.md does not hold. */
final class InvariantViolation extends AssertionError {

    private static final long serialVersionUID = 1;

    InvariantViolation(String message) {
        super(message);
    }
}
