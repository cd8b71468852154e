package io.millrace.delivery.sink;

import io.millrace.common.env.RandomSource;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.format.ObjectBytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.text.Normalizer;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@link Sink} in a directory. A file gets its name when it is whole and on disk; until then it is hidden, its name ends with {@code .part}, and
 * each writer has its own.
 */
final class DirectorySink implements Sink {

    private static final Logger LOG = LoggerFactory.getLogger(DirectorySink.class);
    private static final String PART = ".part";
    private static final HexFormat ESCAPED = HexFormat.of().withPrefix("%");
    private static final int ASCII = 128;

    /** A name has 255 bytes; that of a part has two dots, 16 digits and its extension beside the file's. */
    private static final int MAX_NAME_IN_PART = 232;

    private final Path place;
    private final Path bucket;
    private final RandomSource random;

    /**
     * A bucket.
     *
     * @param place directory that exists; where it is missing, a disk may not be mounted, so it is never made
     * @param bucket name of the directory in it that has the objects
     */
    DirectorySink(Path place, String bucket, RandomSource random) {
        this.place = place.toAbsolutePath();
        this.bucket = this.place.resolve(bucket);
        this.random = random;
    }

    @Override
    public void write(String key, ObjectBytes contents, Traits traits) {
        Path file = file(key);
        Path part = file.resolveSibling(beginningOfPart(key) + Long.toHexString(random.nextLong()) + PART);
        try {
            makeDirectory(parent(file));
            try {
                DurableFiles.write(part, out -> {
                    try (InputStream in = contents.open()) {
                        in.transferTo(out);
                    }
                });
                Files.move(part, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            } finally {
                Files.deleteIfExists(part);
            }
            DurableFiles.sync(parent(file));
        } catch (IOException e) {
            throw failure("write", file, e);
        }
    }

    @Override
    public boolean exists(String key) {
        if (!Files.isDirectory(place)) {
            throw missing();
        }
        return Files.isRegularFile(file(key));
    }

    @Override
    public List<String> list(String beginning, String after, int most) {
        if (!Files.isDirectory(place)) {
            throw missing();
        }
        String folder = beginning.substring(0, beginning.lastIndexOf('/') + 1);
        Path from = names(folder).isEmpty() ? bucket : file(folder);
        if (!Files.isDirectory(from)) {
            return List.of();
        }
        int known = withoutEndSlash(from.toUri().getPath()).length() + 1;
        try (Stream<Path> files = Files.walk(from)) {
            return files.filter(file -> Files.isRegularFile(file)
                            && !isPart(file.getFileName().toString()))
                    .map(file -> folder + file.toUri().getPath().substring(known))
                    .filter(key -> key.startsWith(beginning) && key.compareTo(after) > 0)
                    .sorted()
                    .limit(most)
                    .toList();
        } catch (IOException e) {
            throw failure("list", from, e);
        } catch (UncheckedIOException e) {
            throw failure("list", from, Objects.requireNonNull(e.getCause()));
        }
    }

    private static boolean isPart(String name) {
        return name.startsWith(".") && name.endsWith(PART);
    }

    @Override
    public ObjectBytes read(String key) {
        ObjectBytes contents = new ObjectBytes();
        try (InputStream in = Files.newInputStream(file(key))) {
            in.transferTo(contents);
            return contents;
        } catch (IOException e) {
            throw failure("read", file(key), e);
        }
    }

    @Override
    public void delete(String key) {
        Path file = file(key);
        try {
            if (Files.deleteIfExists(file)) {
                DurableFiles.sync(parent(file));
            }
        } catch (IOException e) {
            throw failure("delete", file, e);
        }
    }

    @Override
    public void discardInterrupted(String key) {
        Path file = file(key);
        String beginning = beginningOfPart(key);
        try (DirectoryStream<Path> left = Files.newDirectoryStream(parent(file), path -> {
            String name = path.getFileName().toString();
            return name.startsWith(beginning) && name.endsWith(PART);
        })) {
            for (Path part : left) {
                Files.deleteIfExists(part);
            }
        } catch (NoSuchFileException nothingWasWritten) {
            // nothing to give back
        } catch (IOException e) {
            LOG.warn("What an interrupted write of {} has left cannot be deleted: {}", file, e.toString());
        }
    }

    /** Some file systems ignore letter case and how accents are composed. */
    @Override
    public String identity(String key) {
        return Normalizer.normalize(String.join("/", names(key)), Normalizer.Form.NFD)
                .toLowerCase(Locale.ROOT);
    }

    @Override
    public boolean mayBeBlocked(String key) {
        return !Files.isDirectory(parent(file(key)));
    }

    /** It must be a valid name whenever the file's own is one. */
    private static String beginningOfPart(String key) {
        String name = key.substring(key.lastIndexOf('/') + 1);
        if (name.length() <= MAX_NAME_IN_PART && name.chars().allMatch(it -> it < ASCII)) {
            return "." + name + ".";
        }
        return "." + HexFormat.of().formatHex(MessageDigests.sha256().digest(name.getBytes(StandardCharsets.UTF_8)))
                + ".";
    }

    /** Folders without a name do not exist in a directory. */
    private static List<String> names(String key) {
        return Stream.of(key.split("/", -1)).filter(name -> !name.isEmpty()).toList();
    }

    /**
     * Keys are made of templates that cannot lead elsewhere; this holds whatever a key is. The path is made of a URI, which has the name's bytes in
     * UTF-8: one made of text would depend on the server's locale, and without one only ASCII would be possible.
     */
    private Path file(String key) {
        List<String> names = names(key);
        if (names.isEmpty() || names.contains("..") || names.contains(".")) {
            throw new SinkException("'" + key + "' leads out of " + bucket + "; name a key below it");
        }
        StringBuilder uri = new StringBuilder(withoutEndSlash(bucket.toUri().toString()));
        for (String name : names) {
            uri.append('/').append(ESCAPED.formatHex(name.getBytes(StandardCharsets.UTF_8)));
        }
        try {
            Path file = Path.of(URI.create(uri.toString()));
            if (!file.normalize().startsWith(bucket.normalize())) {
                throw new SinkException("'" + key + "' leads out of " + bucket + "; name a key below it");
            }
            return file;
        } catch (IllegalArgumentException e) {
            throw new SinkException(
                    "'" + key + "' cannot be the name of a file in " + bucket + ": " + e.getMessage(), e);
        }
    }

    private static String withoutEndSlash(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    private static Path parent(Path file) {
        Path parent = file.getParent();
        if (parent == null) {
            throw new SinkException(file + " is no file in a directory");
        }
        return parent;
    }

    /** With the directories above it, each synced where its name stands. */
    private void makeDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        if (directory.equals(place)) {
            throw missing();
        }
        makeDirectory(parent(directory));
        Files.createDirectories(directory);
        DurableFiles.sync(parent(directory));
    }

    private SinkException missing() {
        return new SinkException("there is no directory " + place
                + " on this server; make it, mount its disk, or correct delivery.places");
    }

    private static SinkException failure(String what, Path file, IOException e) {
        if (e instanceof AccessDeniedException denied) {
            return new SinkException(
                    "this server's user may not " + what + " " + denied.getFile() + "; give it the right to", e);
        }
        String reason = e instanceof FileSystemException system && system.getReason() != null
                ? system.getReason()
                : e.toString();
        return new SinkException("cannot " + what + " " + file + ": " + reason, e);
    }
}
