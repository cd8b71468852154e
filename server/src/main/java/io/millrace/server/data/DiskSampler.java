package io.millrace.server.data;

import io.millrace.common.file.SpaceBudget;
import io.millrace.node.cluster.DiskSpace;
import io.millrace.node.store.GroupStore;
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
    private final LongSupplier packBytes;
    private final DataDisk dataDisk;
    private volatile DiskSpace last = new DiskSpace(0, 0, 0);

    /** @param packBytes the size of all packs, which are not listed */
    public DiskSampler(Path directory, DataDisk dataDisk, LongSupplier packBytes) {
        this.dataDisk = dataDisk;
        this.packBytes = packBytes;
        this.directory = directory;
    }

    /** What was measured last; nothing but zeros before the first measurement. */
    @Override
    public DiskSpace get() {
        return last;
    }

    /** Measures; walks the whole directory. */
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
        AtomicLong bytes = new AtomicLong(packBytes.getAsLong());
        // The log, the store and checkpoints have links to the same files.
        Set<Object> counted = new HashSet<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path found, BasicFileAttributes attributes) {
                return GroupStore.isPackDirectory(directory.relativize(found))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.fileKey() == null || counted.add(attributes.fileKey())) {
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
}
