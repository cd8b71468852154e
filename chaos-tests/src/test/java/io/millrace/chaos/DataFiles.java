package io.millrace.chaos;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The files of a server's record storage, seen from outside. */
final class DataFiles {

    private final Path directory;

    DataFiles(Path directory) {
        this.directory = directory;
    }

    /** Bytes of all files that hold records. */
    long recordBytes() {
        return recordFiles().stream().mapToLong(DataFiles::size).sum();
    }

    /** The largest file that holds records and is in the log no more. */
    Optional<Path> largest() {
        return recordFiles().stream()
                .filter(path -> !path.toString().endsWith(".sst") && names(path) == 1)
                .max(Comparator.comparingLong(DataFiles::size));
    }

    static int names(Path file) {
        try {
            return (int) Files.getAttribute(file, "unix:nlink");
        } catch (IOException gone) {
            return 0;
        }
    }

    /** Inverts one byte in the middle of the {@link #largest}. */
    Path damageLargest() throws IOException {
        Path file = largest().orElseThrow(() -> new AssertionError("no file with records under " + directory));
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            long middle = bytes.length() / 2;
            bytes.seek(middle);
            int old = bytes.read();
            bytes.seek(middle);
            bytes.write(~old);
        }
        return file;
    }

    private List<Path> recordFiles() {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(DataFiles::hasRecords).toList();
        } catch (UncheckedIOException vanished) {
            return List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Files of the log that the store has taken over, and those of its database. */
    static boolean hasRecords(Path path) {
        String name = path.toString();
        return name.endsWith(".blob") || name.endsWith(".sst") || (name.endsWith(".log") && name.contains("/entries/"));
    }

    /** Files come and go while the server runs. */
    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (NoSuchFileException gone) {
            return 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Copies the directory of a stopped server to a path that does not exist. */
    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }
}
