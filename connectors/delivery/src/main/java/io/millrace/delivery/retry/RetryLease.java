package io.millrace.delivery.retry;

import io.millrace.common.env.RandomSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The lease of one error file, which stores its {@link RetryReceipt}. It is kept in the bucket beside the file, because the lease of a
 * shard ends with that shard, has no holder while the delivery is paused, and is set back by a restore.
 *
 * <p>A run takes the lease with an empty <i>claim</i>, whose name sorts after all others, and continues from the last receipt. The
 * names of its own receipts begin with that of its claim. If no later name exists once a receipt is written, every later holder will
 * continue from it, so the run may act on it. Listings must show all completed writes. One thread; calls block.
 */
public final class RetryLease {

    private static final int EPOCH_DIGITS = 10;
    private static final int MAX_READS = 5;

    // These end the names of receipts, which sort in the order in which a holder writes them.
    private static final String STAGED = "-1staged";
    private static final String OPEN = "-2open";
    private static final String DONE = "-2done";

    private final ObjectStore store;
    private final ObjectStore.Traits traits;
    private final String folder;
    private final UnaryOperator<ObjectBytes> withoutErased;

    /** The names in the latest listing. */
    private List<String> names = List.of();

    private String claim = "";

    /** @param bucketOwner the account that must own the bucket, or empty */
    RetryLease(ObjectStore store, String bucketOwner, String errorFile) {
        this(store, bucketOwner, errorFile, UnaryOperator.identity());
    }

    /** @param withoutErased is applied to the lines of each receipt that is read */
    RetryLease(ObjectStore store, String bucketOwner, String errorFile, UnaryOperator<ObjectBytes> withoutErased) {
        this.withoutErased = withoutErased;
        this.store = store;
        traits = new ObjectStore.Traits(bucketOwner, "");
        folder = ReceiptNames.folder(errorFile);
    }

    /** Returns whether a key is that of a receipt, and not of a claim. */
    static boolean isReceipt(String key) {
        return key.endsWith(STAGED) || key.endsWith(OPEN) || isDone(key);
    }

    /** Returns whether a key is that of a receipt by which all its records are done. */
    static boolean isDone(String key) {
        return key.endsWith(DONE);
    }

    /** Returns the last receipt, if there is one. */
    Optional<RetryReceipt> read() {
        return read(Long.MAX_VALUE).map(receipt -> receipt.withLines(withoutErased));
    }

    /** The same, with only so many bytes of its lines and files. */
    Optional<RetryReceipt> read(long maxBytes) {
        for (int i = 0; i < MAX_READS; i++) {
            list();
            Optional<String> key = lastReceipt();
            if (key.isEmpty()) {
                return Optional.empty();
            }
            // It is gone if it has got a successor since the listing.
            Optional<InputStream> content = store.read(key.get());
            if (content.isPresent()) {
                try (InputStream in = content.get()) {
                    return Optional.of(RetryReceipt.read(in, maxBytes));
                } catch (IOException | IllegalArgumentException e) {
                    throw new ObjectStoreException("The receipt " + key.get() + " cannot be read: " + e, e);
                }
            }
        }
        throw new ObjectStoreException(
                "The receipts in " + folder + " keep changing. Try again when the other retries have ended.");
    }

    /** Takes the lease from any holder that the latest listing has shown, and returns the receipt from which to continue. */
    Optional<RetryReceipt> acquire(RandomSource random) {
        claim = nextClaim(random);
        store.write(claim, new ObjectBytes(), traits);
        return read();
    }

    /** Stores a receipt with ranges to publish, which is allowed only if this returns true. Otherwise the lease is lost. */
    boolean prepare(RetryReceipt receipt) {
        return write(claim + STAGED, receipt);
    }

    /** Stores what has been published. Returns false if the lease is lost, so that the next holder may not learn of it. */
    boolean advance(RetryReceipt receipt) {
        return write(claim + ending(receipt), receipt);
    }

    /** Stores a receipt by which all is done, for a range that needs no claim. */
    void finish(RetryReceipt receipt, RandomSource random) {
        store.write(nextKey(receipt, random), receipt.toBytes(), traits);
    }

    /** Returns the key for a successor of the receipt that was read, for a table whose commits take the place of claims. */
    String nextKey(RetryReceipt receipt, RandomSource random) {
        return nextClaim(random) + ending(receipt);
    }

    /** Deletes what the last receipt has superseded. That needs no lease. */
    void tidy() {
        list();
        lastReceipt()
                .ifPresent(last -> names.subList(0, names.indexOf(last)).forEach(key -> {
                    var unused = store.deleteUnlessLocked(key);
                }));
    }

    private static String ending(RetryReceipt receipt) {
        return receipt.isDone() ? DONE : OPEN;
    }

    private String nextClaim(RandomSource random) {
        long epoch = names.isEmpty()
                ? 0
                : Long.parseLong(names.get(names.size() - 1), folder.length(), folder.length() + EPOCH_DIGITS, 16);
        return folder + HexFormat.of().toHexDigits(epoch + 1, EPOCH_DIGITS) + "-"
                + HexFormat.of().toHexDigits(random.nextLong());
    }

    private boolean write(String key, RetryReceipt receipt) {
        store.write(key, receipt.toBytes(), traits);
        list();
        return !names.isEmpty() && names.get(names.size() - 1).equals(key);
    }

    private void list() {
        names = store.list(folder, "", ObjectStore.UNLIMITED).stream()
                .filter(key -> ReceiptNames.errorFile(key).isPresent())
                .toList();
    }

    private Optional<String> lastReceipt() {
        return names.stream().filter(RetryLease::isReceipt).max(String::compareTo);
    }
}
