package io.millrace.node.store.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;

/** The real disk, except that reads of chosen sectors fail. A sector belongs to a file's name, in whichever directory. */
public final class BadDisk implements Disk {

    private static final int SECTOR_BYTES = 4096;

    private final Map<Path, Long> badSectors = new ConcurrentHashMap<>();
    private final AtomicReference<Runnable> interruption = new AtomicReference<>();
    private final BlockingQueue<Path> synced = new LinkedBlockingQueue<>();

    /** Runs before the next read or link, and only then. */
    public void beforeNextCall(Runnable action) {
        interruption.set(action);
    }

    private void interrupt() {
        Optional.ofNullable(interruption.getAndSet(null)).ifPresent(Runnable::run);
    }

    public void spoil(Path file, long position) {
        badSectors.put(file.getFileName(), position / SECTOR_BYTES * SECTOR_BYTES);
    }

    /** Returns the files and directories that were synced since the last call. */
    public List<Path> takeSynced() {
        List<Path> taken = new ArrayList<>();
        synced.drainTo(taken);
        return taken;
    }

    public void heal() {
        badSectors.clear();
    }

    @Override
    public int read(Path file, FileChannel channel, ByteBuffer target, long position) throws IOException {
        interrupt();
        Long bad = badSectors.get(file.getFileName());
        if (bad != null && position < bad + SECTOR_BYTES && position + target.remaining() > bad) {
            throw new IOException("Input/output error");
        }
        return SYSTEM.read(file, channel, target, position);
    }

    @Override
    public void sync(Path path, FileChannel channel) throws IOException {
        SYSTEM.sync(path, channel);
        synced.add(path);
    }

    @Override
    public void link(Path existing, Path target) throws IOException {
        interrupt();
        SYSTEM.link(existing, target);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        SYSTEM.rename(from, to);
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return SYSTEM.delete(path);
    }
}
