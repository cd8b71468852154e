package io.millrace.server.data;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.id.NodeId;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one directory of a server, locked while it is open. Its file {@value #LABEL} says which format, node and cluster it
 * belongs to; a directory of another node or cluster, or of a newer format, is refused. Thread-safe.
 */
public final class DataDirectory implements AutoCloseable {

    /** Grows when an older version could no longer read what this one writes. */
    static final int FORMAT = 1;

    static final String LABEL = "millrace.properties";
    static final String LOCK = "millrace.lock";

    /** Exists while a backup is being restored into the directory. */
    private static final String UNFINISHED = "restore-unfinished";

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

    private static final Set<PosixFilePermission> OTHERS = EnumSet.of(
            PosixFilePermission.OTHERS_READ, PosixFilePermission.OTHERS_WRITE, PosixFilePermission.OTHERS_EXECUTE);

    private final Path path;
    private final FileChannel lockFile;
    private final Path labelFile;
    private volatile DirectoryLabel label;

    private DataDirectory(Path path, FileChannel lockFile, DirectoryLabel label) {
        this.path = path;
        this.lockFile = lockFile;
        this.labelFile = path.resolve(LABEL);
        this.label = label;
    }

    /**
     * Makes the directory if need be, locks it, and checks to whom it belongs.
     *
     * @throws DataDirectoryException when another process uses it, or it belongs to another node or a newer version
     */
    public static DataDirectory open(Path path, NodeId node) {
        return open(path, node, false);
    }

    /** Like {@link #open}, but accepts a directory whose restore did not finish. */
    public static DataDirectory openForRestore(Path path, NodeId node) {
        return open(path, node, true);
    }

    /** Returns whether a directory is known not to belong to a cluster yet. A restored one does so only after its first start. */
    public static boolean isNew(Path path) {
        Path file = path.resolve(LABEL);
        try {
            return Files.exists(file) ? !DirectoryLabel.read(file).hasJoined() : Files.notExists(file);
        } catch (IOException e) {
            // As for an account that may not read the directory.
            return false;
        }
    }

    /** Makes the directory if need be, and closes it to all but its owner and its group, or logs a warning. */
    public static void closeToOthers(Path path) {
        try {
            DurableFiles.createDirectories(path);
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(path);
            if (permissions.removeAll(OTHERS)) {
                Files.setPosixFilePermissions(path, permissions);
            }
        } catch (IOException | UnsupportedOperationException e) {
            // A mounted volume may belong to another user, or have no modes.
            LOG.warn("data.dir {} cannot be closed to other accounts ({}); check who can read it", path, e.toString());
        }
    }

    /** Returns whether a restore into a directory has begun and not finished. */
    public static boolean isPartlyRestored(Path path) {
        return Files.exists(path.resolve(UNFINISHED));
    }

    private static DataDirectory open(Path path, NodeId node, boolean forRestore) {
        FileChannel lock = null;
        try {
            DurableFiles.createDirectories(path);
            lock = FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            lock(path, lock);
            if (!forRestore) {
                checkComplete(path);
            }
            DirectoryLabel label = DirectoryLabel.read(path.resolve(LABEL));
            check(path, label, node);
            return new DataDirectory(path, lock, label);
        } catch (IOException e) {
            release(lock);
            throw new DataDirectoryException("data.dir " + path + " cannot be used: " + e, e);
        } catch (DataDirectoryException e) {
            release(lock);
            throw e;
        }
    }

    public Path path() {
        return path;
    }

    /** Id of the cluster it belongs to; empty when it has not joined one. */
    public String clusterId() {
        return label.clusterId();
    }

    /**
     * Stores the IDs of the cluster and the node. Only the provisional ID of a restored directory is ever replaced.
     *
     * @throws DataDirectoryException when it belongs to another cluster
     */
    public synchronized void joined(String clusterId, NodeId node) {
        if (label.clusterId().equals(clusterId)) {
            return;
        }
        if (label.hasJoined()) {
            throw new DataDirectoryException("data.dir " + path + " belongs to cluster " + label.clusterId()
                    + ", but the controllers belong to cluster " + clusterId
                    + ". It may hold the last copy of its cluster's records, so keep it. Correct cluster.controllers, or"
                    + " follow docs/operate/recovery.md#a-server-belongs-to-another-cluster");
        }
        DirectoryLabel next = new DirectoryLabel(FORMAT, node.value(), clusterId);
        try {
            next.write(labelFile);
        } catch (IOException e) {
            throw new DataDirectoryException("cannot write " + labelFile + ": " + e, e);
        }
        label = next;
    }

    /**
     * Closes the directory to other accounts. From now on it is refused, until {@link #restoreEnds}.
     *
     * @throws DataDirectoryException if a server has used it, as when its files were moved back after a restore had failed
     */
    public void restoreBegins() throws IOException {
        if (label.hasJoined()) {
            throw new DataDirectoryException("data.dir " + path + " has the files of a server of cluster "
                    + label.clusterId() + ". It may hold the last copy of its cluster's records, so keep it, and"
                    + " restore into an empty directory");
        }
        closeToOthers(path);
        if (!isPartlyRestored(path)) {
            Files.createFile(path.resolve(UNFINISHED));
        }
        DurableFiles.sync(path);
    }

    /** The directory may be used again. */
    public void restoreEnds() throws IOException {
        Files.delete(path.resolve(UNFINISHED));
        DurableFiles.sync(path);
    }

    private static void checkComplete(Path path) {
        if (isPartlyRestored(path)) {
            throw new DataDirectoryException("data.dir " + path
                    + " holds part of a backup whose restore did not finish. Run 'millrace cluster restore' again to resume it."
                    + " To give the restore up, empty the directory, but only if you still have the backup");
        }
    }

    /** Lets others use it. */
    @Override
    public void close() {
        release(lockFile);
    }

    private static void lock(Path path, FileChannel file) throws IOException {
        FileLock taken;
        try {
            taken = file.tryLock();
        } catch (OverlappingFileLockException byThisProcess) {
            taken = null;
        }
        if (taken == null) {
            throw new DataDirectoryException("data.dir " + path
                    + " is used by another running server; stop that one or choose another directory");
        }
    }

    private static void check(Path path, DirectoryLabel label, NodeId node) {
        if (label.format() > FORMAT) {
            throw new DataDirectoryException("data.dir " + path + " was written by a newer version (format "
                    + label.format() + ", but this version supports " + FORMAT + "); upgrade this server");
        }
        if (!label.nodeId().isEmpty() && !label.nodeId().equals(node.value())) {
            throw new DataDirectoryException("data.dir " + path + " belongs to node '" + label.nodeId()
                    + "', but node.id is '" + node + "'; correct one of them");
        }
    }

    private static void release(@Nullable FileChannel lock) {
        if (lock != null) {
            try {
                lock.close();
            } catch (IOException e) {
                throw new DataDirectoryException("cannot release the lock of the data directory", e);
            }
        }
    }
}
