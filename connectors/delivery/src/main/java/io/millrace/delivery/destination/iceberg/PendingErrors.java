package io.millrace.delivery.destination.iceberg;

import com.google.common.primitives.Bytes;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.iceberg.TableMetadata;

/**
 * Ties the error output to commits. Rejected records are first staged in a file of the table, which the commit
 * names. Whoever loads that version moves the file to the error output, so the records of a failed commit never appear there.
 * A catalog that manages its tables would delete that file as unused during a long stall, so it then lies in the error bucket instead.
 *
 * <p>A staged file has the key of the object on its first line, and then its contents. A retry of errors stages its receipt in this way.
 *
 * <p>Before feature level 11, a retry staged new contents for its error file instead, or none to delete it. Such a file is kept under the
 * hash of the contents that it replaces, and is applied again if a frozen server has brought those back.
 */
final class PendingErrors {

    /** Ends the name of a file in the data folder. Stores that check the layout of tables accept no unknown extension. */
    static final String SUFFIX = "-errors";
    /** Ends the name of a file in the delivery's metadata folder, which is where servers before feature level 8 look. */
    static final String LEGACY_SUFFIX = ".errors";

    private static final String RECEIPT = "retried-";
    private static final int HASH_BYTES = 16;
    private static final Pattern REPLACING = Pattern.compile("-(" + RECEIPT + "\\p{XDigit}+)[-.]errors$");

    private final TableFiles files;
    private final Route route;
    private final Stores places;
    private final BiFunction<String, ObjectBytes, ObjectBytes> withoutErased;

    /** Begins the name of a file in the error output. Query engines ignore names that begin with a dot. */
    private final String ownPrefix;

    PendingErrors(
            TableFiles files,
            Route route,
            Stores places,
            String deliveryId,
            BiFunction<String, ObjectBytes, ObjectBytes> withoutErased) {
        this.withoutErased = withoutErased;
        ownPrefix = ".staged-" + deliveryId + "-";
        this.files = files;
        this.route = route;
        this.places = places;
    }

    /** Returns the same for another delivery to this table. */
    PendingErrors ofDelivery(String id) {
        return new PendingErrors(new TableFiles(places, id, files.isManaged()), route, places, id, withoutErased);
    }

    /** Returns a new key in the error output. */
    String newKey(String stream, Entry first, String unique) {
        return route.names().records(new ObjectNames.Origin(stream, first.arrivalMillis(), unique));
    }

    /**
     * Stages the contents of the object {@code key}, and returns the name by which a commit refers to them.
     *
     * @param fileName a new name with one of the suffixes
     */
    String stage(TableMetadata table, String fileName, String key, List<Entry> rejected) {
        return stage(table, fileName, key, route.compression().compress(lines(rejected), key));
    }

    /** The same for any contents, which it consumes. */
    String stage(TableMetadata table, String fileName, String key, ObjectBytes contents) {
        ObjectBytes staged = ObjectBytes.of((key + "\n").getBytes(StandardCharsets.UTF_8));
        staged.take(contents);
        String name = name(key, fileName);
        Stores.Located file = locate(table, name);
        file.store().write(file.key(), staged, ObjectStore.Traits.NONE);
        return name;
    }

    static ObjectBytes lines(List<Entry> rejected) {
        ObjectBytes lines = new ObjectBytes();
        rejected.forEach(entry -> lines.write(entry.bytes()));
        return lines;
    }

    boolean isStaged(TableMetadata table, String name) {
        Stores.Located file = locate(table, name);
        return file.store().exists(file.key());
    }

    private String name(String key, String fileName) {
        return files.isManaged() ? route.bucket() + "/" + folder(key) + ownPrefix + fileName : fileName;
    }

