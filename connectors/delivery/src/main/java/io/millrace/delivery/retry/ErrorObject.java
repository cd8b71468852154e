package io.millrace.delivery.retry;

import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.RetriedRange;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/** One object of the error output, as it was when it was read. One thread; calls block. */
final class ErrorObject {

    private static final int ID_BYTES = 16;

    private final DeliveryParts parts;
    private final String stream;
    private final String name;
    private final List<FailedRecord> records = new ArrayList<>();
    private final Compression compression;
    private final String version;
    private final String linesHash;

    static final class UnreadableException extends RuntimeException {

        private static final long serialVersionUID = 1;

        final int lines;

        UnreadableException(int lines, Exception cause) {
            super("its line " + lines + " cannot be retried: " + cause.getMessage(), cause);
            this.lines = lines;
        }
    }

    /**
     * Reads the object.
     *
     * @throws UnreadableException if one of its lines is not a record of this delivery
     */
    ErrorObject(DeliveryParts parts, ErrorSource source, String name) {
        this.parts = parts;
        this.name = name;
        stream = source.stream();
        ObjectBytes stored = new ObjectBytes();
        parts.store().readTo(name, stored);
        compression = Compression.of(stored, parts.target().errorCompression());
        MessageDigest lines = MessageDigests.sha256();
        try (BufferedReader in = new BufferedReader(new InputStreamReader(
                new DigestInputStream(compression.plain(stored.open()), lines), StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                records.add(FailedRecord.parse(line, source, records.size() + 1));
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new UnreadableException(records.size() + 1, e);
        }
        version = versionOf(name, stored);
        linesHash = HexFormat.of().formatHex(lines.digest());
    }

    private static String versionOf(String object, ObjectBytes stored) {
        byte[] hash = MessageDigests.sha256().digest((object + stored.hash()).getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(hash, 0, ID_BYTES);
    }

    String stream() {
        return stream;
    }

    List<FailedRecord> records() {
        return records;
    }

    /** Identifies the object and its contents. */
    String version() {
        return version;
    }

    boolean hasLines(ObjectBytes lines) {
        return lines.hash().equals(linesHash);
    }

    /** Returns whether the store still has this version. */
    boolean isCurrent() {
        if (!parts.store().exists(name)) {
            return false;
        }
        ObjectBytes stored = new ObjectBytes();
        parts.store().readTo(name, stored);
        return versionOf(name, stored).equals(version);
    }

    /** Gives each range of the records to a function that returns the error lines of those that remain, and returns all such lines. */
    ObjectBytes deliver(Function<RetriedRange, ObjectBytes> delivery) {
        ObjectBytes left = new ObjectBytes();
        RetriedRange.of(parts, stream, name, records).forEach(range -> left.take(delivery.apply(range)));
        return left;
    }

    /** Leaves only these error lines in the store. */
    void replace(ObjectBytes left) {
        if (left.lines() == 0) {
            parts.store().delete(name);
        } else if (!hasLines(left)) {
            parts.store()
                    .write(
                            name,
                            compression.compress(left, name),
                            parts.target().route().traits().withEncoding(compression.contentEncoding()));
        }
    }
}
