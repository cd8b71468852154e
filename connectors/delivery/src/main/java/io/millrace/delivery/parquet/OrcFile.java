package io.millrace.delivery.parquet;

import com.google.common.primitives.Ints;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.formats.value.MisfitException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.orc.CompressionKind;
import org.apache.orc.OrcConf;
import org.apache.orc.OrcFile.Version;
import org.apache.orc.OrcFile.WriterOptions;
import org.apache.orc.TypeDescription;
import org.apache.orc.Writer;
import org.apache.orc.impl.MemoryManagerImpl;
import org.apache.orc.impl.PhysicalFsWriter;
import org.apache.orc.impl.WriterImpl;
import org.apache.orc.impl.writer.WriterEncryptionVariant;
import org.jspecify.annotations.Nullable;
import shaded.orc.hadoop.conf.Configuration;
import shaded.orc.hadoop.fs.FSDataOutputStream;
import shaded.orc.hadoop.fs.Path;
import shaded.orc.hadoop.hive.ql.exec.vector.ColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.ListColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.MapColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.StructColumnVector;
import shaded.orc.hadoop.hive.ql.exec.vector.VectorizedRowBatch;

/** Makes an ORC file of the same rows as {@link ParquetFile}. The same rows give the same file, in any time zone. */
public final class OrcFile {
    public static final String EXTENSION = ".orc";

    /** Column vectors are allocated for a whole batch, so wide tables get fewer rows in one. */
    private static final int MAX_BATCH_VALUES = 64 << 10;

    private static final int MAX_ROW_VALUES = 500_000;

    /** Each column has several buffers for compression, which together should not be much larger than this. */
    private static final int BUFFER_BUDGET = 4 << 20;

    private static final int MIN_BUFFER = 4 << 10;
    private static final int MAX_BUFFER = 256 << 10;

    /** The writer keeps a stripe's indexes and Bloom filters in memory, but does not count them in its size. */
    private static final int INDEX_BUDGET = 32 << 20;

    private static final double INDEX_ENTRY_BYTES = 300;

    static {
        // The library has no other way to choose its Java codecs, which give the same bytes on every platform.
        System.setProperty("orc.compress.snappy.impl", "aircompressor");
        System.setProperty("orc.compression.zstd.impl", "java");
    }

    private final ObjectCell columns;
    private final Writer writer;
    private VectorizedRowBatch batch;

    /** At worst, each byte of a row takes a place in every vector. */
    private final int maxBatchBytes;

    private long batchBytes;

    private OrcFile(ObjectCell columns, Writer writer) {
        this.columns = columns;
        this.writer = writer;
        TypeDescription type = writer.getSchema();
        maxBatchBytes = MAX_ROW_VALUES / type.getMaximumId();
        batch = emptyBatch(type);
    }

    private static VectorizedRowBatch emptyBatch(TypeDescription type) {
        VectorizedRowBatch batch = type.createRowBatch(
                Ints.constrainToRange(MAX_BATCH_VALUES / type.getMaximumId(), 1, VectorizedRowBatch.DEFAULT_SIZE));
        batch.reset();
        return batch;
    }