    /**
     * Moves a staged file to the error output, unless another server has done so.
     *
     * @param beforeReceipt runs first if the file is a receipt
     */
    void publish(TableMetadata table, String name, Runnable beforeReceipt) {
        Stores.Located file = locate(table, name);
        TableFiles.read(file).ifPresent(staged -> {
            String key = key(file, staged);
            if (ReceiptNames.errorFile(key).isPresent()) {
                beforeReceipt.run();
            }
            Matcher replacing = REPLACING.matcher(name);
            if (replacing.find()) {
                Stores.Located receipt = locate(table, name(key, replacing.group(1)));
                receipt.store().write(receipt.key(), Content.of(staged), ObjectStore.Traits.NONE);
            }
            apply(key, staged);
            file.store().delete(file.key());
        });
    }

    /** Moves a staged file to the error output if it is a receipt for this error file. It may be another delivery's. */
    void publishIfReceiptOf(TableMetadata table, String name, String errorFile) {
        if (files.isManaged() && !name.startsWith(route.bucket() + "/" + folder(errorFile))) {
            return;
        }
        boolean isReceipt = TableFiles.read(locate(table, name))
                .flatMap(staged -> ReceiptNames.errorFile(firstLine(staged)))
                .filter(errorFile::equals)
                .isPresent();
        if (isReceipt) {
            publish(table, name, () -> {});
        }
    }

    private static String folder(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    private static String firstLine(byte[] staged) {
        return new String(staged, 0, Math.max(0, Bytes.indexOf(staged, (byte) '\n')), StandardCharsets.UTF_8);
    }

    /** Removes the records from an error file that were retried before feature level 11. */
    void repeatEarlierRetries(TableMetadata table, String key) {
        Set<String> seen = new HashSet<>();
        while (true) {
            Optional<String> hash = hash(key);
            if (hash.isEmpty()) {
                return;
            }
            Stores.Located receipt = locate(table, name(key, RECEIPT + hash.get()));
            // Without the permission to list, S3 denies reading a missing object.
            Optional<byte[]> staged =
                    receipt.store().exists(receipt.key()) ? TableFiles.read(receipt) : Optional.empty();
            if (staged.isEmpty()) {
                return;
            }
            if (!seen.add(hash.get()) || !key(receipt, staged.get()).equals(key)) {
                throw corrupt(receipt);
            }
            apply(key, staged.get());
        }
    }

    private Optional<String> hash(String key) {
        return TableFiles.read(new Stores.Located(places.sink(route.bucket()), key))
                .map(contents -> {
                    MessageDigest hash = MessageDigests.sha256();
                    hash.update((key + "\n").getBytes(StandardCharsets.UTF_8));
                    return HexFormat.of().formatHex(hash.digest(contents), 0, HASH_BYTES);
                });
    }

    private String key(Stores.Located file, byte[] staged) {
        String key = firstLine(staged);
        // Others can write to the table's folders, and must not choose which objects are replaced.
        if (route.names().idOfErrors(ReceiptNames.errorFile(key).orElse(key)).isEmpty()) {
            throw corrupt(file);
        }
        return key;
    }

    private static TableException corrupt(Stores.Located file) {
        return new TableException("the file " + file.key() + " is corrupt; move it elsewhere to continue");
    }

    private void apply(String key, byte[] staged) {
        int start = Bytes.indexOf(staged, (byte) '\n') + 1;
        ObjectStore errors = places.sink(route.bucket());
        ObjectBytes contents =
                withoutErased.apply(key, ObjectBytes.of(Arrays.copyOfRange(staged, start, staged.length)));
        if (contents.length() == 0) {
            errors.delete(key);
        } else {
            errors.write(key, contents, route.traits());
        }
    }

    /** The name tells where the file is, so a change of the settings does not hide it. */
    private Stores.Located locate(TableMetadata table, String name) {
        String fileName = name.substring(name.lastIndexOf('/') + 1);
        int slash = name.indexOf('/');
        if (slash > 0 && fileName.startsWith(ownPrefix)) {
            return new Stores.Located(places.sink(name.substring(0, slash)), name.substring(slash + 1));
        }
        return files.locate((name.endsWith(LEGACY_SUFFIX) ? files.ownMetadataFolder(table) : files.ownDataFolder(table))
                + fileName);
    }
}
