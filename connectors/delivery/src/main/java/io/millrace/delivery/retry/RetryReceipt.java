package io.millrace.delivery.retry;

import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.RetriedRange;
import io.millrace.delivery.shard.StagedRange;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Says which records of an error file are done: those that a retry has taken, except for what it has left or only staged. Those are
 * kept whole, because a retry may have split or transformed them.
 *
 * <p>The records are named one by one, so that a receipt hides no other record, and none is repeated, even if two holders of a shard
 * have disagreed about the file.
 *
 * @param taken the {@linkplain ErrorLine#fingerprint fingerprints} of the file's lines, or the ID of the load that it reports
 * @param left the error lines of the records that could not be processed again
 * @param staged the ranges that are not known to be published
 */
record RetryReceipt(Set<Long> taken, ObjectBytes left, List<StagedRange> staged) {

    private static final int VERSION = 1;
    private static final int BUFFER_BYTES = 8 << 10;

    /** Returns the receipt of a file that was never retried. */
    static RetryReceipt none() {
        return new RetryReceipt(Set.of(), new ObjectBytes(), List.of());
    }

    /** Returns its successor, which has also taken these lines, and by which all records are done except for the given ones. */
    RetryReceipt next(List<ErrorLine> lines, ObjectBytes stillLeft, List<StagedRange> stillStaged) {
        Set<Long> all = new HashSet<>(taken);
        lines.forEach(line -> all.add(line.fingerprint()));
        return new RetryReceipt(all, stillLeft, stillStaged);
    }

    boolean covers(ErrorLine line) {
        return !taken.isEmpty() && taken.contains(line.fingerprint());
    }

    /** Returns how many of the taken records are not done. */
    long count() {
        return left.lines() + staged.stream().mapToLong(StagedRange::records).sum();
    }

    /** Returns whether it has taken records, and all of them are done. */
    boolean isDone() {
        return !taken.isEmpty() && count() == 0;
    }

    /** Returns the error lines of those records, except for the ones that are staged as files. */
    List<ObjectBytes> lines() {
        return Stream.concat(Stream.of(left), staged.stream().map(StagedRange::lines))
                .filter(lines -> lines.length() > 0)
                .toList();
    }

    /** Returns why the first record is not done, or an empty string if all are. */
    String reason() {
        if (lines().isEmpty()) {
            return staged.isEmpty() ? "" : RetriedRange.INTERRUPTED;
        }
        return reason(lines().get(0));
    }

    /** Returns the reason in the first of some error lines, or an empty string if there is none. */
    static String reason(ObjectBytes lines) {
        if (lines.length() == 0) {
            return "";
        }
        try (BufferedReader in = new BufferedReader(new InputStreamReader(lines.open(), StandardCharsets.UTF_8))) {
            return FailedRecord.reason(in.readLine());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
    }

    /** Returns whether it has staged files, from which no record can be removed. */
    boolean hasFiles() {
        return staged.stream().anyMatch(range -> !range.files().isEmpty());
    }

    /** Returns the receipt in which a function has replaced the lines. A staged request keeps its ID. */
    RetryReceipt withLines(UnaryOperator<ObjectBytes> change) {
        List<StagedRange> ranges = staged.stream()
                .map(range -> range.lines().length() == 0
                        ? range
                        : StagedRange.request(range.id(), change.apply(range.lines())))
                .filter(range -> range.records() > 0)
                .toList();
        return new RetryReceipt(taken, change.apply(left), ranges);
    }

    ObjectBytes toBytes() {
        ObjectBytes bytes = new ObjectBytes();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeInt(VERSION);
            out.writeInt(taken.size());
            for (long fingerprint : taken) {
                out.writeLong(fingerprint);
            }
            write(out, left);
            out.writeInt(staged.size());
            for (StagedRange range : staged) {
                out.writeUTF(range.id());
                out.writeUTF(range.compression().name());
                out.writeLong(range.records());
                write(out, range.lines());
                out.writeInt(range.files().size());
                for (Map.Entry<String, ObjectBytes> file : range.files().entrySet()) {
                    out.writeUTF(file.getKey());
                    write(out, file.getValue());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return bytes;
    }

    private static void write(DataOutputStream out, ObjectBytes part) throws IOException {
        out.writeLong(part.length());
        part.open().transferTo(out);
    }

    /**
     * Reads the result of {@link #toBytes}.
     *
     * @param maxBytes how much of its lines and files to keep, in total
     * @throws IllegalArgumentException if it has an unknown version or compression
     */
    static RetryReceipt read(InputStream content, long maxBytes) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(content));
        int version = in.readInt();
        if (version != VERSION) {
            throw new IllegalArgumentException("it has version " + version + " instead of " + VERSION);
        }
        Set<Long> taken = new HashSet<>();
        for (int i = in.readInt(); i > 0; i--) {
            taken.add(in.readLong());
        }
        ObjectBytes left = readPart(in, maxBytes);
        long room = maxBytes - left.length();
        List<StagedRange> staged = new ArrayList<>();
        for (int i = in.readInt(); i > 0; i--) {
            StagedRange range = new StagedRange(
                    in.readUTF(),
                    Compression.valueOf(in.readUTF()),
                    in.readLong(),
                    readPart(in, room),
                    new LinkedHashMap<>());
            room -= range.lines().length();
            for (int j = in.readInt(); j > 0; j--) {
                String name = in.readUTF();
                ObjectBytes file = readPart(in, room);
                room -= file.length();
                range.files().put(name, file);
            }
            staged.add(range);
        }
        return new RetryReceipt(taken, left, staged);
    }

    private static ObjectBytes readPart(DataInputStream in, long maxBytes) throws IOException {
        long length = in.readLong();
        long kept = Math.min(length, maxBytes);
        ObjectBytes part = new ObjectBytes();
        byte[] buffer = new byte[BUFFER_BYTES];
        while (part.length() < kept) {
            int count = (int) Math.min(buffer.length, kept - part.length());
            in.readFully(buffer, 0, count);
            part.write(buffer, 0, count);
        }
        in.skipNBytes(length - kept);
        return part;
    }
}
