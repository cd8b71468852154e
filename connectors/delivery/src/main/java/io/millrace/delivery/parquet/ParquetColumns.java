package io.millrace.delivery.parquet;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.column.impl.ColumnReaderImpl;
import org.apache.parquet.column.page.PageReadStore;
import org.apache.parquet.column.page.PageReader;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.example.data.simple.convert.GroupRecordConverter;
import org.apache.parquet.format.converter.ParquetMetadataConverter;
import org.apache.parquet.hadoop.metadata.BlockMetaData;
import org.apache.parquet.hadoop.metadata.ColumnPath;
import org.apache.parquet.hadoop.metadata.ParquetMetadata;
import org.apache.parquet.io.ColumnIOFactory;
import org.apache.parquet.io.RecordReader;
import org.apache.parquet.io.api.PrimitiveConverter;
import org.apache.parquet.schema.GroupType;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.jspecify.annotations.Nullable;

/**
 * Reads chosen columns of a Parquet file, a few pages at a time. The library's own reader needs Hadoop. Methods throw runtime
 * exceptions if a page is corrupt or has an unknown codec.
 */
public final class ParquetColumns {

    /** Length of the footer and the format's sign. */
    private static final int TAIL = 8;

    private static final int MAX_FOOTER_BYTES = 64 << 20;

    /** The bytes of a file. */
    public interface Source {
        /** Returns exactly {@code length} bytes. */
        byte[] read(long offset, int length);
    }

    private final Source source;
    private final ParquetMetadata footer;

    /** @throws IOException when it is no Parquet file, or a corrupt one */
    public ParquetColumns(Source source, long length) throws IOException {
        this.source = source;
        long end = length - TAIL;
        int size = end < 0
                ? 0
                : ByteBuffer.wrap(source.read(end, TAIL))
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .getInt();
        if (size <= 0 || size > Math.min(end, MAX_FOOTER_BYTES)) {
            throw new IOException("this is not a Parquet file");
        }
        footer = new ParquetMetadataConverter()
                .readParquetMetadata(
                        new ByteArrayInputStream(source.read(end - size, size)), ParquetMetadataConverter.NO_FILTER);
    }

    public static ParquetColumns of(byte[] file) throws IOException {
        return new ParquetColumns(
                (offset, length) -> Arrays.copyOfRange(file, (int) offset, (int) offset + length), file.length);
    }

    public MessageType type() {
        return footer.getFileMetaData().getSchema();
    }

    /** Returns the member of a group that has a field ID. */
    public static Optional<Type> member(GroupType group, int fieldId) {
        return group.getFields().stream()
                .filter(field -> field.getId() != null && field.getId().intValue() == fieldId)
                .findFirst();
    }

    /** Passes each row and its position to a visitor, with the columns of a part of {@link #type}. */
    public void rows(MessageType columns, ObjIntConsumer<Group> visitor) {
        BitSet all = new BitSet();
        all.set(
                0,
                Math.toIntExact(footer.getBlocks().stream()
                        .mapToLong(BlockMetaData::getRowCount)
                        .sum()));
        rows(columns, all, visitor);
    }

    /** The same for the rows at some positions. */
    public void rows(MessageType columns, BitSet positions, ObjIntConsumer<Group> visitor) {
        int start = 0;
        for (BlockMetaData block : footer.getBlocks()) {
            int end = Math.toIntExact(start + block.getRowCount());
            int last = positions.previousSetBit(end - 1);
            if (last >= start) {
                RecordReader<Group> records = new ColumnIOFactory()
                        .getColumnIO(columns)
                        .getRecordReader(new RowGroup(source, block), new GroupRecordConverter(columns));
                for (int position = start; position <= last; position++) {
                    Group row = records.read();
                    if (positions.get(position)) {
                        visitor.accept(row, position);
                    }
                }
            }
            start = end;
        }
    }

    /**
     * Passes the stored values of each row to a visitor, in an array that is used again. That is much faster than {@link #rows}.
     *
     * @param columns primitive members of {@link #type}
     */
    public void values(List<Type> columns, ObjIntConsumer<@Nullable Object[]> visitor) {
        @Nullable Object[] values = new Object[columns.size()];
        int position = 0;
        for (BlockMetaData block : footer.getBlocks()) {
            if (block.getRowCount() == 0) {
                continue;
            }
            ColumnReader[] readers = columns.stream()
                    .map(column -> type().getColumnDescription(new String[] {column.getName()}))
                    .map(column -> new ColumnReaderImpl(
                            column,
                            new RowGroup(source, block).getPageReader(column),
                            new PrimitiveConverter() {},
                            null))
                    .toArray(ColumnReader[]::new);
            for (int end = Math.toIntExact(position + block.getRowCount()); position < end; position++) {
                for (int i = 0; i < readers.length; i++) {
                    values[i] = value(readers[i]);
                    readers[i].consume();
                }
                visitor.accept(values, position);
            }
        }
    }

    private static @Nullable Object value(ColumnReader reader) {
        ColumnDescriptor column = reader.getDescriptor();
        if (reader.getCurrentDefinitionLevel() < column.getMaxDefinitionLevel()) {
            return null;
        }
        return switch (column.getPrimitiveType().getPrimitiveTypeName()) {
            case INT32 -> reader.getInteger();
            case INT64 -> reader.getLong();
            case BOOLEAN -> reader.getBoolean();
            case FLOAT -> reader.getFloat();
            case DOUBLE -> reader.getDouble();
            case BINARY, FIXED_LEN_BYTE_ARRAY, INT96 -> reader.getBinary();
        };
    }

    private record RowGroup(Source source, BlockMetaData block) implements PageReadStore {
        @Override
        public PageReader getPageReader(ColumnDescriptor column) {
            ColumnPath path = ColumnPath.get(column.getPath());
            return block.getColumns().stream()
                    .filter(chunk -> chunk.getPath().equals(path))
                    .findFirst()
                    .map(chunk -> new ChunkPages(source, chunk))
                    .orElseThrow(() -> new IllegalArgumentException("the file has no column " + path));
        }

        @Override
        public long getRowCount() {
            return block.getRowCount();
        }
    }
}
