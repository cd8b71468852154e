package io.millrace.delivery.destination.iceberg;

import com.google.common.primitives.Bytes;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.iceberg.TableMetadata;

/**
 * Ties the error output to commits. Rejected records are first staged in a file of the table, which the commit
 * names. Whoever loads that version moves the file to the error output, so the records of a failed commit never appear there.
 * A catalog that manages its tables would delete that file as unused during a long stall, so it then lies in the error bucket instead.
 *
 * <p>A staged file has the key of the object on its first line. The object's contents follow, or nothing if it is to be deleted.
 */
final class PendingErrors {

    /** Ends the name of a file in the data folder. Stores that check the layout of tables accept no unknown extension. */
    static final String SUFFIX = "-errors";
    /** Ends the name of a file in the delivery's metadata folder, which is where servers before feature level 8 look. */
    static final String LEGACY_SUFFIX = ".errors";

    private final TableFiles files;
    private final Route route;
    private final Stores places;

    /** Begins the name of a file in the error output. Query engines ignore names that begin with a dot. */
    private final String ownPrefix;

    PendingErrors(TableFiles files, Route route, Stores places, String deliveryId) {
        ownPrefix = ".staged-" + deliveryId + "-";
        this.files = files;
        this.route = route;
        this.places = places;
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
        ObjectBytes staged = new ObjectBytes();
        staged.write((key + "\n").getBytes(StandardCharsets.UTF_8));
        if (!rejected.isEmpty()) {
            ObjectBytes lines = new ObjectBytes();
            rejected.forEach(entry -> lines.write(entry.bytes()));
            staged.take(route.compression().compress(lines, key));
        }
        String name = files.isManaged()
                ? route.bucket() + "/" + key.substring(0, key.lastIndexOf('/') + 1) + ownPrefix + fileName
                : fileName;
        Stores.Located file = locate(table, name);
        file.store().write(file.key(), staged, ObjectStore.Traits.NONE);
        return name;
    }

    /** Moves a staged file to the error output, unless another server has done so. */
    void publish(TableMetadata table, String name) {
        Stores.Located file = locate(table, name);
        TableFiles.read(file).ifPresent(staged -> {
            int end = Bytes.indexOf(staged, (byte) '\n');
            String key = new String(staged, 0, Math.max(0, end), StandardCharsets.UTF_8);
            // Others can write to the table's folders, and must not choose which objects are replaced.
            if (route.names().idOfErrors(key).isEmpty()) {
                throw new TableException("the file " + file.key() + " is corrupt; move it elsewhere to continue");
            }
            ObjectStore errors = places.sink(route.bucket());
            if (end + 1 == staged.length) {
                errors.delete(key);
            } else {
                errors.write(key, Content.of(Arrays.copyOfRange(staged, end + 1, staged.length)), route.traits());
            }
            file.store().delete(file.key());
        });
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
