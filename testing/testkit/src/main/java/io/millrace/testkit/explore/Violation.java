package io.millrace.testkit.explore;

/** How a user can see that a promise is broken. */
public enum Violation {
    /** An acknowledged record has not arrived, although the stream did not remove it. */
    LOST,
    /** A record has arrived more than once. */
    REPEATED,
    /** A record has overtaken an earlier one of its key. */
    REORDERED,
    /** Something has arrived that nobody wrote. */
    INVENTED,
    /** A record had arrived, and is gone. */
    DISAPPEARED,
    /** A record is in the destination, and also in the error output. */
    IN_BOTH_OUTPUTS,
    /** Work does not end although the faults have. */
    STUCK,
    /** Something that counts as complete cannot be read or used. */
    DAMAGED,
    /** A status, a count or a success is untrue. */
    FALSE_REPORT,
    /** A record has left the protection of its origin. */
    LEAKED,
    /** An exception has escaped from a process or from the scenario. */
    EXCEPTION
}
