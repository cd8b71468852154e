package io.millrace.delivery.retry;

import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.objectstore.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A file of the error output. No retry changes it, so only its {@link RetryReceipt} tells which of its records are still errors.
 *
 * @param hash of its bytes
 */
record ErrorFile(String name, ErrorSource source, String hash, List<ErrorLine> lines) {

    /**
     * Reads the file, or returns empty if it is gone.
     *
     * @throws ErrorLine.UnreadableException if one of its lines is not a record of this delivery
     */
    static Optional<ErrorFile> read(DeliveryParts parts, ErrorSource source, String name) {
        Optional<InputStream> object = parts.store().read(name);
        if (object.isEmpty()) {
            return Optional.empty();
        }
        ObjectBytes stored = new ObjectBytes();
        try (InputStream in = object.get()) {
            in.transferTo(stored);
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read the object " + name + ": " + e.getMessage(), e);
        }
        Compression compression = Compression.of(stored, parts.target().errorCompression());
        // An erasure may not have come to this file yet, or may be unable to change it.
        ObjectBytes rest = ErrorEraser.withoutErased(stored, compression, parts.safeguards());
        try (InputStream plain = rest.length() == 0 ? rest.open() : compression.plain(rest.open())) {
            return Optional.of(new ErrorFile(name, source, stored.hash(), ErrorLine.parse(plain, source)));
        } catch (IOException | IllegalArgumentException e) {
            throw new ErrorLine.UnreadableException(1, e);
        }
    }

    /** Returns the ID of the delivery that has written the file, if all lines agree. It also holds for the lines of the receipt. */
    Optional<String> authorId() {
        List<Optional<String>> ids = lines.stream()
                .map(line -> line.failed().deliveryId())
                .distinct()
                .toList();
        return ids.size() == 1 ? ids.get(0) : Optional.empty();
    }

    /** Returns the records that are neither done nor staged. */
    List<ErrorLine> unstaged(RetryReceipt receipt) {
        return Stream.concat(ErrorLine.parse(receipt.left().open(), source).stream(), untaken(receipt))
                .toList();
    }

    /** Returns how many records are not done. */
    long countOpen(RetryReceipt receipt) {
        return receipt.count() + untaken(receipt).count();
    }

    private Stream<ErrorLine> untaken(RetryReceipt receipt) {
        return lines.stream().filter(line -> !receipt.covers(line));
    }
}
