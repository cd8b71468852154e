package io.millrace.objectstore;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.hash.MessageDigests;
import io.millrace.objectstore.ObjectStore.Traits;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An {@link ObjectStore} in a directory. A file is renamed into place once it is complete and synced. Until then it is a hidden file whose name
 * ends in {@code .part} and is unique to its writer.
 */
public final class DirectoryObjectStore implements ObjectStore {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryObjectStore.class);
    private static final String PART = ".part";
    private static final HexFormat ESCAPED = HexFormat.of().withPrefix("%");
    private static final int ASCII = 128;

    /** File names are limited to 255 bytes, and a partial file adds two dots, 16 digits and its extension. */
    private static final int MAX_NAME_IN_PART = 232;

    private final Path place;
    private final Path bucket;
    private final LongSupplier writerIds;
    private final Remedies remedies;

    /**
     * Creates a store without accessing the disk.
     *
     * @param place an existing directory; it is never created, because its absence may mean that a disk is not mounted
     * @param bucket the subdirectory that holds the objects, created when needed; empty for {@code place} itself
     * @param writerIds supplies a number for each write, which must differ between concurrent writes of one key
     */
    public DirectoryObjectStore(Path place, String bucket, LongSupplier writerIds, Remedies remedies) {
        this.place = place.toAbsolutePath();
        this.bucket = this.place.resolve(bucket);
        this.writerIds = writerIds;
        this.remedies = remedies;
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        Path file = file(key);
        Path part = file.resolveSibling(partPrefix(key) + Long.toHexString(writerIds.getAsLong()) + PART);
        try {
            makeDirectory(parent(file));
            try {
                DurableFiles.write(part, out -> {
                    try (InputStream in = contents.open(0, contents.length())) {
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
    public boolean copy(String source, String key) {
        Path file = file(source);
        if (!exists(source)) {
            return false;
        }
        try {
            write(key, new FileContent(file, Files.size(file), Optional.empty()), Traits.NONE);
            return true;
        } catch (IOException e) {
            throw failure("read", file, e);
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
    public List<Entry> entries(String prefix, String after, int max) {
        if (!Files.isDirectory(place)) {
            throw missing();
        }
        String folder = prefix.substring(0, prefix.lastIndexOf('/') + 1);
        Path from = folder(folder);
        if (!Files.isDirectory(from)) {
            return List.of();
        }
        int known = withoutEndSlash(from.toUri().getPath()).length() + 1;
        try {
            List<String> keys = filesBelow(from).stream()
                    .filter(file -> Files.isRegularFile(file)
                            && !isPart(file.getFileName().toString()))
                    .map(file -> folder + file.toUri().getPath().substring(known))
                    .filter(key -> key.startsWith(prefix) && key.compareTo(after) > 0)
                    .sorted()
                    .limit(max)
                    .toList();
            return withSizes(keys);
        } catch (IOException e) {
            throw failure("list", from, e);
        }
    }

    /** Unlike {@link Files#walk}, this tolerates writers that rename or delete files meanwhile. */
    private static List<Path> filesBelow(Path folder) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(folder, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                files.add(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException cause) throws IOException {
                return cause instanceof NoSuchFileException
                        ? FileVisitResult.CONTINUE
                        : super.visitFileFailed(file, cause);
            }
        });
        return files;
    }

    /** Skips files that were deleted since they were listed. */
    private List<Entry> withSizes(List<String> keys) throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (String key : keys) {
            try {
                entries.add(new Entry(key, Files.size(file(key))));
            } catch (NoSuchFileException deleted) {
                LOG.debug("{} was deleted while it was listed", key);
            }
        }
        return entries;
    }

    @Override
    public List<String> folders(String prefix) {
        if (!Files.isDirectory(place)) {
            throw missing();
        }
        Path from = folder(prefix);
        if (!Files.isDirectory(from)) {
            return List.of();
        }
        int known = withoutEndSlash(from.toUri().getPath()).length() + 1;
        try (Stream<Path> entries = Files.list(from)) {
            return entries.filter(Files::isDirectory)
                    .map(entry -> withoutEndSlash(entry.toUri().getPath()).substring(known))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw failure("list", from, e);
        }
    }

    private Path folder(String prefix) {
        return names(prefix).isEmpty() ? bucket : file(prefix);
    }

    private static boolean isPart(String name) {
        return name.startsWith(".") && name.endsWith(PART);
    }

    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        Path file = file(key);
        try {
            return Files.isRegularFile(file) ? Optional.of(FileContent.range(file, offset, length)) : Optional.empty();
        } catch (IOException e) {
            throw failure("read", file, e);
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
        String beginning = partPrefix(key);
        try (DirectoryStream<Path> left = Files.newDirectoryStream(parent(file), path -> {
            String name = path.getFileName().toString();
            return name.startsWith(beginning) && name.endsWith(PART);
        })) {
            for (Path part : left) {
                Files.deleteIfExists(part);
            }
        } catch (NoSuchFileException nothingWasWritten) {
            // There is nothing to remove.
        } catch (IOException e) {
            LOG.warn("The temporary file of an interrupted write of {} cannot be deleted: {}", file, e.toString());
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

    /** The name of a partial file must be valid whenever the final name is. */
    private static String partPrefix(String key) {
        String name = key.substring(key.lastIndexOf('/') + 1);
        if (name.length() <= MAX_NAME_IN_PART && name.chars().allMatch(it -> it < ASCII)) {
            return "." + name + ".";
        }
        return "." + HexFormat.of().formatHex(MessageDigests.sha256().digest(name.getBytes(StandardCharsets.UTF_8)))
                + ".";
    }

    /** Splits a key into file names. A directory cannot represent empty ones. */
    private static List<String> names(String key) {
        return Stream.of(key.split("/", -1)).filter(name -> !name.isEmpty()).toList();
    }

    /**
     * Maps a key to a file, and rejects any key that would leave the bucket. The path is built from a URI that has the name's UTF-8 bytes. A
     * path built from a string would depend on the locale, and be limited to ASCII when none is set.
     */
    private Path file(String key) {
        List<String> names = names(key);
        if (names.isEmpty() || names.contains("..") || names.contains(".")) {
            throw new ObjectStoreException("'" + key + "' points outside " + bucket + "; use a key inside it");
        }
        StringBuilder uri = new StringBuilder(withoutEndSlash(bucket.toUri().toString()));
        for (String name : names) {
            uri.append('/').append(ESCAPED.formatHex(name.getBytes(StandardCharsets.UTF_8)));
        }
        try {
            Path file = Path.of(URI.create(uri.toString()));
            if (!file.normalize().startsWith(bucket.normalize())) {
                throw new ObjectStoreException("'" + key + "' points outside " + bucket + "; use a key inside it");
            }
            return file;
        } catch (IllegalArgumentException e) {
            throw new ObjectStoreException(
                    "'" + key + "' cannot be the name of a file in " + bucket + ": " + e.getMessage(), e);
        }
    }

    private static String withoutEndSlash(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    private static Path parent(Path file) {
        Path parent = file.getParent();
        if (parent == null) {
            throw new ObjectStoreException(file + " is not a file in a directory");
        }
        return parent;
    }

    /** Creates a directory and its missing parents, and syncs each new entry. */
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

    private ObjectStoreException missing() {
        return new ObjectStoreException(Problem.NO_DIRECTORY, "there is no directory " + place, remedies, null);
    }

    private static ObjectStoreException failure(String what, Path file, IOException e) {
        if (e instanceof AccessDeniedException denied) {
            return new ObjectStoreException(
                    "the user of this process may not " + what + " " + denied.getFile() + "; grant the permission", e);
        }
        String reason = e instanceof FileSystemException system && system.getReason() != null
                ? system.getReason()
                : e.toString();
        return new ObjectStoreException("cannot " + what + " " + file + ": " + reason, e);
    }
}
