package io.millrace.node.store.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The directories of one store, all on one file system so that renames and hard links work: {@code db} (the live one),
 * {@code staging} (a checkpoint being received), {@code next} (a received one, complete and synced; exists for a moment),
 * {@code old} (the replaced one, which is deleted in the background), {@code damaged} (one that could not be loaded), {@code checkpoints} (being sent).
 *
 * <p>A swap is: staging, or the directory of a download, is synced and renamed to next, db to old, next to db. Whatever step a crash interrupts, {@link
 * #recover} ends with either the former or the received state.
 *
 * <p>A database in whose files corruption was found carries a mark inside, so that it goes wherever the directory goes.
 */
public final class StoreDirectories {

    private static final String LIVE = "db";
    private static final String NEXT = "next";

    private final Path base;
    private final StoreDisk disk;
    private final AtomicLong checkpointNumber = new AtomicLong();

    public StoreDirectories(Path base, StoreDisk disk) {
        this.disk = disk;
        this.base = base;
    }

    public Path base() {
        return base;
    }

    public Path live() {
        return base.resolve(LIVE);
    }

    public Path staging() {
        return base.resolve("staging");
    }

    private Path next() {
        return base.resolve(NEXT);
    }

    private Path old() {
        return base.resolve("old");
    }

    private Path aside() {
        return base.resolve("damaged");
    }

    private Path damageMark() {
        return live().resolve("MILLRACE_DAMAGED");
    }

    private Path readErrorMark() {
        return live().resolve("MILLRACE_UNREADABLE");
    }

    private Path repairMark() {
        return live().resolve("MILLRACE_REPAIRED");
    }

    private Path checkpoints() {
        return base.resolve("checkpoints");
    }

    /** Ends an interrupted swap and removes what nobody needs any more. Only while the store is not open. */
    public void recover() throws IOException {
        disk.createDirectories(base);
        if (Files.exists(next())) {
            swap();
        }
        disk.discardTree(old());
        disk.discardTree(staging());
        disk.discardTree(checkpoints());
    }

    /** An empty staging directory. */
    public Path newStaging() throws IOException {
        disk.discardTree(staging());
        return Files.createDirectories(staging());
    }

    /** Makes a filled staging directory durable; from now on recovery completes the swap. */
    public void commitStaging() throws IOException {
        disk.syncTree(staging());
        commit(staging());
    }

    /**
     * Like {@link #commitStaging}, for a directory elsewhere on the file system. The contents of the files in its subdirectories must be
     * durable or dispensable, because there are too many to sync.
     */
    public void commitDownload(Path download) throws IOException {
        try (Stream<Path> children = Files.list(download)) {
            for (Path child : children.sorted().toList()) {
                disk.sync(child);
            }
        }
        disk.sync(download);
        commit(download);
        disk.sync(StoreDisk.directoryOf(download));
    }

    private void commit(Path received) throws IOException {
        disk.discardTree(next());
        disk.rename(received, next());
        disk.sync(base);
    }

    /** Puts the committed directory in the place of the live one. Only while the store is not open; opening it syncs the names. */
    public void swap() throws IOException {
        disk.discardTree(old());
        if (Files.exists(live())) {
            disk.rename(live(), old());
        }
        disk.rename(next(), live());
    }

    /** Says for good that the live directory is corrupt. */
    public void markDamaged() throws IOException {
        disk.mark(damageMark());
    }

    public void unmarkDamaged() throws IOException {
        disk.discard(damageMark());
    }

    /** Durably notes that a file of RocksDB could not be read, so that the next start finds out whether that lasts. */
    public void markUnreadable() throws IOException {
        disk.mark(readErrorMark());
    }

    /** After {@link #markUnreadable}, reads all files of RocksDB. Returns one that still fails, or else removes the mark. */
    public Optional<Path> stillUnreadable() throws IOException {
        if (!Files.exists(readErrorMark())) {
            return Optional.empty();
        }
        try (Stream<Path> files = Files.list(live())) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                if (!isReadable(file)) {
                    return Optional.of(file);
                }
            }
        }
        disk.discard(readErrorMark());
        return Optional.empty();
    }

    private boolean isReadable(Path file) throws IOException {
        ByteBuffer part = ByteBuffer.allocate(256 << 10);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            for (long at = 0; at < channel.size(); at += part.capacity()) {
                if (!disk.sectors().fill(file, channel, part.clear(), at)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Returns the directory that {@link #recover} would make the live one. */
    public static Path newest(Path base) {
        return base.resolve(Files.exists(base.resolve(NEXT)) ? NEXT : LIVE);
    }

    public boolean isMarkedDamaged() {
        return Files.exists(damageMark());
    }

    /** Says for good that the live directory has had a corrupt block, and returns false if that was known. */
    public boolean markRepaired() throws IOException {
        if (isMarkedRepaired()) {
            return false;
        }
        disk.mark(repairMark());
        return true;
    }

    public boolean isMarkedRepaired() {
        return Files.exists(repairMark());
    }

    /** Puts the live directory aside, in place of one that was put aside before. Only while the store is not open. */
    public Path putAside() throws IOException {
        Path aside = aside();
        disk.discardTree(aside);
        disk.rename(live(), aside);
        disk.sync(base);
        return aside;
    }

    /** Returns the directories that may hold earlier states of the database. They need not exist. */
    public List<Path> copies() throws IOException {
        List<Path> copies = new ArrayList<>(List.of(aside(), old(), staging()));
        if (Files.isDirectory(checkpoints())) {
            try (Stream<Path> all = Files.list(checkpoints())) {
                all.forEach(copies::add);
            }
        }
        return copies;
    }

    /** Makes it durable that files of RocksDB and the {@link #copies} are gone, whoever has deleted them. */
    public void syncDeletions() throws IOException {
        for (Path directory : List.of(live(), checkpoints(), base)) {
            if (Files.isDirectory(directory)) {
                disk.sync(directory);
            }
        }
    }

    public void deleteOld() throws IOException {
        disk.discardTree(old());
    }

    /** Path for a new checkpoint, which must not exist for RocksDB. */
    public Path newCheckpoint() throws IOException {
        Files.createDirectories(checkpoints());
        return checkpoints().resolve(Long.toString(checkpointNumber.incrementAndGet()));
    }
}
