package io.millrace.common.file;

import java.io.File;
import java.nio.file.Path;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * The free space of a disk, as background jobs share it. A job reserves what its next step will write, and waits if it cannot, so
 * that no job fills the disk and halts the server. Bytes count twice from when they are written until they are released. Thread-safe.
 *
 * <p>A server's copies, erasures and reclamation share one budget, and a job that waits says so. All replicas have about the same
 * data and the same jobs, so without it, their disks would fill together. The limits follow from {@code data.slow-at-percent}, at
 * which writers are throttled; writers reserve nothing. A copy checks its reservation before each file, and deletes what it has
 * downloaded if it must wait on a nearly full disk. The rewrite of a file to which the log or a checkpoint still has a link gets only
 * spare space, because deleting that file frees nothing yet.
 *
 * <p>RocksDB can empty only its oldest blob files, so a job cannot rewrite just those that have garbage. Each step that empties blob
 * files also rewrites the index.
 */
public final class SpaceBudget {

    /** For tools that work on files while no server runs. */
    public static final SpaceBudget UNLIMITED = new SpaceBudget(() -> new Disk(1L << 60, 1L << 60), () -> 1);

    /** This share of a disk, but at most {@link #MAX_FLOOR_BYTES}, is left to the logs and to flushes. */
    private static final double FLOOR_SHARE = 0.03;

    private static final long MAX_FLOOR_BYTES = 1L << 30;

    /** Spare space ends this far below, and that of lasting jobs this far above, the fill at which writers are slowed down. */
    private static final double MARGIN = 0.05;

    private final Supplier<Disk> disk;
    private final DoubleSupplier slowAt;
    private long reserved;

    /** How far a job may fill the disk. */
    public enum Priority {
        /** The job frees space soon, so it may use the space that writers leave. */
        ESSENTIAL,
        /** The job keeps its space for long. It may slow writers down, but not stop them, unless the disk slows them already. */
        LASTING,
        /** The job must not bring the disk close to slowing down writers. */
        SPARE
    }

    /** A measurement of a file system. What it keeps for others, such as root's reserve, is neither free nor a part of its size. */
    public record Disk(long freeBytes, long sizeBytes) {

        /** Measures the file system of an existing directory. Both figures are 0 if that fails. */
        public static Disk of(Path directory) {
            File file = directory.toFile();
            long usable = file.getUsableSpace();
            return new Disk(usable, file.getTotalSpace() - file.getFreeSpace() + usable);
        }
    }

    /** @param slowAt supplies the used share of the disk, from 0 to 1, at which writers are slowed down */
    public SpaceBudget(Supplier<Disk> disk, DoubleSupplier slowAt) {
        this.disk = disk;
        this.slowAt = slowAt;
    }

    /** Returns the bytes that a job could reserve now. */
    public long available(Priority priority) {
        return Math.max(0, balance(priority));
    }

    /** Returns the share of the disk that may still fill before writers are slowed down. It is negative once they are. */
    public double headroom() {
        Disk now = disk.get();
        double fill = now.sizeBytes() == 0 ? 0 : 1 - (double) now.freeBytes() / (double) now.sizeBytes();
        return slowAt.getAsDouble() - fill;
    }

    /** Is negative if writers have used space that was reserved or is to stay free. */
    private synchronized long balance(Priority priority) {
        Disk now = disk.get();
        long floor = Math.min(MAX_FLOOR_BYTES, (long) (FLOOR_SHARE * (double) now.sizeBytes()));
        double freeWhenSlow = (1 - slowAt.getAsDouble()) * (double) now.sizeBytes();
        double margin = MARGIN * (double) now.sizeBytes();
        if (priority == Priority.SPARE) {
            floor = Math.max(floor, (long) (freeWhenSlow + margin));
        } else if (priority == Priority.LASTING && (double) now.freeBytes() > freeWhenSlow) {
            floor = Math.max(floor, (long) (freeWhenSlow - margin));
        }
        return now.freeBytes() - reserved - floor;
    }

    /** Returns a reservation that has no bytes yet. */
    public Reservation reservation() {
        return new Reservation();
    }

    /** The space of one job. Closing it releases all that is left. */
    public final class Reservation implements AutoCloseable {

        private long bytes;

        private Reservation() {}

        /** Reserves more bytes, or none if they do not fit. */
        public void add(long more, Priority priority) throws NoSpaceException {
            synchronized (SpaceBudget.this) {
                long available = balance(priority);
                if (more > 0 && more > available) {
                    throw new NoSpaceException(more - available);
                }
                bytes += more;
                reserved += more;
            }
        }

        /** Checks that the reserved bytes still fit. A long job must do this, because writers reserve nothing. */
        public void confirm() throws NoSpaceException {
            long balance = balance(Priority.ESSENTIAL);
            if (balance < 0) {
                throw new NoSpaceException(-balance);
            }
        }

        /** Releases bytes that have been written, which the file system counts from now on. */
        public void release(long written) {
            synchronized (SpaceBudget.this) {
                long less = Math.min(bytes, written);
                bytes -= less;
                reserved -= less;
            }
        }

        @Override
        public void close() {
            release(Long.MAX_VALUE);
        }
    }

    /** A job has to wait for space. The message is a predicate, such as "needs 5 MB more disk space". */
    public static final class NoSpaceException extends Exception {

        private static final long serialVersionUID = 1L;

        private NoSpaceException(long missingBytes) {
            super("needs " + (missingBytes / 1_000_000 + 1) + " MB more disk space");
        }
    }
}
