package io.millrace.delivery.destination.iceberg;

import com.google.common.io.ByteStreams;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.parquet.ParquetColumns;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.iceberg.ContentFile;
import org.apache.iceberg.FileFormat;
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
    /** A smaller Parquet file is fetched with one request. */
    private static final int SMALL_FILE_BYTES = 1 << 20;

    /** Each file of metadata is held in memory. */
    private static final int MAX_READ_BYTES = 256 << 20;

    /** The names that begin with a {@link #timePrefix}. */
    static final Pattern TIMED_NAME = Pattern.compile("(\\d{13})-[^/]+");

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

    /** Returns the time in the name of a data file of the delivery, or empty for another writer's. */
    OptionalLong ownFileTime(TableMetadata table, String location) {
        String folder = ownDataFolder(table);
        Matcher name = TIMED_NAME.matcher(location.startsWith(folder) ? location.substring(folder.length()) : "");
        return name.matches() ? OptionalLong.of(Long.parseLong(name.group(1))) : OptionalLong.empty();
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

    /** Returns exactly these bytes of a file. */
    byte[] read(String location, long offset, int length) {
        Stores.Located file = locate(location);
        try (InputStream in = file.store().read(file.key(), offset, length).orElseThrow(() -> missing(location))) {
            byte[] bytes = new byte[length];
            ByteStreams.readFully(in, bytes);
            return bytes;
        } catch (IOException e) {
            throw new ObjectStoreException(
                    "cannot read " + length + " bytes of " + file.key() + ": " + e.getMessage(), e);
        }
    }

    private static TableException missing(String location) {
        return new TableException("the table's file " + location + " does not exist");
    }

    /** Opens a data or delete file of any writer. Whatever goes wrong while it is read is reported with its location. */
    void readParquet(ContentFile<?> file, Consumer<ParquetColumns> reader) {
        String location = file.location();
        long length = file.fileSizeInBytes();
        try {
            if (file.format() != FileFormat.PARQUET) {
                throw new IOException("it has the format " + file.format());
            }
            reader.accept(
                    length <= SMALL_FILE_BYTES
                            ? ParquetColumns.of(read(location, 0, (int) length))
                            : new ParquetColumns((offset, count) -> read(location, offset, count), length));
        } catch (TableException | ObjectStoreException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            throw new TableException(
                    "the table's file " + location + " cannot be read (" + e.getMessage()
                            + "); rewrite it with a query engine, as Parquet with zstd, snappy or gzip",
                    e);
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
        if (isOwnManifest(location)) {
            discard(location);
        }
    }

    private boolean isOwnManifest(String location) {
        return manifests
                .millis(location.substring(location.lastIndexOf('/') + 1))
                .isPresent();
    }

    @Override
    public InputFile newInputFile(String location) {
        return new InMemoryInputFile(location, read(location).orElseThrow(() -> missing(location)));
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

    /** Writes its file when it is closed. Its position is then the length of the stored file. */
    private final class Upload extends PositionOutputStream {

        private final String location;
        private ObjectBytes bytes = new ObjectBytes();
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
        public void close() throws IOException {
            if (!isStored) {
                if (isOwnManifest(location)) {
                    ObjectBytes shorter = new ObjectBytes();
                    ManifestHeader.shorten(bytes.open(), shorter);
                    bytes = shorter;
                }
                TableFiles.this.write(location, bytes);
                isStored = true;
            }
        }
    }
}
