package io.millrace.agent.disk;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.agent.flow.Journal;
import io.millrace.agent.follow.FileState;
import io.millrace.agent.follow.Follower.Changes;
import io.millrace.common.file.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@link Journal} in one file: changes, one after the other, and now and then a new file with all that counts. A change is a head of
 * five 4-byte numbers, {@link #MAGIC}, the lengths of the three parts, CRC32C of the parts; then the files as JSON, the batch, and the rest. A batch of length -1
 * says that both stay as they were. A change that a crash has cut off was never acted upon, so it is left out.
 * While a directory cannot be searched, the JSON has a second object, which earlier versions ignore.
 */
public final class DiskJournal implements Journal {

    private static final Logger LOG = LoggerFactory.getLogger(DiskJournal.class);

    private static final int MAGIC = 0x4d724a31;
    private static final int HEAD = 20;
    private static final int STAYS = -1;
    private static final byte[] NOTHING = {};

    /** The file is written anew beyond this, and beyond the second when all is stored. */
    private static final long MAX_BYTES = 64L * 1024 * 1024;

    private static final long MAX_IDLE_BYTES = 1024 * 1024;

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final TypeReference<Map<String, Long>> TIMES = new TypeReference<>() {};

    private final Path file;
    private final FileChannel lockFile;
    private final TreeMap<Long, FileState> files = new TreeMap<>();
    private long lookedMillis;
    private Map<String, Long> hiddenSince = Map.of();
    private byte[] batch = NOTHING;
    private byte[] rest = NOTHING;
    private @Nullable FileChannel channel;

    /** The part of a change that is JSON. */
    record FileChanges(List<FileState> files, List<Long> gone, long lookedMillis) {}

    /**
     * Opens a journal, or begins one.
     *
     * @throws IOException also when another process has it open
     */
    public DiskJournal(Path file) throws IOException {
        this.file = file;
        Path directory = Optional.ofNullable(file.toAbsolutePath().getParent()).orElseThrow();
        lockFile = lockFile(directory, file);
        if (!isLocked(lockFile)) {
            lockFile.close();
            throw new IOException(
                    "another agent is using " + file + "; stop it, or give this one a checkpointFile of its own");
        }
    }

    private static FileChannel lockFile(Path directory, Path file) throws IOException {
        try {
            Files.createDirectories(directory);
            return FileChannel.open(
                    directory.resolve(file.getFileName() + ".lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
        } catch (FileSystemException e) {
            throw new IOException(
                    "positions cannot be kept in " + directory + " by the user " + System.getProperty("user.name")
                            + " (" + e + "); set checkpointFile to another directory",
                    e);
        }
    }

    @SuppressWarnings("resource") // held as long as the file is open
    private static boolean isLocked(FileChannel channel) throws IOException {
        try {
            FileLock lock = channel.tryLock();
            return lock != null;
        } catch (OverlappingFileLockException inThisProcess) {
            return false;
        }
    }

    @Override
    public Optional<Kept> load() throws IOException {
        Optional<Kept> kept = recover(file);
        if (kept.isPresent()) {
            kept.get().files().forEach(state -> files.put(state.number(), state));
            lookedMillis = kept.get().lookedMillis();
            hiddenSince = kept.get().hiddenSince();
            batch = kept.get().batch();
            rest = kept.get().rest();
            begin(); // nothing is appended behind a change that was cut off
        }
        return kept;
    }

    /** What a journal has, also while a process writes it. Empty when there is none. */
    public static Optional<Kept> read(Path file) throws IOException {
        return read(file, unreadable -> {});
    }

    /** Reads a journal that no process writes, and warns if a part of it is left out. */
    public static Optional<Kept> recover(Path file) throws IOException {
        return read(
                file,
                unreadable -> LOG.warn(
                        "The last {} bytes of {} cannot be read, so the flow resumes from the positions before them."
                                + " This is harmless if a crash cut off a write. Otherwise the file is damaged, and"
                                + " lines may be sent again.",
                        unreadable,
                        file));
    }

    private static Optional<Kept> read(Path file, IntConsumer onUnreadableBytes) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        ByteBuffer all = ByteBuffer.wrap(Files.readAllBytes(file));
        TreeMap<Long, FileState> files = new TreeMap<>();
        long lookedMillis = 0;
        Map<String, Long> hiddenSince = Map.of();
        int valid = 0;
        byte[] batch = NOTHING;
        byte[] rest = NOTHING;
        while (all.remaining() >= HEAD && all.getInt() == MAGIC) {
            int jsonLength = all.getInt();
            int batchLength = all.getInt();
            int restLength = all.getInt();
            int crc = all.getInt();
            long length = (long) jsonLength + Math.max(0, batchLength) + restLength;
            if (jsonLength < 0 || restLength < 0 || length > all.remaining()) {
                break;
            }
            byte[] parts = new byte[(int) length];
            all.get(parts);
            if (crc(parts) != crc) {
                break;
            }
            valid = all.position();
            try (JsonParser json = JSON.createParser(parts, 0, jsonLength)) {
                FileChanges change = JSON.readValue(json, FileChanges.class);
                change.gone().forEach(files::remove);
                change.files().forEach(state -> files.put(state.number(), state));
                lookedMillis = change.lookedMillis();
                hiddenSince = json.nextToken() == null ? Map.of() : JSON.readValue(json, TIMES);
            }
            if (batchLength != STAYS) {
                batch = Arrays.copyOfRange(parts, jsonLength, jsonLength + batchLength);
                rest = Arrays.copyOfRange(parts, jsonLength + batchLength, parts.length);
            }
        }
        if (valid < all.limit() || valid == 0) {
            onUnreadableBytes.accept(all.limit() - valid);
        }
        return Optional.of(new Kept(List.copyOf(files.values()), lookedMillis, hiddenSince, batch, rest));
    }

    @Override
    public void append(Entry entry) throws IOException {
        Changes changes = entry.changes();
        changes.gone().forEach(files::remove);
        changes.there().forEach(state -> files.put(state.number(), state));
        lookedMillis = changes.lookedMillis();
        hiddenSince = changes.hiddenSince();
        Shipment shipment = entry.shipment();
        if (shipment != null) {
            batch = shipment.batch();
            rest = shipment.rest();
        }
        FileChannel open = channel;
        boolean isIdle = batch.length == 0 && rest.length == 0;
        if (open == null || open.position() > (isIdle ? MAX_IDLE_BYTES : MAX_BYTES)) {
            begin();
            return;
        }
        byte[] json = json(changes.there(), changes.gone());
        write(open, shipment == null ? change(json, STAYS, NOTHING, NOTHING) : change(json, batch.length, batch, rest));
        open.force(false);
    }

    /** Puts a new file with all that counts in the place of the old one. */
    private void begin() throws IOException {
        byte[] json = json(new ArrayList<>(files.values()), List.of());
        ByteBuffer[] all = change(json, batch.length, batch, rest);
        if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            // The batches have the lines of logs that other accounts may not be allowed to read.
            Path temporary = DurableFiles.temporary(file);
            Files.deleteIfExists(temporary);
            Files.createFile(
                    temporary, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----")));
        }
        DurableFiles.replace(file, bytes(all));
        closeFile();
        FileChannel fresh = FileChannel.open(file, StandardOpenOption.WRITE);
        fresh.position(fresh.size());
        channel = fresh;
    }

    private byte[] json(List<FileState> there, List<Long> gone) throws IOException {
        ByteArrayOutputStream json = new ByteArrayOutputStream();
        JSON.writeValue(json, new FileChanges(there, gone, lookedMillis));
        if (!hiddenSince.isEmpty()) {
            JSON.writeValue(json, hiddenSince);
        }
        return json.toByteArray();
    }

    private static byte[] bytes(ByteBuffer[] parts) {
        int length = 0;
        for (ByteBuffer part : parts) {
            length += part.remaining();
        }
        ByteBuffer all = ByteBuffer.allocate(length);
        for (ByteBuffer part : parts) {
            all.put(part);
        }
        return all.array();
    }

    private static ByteBuffer[] change(byte[] json, int batchLength, byte[] batch, byte[] rest) {
        ByteBuffer head = ByteBuffer.allocate(HEAD)
                .putInt(MAGIC)
                .putInt(json.length)
                .putInt(batchLength)
                .putInt(rest.length)
                .putInt(crc(json, batch, rest))
                .flip();
        return new ByteBuffer[] {head, ByteBuffer.wrap(json), ByteBuffer.wrap(batch), ByteBuffer.wrap(rest)};
    }

    private static void write(FileChannel to, ByteBuffer[] parts) throws IOException {
        ByteBuffer last = parts[parts.length - 1];
        do {
            to.write(parts);
        } while (last.hasRemaining() || parts[parts.length - 2].hasRemaining() || parts[1].hasRemaining());
    }

    private static int crc(byte[]... parts) {
        CRC32C crc = new CRC32C();
        for (byte[] part : parts) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }

    /** Deletes the journal, which must not be used afterwards. */
    public void delete() throws IOException {
        closeFile();
        Files.deleteIfExists(file);
        // If a power loss brought it back, its batch would be sent again.
        DurableFiles.sync(Optional.ofNullable(file.toAbsolutePath().getParent()).orElseThrow());
        Files.deleteIfExists(file.resolveSibling(file.getFileName() + ".status"));
        Files.deleteIfExists(file.resolveSibling(file.getFileName() + ".lock"));
    }

    private void closeFile() throws IOException {
        if (channel != null) {
            channel.close();
            channel = null;
        }
    }

    @Override
    public void close() throws IOException {
        closeFile();
        lockFile.close();
    }
}
