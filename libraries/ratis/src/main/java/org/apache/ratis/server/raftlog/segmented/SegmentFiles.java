package org.apache.ratis.server.raftlog.segmented;

import io.millrace.raft.ratis.CorruptEntryException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Iterator;
import org.apache.ratis.server.storage.RaftStorage;

/**
 * Opens a segment's file while the log's worker may be renaming it. A roll or a truncation changes the name in memory first, and on disk
 * later. Only the first index stays the same. This class is Millrace's, and is in Ratis' package to reach its segments.
 */
final class SegmentFiles {

    /** An attempt fails only if it overlaps a renaming, and a file is renamed once when it is closed and once for each truncation. */
    private static final int MAX_ATTEMPTS = 4;

    private SegmentFiles() {}

    static FileChannel open(LogSegment segment, RaftStorage storage) throws IOException {
        Path name = segment.getFile().toPath();
        for (int attempt = 1; ; attempt++) {
            try {
                return FileChannel.open(name);
            } catch (NoSuchFileException missing) {
                if (attempt == MAX_ATTEMPTS) {
                    throw new CorruptEntryException("its file " + name + " is missing");
                }
                name = find(segment, storage);
            }
        }
    }

    /** Ratis' own listing must not be used on a running log: it deletes an open file that is still empty. */
    private static Path find(LogSegment segment, RaftStorage storage) throws IOException {
        long first = segment.getStartIndex();
        Path directory = storage.getStorageDir().getCurrentDir().toPath();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(directory, "{log_inprogress_" + first + ",log_" + first + "-*[0-9]}")) {
            Iterator<Path> found = files.iterator();
            return found.hasNext() ? found.next() : segment.getFile().toPath();
        }
    }
}
