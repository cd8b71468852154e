package io.millrace.chaos.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.crash.Operation.Call;
import io.millrace.chaos.crash.Operation.Name;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Turns what {@code trace.c} writes into a {@link Trace}. The library watches one directory, so a process has one recorder at
 * a time. Only {@link #position} is thread-safe.
 */
final class TraceRecorder {
    static final String ROOT_VARIABLE = "CRASH_ROOT";
    static final String TRACE_VARIABLE = "CRASH_TRACE";

    /** The type, the inode, the offset, and the lengths of the path and of the data that follow. */
    private static final int HEAD = 5 * Long.BYTES;

    private final Path root = Path.of(System.getenv(ROOT_VARIABLE));
    private final Path file = Path.of(System.getenv(TRACE_VARIABLE));
    private final Trace before;
    private final List<Operation> operations;
    private final Map<Integer, Map<String, Integer>> directories;
    private final Map<Long, Integer> numberOfInode = new HashMap<>();
    private final Map<Integer, String> lastPath = new HashMap<>();
    private int nextNumber;
    private long parsed;

    /** Fills the traced directory with the end of an earlier trace, and records from there. */
    TraceRecorder(Trace before) throws IOException {
        this.before = before;
        operations = new ArrayList<>(before.operations());
        Image start = replay(before);
        start.write(root);
        directories = start.copyOfDirectories();
        for (Map.Entry<String, Integer> entry : start.paths().entrySet()) {
            numberOfInode.put(Image.inode(root.resolve(entry.getKey())), entry.getValue());
            lastPath.put(entry.getValue(), entry.getKey());
        }
        IntStream known = Stream.of(directories.keySet(), before.base().files().keySet())
                .flatMapToInt(numbers -> numbers.stream().mapToInt(number -> number));
        nextNumber = 1
                + IntStream.concat(known, operations.stream().mapToInt(Operation::file))
                        .max()
                        .orElseThrow();
        Files.write(file, new byte[0]);
    }

    Path root() {
        return root;
    }

    /** Returns the length of the trace. Whatever has happened so far precedes the operations that end later. */
    long position() {
        return file.toFile().length();
    }

    /** Returns the trace so far. */
    Trace trace() {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(parsed);
            ByteBuffer bytes = ByteBuffer.wrap(in.readAllBytes()).order(ByteOrder.nativeOrder());
            while (hasWholeRecord(bytes)) {
                operations.add(parse(bytes));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Trace(before.base(), operations, before.operations().size());
    }

    /** Returns the whole trace, after checking that it explains the real directory. Nothing may write there any more. */
    Trace finish() throws IOException {
        Trace trace = trace();
        // RocksDB writes its diagnostics through the C library's streams, which cannot be intercepted.
        assertThat(replay(trace).differences(Image.read(root)))
                .filteredOn(path -> !path.matches(".*/LOG(\\.old\\.[0-9]+)?"))
                .as("files that were changed by calls that trace.c does not record")
                .isEmpty();
        return trace;
    }

    private static Image replay(Trace trace) {
        return Crash.KILL.leave(trace, new Random(0));
    }

    private static boolean hasWholeRecord(ByteBuffer bytes) {
        int end = bytes.position() + HEAD;
        return bytes.remaining() >= HEAD
                && bytes.limit() >= end + bytes.getLong(end - 2 * Long.BYTES) + bytes.getLong(end - Long.BYTES);
    }

    private Operation parse(ByteBuffer bytes) {
        Call type = Call.values()[(int) bytes.getLong()];
        long inode = bytes.getLong();
        int offset = Math.toIntExact(bytes.getLong());
        byte[] name = new byte[(int) bytes.getLong()];
        byte[] data = new byte[(int) bytes.getLong()];
        bytes.get(name).get(data);
        parsed += HEAD + name.length + data.length;
        if (name.length == 0) {
            int number = numberOfInode.get(inode);
            return new Operation(type, number, lastPath.get(number), "", offset, data, List.of(), parsed);
        }
        return changeOfNames(type, inode, relative(name), data.length == 0 ? "" : relative(data));
    }

    private Operation changeOfNames(Call type, long inode, String path, String source) {
        int number;
        if (type == Call.CREATE || type == Call.MKDIR) {
            number = nextNumber++;
            numberOfInode.put(inode, number);
        } else {
            number = find(type == Call.UNLINK ? path : source);
        }
        if (type == Call.MKDIR) {
            directories.put(number, new HashMap<>());
        }
        List<Name> names = new ArrayList<>();
        if (type == Call.RENAME) {
            names.add(name(source, Name.REMOVED));
        }
        names.add(name(path, type == Call.UNLINK ? Name.REMOVED : number));
        Crash.rename(directories, names);
        if (type == Call.RENAME && directories.containsKey(number)) {
            Image.paths(directories).forEach((moved, child) -> lastPath.put(child, moved));
        } else if (type != Call.LINK && type != Call.UNLINK) {
            lastPath.put(number, path);
        }
        return new Operation(type, number, path, source, 0, new byte[0], names, parsed);
    }

    private String relative(byte[] path) {
        return root.relativize(Path.of(new String(path, UTF_8)).normalize()).toString();
    }

    private Name name(String path, int number) {
        int slash = path.lastIndexOf('/');
        return new Name(slash < 0 ? Image.ROOT : find(path.substring(0, slash)), path.substring(slash + 1), number);
    }

    private int find(String path) {
        Integer number = Image.ROOT;
        for (String name : path.split("/", -1)) {
            number = directories.get(number).get(name);
            assertThat(number).as("the trace has not created %s", path).isNotNull();
        }
        return number;
    }
}
