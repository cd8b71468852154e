package io.millrace.delivery.retry;

import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.RangeOutcome;
import io.millrace.delivery.shard.RetriedRange;
import io.millrace.delivery.shard.StagedRange;
import io.millrace.delivery.shard.Staging;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Reads what a retry has staged before feature level 11, when it ended by rewriting its error file. A retry for a recipient staged
 * nothing, and had the request ID that it has now. Calls block.
 */
final class EarlierRetries {

    private static final int HASH_BYTES = 16;

    private EarlierRetries() {}

    /** Returns the receipt for a file that has none. */
    static RetryReceipt receipt(DeliveryParts parts, ErrorFile file) {
        Output output = parts.target().output();
        RetryReceipt receipt = RetryReceipt.none();
        if (output instanceof Output.Staged staged) {
            for (List<ErrorLine> lines : ErrorLine.ranges(file.lines())) {
                String origin = RetriedRange.origin(file.name(), ErrorLine.records(lines));
                receipt = withLoad(receipt, parts.store(), staged.manifests() + origin + ".retry", lines);
            }
        }
        return output instanceof Output.Staged || output.recipient().isPresent()
                ? receipt
                : files(parts, file).orElse(receipt);
    }

    /** The last copy is the one that may have been written. Its name is {@code HASH-COMPRESSION-NUMBER-RANDOM.copy}. */
    private static Optional<RetryReceipt> files(DeliveryParts parts, ErrorFile file) {
        byte[] hash = MessageDigests.sha256().digest((file.name() + file.hash()).getBytes(StandardCharsets.UTF_8));
        String prefix = parts.target().errorFolder(file.source().stream()) + Staging.NAME + "retries/"
                + HexFormat.of().formatHex(hash, 0, HASH_BYTES) + "-";
        return parts.store().list(prefix, "", ObjectStore.UNLIMITED).stream()
                .filter(key -> key.endsWith(".copy"))
                .max(String::compareTo)
                .flatMap(key -> RangeOutcome.read(parts.store(), key, parts.safeguards())
                        .map(copy -> {
                            String compression = key.substring(prefix.length(), key.indexOf('-', prefix.length()));
                            return with(
                                    RetryReceipt.none(),
                                    file.lines(),
                                    "",
                                    Compression.valueOf(compression.toUpperCase(Locale.ROOT)),
                                    copy.partitions(),
                                    copy.deadLetters());
                        }));
    }

    /** The object has the ID of a load whose manifest exists, its compression, and the error lines that it leaves. */
    private static RetryReceipt withLoad(RetryReceipt receipt, ObjectStore store, String key, List<ErrorLine> lines) {
        if (!store.exists(key)) {
            return receipt;
        }
        ObjectBytes attempt = new ObjectBytes();
        store.readTo(key, attempt);
        try (DataInputStream in = new DataInputStream(attempt.open())) {
            UUID id = UUID.fromString(in.readUTF());
            Compression compression = Compression.valueOf(in.readUTF());
            return with(receipt, lines, id.toString(), compression, Map.of(), ObjectBytes.of(in.readAllBytes()));
        } catch (IOException | IllegalArgumentException e) {
            throw new ObjectStoreException(
                    "The object " + key
                            + " is damaged. Delete it to retry its records, which may then be loaded twice.",
                    e);
        }
    }

    private static RetryReceipt with(
            RetryReceipt receipt,
            List<ErrorLine> lines,
            String id,
            Compression compression,
            Map<String, ObjectBytes> files,
            ObjectBytes left) {
        List<StagedRange> staged = new ArrayList<>(receipt.staged());
        staged.add(
                new StagedRange(id, compression, Math.max(1, lines.size() - left.lines()), new ObjectBytes(), files));
        left.take(receipt.left());
        return receipt.next(lines, left, staged);
    }
}