    /**
     * Returns a whole file.
     *
     * @param rows what {@link JsonRows#forOrc} has made; they are gone afterward
     */
    public static ObjectBytes of(ObjectBytes rows, Schema schema, Compression compression, OrcLayout layout) {
        ObjectBytes bytes = new ObjectBytes();
        ObjectCell columns = new ObjectCell(schema.columns());
        WriterOptions options = options(columns.orcType(), compression, layout);
        try {
            options.physicalWriter(
                    new PhysicalFsWriter(new FSDataOutputStream(bytes, null), options, new WriterEncryptionVariant[0]));
            try (Writer writer = new WriterImpl(null, new Path("memory"), options)) {
                OrcFile file = new OrcFile(columns, writer);
                rows.moveTo(new RowSplitter(file::add));
                file.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return bytes;
    }

    private static WriterOptions options(TypeDescription type, Compression compression, OrcLayout layout) {
        Configuration settings = new Configuration(false);
        OrcConf.DICTIONARY_KEY_SIZE_THRESHOLD.setDouble(settings, layout.dictionaryThreshold());
        OrcConf.STRIPE_ROW_COUNT.setInt(settings, maxStripeRows(type, layout));
        return org.apache.orc.OrcFile.writerOptions(settings)
                .setSchema(type)
                .compress(codec(compression))
                .bufferSize(Ints.constrainToRange(BUFFER_BUDGET / type.getMaximumId(), MIN_BUFFER, MAX_BUFFER))
                .stripeSize(layout.stripeBytes())
                .blockPadding(false)
                .rowIndexStride(layout.indexStride())
                .bloomFilterColumns(String.join(",", layout.bloomColumns()))
                .bloomFilterFpp(layout.falsePositives())
                .version(layout.hive11() ? Version.V_0_11 : Version.V_0_12)
                .useUTCTimestamp(true)
                .setProlepticGregorian(true)
                // A shared manager would end stripes according to the other files that are being written.
                .memory(new MemoryManagerImpl(layout.stripeBytes()));
    }

    private static int maxStripeRows(TypeDescription type, OrcLayout layout) {
        double bloomBitsPerValue = -StrictMath.log(layout.falsePositives()) / StrictMath.pow(StrictMath.log(2), 2);
        double bytesPerRow = layout.bloomColumns().size() * bloomBitsPerValue / Byte.SIZE
                + type.getMaximumId() * INDEX_ENTRY_BYTES / layout.indexStride();
        return Math.max(layout.indexStride(), (int) (INDEX_BUDGET / bytesPerRow));
    }

    private static CompressionKind codec(Compression compression) {
        return switch (compression) {
            case NONE -> CompressionKind.NONE;
            case GZIP -> CompressionKind.ZLIB;
            case ZSTD -> CompressionKind.ZSTD;
            case SNAPPY -> CompressionKind.SNAPPY;
            case ZIP, HADOOP_SNAPPY, SNAPPY_JAVA, GZIP_ENCODED ->
                throw new IllegalArgumentException("ORC does not support the compression " + compression);
        };
    }

    private void add(ByteBuffer row) throws IOException {
        batchBytes += row.remaining();
        columns.fillMembers(row, batch.cols, batch.size++);
        if (batch.size == batch.getMaxSize() || batchBytes >= maxBatchBytes) {
            flush();
        }
    }

    private void flush() throws IOException {
        if (batch.size > 0) {
            writer.addRowBatch(batch);
            // Vectors never shrink, so the longest lists of all columns would add up.
            if (capacity(batch.cols) > 2 * MAX_ROW_VALUES) {
                batch = emptyBatch(writer.getSchema());
            } else {
                batch.reset();
            }
            batchBytes = 0;
        }
    }

    private static long capacity(ColumnVector... vectors) {
        long slots = 0;
        for (ColumnVector vector : vectors) {
            slots += vector.isNull.length;
            if (vector instanceof StructColumnVector objects) {
                slots += capacity(objects.fields);
            } else if (vector instanceof ListColumnVector lists) {
                slots += capacity(lists.child);
            } else if (vector instanceof MapColumnVector maps) {
                slots += capacity(maps.keys, maps.values);
            }
        }
        return slots;
    }

    /** Rejects a converted row that a file cannot hold, or whose vectors would take too much memory. */
    static void check(List<?> row, ColumnType.Group type) throws MisfitException {
        if (slots(row, type) > MAX_ROW_VALUES) {
            throw tooLarge();
        }
    }

    /** Counts the places that a value takes in vectors. Unlike in a row, a null object takes one for each of its members. */
    private static long slots(@Nullable Object value, ColumnType type) throws MisfitException {
        long slots = 1;
        if (type instanceof ColumnType.Group group) {
            for (int i = 0; i < group.members().size(); i++) {
                slots += slots(
                        value == null ? null : ((List<?>) value).get(i),
                        group.members().get(i).type());
            }
        } else if (type instanceof ColumnType.Sequence list && value != null) {
            slots += slotsOfAll((List<?>) value, list.element());
        } else if (type instanceof ColumnType.Mapping map && value instanceof Map<?, ?> entries) {
            slots += slotsOfAll(entries.keySet(), map.key()) + slotsOfAll(entries.values(), map.value());
        } else if (value instanceof Instant time
                && time.getEpochSecond() == -1
                && time.get(ChronoField.MILLI_OF_SECOND) > 0) {
            throw new MisfitException("ORC cannot store the time " + time
                    + ", because it has no fractions of the last second before 1970; use Parquet, or a text column");
        }
        return slots;
    }

    private static long slotsOfAll(Collection<?> values, ColumnType type) throws MisfitException {
        long slots = 0;
        for (Object value : values) {
            slots += slots(value, type);
            if (slots > MAX_ROW_VALUES) {
                throw tooLarge();
            }
        }
        return slots;
    }

    private static MisfitException tooLarge() {
        return new MisfitException(
                "the row has more than " + MAX_ROW_VALUES + " values, including nulls; send smaller records");
    }
}
