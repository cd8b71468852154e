package io.millrace.delivery.destination.iceberg;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.parquet.TableRows;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.exceptions.ValidationException;
import org.apache.iceberg.types.Types.NestedField;

/** Reads the partitioning of a new table, which is written as in Spark's {@code PARTITIONED BY}. Pure. */
final class PartitionTerms {

    private static final int MAX_TERMS = 8;
    private static final String NONE = "none";
    private static final String DEFAULT = "day(" + TableRows.METADATA.name() + ".arrival)";
    private static final String COLUMN = "([^(),\\s][^(),]{0,254})";
    private static final Pattern TERM = Pattern.compile(
            "(?:(year|month|day|hour)s?\\s*\\(|(bucket|truncate)\\s*\\(\\s*([1-9]\\d{0,8})\\s*,)\\s*" + COLUMN + "\\)|"
                    + COLUMN,
            Pattern.CASE_INSENSITIVE);

    private PartitionTerms() {}

    /** Rejects malformed terms. */
    static void check(List<String> terms) {
        for (String term : terms) {
            if (terms.size() > MAX_TERMS || !TERM.matcher(term).matches() || (term.equals(NONE) && terms.size() > 1)) {
                throw invalid(
                        "http.iceberg.partition_by",
                        String.join(", ", terms),
                        "be none, or at most " + MAX_TERMS + " of COLUMN, year(COLUMN), month(COLUMN), day(COLUMN),"
                                + " hour(COLUMN), bucket(N, COLUMN) and truncate(N, COLUMN)");
            }
        }
    }

    /** Returns the partitioning for terms that have passed {@link #check}. */
    static PartitionSpec spec(List<String> terms, Schema schema, CatalogKind catalog) {
        if (terms.equals(List.of(NONE)) || (terms.isEmpty() && catalog.isAmazon())) {
            return PartitionSpec.unpartitioned();
        }
        PartitionSpec.Builder spec = PartitionSpec.builderFor(schema);
        try {
            (terms.isEmpty() ? List.of(DEFAULT) : terms).forEach(term -> add(term, schema, catalog, spec));
            return spec.build();
        } catch (IllegalArgumentException | ValidationException e) {
            throw new TableException(
                    "the table cannot be partitioned by " + String.join(", ", terms) + ": " + e.getMessage(), e);
        }
    }

    private static void add(String term, Schema schema, CatalogKind catalog, PartitionSpec.Builder spec) {
        Matcher parts = TERM.matcher(term);
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + term + "' is malformed");
        }
        String given =
                Objects.requireNonNullElse(parts.group(4), parts.group(5)).strip();
        NestedField field = FieldNames.find(schema, given);
        if (field == null) {
            throw new IllegalArgumentException("the schema has no column '" + given + "'");
        }
        String column = schema.findColumnName(field.fieldId());
        if (catalog.isAmazon() && schema.asStruct().field(field.fieldId()) == null) {
            throw new IllegalArgumentException("'" + given + "' is a nested field, by which Glue and Athena cannot"
                    + " partition; choose a top-level column, or none");
        }
        // Manifests are Avro files, and readers differ in how they escape other characters in the names of fields.
        String name = column.replaceAll("\\W", "_").replaceFirst("^(?=\\d)", "_");
        String transform = Stream.of(parts.group(1), parts.group(2))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse("");
        switch (transform.toLowerCase(Locale.ROOT)) {
            case "year" -> spec.year(column, name + "_year");
            case "month" -> spec.month(column, name + "_month");
            case "day" -> spec.day(column, name + "_day");
            case "hour" -> spec.hour(column, name + "_hour");
            case "bucket" -> spec.bucket(column, Integer.parseInt(parts.group(3)), name + "_bucket");
            case "truncate" -> spec.truncate(column, Integer.parseInt(parts.group(3)), name + "_trunc");
            default -> spec.identity(column, name);
        }
    }
}
