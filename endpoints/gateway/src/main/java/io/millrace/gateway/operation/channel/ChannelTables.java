package io.millrace.gateway.operation.channel;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.registry.GlueNames;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts the table destinations of channels to and from delivery specifications. The table is in the servers' own catalog. */
final class ChannelTables {

    private static final String TABLES = "S3TablesConfigurationList";
    private static final String SCHEMA = "GSRSchemaARN";
    private static final String CODEC_PREFIX = "COMPRESSION_";
    private static final Pattern TABLE_BUCKET_ARN = Pattern.compile("arn:aws[^:]*:s3tables:[^:]*:[^:]*:bucket/[^/]+");
    private static final Pattern HOUR = Pattern.compile("hour\\((.+)\\)");

    private ChannelTables() {}

    /** Puts a channel's S3TablesDestinationConfiguration and RecordConfiguration into a specification. */
    static void apply(Input destination, Input records, DeliverySpec.Builder spec) {
        List<Input> tables = destination.structures(TABLES);
        if (tables.size() != 1) {
            throw Failures.invalid(TABLES + " has " + tables.size() + " tables; a channel must have exactly one.");
        }
        Input letters = destination.structure(ChannelInputs.DEAD_LETTERS);
        String prefix = letters.text("ErrorOutputPrefix");
        HttpDestination.Builder http = spec.setFormat(RecordFormat.FORMAT_JSON)
                .setSchemaName(schemaName(records))
                .getHttpBuilder()
                .setIceberg(table(tables.get(0)).setSchemaArn(records.text(SCHEMA)));
        http.getFailedBuilder()
                .setBucket(ChannelInputs.bucket(letters))
                .setExpectedBucketOwner(letters.text("ExpectedBucketOwner"))
                .getNamesBuilder()
                .setErrorOutputPrefix(prefix.isEmpty() || prefix.endsWith("/") ? prefix : prefix + "/");
        if (destination.has(ChannelInputs.FRESHNESS)) {
            http.setFreshnessSeconds(destination.number(ChannelInputs.FRESHNESS, 0));
        }
    }

    /** Returns an empty name if the table's own columns are to be used. */
    private static String schemaName(Input records) {
        String type = records.text("RecordFormatType");
        if (!type.equals("JSON")) {
            throw Failures.invalid("RecordFormatType " + type + " is not supported for a table: use JSON.");
        }
        if (!records.has(SCHEMA)) {
            return "";
        }
        return GlueNames.ofArn(records.text(SCHEMA))
                .orElseThrow(() -> Failures.invalid(SCHEMA + " " + records.text(SCHEMA) + " is not like"
                        + " arn:aws:glue:REGION:ACCOUNT:schema/REGISTRY/NAME, where NAME is a schema of this cluster."))
                .schema();
    }

    private static IcebergTable.Builder table(Input given) {
        String bucket = given.text("TableBucketARN");
        if (!TABLE_BUCKET_ARN.matcher(bucket).matches()) {
            throw Failures.invalid(
                    "TableBucketARN " + bucket + " is not like arn:aws:s3tables:REGION:ACCOUNT:bucket/NAME.");
        }
        List<String> hours = given.structure("PartitionSpec").structures("PartitionFields").stream()
                .map(field -> "hour(" + field.text("SourceName") + ")")
                .toList();
        return IcebergTable.newBuilder()
                .setName(given.text("Namespace") + "." + given.text("TableName"))
                .setCatalogArn(bucket)
                .setCompression(ObjectCompression.valueOf(CODEC_PREFIX + given.text("CompressionType")))
                .addAllPartitionBy(hours.isEmpty() ? List.of("none") : hours);
    }

    /** Returns the S3TablesDestinationDescription, as far as this API can describe the table. */
    static ObjectNode tree(DeliverySpec spec, RequestContext context) {
        ObjectDestination failed = spec.getHttp().getFailed();
        IcebergTable table = spec.getHttp().getIceberg();
        ObjectNode tree = NamedOperation.output()
                .put(ChannelInputs.FRESHNESS, spec.getHttp().getFreshnessSeconds());
        tree.putObject(ChannelInputs.DEAD_LETTERS)
                .put("BucketARN", "arn:aws:s3:::" + failed.getBucket())
                .put(
                        "ExpectedBucketOwner",
                        failed.getExpectedBucketOwner().isEmpty()
                                ? context.accountId()
                                : failed.getExpectedBucketOwner())
                .put(
                        "ErrorOutputPrefix",
                        failed.getNames().getErrorOutputPrefix().replaceFirst("/$", ""));
        int dot = table.getName().lastIndexOf('.');
        ObjectNode described = tree.putArray(TABLES)
                .addObject()
                .put("TableBucketARN", table.getCatalogArn())
                .put("Namespace", table.getName().substring(0, dot))
                .put("TableName", table.getName().substring(dot + 1))
                .put(
                        "CompressionType",
                        table.hasCompression() ? table.getCompression().name().replace(CODEC_PREFIX, "") : "SNAPPY");
        List<Matcher> hours = table.getPartitionByList().stream()
                .map(HOUR::matcher)
                .filter(Matcher::matches)
                .toList();
        if (!hours.isEmpty()) {
            ArrayNode fields = described.putObject("PartitionSpec").putArray("PartitionFields");
            hours.forEach(
                    hour -> fields.addObject().put("Transform", "TIME_HOUR").put("SourceName", hour.group(1)));
        }
        return tree;
    }
}
