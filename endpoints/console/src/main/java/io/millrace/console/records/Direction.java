package io.millrace.console.records;

/** Which way a search goes through time. */
public enum Direction {
    /** The oldest record first. */
    FORWARD,
    /** The newest record first. */
    BACKWARD
}
