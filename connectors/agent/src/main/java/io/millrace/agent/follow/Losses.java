package io.millrace.agent.follow;

/** Receives reports of data that can no longer be read. */
public interface Losses {

    /** A file was deleted or truncated before it was read to its end, and no copy of it was found. */
    void lost(String path, long bytes);
}
