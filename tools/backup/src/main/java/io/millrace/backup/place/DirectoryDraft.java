package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.FileTree;
import io.millrace.objectstore.Content;
import io.millrace.raft.checkpoint.CheckpointCopy.Earlier;
import io.millrace.raft.checkpoint.CheckpointCopy.KnownFile;
import io.millrace.raft.checkpoint.FileHash;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** A {@link BackupDraft} in a directory. Files are gathered in place, and those of the previous backup are hard-linked. */
final class DirectoryDraft implements BackupDraft {

    /** Exists until the backup is finished. Without it, the directory has been deleted and made again by a later write. */
    private static final String STARTED = BackupPlace.STARTED;

    private final BackupPlace place;
    private final Path partial;
    private final Path finished;
    private final Map<String, KnownFile> known = new HashMap<>();
    private final Set<Path> journaled = new HashSet<>();

    /** The command of an unfinished backup may still run, and replace a file after it has described it. */
    private final Set<Path> unfinished = new HashSet<>();

    private boolean complete;

    private DirectoryDraft(BackupPlace place, Path partial, Path finished) {
        this.place = place;
        this.partial = partial;
        this.finished = finished;
    }

    /** Makes the directory, which is for its owner only: it will hold the cluster's secrets. */
    static DirectoryDraft create(BackupPlace place, Path partial, Path finished, KeptFiles before) throws IOException {
        try {
            Files.createDirectory(
                    partial, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (UnsupportedOperationException otherFileSystem) {
            Files.createDirectory(partial);
        }
        Files.createFile(partial.resolve(STARTED));
        DirectoryDraft draft = new DirectoryDraft(place, partial, finished);
        before.files()
                .forEach(file -> draft.known.put(
                        key(file.name(), file.bytes()),
                        new KnownFile(finished.resolveSibling(before.locate(file)), file.sha256())));
        before.unfinished().forEach(folder -> draft.unfinished.add(finished.resolveSibling(folder)));
        return draft;
    }

    private static String key(String name, long bytes) {
        return name + " " + bytes;
    }

    /** Most of the files may be linked from the backup before, so how much room they take is not known. */
    @Override
    public void checkRoom(long bytes) {
        // Nothing can be said.
    }

    @Override
    public Path gather(String part) {
        return partial.resolve(part);
    }

    @Override
    public Earlier earlier(String part) {
        return (name, size) -> Optional.ofNullable(known.get(key(part + "/" + name, size)));
    }

    @Override
    public Optional<StoredFile> reuse(String file, long bytes) throws IOException {
        KnownFile source = known.get(key(file, bytes));
        try {
            if (source == null || Files.size(source.path()) != bytes) {
                return Optional.empty();
            }
            Path target = partial.resolve(file);
            Files.createDirectories(Objects.requireNonNull(target.getParent()));
            DurableFiles.linkOrCopy(source.path(), target);
            if (unfinished.stream().anyMatch(source.path()::startsWith)
                    && !HexFormat.of().formatHex(FileHash.of(target)).equals(source.sha256())) {
                Files.delete(target);
                return Optional.empty();
            }
            return Optional.of(new StoredFile(file, bytes, source.sha256()));
        } catch (NoSuchFileException deleted) {
            return Optional.empty();
        }
    }

    @Override
    public String locate(StoredFile file) {
        return partial.getFileName() + "/" + file.name();
    }

    @Override
    public void journal(String name, byte[] entry, List<StoredFile> files) {
        write(BackupPlace.JOURNAL + name, entry);
        files.forEach(file -> journaled.add(partial.resolve(file.name())));
    }

    @Override
    public void discard(String part) throws IOException {
        FileTree.delete(gather(part));
    }

    /** Who gathers syncs the files. Their names are synced before the backup is finished. */
    @Override
    public long keep(String part, List<StoredFile> files, LongConsumer onBytes) throws IOException {
        DurableFiles.sync(partial);
        files.forEach(file -> onBytes.accept(file.bytes()));
        return 0;
    }

    @Override
    public void write(String file, byte[] bytes) {
        place.write(partial.getFileName() + "/" + file, Content.of(bytes));
    }

    @Override
    public void finish(String file, byte[] bytes) throws IOException {
        FileTree.delete(partial.resolve(BackupPlace.JOURNAL));
        journaled.clear();
        DurableFiles.syncNames(partial);
        write(file, bytes);
        if (!Files.deleteIfExists(partial.resolve(STARTED))) {
            throw CommandFailure.refused("the backup cannot be finished, because " + partial
                    + " was deleted meanwhile, for example by a later backup with --keep");
        }
        Files.move(partial, finished, StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.sync(finished.resolveSibling("."));
        complete = true;
    }

    @Override
    public void close() throws IOException {
        if (complete) {
            return;
        }
        if (journaled.isEmpty() || !Files.exists(partial.resolve(STARTED))) {
            FileTree.delete(partial);
            return;
        }
        try (Stream<Path> all = Files.walk(partial)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                if (!journaled.contains(file)
                        && !file.equals(partial.resolve(STARTED))
                        && !file.startsWith(partial.resolve(BackupPlace.JOURNAL))) {
                    Files.delete(file);
                }
            }
        }
        write(BackupPlace.INTERRUPTED, new byte[0]);
    }
}
