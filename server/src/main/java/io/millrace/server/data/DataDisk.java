package io.millrace.server.data;

import io.millrace.common.file.SpaceBudget.Disk;
import java.util.function.Supplier;

/** The disk of the data directory, as all thresholds see it. Thread-safe. */
public final class DataDisk implements Supplier<Disk> {

    private final Supplier<Disk> fileSystem;
    private final boolean isShared;
    private volatile long usedBytes;

    /** @param isShared whether the files of other programs are left out of the disk's size */
    public DataDisk(Supplier<Disk> fileSystem, boolean isShared) {
        this.fileSystem = fileSystem;
        this.isShared = isShared;
    }

    /** Measures the file system, which is quick. */
    @Override
    public Disk get() {
        Disk whole = fileSystem.get();
        return isShared
                ? new Disk(whole.freeBytes(), Math.min(whole.sizeBytes(), whole.freeBytes() + usedBytes))
                : whole;
    }

    /** Returns the size of the data directory when it was last measured. */
    long usedBytes() {
        return usedBytes;
    }

    void setUsedBytes(long bytes) {
        usedBytes = bytes;
    }
}
