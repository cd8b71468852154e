package io.millrace.node.store.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * The calls to a file system that decide what a crash leaves, and the reads that may meet a bad sector. A simulation replaces them to
 * lose what was not synced. RocksDB does not use this. Thread-safe.
 */
public interface Disk {

    Disk SYSTEM = new SystemDisk();

    /** Behaves like {@link FileChannel#read(ByteBuffer, long)}. */
    int read(Path file, FileChannel channel, ByteBuffer target, long position) throws IOException;

    /** Makes the contents of an open file durable, or the names in an open directory. */
    void sync(Path path, FileChannel channel) throws IOException;

    /** Creates a hard link. */
    void link(Path existing, Path target) throws IOException;

    /** Renames a file or directory atomically, and replaces a file with the new name. */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file or an empty directory, and returns whether it existed. */
    boolean delete(Path path) throws IOException;
}
