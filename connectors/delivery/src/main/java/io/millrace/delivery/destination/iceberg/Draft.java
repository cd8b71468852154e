package io.millrace.delivery.destination.iceberg;

import java.util.Map;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.LocationProviders;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableOperations;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.LocationProvider;

/**
 * Lets Iceberg's operations build the next version of a table without committing it. On a real table they would reload it
 * and retry after a conflict, without checking the positions again. Not thread-safe.
 */
final class Draft implements TableOperations {

    private final TableFiles files;
    private final long millis;
    private TableMetadata metadata;

    /** The names of the draft's manifests contain {@code millis}. */
    Draft(TableMetadata base, TableFiles files, long millis) {
        this.files = files;
        metadata = base;
        this.millis = millis;
    }

    Table table() {
        return new BaseTable(this, "draft", report -> {});
    }

    @Override
    public TableMetadata current() {
        return metadata;
    }

    @Override
    public TableMetadata refresh() {
        return metadata;
    }

    @Override
    public void commit(TableMetadata base, TableMetadata next) {
        metadata = next;
    }

    @Override
    public FileIO io() {
        return files;
    }

    @Override
    public String metadataFileLocation(String fileName) {
        return TableFiles.metadataFolder(metadata) + files.manifests().marked(fileName, millis);
    }

    /** Iceberg's providers load classes that table properties name, so this one gets none. No file is written through it. */
    @Override
    public LocationProvider locationProvider() {
        return LocationProviders.locationsFor(metadata.location(), Map.of());
    }
}
