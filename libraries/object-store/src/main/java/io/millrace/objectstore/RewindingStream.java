package io.millrace.objectstore;

import java.io.FilterInputStream;
import java.io.IOException;

/** Reads a {@link Content} for a client that repeats a request by {@link #reset}, which opens it again. It can only be marked at its start. */
final class RewindingStream extends FilterInputStream {

    private final Content contents;

    RewindingStream(Content contents) throws IOException {
        super(contents.open(0, contents.length()));
        this.contents = contents;
    }

    @Override
    public boolean markSupported() {
        return true;
    }

    @Override
    public synchronized void mark(int limit) {
        // The start is the only mark.
    }

    @Override
    public synchronized void reset() throws IOException {
        in.close();
        in = contents.open(0, contents.length());
    }
}
