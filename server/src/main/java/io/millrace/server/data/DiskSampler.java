package io.millrace.server.data;

import io.millrace.common.file.SpaceBudget;
import io.millrace.node.cluster.DiskSpace;
import io.millrace.node.store.GroupStore;
import io.millrace.raft.log.LogFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Measures the space of a directory now and then and remembers the last result. Any thread may read it. */
public final class DiskSampler implements Supplier<DiskSpace> {

    private final Path directory;
    private final LongSupplier recordFileBytes;
    private final DataDisk dataDisk;
    private volatile DiskSpace last = new DiskSpace(0, 0, 0);

    /** @param recordFileBytes the size of the packs and log files of all stores. Those are not listed, nor are the ones that only a checkpoint
     *     or an unfinished copy has. */
    public DiskSampler(Path directory, DataDisk dataDisk, LongSupplier recordFileBytes) {
        this.dataDisk = dataDisk;
        this.recordFileBytes = recordFileBytes;
        this.directory = directory;
    }

    /** What was measured last; nothing but zeros before the first measurement. */
    @Override
    public DiskSpace get() {
        return last;
    }

    /** Measures the directory, at a cost that does not depend on the number of records. */
    public void sample() {
        try {
            dataDisk.setUsedBytes(used());
            sampleFileSystem();
        } catch (IOException e) {
            // The directory is being changed under us or is gone: the last figures stand until the next turn.
        }
    }

    /** Measures the file system alone: quick, so that a disk that fills is noticed before it is full. */
    public void sampleFileSystem() {
        SpaceBudget.Disk disk = dataDisk.get();
        if (disk.sizeBytes() > 0) {
            last = new DiskSpace(dataDisk.usedBytes(), disk.freeBytes(), disk.sizeBytes());
        }
    }

    private long used() throws IOException {
        AtomicLong bytes = new AtomicLong(recordFileBytes.getAsLong());
        // A store and its checkpoints have links to the same files.
        Set<Object> counted = new HashSet<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path found, BasicFileAttributes attributes) {
                return GroupStore.isRecordDirectory(directory.relativize(found))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (!isInStore(file) && (attributes.fileKey() == null || counted.add(attributes.fileKey()))) {
                    bytes.addAndGet(attributes.size());
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException deletedMeanwhile) {
                return FileVisitResult.CONTINUE;
            }
        });
        return bytes.get();
    }

    /** A file of a Raft log gets its second name from the store that keeps it. */
    private static boolean isInStore(Path file) {
        try {
            return LogFiles.isSegment(file) && (int) Files.getAttribute(file, "unix:nlink") > 1;
        } catch (IOException | UnsupportedOperationException unknown) {
            return false;
        }
    }
}
