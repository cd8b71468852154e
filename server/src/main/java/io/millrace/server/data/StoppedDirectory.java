package io.millrace.server.data;

import io.millrace.common.id.NodeId;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** The data directory of a stopped server. Nothing is written to it, and the server cannot start while it is open. */
public final class StoppedDirectory implements AutoCloseable {
    private final Path path;
    private final DirectoryLabel label;
    private final FileChannel lock;

    private StoppedDirectory(Path path, DirectoryLabel label, FileChannel lock) {
        this.path = path;
        this.label = label;
        this.lock = lock;
    }

    /**
     * Opens a directory, which may be mounted read-only.
     *
     * @throws DataDirectoryException if its server is running or has never been part of a cluster
     */
    public static StoppedDirectory open(Path path) throws IOException {
        DirectoryLabel label = DirectoryLabel.read(path.resolve(DataDirectory.LABEL));
        if (!label.hasJoined()) {
            throw new DataDirectoryException(path
                    + " is not the data.dir of a server that has run in a cluster; check the path, and that this user can read its "
                    + DataDirectory.LABEL);
        }
        if (label.format() > DataDirectory.FORMAT) {
            throw new DataDirectoryException(path + " was written by a newer version; use that version");
        }
        // A copy of a directory may lack the empty lock file.
        Path locked =
                path.resolve(Files.exists(path.resolve(DataDirectory.LOCK)) ? DataDirectory.LOCK : DataDirectory.LABEL);
        FileChannel lock = FileChannel.open(locked, StandardOpenOption.READ);
        if (!tryLock(lock)) {
            lock.close();
            throw new DataDirectoryException(path + " is used by a running server; stop that server first");
        }
        return new StoppedDirectory(path, label, lock);
    }

    private static boolean tryLock(FileChannel file) throws IOException {
        try {
            return file.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException byThisProcess) {
            return false;
        }
    }

    public Path path() {
        return path;
    }

    public String clusterId() {
        return label.clusterId();
    }

    public NodeId node() {
        return new NodeId(label.nodeId());
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
