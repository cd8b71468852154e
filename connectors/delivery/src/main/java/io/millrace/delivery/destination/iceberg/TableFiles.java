package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.inmemory.InMemoryInputFile;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.io.OutputFile;
import org.apache.iceberg.io.PositionOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the files of a table, but only in {@code delivery.places}. A delivery's data files are in a folder of its
 * own, and their names begin with a time, by which {@link OrphanFiles} finds them. Its manifests have {@link ManifestNames}. Thread-safe.
 */
final class TableFiles implements FileIO {

    private static final long serialVersionUID = 1;
    private static final Logger LOG = LoggerFactory.getLogger(TableFiles.class);
    /** Only metadata is read, and each file of it is held in memory. */
    private static final int MAX_READ_BYTES = 256 << 20;

    private final transient Stores places;
    private final String ownFolder;
    private final boolean isManaged;
    private final transient ManifestNames manifests;

    TableFiles(Stores places, String deliveryId, boolean isManaged) {
        this.isManaged = isManaged;
        this.places = places;
        manifests = new ManifestNames(deliveryId);
        ownFolder = "millrace-" + deliveryId + "/";
    }

    /** Returns whether the catalog removes unused files, so that its store may refuse to list or delete them. */
    boolean isManaged() {
        return isManaged;
    }

    /** Returns the table's folder for metadata, with a slash at its end. */
    static String metadataFolder(TableMetadata table) {
        return folder(table, TableProperties.WRITE_METADATA_LOCATION, "metadata");
    }

    private static String folder(TableMetadata table, String property, String fallback) {
        String location = table.location().replaceFirst("/+$", "");
        return table.property(property, location + "/" + fallback).replaceFirst("/+$", "") + "/";
    }

    String ownDataFolder(TableMetadata table) {
        return folder(table, TableProperties.WRITE_DATA_LOCATION, "data") + ownFolder;
    }

    ManifestNames manifests() {
        return manifests;
    }

    /** Returns the folder with the manifests of earlier versions, and the rejected records of deliveries that they created. */
    String ownMetadataFolder(TableMetadata table) {
        return metadataFolder(table) + ownFolder;
    }

    /** Returns the beginning of the names of files from a time. Names sort by it. */
    static String timePrefix(long millis) {
        return String.format(Locale.ROOT, "%013d-", millis);
    }

    Stores.Located locate(String location) {
        return places.locate(location);
    }

    void write(String location, Content contents) {
        Stores.Located file = locate(location);
        file.store().write(file.key(), contents, ObjectStore.Traits.NONE);
    }

    boolean exists(String location) {
        Stores.Located file = locate(location);
        return file.store().exists(file.key());
    }

    /** Returns empty if the file does not exist. */
    Optional<byte[]> read(String location) {
        return read(locate(location));
    }

    static Optional<byte[]> read(Stores.Located file) {
        Optional<InputStream> opened = file.store().read(file.key());
        if (opened.isEmpty()) {
            return Optional.empty();
        }
        try (InputStream in = opened.get()) {
            byte[] bytes = in.readNBytes(MAX_READ_BYTES);
            if (in.read() >= 0) {
                throw new TableException("the file " + file.key() + " has more than " + (MAX_READ_BYTES >> 20)
                        + " MiB; expire snapshots or rewrite the manifests of the table");
            }
            return Optional.of(bytes);
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read " + file.key() + ": " + e.getMessage(), e);
        }
    }

    /** Deletes a file that only takes up space, so a failure is logged and not thrown. */
    void discard(String location) {
        if (isManaged) {
            return;
        }
        try {
            Stores.Located file = locate(location);
            file.store().delete(file.key());
        } catch (ObjectStoreException e) {
            LOG.warn("The unused file {} cannot be deleted: {}", location, e.getMessage());
        }
    }

    /** Iceberg calls this only for manifests that it has just written and then merged. */
    @Override
    public void deleteFile(String location) {
        if (manifests.millis(location.substring(location.lastIndexOf('/') + 1)).isPresent()) {
            discard(location);
        }
    }

    @Override
    public InputFile newInputFile(String location) {
        return new InMemoryInputFile(
                location,
                read(location)
                        .orElseThrow(() -> new TableException("the table's file " + location + " does not exist")));
    }

    @Override
    public OutputFile newOutputFile(String location) {
        return new OutputFile() {
            @Override
            public PositionOutputStream create() {
                return new Upload(location);
            }

            @Override
            public PositionOutputStream createOrOverwrite() {
                return create();
            }

            @Override
            public String location() {
                return location;
            }

            @Override
            public InputFile toInputFile() {
                return newInputFile(location);
            }
        };
    }

    /** Writes its file when it is closed. */
    private final class Upload extends PositionOutputStream {

        private final String location;
        private final ObjectBytes bytes = new ObjectBytes();
        private boolean isStored;

        Upload(String location) {
            this.location = location;
        }

        @Override
        public long getPos() {
            return bytes.length();
        }

        @Override
        public void write(int b) {
            bytes.write(b);
        }

        @Override
        public void write(byte[] from, int offset, int count) {
            bytes.write(from, offset, count);
        }

        @Override
        public void close() {
            if (!isStored) {
                TableFiles.this.write(location, bytes);
                isStored = true;
            }
        }
    }
}
