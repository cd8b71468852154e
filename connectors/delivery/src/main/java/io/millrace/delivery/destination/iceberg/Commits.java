package io.millrace.delivery.destination.iceberg;

import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.Compression;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import org.apache.iceberg.SnapshotUpdate;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;

/** What the commits of rows and of merged files have in common: the names of files, the snapshot, and the expiry of old ones. Thread-safe. */
final class Commits {

    static final Duration MAX_UPLOAD_AGE = Duration.ofHours(1);
    static final int MAX_CONFLICTS = 20;
    private static final int CONFLICT_PAUSE_MILLIS = 20;

    /** The next version of a table, which has a new snapshot. */
    record Next(long snapshotId, TableMetadata.Builder table) {}

    private final TableDefinition definition;
    private final TableFiles files;
    private final TableSink.Context context;
    private final RandomSource random;

    /** The first half of the UUID in the names of this instance's files. */
    private final long writer;

    Commits(TableDefinition definition, TableFiles files, TableSink.Context context, RandomSource random) {
        this.definition = definition;
        this.files = files;
        this.context = context;
        this.random = random;
        writer = random.nextLong();
    }

    Progress progress(TableMetadata table) {
        return new Progress(table.properties(), definition.deliveryId());
    }

    /** Another server's clock may be ahead, and files that appear older than its limit could never be committed. */
    long fileTime(TableMetadata base) {
        return Math.max(now(), progress(base).oldestUpload());
    }

    String newName(long millis) {
        return TableFiles.timePrefix(millis) + new UUID(writer, random.nextLong());
    }

    /** Returns the beginning of new locations in the delivery's folder. */
    String newPrefix(TableMetadata base, long millis) {
        return files.ownDataFolder(base) + newName(millis);
    }

    /** Returns whether this instance has named a file. */
    boolean hasNamed(String location) {
        return location.contains(new UUID(writer, 0).toString().substring(0, "00000000-0000-0000".length()));
    }

    Compression compression(TableMetadata table) {
        String codec = definition.options().hasCompression()
                ? definition.options().getCompression().name().replace("COMPRESSION_", "")
                : table.property(TableProperties.PARQUET_COMPRESSION, "");
        return switch (codec.toUpperCase(Locale.ROOT)) {
            case "NONE", "UNCOMPRESSED" -> Compression.NONE;
            case "GZIP" -> Compression.GZIP;
            case "SNAPPY" -> Compression.SNAPPY;
            default -> Compression.ZSTD;
        };
    }

    /** Writes the manifests of an operation. It always adds a snapshot, even without files, so the commit fails if the table has advanced. */
    Next draft(TableMetadata base, Function<Table, SnapshotUpdate<?>> operation) {
        Draft draft = new Draft(base, files, fileTime(base));
        // Iceberg's shared threads would let one slow store hold up the commits of all deliveries.
        ExecutorService thisThread = MoreExecutors.newDirectExecutorService();
        SnapshotUpdate<?> update = operation.apply(draft.table());
        update.scanManifestsWith(thisThread);
        update.writeManifestsWith(thisThread, 1);
        update.set(SnapshotExpiry.WRITER, definition.deliveryId());
        update.commit();

        TableMetadata.Builder next = TableMetadata.buildFrom(draft.current());
        List<Long> expired = files.isManaged()
                ? SnapshotExpiry.excess(draft.current(), definition.deliveryId())
                : SnapshotExpiry.expired(draft.current(), definition.deliveryId(), now());
        if (!expired.isEmpty() && (!files.isManaged() || definition.catalog().isAmazon())) {
            next.removeSnapshots(expired);
        }
        progress(base).limitUploads(next, now() - MAX_UPLOAD_AGE.toMillis());
        return new Next(draft.current().currentSnapshot().snapshotId(), next);
    }

    void pauseAfterConflict(int conflicts) {
        if (conflicts >= MAX_CONFLICTS) {
            throw new TableException("the catalog rejected " + conflicts + " commits as conflicting; if other writers"
                    + " commit that often, lengthen their interval");
        }
        try {
            context.calls().pause(Duration.ofMillis(random.nextInt(CONFLICT_PAUSE_MILLIS * conflicts)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TableException("the server is stopping", e);
        }
    }

    long now() {
        return context.environment().time().wallMillis();
    }
}
