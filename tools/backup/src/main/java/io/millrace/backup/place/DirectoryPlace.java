package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.FileTree;
import io.millrace.objectstore.DirectoryObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/** A {@link BackupPlace} in a directory. The folder of an unfinished backup has the suffix {@value #PARTIAL}. */
final class DirectoryPlace extends BackupPlace {

    private static final String PARTIAL = ".partial";
    private static final String DELETED = ".deleted" + PARTIAL;

    private final Path root;

    DirectoryPlace(Path root) {
        super(
                new DirectoryObjectStore(
                        root.toAbsolutePath().normalize(), "", DirectoryPlace::writerId, problem -> ""),
                "");
        this.root = root.toAbsolutePath().normalize();
    }

    @Override
    public String locate(String name) {
        return root.resolve(name).toString();
    }

    /** Several commands may save the same erasures at once. */
    private static long writerId() {
        return (ProcessHandle.current().pid() << 32) + Thread.currentThread().threadId();
    }

    @Override
    public String name() {
        return real().toString();
    }

    private Path real() {
        try {
            return root.toRealPath();
        } catch (IOException missingOrDenied) {
            return root;
        }
    }

    @Override
    public boolean isNamed(String name) {
        return name.startsWith("/") && new DirectoryPlace(Path.of(name)).name().equals(name());
    }

    @Override
    public boolean isPresent() {
        return Files.isDirectory(root);
    }

    /** A link such as {@code latest} may lie anywhere. */
    @Override
    public BackupPlace parent() {
        return new DirectoryPlace(real().resolve(".."));
    }

    @Override
    public void makePrivate(String folder) {
        Path directory = root.resolve(folder);
        try {
            Optional<String> backup =
                    folders().stream().filter(BackupName::isBackup).findFirst();
            Files.createDirectory(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            DurableFiles.sync(root);
            // The superuser must not lock the next backup out.
            if (backup.isPresent()) {
                Files.setOwner(directory, Files.getOwner(root.resolve(backup.get())));
            }
        } catch (IOException | UnsupportedOperationException existsOrHasNoOwners) {
            // The write that follows reports any failure that matters.
        }
    }

    @Override
    public List<String> folders() throws IOException {
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        return super.folders().stream().filter(name -> !name.endsWith(PARTIAL)).toList();
    }

    @Override
    public List<String> drafts() throws IOException {
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        return super.folders().stream().filter(name -> name.endsWith(PARTIAL)).toList();
    }

    /** The draft is moved away in one step, so that its command cannot finish a part of it. */
    @Override
    public void deleteDraft(String name) throws IOException {
        String doomed = name.endsWith(DELETED) ? name : name.replace(PARTIAL, DELETED);
        if (!doomed.equals(name)) {
            deleteFolder(doomed);
            try {
                Files.move(root.resolve(name), root.resolve(doomed), StandardCopyOption.ATOMIC_MOVE);
            } catch (NoSuchFileException finishedOrDeleted) {
                return;
            }
        }
        deleteFolder(doomed);
    }

    @Override
    public BackupDraft begin(String folder, KeptFiles before) throws IOException {
        Path finished = root.resolve(folder);
        if (Files.exists(finished)) {
            throw CommandFailure.refused(finished + " already exists; try again in a second");
        }
        DurableFiles.createDirectories(root);
        return DirectoryDraft.create(this, root.resolve(folder + PARTIAL), finished, before);
    }

    @Override
    public Optional<InputStream> readBeside(String file) throws IOException {
        return new DirectoryPlace(root.resolve("..")).read(file);
    }

    @Override
    public void deleteFolder(String folder) throws IOException {
        FileTree.delete(root.resolve(folder));
    }

    @Override
    public void close() {
        // Nothing is open.
    }
}
