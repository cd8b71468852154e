package io.millrace.raft.log;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Tells a host's directory from a copy of its files, which may be old (ADR 0015). One thread at a time.
 *
 * <p>The directory {@code identity} holds empty files that are named after their own inode and creation time, and a copy of such
 * a file has the wrong name. Where Java knows no creation time, it returns the modification time, which is the same for these files.
 * Device numbers and change times are left out, because a reboot, a reattached volume or {@code chown} changes them. A snapshot of a
 * block device or of a file system keeps all of this, and is not detected. Earlier versions ignore the files.
 */
public final class DirectoryIdentity {
    private static final int FILES = 5;

    private final Path dir;

    /** @param storageDir directory of the Raft host */
    public DirectoryIdentity(Path storageDir) {
        dir = storageDir.resolve("identity");
    }

    /** Returns false for a directory without an identity, such as that of an earlier version or of a restored backup. */
    public boolean isCopy() throws IOException {
        for (Path file : files()) {
            if (!DurableFiles.isTemporary(file) && !file.equals(properName(file))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Durably makes this directory the original, and tells it from earlier copies that are later written over it. A crash leaves it
     * with an identity, and an original never looks like a copy.
     */
    public void renew() throws IOException {
        DurableFiles.createDirectories(dir);
        for (Path file : files()) {
            if (DurableFiles.isTemporary(file)) {
                Files.delete(file);
            }
        }
        List<Path> old = new ArrayList<>(files());
        // A copy into the place of a deleted directory may get the same inodes again. It would not leave the same gaps
        // between them.
        for (int i = 0; i < FILES; i++) {
            Files.createFile(fresh(i));
        }
        for (int i = 0; i < FILES; i++) {
            if (i % 2 == 1) {
                Files.delete(fresh(i));
            } else {
                DurableFiles.sync(fresh(i));
                old.remove(Files.move(fresh(i), properName(fresh(i)), StandardCopyOption.ATOMIC_MOVE));
            }
        }
        DurableFiles.sync(dir);
        for (Path file : old) {
            Files.delete(file);
        }
        DurableFiles.sync(dir);
    }

    private Path fresh(int number) {
        return DurableFiles.temporary(dir.resolve(String.valueOf(number)));
    }

    private static Path properName(Path file) throws IOException {
        Map<String, Object> attributes = Files.readAttributes(file, "unix:ino,creationTime");
        FileTime created = (FileTime) Objects.requireNonNull(attributes.get("creationTime"));
        return file.resolveSibling(attributes.get("ino") + "-" + created.toMillis());
    }

    /** Leaves out what other programs put there, such as {@code .DS_Store}. */
    private List<Path> files() throws IOException {
        if (!Files.isDirectory(dir)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(dir)) {
            return files.filter(file -> DurableFiles.isTemporary(file)
                            || String.valueOf(file.getFileName()).matches("-?[0-9]+--?[0-9]+"))
                    .toList();
        }
    }
}
