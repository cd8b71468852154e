package io.millrace.delivery.shard;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What has become of the records of a range: its finished objects, except the backup, and its counts. As one object, it is a version,
 * the two counts, the number and names of the partitions, the length of each object, and then the objects.
 *
 * @param records the object with the records
 * @param deadLetters the object with the error lines
 * @param partitions the objects that partition keys name
 * @param deadLetterCount how many records have failed
 * @param droppedCount how many records a function has dropped
 */
public record RangeOutcome(
        ObjectBytes records,
        ObjectBytes deadLetters,
        Map<String, ObjectBytes> partitions,
        long deadLetterCount,
        long droppedCount) {

    private static final int VERSION = 1;
    private static final int BUFFER_BYTES = 64 << 10;

    private List<ObjectBytes> objects() {
        List<ObjectBytes> objects = new ArrayList<>(List.of(records, deadLetters));
        objects.addAll(partitions.values());
        return objects;
    }

    /** Returns the outcome as one object, without copying its parts. */
    public Content toContent() {
        ObjectBytes header = new ObjectBytes();
        List<ObjectBytes> parts = objects();
        try (DataOutputStream out = new DataOutputStream(header)) {
            out.writeInt(VERSION);
            out.writeLong(deadLetterCount);
            out.writeLong(droppedCount);
            out.writeInt(partitions.size());
            for (String key : partitions.keySet()) {
                out.writeUTF(key);
            }
            for (ObjectBytes part : parts) {
                out.writeLong(part.length());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        parts.add(0, header);
        return new Joined(parts);
    }

    /** Reads a staged copy, or returns empty if it is missing. */
    public static Optional<RangeOutcome> read(ObjectStore store, String key, Safeguards safeguards) {
        // Without the permission to list, S3 denies reading a missing object.
        Optional<InputStream> copy = store.exists(key) ? store.read(key) : Optional.empty();
        if (copy.isEmpty()) {
            return Optional.empty();
        }
        try (InputStream in = copy.get()) {
            return Optional.of(StagedCopy.read(in, safeguards));
        } catch (IOException e) {
            throw new ObjectStoreException("The object " + key + " cannot be read: " + e, e);
        }
    }

    static RangeOutcome read(InputStream content) throws IOException {
        DataInputStream in = new DataInputStream(content);
        int version = in.readInt();
        if (version != VERSION) {
            throw new IOException("it has version " + version + " instead of " + VERSION);
        }
        long deadLetterCount = in.readLong();
        long droppedCount = in.readLong();
        Map<String, ObjectBytes> partitions = new LinkedHashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            partitions.put(in.readUTF(), new ObjectBytes());
        }
        RangeOutcome outcome =
                new RangeOutcome(new ObjectBytes(), new ObjectBytes(), partitions, deadLetterCount, droppedCount);
        List<ObjectBytes> objects = outcome.objects();
        long[] lengths = new long[objects.size()];
        for (int i = 0; i < lengths.length; i++) {
            lengths[i] = in.readLong();
        }
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int i = 0; i < lengths.length; i++) {
            ObjectBytes object = objects.get(i);
            while (object.length() < lengths[i]) {
                int count = (int) Math.min(buffer.length, lengths[i] - object.length());
                in.readFully(buffer, 0, count);
                object.write(buffer, 0, count);
            }
        }
        return outcome;
    }

    private record Joined(List<ObjectBytes> parts) implements Content {

        @Override
        public long length() {
            return parts.stream().mapToLong(ObjectBytes::length).sum();
        }

        @Override
        public InputStream open(long from, long count) {
            List<InputStream> streams = new ArrayList<>();
            long start = 0;
            for (ObjectBytes part : parts) {
                long first = Math.max(from, start);
                long end = Math.min(from + count, start + part.length());
                if (first < end) {
                    streams.add(part.open(first - start, end - first));
                }
                start += part.length();
            }
            return new SequenceInputStream(Collections.enumeration(streams));
        }
    }
}
