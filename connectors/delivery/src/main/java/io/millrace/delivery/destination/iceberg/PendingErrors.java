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
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.iceberg.TableMetadata;

/**
 * Ties the error output to commits. Rejected records are first staged in a file of the table, which the commit
 * names. Whoever loads that version moves the file to the error output, so the records of a failed commit never appear there.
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
    private String copied = "";

    PendingErrors(TableFiles files, Route route, Stores places) {
        this.files = files;
        this.route = route;
        this.places = places;
    }

    /** Returns a new key in the error output. */
    String newKey(String stream, Entry first, String unique) {
        return route.names().records(new ObjectNames.Origin(stream, first.arrivalMillis(), unique));
    }

    /** Stages the contents of the object {@code key} under a name with one of the suffixes. */
    void stage(TableMetadata table, String name, String key, List<Entry> rejected) {
        ObjectBytes staged = new ObjectBytes();
        staged.write((key + "\n").getBytes(StandardCharsets.UTF_8));
        if (!rejected.isEmpty()) {
            ObjectBytes lines = new ObjectBytes();
            rejected.forEach(entry -> lines.write(entry.bytes()));
            staged.take(route.compression().compress(lines, key));
        }
        files.write(location(table, name), staged);
    }

    /**
     * Moves a staged file to the error output, unless another server has done so. The file of a managed table stays, so each
     * server copies it once, and only if no later commit can have replaced the object.
     *
     * @param latest loads the table again, and returns the file that its last commit names
     */
    void publish(TableMetadata table, String name, Supplier<Optional<String>> latest) {
        if (name.equals(copied)) {
            return;
        }
        String location = location(table, name);
        files.read(location).ifPresent(staged -> {
            int end = Bytes.indexOf(staged, (byte) '\n');
            String key = new String(staged, 0, Math.max(0, end), StandardCharsets.UTF_8);
            // Others can write to the table's folders, and must not choose which objects are replaced.
            if (route.names().idOfErrors(key).isEmpty()) {
                throw new TableException("the file " + location + " is corrupt; move it elsewhere to continue");
            }
            if (files.isManaged() && !latest.get().equals(Optional.of(name))) {
                return;
            }
            ObjectStore errors = places.sink(route.bucket());
            if (end + 1 == staged.length) {
                errors.delete(key);
            } else {
                errors.write(key, Content.of(Arrays.copyOfRange(staged, end + 1, staged.length)), route.traits());
            }
            if (files.isManaged()) {
                copied = name;
            } else {
                Stores.Located file = files.locate(location);
                file.store().delete(file.key());
            }
        });
    }

    private String location(TableMetadata table, String name) {
        return (name.endsWith(LEGACY_SUFFIX) ? files.ownMetadataFolder(table) : files.ownDataFolder(table))
                + name.substring(name.lastIndexOf('/') + 1);
    }
}
