package io.millrace.delivery.parquet;

import com.google.common.collect.Iterators;
import com.google.common.io.ByteStreams;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.stream.LongStream;
import org.apache.parquet.bytes.BytesInput;
import org.apache.parquet.column.page.DataPage;
import org.apache.parquet.column.page.DataPageV1;
import org.apache.parquet.column.page.DataPageV2;
import org.apache.parquet.column.page.DictionaryPage;
import org.apache.parquet.column.page.PageReader;
import org.apache.parquet.compression.CompressionCodecFactory.BytesInputDecompressor;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.DictionaryPageHeader;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.Util;
import org.apache.parquet.format.converter.ParquetMetadataConverter;
import org.apache.parquet.hadoop.metadata.ColumnChunkMetaData;
import org.jspecify.annotations.Nullable;

/** The pages of one column in one row group, which are fetched and decompressed as they are needed. Not thread-safe. */
final class ChunkPages implements PageReader {

    private static final int WINDOW_BYTES = 4 << 20;
    private static final int MAX_PAGE_BYTES = 256 << 20;
    private static final ParquetMetadataConverter METADATA = new ParquetMetadataConverter();

    private final ColumnChunkMetaData chunk;
    private final BytesInputDecompressor codec;
    private final InputStream in;
    private @Nullable DictionaryPage dictionary;
    private @Nullable DataPage first;
    private long valuesRead;

    ChunkPages(ParquetColumns.Source source, ColumnChunkMetaData chunk) {
        this.chunk = chunk;
        codec = new PageCodecs().getDecompressor(chunk.getCodec());
        long end = chunk.getStartingPos() + chunk.getTotalSize();
        in = new SequenceInputStream(Iterators.asEnumeration(Iterators.transform(
                LongStream.iterate(chunk.getStartingPos(), offset -> offset < end, offset -> offset + WINDOW_BYTES)
                        .iterator(),
                offset -> new ByteArrayInputStream(source.read(offset, (int) Math.min(WINDOW_BYTES, end - offset))))));
        first = next(); // The dictionary precedes it.
    }

    @Override
    public @Nullable DictionaryPage readDictionaryPage() {
        return dictionary;
    }

    @Override
    public long getTotalValueCount() {
        return chunk.getValueCount();
    }

    @Override
    public @Nullable DataPage readPage() {
        DataPage page = first == null ? next() : first;
        first = null;
        return page;
    }

    private @Nullable DataPage next() {
        try {
            while (valuesRead < chunk.getValueCount()) {
                DataPage page = read(Util.readPageHeader(in));
                if (page != null) {
                    valuesRead += page.getValueCount();
                    return page;
                }
            }
            return null;
        } catch (IOException e) {
            throw new IllegalArgumentException("column " + chunk.getPath() + " of the file is corrupt", e);
        }
    }

    /** Returns null if the page has no rows. */
    private @Nullable DataPage read(PageHeader header) throws IOException {
        int stored = header.getCompressed_page_size();
        int size = header.getUncompressed_page_size();
        if (Math.max(stored, size) > MAX_PAGE_BYTES) {
            throw new IOException("a page has " + Math.max(stored, size) + " bytes");
        }
        switch (header.getType()) {
            case DICTIONARY_PAGE -> {
                DictionaryPageHeader words = header.getDictionary_page_header();
                dictionary = new DictionaryPage(
                        codec.decompress(bytes(stored), size),
                        size,
                        words.getNum_values(),
                        METADATA.getEncoding(words.getEncoding()));
            }
            case DATA_PAGE -> {
                DataPageHeader data = header.getData_page_header();
                return new DataPageV1(
                        codec.decompress(bytes(stored), size),
                        data.getNum_values(),
                        size,
                        null,
                        METADATA.getEncoding(data.getRepetition_level_encoding()),
                        METADATA.getEncoding(data.getDefinition_level_encoding()),
                        METADATA.getEncoding(data.getEncoding()));
            }
            case DATA_PAGE_V2 -> {
                return version2(header.getData_page_header_v2(), stored, size);
            }
            case INDEX_PAGE -> in.skipNBytes(stored);
        }
        return null;
    }

    /** Its levels are never compressed. */
    private DataPage version2(DataPageHeaderV2 data, int stored, int size) throws IOException {
        BytesInput repetitions = bytes(data.getRepetition_levels_byte_length());
        BytesInput definitions = bytes(data.getDefinition_levels_byte_length());
        int levels = (int) (repetitions.size() + definitions.size());
        BytesInput values = bytes(stored - levels);
        return DataPageV2.uncompressed(
                data.getNum_rows(),
                data.getNum_nulls(),
                data.getNum_values(),
                repetitions,
                definitions,
                METADATA.getEncoding(data.getEncoding()),
                data.isIs_compressed() && stored > levels ? codec.decompress(values, size - levels) : values,
                null);
    }

    private BytesInput bytes(int count) throws IOException {
        byte[] bytes = new byte[count];
        ByteStreams.readFully(in, bytes);
        return BytesInput.from(bytes);
    }
}
