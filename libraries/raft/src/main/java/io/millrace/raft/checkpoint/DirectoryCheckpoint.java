package io.millrace.raft.checkpoint;

import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * A checkpoint whose files are those of a directory, for example of RocksDB's hard links. The directory does not change
 * while the checkpoint is open. Thread-safe.
 */
public final class DirectoryCheckpoint implements Checkpoint {

    private final Path dir;
    private final LogPosition position;
    private final List<File> files;
    private final Map<String, File> byName;
    private final Runnable onClose;
    private final Opener opener;
    private final boolean isMovable;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Opens a file for reading from an offset on. */
    @FunctionalInterface
    public interface Opener {
        InputStream open(Path file, long offset) throws IOException;

        /** See {@link Checkpoint#release}. */
        default void release(Path file) {}
    }

    /**
     * Lists the directory.
     *
     * @param onClose run once by the first {@link #close}; usually deletes the directory
     */
    public DirectoryCheckpoint(Path dir, LogPosition position, Runnable onClose) {
        this(dir, position, onClose, DirectoryCheckpoint::open);
    }

    /** Lists the directory, whose owner reads its files. */
    public DirectoryCheckpoint(Path dir, LogPosition position, Runnable onClose, Opener opener) {
        this(dir, position, onClose, opener, false);
    }

    /** Lists a directory that an installer may take over by renaming it. The contents of all its files must be durable. */
    public static DirectoryCheckpoint movable(Path dir, LogPosition position, Runnable onClose) {
        return new DirectoryCheckpoint(dir, position, onClose, DirectoryCheckpoint::open, true);
    }

    private DirectoryCheckpoint(Path dir, LogPosition position, Runnable onClose, Opener opener, boolean isMovable) {
        this.isMovable = isMovable;
        this.opener = opener;
        this.dir = dir;
        this.position = position;
        this.onClose = onClose;
        files = list(dir);
        byName = files.stream().collect(Collectors.toMap(File::name, file -> file));
    }

    private static List<File> list(Path dir) {
        List<File> found = new ArrayList<>();
        try {
            Files.walkFileTree(dir, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) {
                    found.add(new File(dir.relativize(path).toString().replace('\\', '/'), attributes.size()));
                    return FileVisitResult.CONTINUE;
                }
            });
            found.sort(Comparator.comparing(File::name));
            return List.copyOf(found);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list the checkpoint in " + dir, e);
        }
    }

    public boolean isMovable() {
        return isMovable;
    }

    public Path dir() {
        return dir;
    }

    @Override
    public LogPosition position() {
        return position;
    }

    @Override
    public List<File> files() {
        return files;
    }

    @Override
    public Optional<File> file(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    @Override
    public InputStream read(String name, long offset) throws IOException {
        if (!byName.containsKey(name)) {
            throw new FileNotFoundException(name + " is not in the checkpoint");
        }
        return opener.open(dir.resolve(name), offset);
    }

    private static InputStream open(Path file, long offset) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        channel.position(offset);
        return Channels.newInputStream(channel);
    }

    @Override
    public void release(String name) {
        if (byName.containsKey(name)) {
            opener.release(dir.resolve(name));
        }
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            onClose.run();
        }
    }
}
