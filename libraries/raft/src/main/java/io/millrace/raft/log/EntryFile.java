package io.millrace.raft.log;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.SectorReader;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Where the commands lie in a file of Ratis' log, read without Ratis. Commands are found by the lengths alone: whoever
 * reads one checks its contents. Immutable.
 */
public final class EntryFile {

    private static final byte[] MAGIC = SegmentBytes.HEADER;

    /** Position of an entry that is corrupt. */
    private static final long MISSING = -1;

    private static final int WINDOW = 64 << 10;

    private final Path path;
    private final long first;
    private final long[] positions;
    private final int[] lengths;
    private final boolean readable;

    private EntryFile(Path path, long first, long[] positions, int[] lengths, boolean readable) {
        this.readable = readable;
        this.path = path;
        this.first = first;
        this.positions = positions;
        this.lengths = lengths;
    }

    /** Finds the entries of a file. A corrupt length or index costs only its own entry. */
    public static EntryFile scan(Path path) throws IOException {
        return scan(path, SectorReader.SYSTEM);
    }

    /** Like {@link #scan(Path)}, through a reader that reports bad sectors. */
    public static EntryFile scan(Path path, SectorReader reader) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            return new Scan(path, channel, reader).run();
        }
    }

    /**
     * Returns the contents of a file of applied entries that lie in no file of their own.
     *
     * @param commands by index; null stands for an entry without a command
     */
    public static DurableFiles.Writer contents(long first, long last, LongFunction<@Nullable ByteBuffer> commands) {
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.write(MAGIC);
            for (long index = first; index <= last; index++) {
                byte[] entry = delimited(index, commands.apply(index));
                CRC32C crc = new CRC32C();
                crc.update(entry);
                data.write(entry);
                data.writeInt((int) crc.getValue());
            }
            data.flush();
        };
    }

    /**
     * Returns the contents of a file without the entries after an index. The bytes stay as they are, because
     * new checksums would make a corrupt entry look intact.
     */
    public static DurableFiles.Writer contentsUpTo(Path source, long lastIndex) throws IOException {
        byte[] bytes = Files.readAllBytes(source);
        SegmentBytes file = new SegmentBytes(bytes);
        long maxIndex = lastIndex + bytes.length / Long.BYTES;
        SegmentBytes.Entry entry = file.search(MAGIC.length, -1, maxIndex);
        while (entry != null && entry.index() < lastIndex) {
            entry = file.search(entry.end(), entry.index(), maxIndex);
        }
        // If the last entry is corrupt, it is kept too, because most of its blocks may be intact.
        int length = entry == null ? bytes.length : entry.index() == lastIndex ? entry.end() : entry.position();
        return out -> out.write(bytes, 0, length);
    }

    private static byte[] delimited(long index, @Nullable ByteBuffer command) throws IOException {
        LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
        if (command != null) {
            entry.setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder().setLogData(UnsafeByteOperations.unsafeWrap(command)));
        }
        LogEntryProto built = entry.build();
        int size = built.getSerializedSize();
        byte[] bytes = new byte[CodedOutputStream.computeUInt32SizeNoTag(size) + size];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeUInt32NoTag(size);
        built.writeTo(out);
        return bytes;
    }

    /** Encodes the positions for {@link #withPositions}, or returns empty if an entry is corrupt. */
    public Optional<byte[]> encodePositions() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeUInt64NoTag(first);
        out.writeUInt32NoTag(positions.length);
        long end = 0;
        for (int i = 0; i < positions.length; i++) {
            if (positions[i] < end) {
                return Optional.empty();
            }
            out.writeUInt64NoTag(positions[i] - end);
            out.writeUInt32NoTag(lengths[i]);
            end = positions[i] + lengths[i];
        }
        out.flush();
        return Optional.of(bytes.toByteArray());
    }

    /** Describes a file without reading it. The caller ensures that the positions are intact and belong to this file. */
    public static EntryFile withPositions(Path path, ByteBuffer encoded) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(encoded);
        long first = in.readUInt64();
        long[] positions = new long[in.readUInt32()];
        int[] lengths = new int[positions.length];
        long end = 0;
        for (int i = 0; i < positions.length; i++) {
            positions[i] = end + in.readUInt64();
            lengths[i] = in.readUInt32();
            end = positions[i] + lengths[i];
        }
        return new EntryFile(path, first, positions, lengths, true);
    }

    /** Returns false if the scan has met a read error, so that another one may find more. */
    public boolean wasReadable() {
        return readable;
    }

    public Path path() {
        return path;
    }

    /** Index of the first entry. */
    public long first() {
        return first;
    }

    /** Index of the last entry, before the first one in an empty file. */
    public long last() {
        return first + positions.length - 1;
    }

    /** Returns whether the file has an entry and its position is known. */
    public boolean has(long index) {
        return index >= first && index <= last() && positions[at(index)] != MISSING;
    }

    /** Reads a whole file, and returns the commands of a range of entries if it has them all and they pass their checksums. */
    public static Optional<List<ByteBuffer>> intactCommands(Path path, long first, long last, SectorReader reader)
            throws IOException {
        SegmentBytes file = SegmentBytes.read(path, reader);
        List<ByteBuffer> commands = new ArrayList<>();
        int position = MAGIC.length;
        for (long index = first; index <= last; index++) {
            SegmentBytes.Entry entry = file.entryAt(position);
            if (entry == null || entry.index() != index) {
                return Optional.empty();
            }
            commands.add(entry.command());
            position = entry.end();
        }
        return Optional.of(commands);
    }

    /** Where the command of an entry begins in the file. */
    public long position(long index) {
        return positions[at(index)];
    }

    /** Bytes of the command of an entry; 0 when it has none. */
    public int length(long index) {
        return lengths[at(index)];
    }

    private int at(long index) {
        if (index < first || index > last()) {
            throw new IndexOutOfBoundsException(
                    "entry " + index + " is not in " + path + ", which has " + first + " to " + last());
        }
        return (int) (index - first);
    }

    /** One reading of the heads of all entries. */
    private static final class Scan {

        private final Path path;
        private final FileChannel channel;
        private final SectorReader reader;
        private final long size;
        private final ByteBuffer window = ByteBuffer.allocate(WINDOW).limit(0);
        private long windowAt;
        private long first = -1;
        private long[] positions = new long[64];
        private int[] lengths = new int[64];
        private int count;
        private boolean readable = true;

        Scan(Path path, FileChannel channel, SectorReader reader) throws IOException {
            this.path = path;
            this.reader = reader;
            this.channel = channel;
            size = channel.size();
        }

        EntryFile run() throws IOException {
            long at = MAGIC.length;
            while (at >= 0 && at < size) {
                at = take(at);
            }
            if (at < 0) {
                recover(SegmentBytes.read(path, reader));
            }
            return new EntryFile(
                    path, Math.max(first, 0), Arrays.copyOf(positions, count), Arrays.copyOf(lengths, count), readable);
        }

        /** Starts again and trusts only checksums, because the lengths did not lead to the end of the file. */
        private void recover(SegmentBytes file) throws IOException {
            readable &= file.isComplete();
            first = -1;
            count = 0;
            int end = file.zerosFrom();
            SegmentBytes.Entry entry = file.search(MAGIC.length, -1, Long.MAX_VALUE);
            while (entry != null) {
                EntryHead head = head(entry.position());
                if (head != null) {
                    while (count > 0 && first + count < head.index()) {
                        add(first + count, MISSING, 0);
                    }
                    add(head.index(), entry.position() + head.commandOffset(), head.commandLength());
                }
                entry = entry.end() < end
                        ? file.search(entry.end(), entry.index(), entry.index() + size / Long.BYTES)
                        : null;
            }
        }

        /** Notes the entry at a position; returns that of the next one, or -1 if there is no entry. */
        private long take(long at) throws IOException {
            EntryHead head = head(at);
            if (head == null || (count > 0 && head.index() != first + count)) {
                return -1;
            }
            add(head.index(), at + head.commandOffset(), head.commandLength());
            return at + head.size();
        }

        private void add(long index, long position, int length) {
            if (count == 0) {
                first = index;
            }
            if (count == positions.length) {
                positions = Arrays.copyOf(positions, 2 * count);
                lengths = Arrays.copyOf(lengths, 2 * count);
            }
            positions[count] = position;
            lengths[count] = length;
            count++;
        }

        private @Nullable EntryHead head(long at) throws IOException {
            ByteBuffer bytes = bytes(at);
            return EntryHead.parse(bytes.array(), bytes.position(), bytes.limit(), size - at);
        }

        /** The next bytes at a position, as many as a head needs, or as there are. */
        private ByteBuffer bytes(long at) throws IOException {
            long behind = at - windowAt;
            if (behind < 0 || behind + Math.min(EntryHead.MAX_BYTES, size - at) > window.limit()) {
                // Between large entries, only the heads are read.
                window.clear().limit(count > 0 && lengths[count - 1] > WINDOW / 4 ? EntryHead.MAX_BYTES : WINDOW);
                readable &= reader.fill(path, channel, window, at);
                window.flip();
                windowAt = at;
                behind = 0;
            }
            int from = (int) behind;
            return window.duplicate().position(from).limit(Math.min(window.limit(), from + EntryHead.MAX_BYTES));
        }
    }
}
