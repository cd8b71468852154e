package io.millrace.delivery.parquet;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import io.millrace.proto.api.v1.OrcOptions;
import java.util.List;

/** The settings of ORC files, as {@link OrcOptions} describes them. They are stored in the plans of ranges, so members are only ever added. */
public record OrcLayout(
        int stripeBytes,
        int indexStride,
        List<String> bloomColumns,
        double falsePositives,
        double dictionaryThreshold,
        boolean hive11) {
    private static final int MAX_BLOOM_COLUMNS = 100;

    /**
     * Fills in the defaults. The limits bound the memory of Bloom filters, which are allocated for a whole stride.
     *
     * @throws io.millrace.common.error.MillraceException if a value is out of range
     */
    public static OrcLayout of(OrcOptions given) {
        within("bloom_filter_columns", given.getBloomFilterColumnsCount(), 0, MAX_BLOOM_COLUMNS);
        int maxStride = given.getBloomFilterColumnsCount() > 10 ? 100_000 : 1_000_000;
        return new OrcLayout(
                given.hasStripeSizeBytes()
                        ? within("stripe_size_bytes", given.getStripeSizeBytes(), 8 << 20, Integer.MAX_VALUE)
                        : 64 << 20,
                given.hasRowIndexStride()
                        ? within("row_index_stride", given.getRowIndexStride(), 1000, maxStride)
                        : 10_000,
                List.copyOf(given.getBloomFilterColumnsList()),
                given.hasBloomFilterFalsePositiveProbability()
                        ? within(
                                "bloom_filter_false_positive_probability",
                                given.getBloomFilterFalsePositiveProbability(),
                                0.0001,
                                0.99)
                        : 0.05,
                given.hasDictionaryKeyThreshold()
                        ? within("dictionary_key_threshold", given.getDictionaryKeyThreshold(), 0.0, 1.0)
                        : 0.8,
                given.getHive11());
    }

    private static <T extends Comparable<T>> T within(String name, T value, T least, T most) {
        if (value.compareTo(least) < 0 || value.compareTo(most) > 0) {
            throw invalid("orc." + name, value, "be from " + least + " to " + most);
        }
        return value;
    }

    /** @throws IllegalArgumentException unless each Bloom filter names a column or a member that has single values */
    public void check(Schema schema) {
        for (String path : bloomColumns) {
            ColumnType type = new ColumnType.Group(schema.columns());
            for (String name : path.split("\\.", -1)) {
                List<Column> members = type instanceof ColumnType.Group group ? group.members() : List.of();
                type = members.stream()
                        .filter(it -> it.name().equalsIgnoreCase(name) && !name.contains(","))
                        .findFirst()
                        .orElseThrow(() -> noColumn(path))
                        .type();
            }
            if (type instanceof ColumnType.Group
                    || type instanceof ColumnType.Sequence
                    || type instanceof ColumnType.Mapping) {
                throw noColumn(path);
            }
        }
    }

    private static IllegalArgumentException noColumn(String path) {
        return new IllegalArgumentException("the schema has no column '" + path
                + "' with single values for a Bloom filter; correct BloomFilterColumns");
    }
}
