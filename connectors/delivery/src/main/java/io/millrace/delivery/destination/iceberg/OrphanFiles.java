package io.millrace.delivery.destination.iceberg;

import io.millrace.common.error.SafeText;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.sink.Stores;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.iceberg.ManifestContent;
import org.apache.iceberg.ManifestFile;
import org.apache.iceberg.ManifestFiles;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.SnapshotParser;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.io.CloseableIterable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a delivery's files that no snapshot uses: those of failed commits, of expired snapshots, and those that another
 * engine has compacted. It considers only files from before {@link Progress#oldestUpload}, which no server can commit any
 * more, whatever its clock says. Not thread-safe, except for {@link #register}.
 *
 * <p>A table that was renamed keeps its location, which a new table of the old name can get too. Each table therefore has an empty file
 * in the delivery's folder, and nothing is deleted while another table has one there.
 */
final class OrphanFiles {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanFiles.class);
    private static final String TABLE_MARKER = "table-";

    /** The limit for each folder and run. The next run continues after these. */
    private static final int MAX_CANDIDATES = 50_000;

    private final TableFiles files;
    private final Map<String, String> continuations = new HashMap<>();

    private volatile String registered = "";

    OrphanFiles(TableFiles files) {
        this.files = files;
    }

    /** Notes that a table uses the delivery's folder. This must precede its first file. */
    void register(TableMetadata table) {
        String marker = files.ownDataFolder(table) + TABLE_MARKER + table.uuid();
        if (!files.isManaged() && !marker.equals(registered)) {
            files.write(marker, new ObjectBytes());
            registered = marker;
        }
    }

    private boolean isShared(TableMetadata table) {
        registered = ""; // The cleanup of another engine may have deleted the marker.
        register(table);
        Stores.Located folder = files.locate(files.ownDataFolder(table));
        Optional<String> other = folder.store().list(folder.key() + TABLE_MARKER, "", 2).stream()
                .filter(key -> !key.endsWith(table.uuid()))
                .findFirst();
        other.ifPresent(key -> LOG.warn(
                "Unused files are kept, because another table has had the same location; delete {} once that table is gone",
                SafeText.of(key)));
        return other.isPresent();
    }

    void delete(TableMetadata table, Progress progress) {
        if (files.isManaged() || !SnapshotExpiry.isAllowed(table) || isShared(table)) {
            return;
        }
        // Files are compared by name, because engines may write one location in several ways.
        Map<String, String> unused = new HashMap<>();
        String limit = TableFiles.timePrefix(progress.oldestUpload());
        for (String folder : List.of(files.ownDataFolder(table), files.ownMetadataFolder(table))) {
            addCandidates(
                    folder,
                    "",
                    name -> TableFiles.TIMED_NAME.matcher(name).matches() && name.compareTo(limit) < 0,
                    unused);
        }
        for (String prefix : files.manifests().prefixes()) {
            addCandidates(
                    TableFiles.metadataFolder(table),
                    prefix,
                    name -> files.manifests().millis(name).orElse(Long.MAX_VALUE) < progress.oldestUpload(),
                    unused);
        }
        progress.pendingErrors().ifPresent(unused::remove);
        Set<String> seenManifests = new HashSet<>();
        for (Snapshot snapshot : table.snapshots()) {
            if (unused.isEmpty()) {
                return;
            }
            unused.remove(name(snapshot.manifestListLocation()));
            // A copy, because a snapshot keeps its manifests in memory once it has read them.
            for (ManifestFile manifest :
                    SnapshotParser.fromJson(SnapshotParser.toJson(snapshot)).allManifests(files)) {
                unused.remove(name(manifest.path()));
                if (seenManifests.add(manifest.path())) {
                    removeLiveFiles(manifest, table, unused);
                }
            }
        }
        unused.values().forEach(files::discard);
    }

    private void addCandidates(
            String folder, String prefix, Predicate<String> isOwnAndOld, Map<String, String> candidates) {
        Stores.Located located = files.locate(folder);
        List<String> keys = located.store()
                .list(located.key() + prefix, continuations.getOrDefault(folder + prefix, ""), MAX_CANDIDATES);
        continuations.put(folder + prefix, keys.size() < MAX_CANDIDATES ? "" : keys.get(keys.size() - 1));
        keys.stream()
                .map(key -> key.substring(located.key().length()))
                .filter(isOwnAndOld)
                .forEach(name -> candidates.put(name, folder + name));
    }

    private void removeLiveFiles(ManifestFile manifest, TableMetadata table, Map<String, String> unused) {
        try (CloseableIterable<String> locations = manifest.content() == ManifestContent.DATA
                ? ManifestFiles.readPaths(manifest, files, table.specsById())
                : CloseableIterable.transform(
                        ManifestFiles.readDeleteManifest(manifest, files, table.specsById()),
                        file -> file.location())) {
            locations.forEach(location -> unused.remove(name(location)));
        } catch (IOException e) {
            throw new TableException("the manifest " + manifest.path() + " cannot be read: " + e.getMessage(), e);
        }
    }

    private static String name(String location) {
        return location.substring(location.lastIndexOf('/') + 1);
    }
}
