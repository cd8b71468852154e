package io.millrace.raft.ratis;

import java.io.IOException;

/** The disk does not return an entry that was written to it, so another attempt will not help. */
public final class CorruptEntryException extends IOException {
    private static final long serialVersionUID = 1;

    public CorruptEntryException(String message) {
        super(message);
    }
}
