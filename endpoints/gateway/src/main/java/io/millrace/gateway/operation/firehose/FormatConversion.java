package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.delivery.Deliveries;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.JsonText;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.OrcOptions;
import io.millrace.proto.api.v1.RecordFormat;
import java.util.Optional;

/** DataFormatConversionConfiguration: JSON that becomes Parquet or ORC files, with a schema of ours in place of a table of Amazon Glue. */
final class FormatConversion {

    static final String MEMBER = "DataFormatConversionConfiguration";
    static final String NONE = "{\"Enabled\":false}";

    private static final String UNCOMPRESSED = "UNCOMPRESSED";
    private static final String PARQUET = "ParquetSerDe";
    private static final String ORC = "OrcSerDe";

    private FormatConversion() {}

    /**
     * Puts the members of an S3 destination into a specification, which has the others already.
     *
     * @throws AwsException InvalidArgumentException for what does not fit, or is not offered
     */
    static void apply(Input s3, DeliverySpec.Builder spec) {
        if (s3.has(MEMBER)) {
            spec.getDeliveryStreamBuilder()
                    .setFormatConversion(s3.tree().get(MEMBER).toString());
        }
        Input conversion =
                new Input((ObjectNode) JsonText.read(spec.getDeliveryStream().getFormatConversion(), NONE));
        spec.clearOrc();
        if (conversion.has("Enabled") && !conversion.flag("Enabled")) {
            if (Deliveries.isColumnar(spec.getFormat())) {
                spec.setFormat(RecordFormat.FORMAT_BYTES).clearSchemaName();
                if (!s3.has("CompressionFormat")) {
                    spec.getObjectBuilder().clearCompression();
                }
            }
            return;
        }
        if (s3.has("CompressionFormat") && !s3.text("CompressionFormat").equals(UNCOMPRESSED)) {
            throw Failures.invalid("CompressionFormat must be " + UNCOMPRESSED + " with " + MEMBER
                    + ": the files are compressed internally, as set by Compression of ParquetSerDe or OrcSerDe.");
        }
        checkDeserializer(conversion.structure("InputFormatConfiguration").structure("Deserializer"));
        Input serializer = conversion.structure("OutputFormatConfiguration").structure("Serializer");
        boolean isOrc = serializer.has(ORC);
        if (isOrc && serializer.has(PARQUET)) {
            throw Failures.invalid("Serializer has both " + PARQUET + " and " + ORC + "; specify only one.");
        }
        spec.setFormat(isOrc ? RecordFormat.FORMAT_ORC : RecordFormat.FORMAT_PARQUET)
                .setSchemaName(schema(conversion.structure("SchemaConfiguration")))
                .getObjectBuilder()
                .setCompression(compression(serializer.structure(isOrc ? ORC : PARQUET)));
        if (isOrc) {
            spec.setOrc(orc(serializer.structure(ORC)));
        }
    }

    private static String schema(Input schema) {
        if (!schema.has("DatabaseName") || !schema.has("TableName")) {
            throw Failures.invalid(
                    "SchemaConfiguration needs DatabaseName and TableName. They name the schema DATABASE.TABLE,"
                            + " which `millrace schema put DATABASE.TABLE FILE` stores.");
        }
        if (schema.has("VersionId") && !schema.text("VersionId").equals("LATEST")) {
            throw Failures.invalid("VersionId " + schema.text("VersionId")
                    + " is not supported: only the latest version of a schema is kept. Use LATEST.");
        }
        return schema.text("DatabaseName") + "." + schema.text("TableName");
    }

    private static void checkDeserializer(Input deserializer) {
        if (!deserializer
                .structure("OpenXJsonSerDe")
                .map("ColumnToJsonKeyMappings")
                .isEmpty()) {
            throw Failures.invalid(
                    "ColumnToJsonKeyMappings is not supported: name the schema's columns after the JSON keys.");
        }
        if (!deserializer.structure("HiveJsonSerDe").texts("TimestampFormats").isEmpty()) {
            throw Failures.invalid(
                    "TimestampFormats is not supported: times in ISO 8601 and numbers since 1970 are read"
                            + " without it.");
        }
    }

    private static ObjectCompression compression(Input serializer) {
        return switch (serializer.text("Compression")) {
            case UNCOMPRESSED, "NONE" -> ObjectCompression.COMPRESSION_NONE;
            case "GZIP", "ZLIB" -> ObjectCompression.COMPRESSION_GZIP;
            default -> ObjectCompression.COMPRESSION_SNAPPY;
        };
    }

    private static OrcOptions orc(Input given) {
        if (given.flag("EnablePadding")) {
            throw Failures.invalid(
                    "EnablePadding is not supported, because objects have no HDFS blocks; set it to false.");
        }
        OrcOptions.Builder orc = OrcOptions.newBuilder()
                .addAllBloomFilterColumns(given.texts("BloomFilterColumns"))
                .setHive11(given.text("FormatVersion").equals("V0_11"));
        number(given, "StripeSizeBytes").map(Number::intValue).ifPresent(orc::setStripeSizeBytes);
        number(given, "RowIndexStride").map(Number::intValue).ifPresent(orc::setRowIndexStride);
        number(given, "BloomFilterFalsePositiveProbability")
                .map(Number::doubleValue)
                .ifPresent(orc::setBloomFilterFalsePositiveProbability);
        number(given, "DictionaryKeyThreshold").map(Number::doubleValue).ifPresent(orc::setDictionaryKeyThreshold);
        return orc.build();
    }

    /** The service model has no type for fractions, and lets any value through. */
    private static Optional<Number> number(Input given, String name) {
        if (given.has(name) && !given.tree().path(name).isNumber()) {
            throw Failures.invalid(name + " must be a number.");
        }
        return Optional.ofNullable(given.tree().path(name).numberValue());
    }
}
