package io.millrace.delivery.parquet;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.hadoop.conf.Configuration;
import org.apache.parquet.conf.ParquetConfiguration;
import org.apache.parquet.conf.PlainParquetConfiguration;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.hadoop.ParquetWriter;
import org.apache.parquet.hadoop.api.WriteSupport;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;
import org.apache.parquet.hadoop.metadata.ParquetMetadata;
import org.apache.parquet.io.OutputFile;
import org.apache.parquet.io.PositionOutputStream;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;

/**
 * Makes a file of rows; the same rows give the same file. Parquet's library writes without Hadoop's classes if it gets its settings and codecs from
 * here. Methods that name one of them must be there, and are never called.
 */
public final class ParquetFile {

    /** Extension of the files. */
    public static final String EXTENSION = ".parquet";

    /** Readers take a row group at a time into memory, and so does the writer. */
    private static final long ROW_GROUP = 64L << 20;

    private ParquetFile() {}

    /**
     * A whole file.
     *
     * @param rows what {@link JsonRows} has made; they are gone afterwards, so that both are never held at once
     * @param compression of the file's pages
     */
    public static ObjectBytes of(ObjectBytes rows, Schema schema, Compression compression) {
        ObjectCell columns = new ObjectCell(schema.columns());
        Builder file = new Builder(columns.message(), compression, ROW_GROUP);
        try (RowSplitter splitter = new RowSplitter(row -> file.add(fields -> columns.giveMembers(row, fields)))) {
            rows.moveTo(splitter);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return file.finish().bytes();
    }

    /** A file and its footer, which has the statistics of its columns. */
    public record Written(ObjectBytes bytes, ParquetMetadata footer) {}

    /** Returns a file of rows without their lengths, in a type that may have field IDs and required fields. */
    static Written of(List<byte[]> rows, ObjectCell columns, MessageType type, Compression compression) {
        Builder file = new Builder(type, compression, ROW_GROUP);
        rows.forEach(row -> file.add(fields -> columns.giveMembers(ByteBuffer.wrap(row), fields)));
        return file.finish();
    }

    /** Gives the first fields of a row that has been read to a file with the same ones. */
    public static void give(Group group, int fields, RecordConsumer out) {
        for (int field = 0; field < fields; field++) {
            Type type = group.getType().getType(field);
            int count = group.getFieldRepetitionCount(field);
            if (count == 0) {
                continue;
            }
            out.startField(type.getName(), field);
            for (int i = 0; i < count; i++) {
                if (type.isPrimitive()) {
                    group.writeValue(field, i, out);
                } else {
                    out.startGroup();
                    give(group.getGroup(field, i), type.asGroupType().getFieldCount(), out);
                    out.endGroup();
                }
            }
            out.endField(type.getName(), field);
        }
    }

    /** Makes a file in memory, row by row. Not thread-safe. */
    public static final class Builder {
        private final ObjectBytes bytes = new ObjectBytes();
        private final ParquetWriter<Consumer<RecordConsumer>> writer;

        public Builder(MessageType type, Compression compression, long rowGroupBytes) {
            try {
                writer = new FileBuilder(new MemoryFile(bytes), new Rows(type))
                        .withConf(new PlainParquetConfiguration())
                        .withCodecFactory(new PageCodecs())
                        .withCompressionCodec(codec(compression))
                        .withRowGroupSize(rowGroupBytes)
                        .build();
            } catch (IOException e) {
                throw new UncheckedIOException("memory cannot be written", e);
            }
        }

        /** @param row gives its fields to the file */
        public void add(Consumer<RecordConsumer> row) {
            try {
                writer.write(row);
            } catch (IOException e) {
                throw new UncheckedIOException("memory cannot be written", e);
            }
        }

        public Written finish() {
            try {
                writer.close();
            } catch (IOException e) {
                throw new UncheckedIOException("memory cannot be written", e);
            }
            return new Written(bytes, writer.getFooter());
        }
    }

    private static CompressionCodecName codec(Compression compression) {
        return switch (compression) {
            case NONE -> CompressionCodecName.UNCOMPRESSED;
            case GZIP -> CompressionCodecName.GZIP;
            case ZSTD -> CompressionCodecName.ZSTD;
            case SNAPPY -> CompressionCodecName.SNAPPY;
            case ZIP, HADOOP_SNAPPY, SNAPPY_JAVA, GZIP_ENCODED ->
                throw new IllegalArgumentException("Parquet does not support pages compressed with " + compression);
        };
    }

    private static final class FileBuilder extends ParquetWriter.Builder<Consumer<RecordConsumer>, FileBuilder> {

        private final Rows rows;

        FileBuilder(OutputFile file, Rows rows) {
            super(file);
            this.rows = rows;
        }

        @Override
        protected FileBuilder self() {
            return this;
        }

        @Override
        protected WriteSupport<Consumer<RecordConsumer>> getWriteSupport(ParquetConfiguration settings) {
            return rows;
        }

        @Override
        @SuppressWarnings("deprecation") // and abstract
        protected WriteSupport<Consumer<RecordConsumer>> getWriteSupport(Configuration settings) {
            throw new UnsupportedOperationException("Hadoop is not available");
        }
    }

    private static final class Rows extends WriteSupport<Consumer<RecordConsumer>> {

        private final MessageType type;

        @SuppressWarnings("NullAway.Init") // by prepareForWrite
        private RecordConsumer file;

        Rows(MessageType type) {
            this.type = type;
        }

        @Override
        public WriteContext init(ParquetConfiguration settings) {
            return new WriteContext(type, Map.of());
        }

        @Override
        @SuppressWarnings("deprecation") // and abstract
        public WriteContext init(Configuration settings) {
            throw new UnsupportedOperationException("Hadoop is not available");
        }

        @Override
        public void prepareForWrite(RecordConsumer consumer) {
            file = consumer;
        }

        @Override
        public void write(Consumer<RecordConsumer> row) {
            file.startMessage();
            row.accept(file);
            file.endMessage();
        }
    }

    private record MemoryFile(ObjectBytes bytes) implements OutputFile {

        @Override
        public PositionOutputStream create(long blockSize) {
            return new PositionOutputStream() {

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
            };
        }

        @Override
        public PositionOutputStream createOrOverwrite(long blockSize) {
            return create(blockSize);
        }

        @Override
        public boolean supportsBlockSize() {
            return false;
        }

        @Override
        public long defaultBlockSize() {
            return 0;
        }
    }
}
