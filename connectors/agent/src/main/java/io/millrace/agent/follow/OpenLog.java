package io.millrace.agent.follow;

import java.io.Closeable;
import java.io.IOException;

/** A file that is held open: it can be read also when its name is gone. What was compressed reads as it was before. */
public interface OpenLog extends Closeable {

    /** Bytes in it now. */
    long size() throws IOException;

    /** Reads as many of the bytes as there are; returns how many. */
    int read(long position, byte[] into, int length) throws IOException;

    /** Waits until its bytes are on the disk, as far as the file system allows. */
    void sync();

    @Override
    void close();
}
