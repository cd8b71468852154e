package io.millrace.flink.table;

import io.grpc.Context;
import io.millrace.client.KeyFormat;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.RecordMetadata;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.json.JsonTimes;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.api.config.TableConfigOptions;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.catalog.WatermarkSpec;
import org.apache.flink.table.connector.format.DecodingFormat;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.DeserializationFormatFactory;
import org.apache.flink.table.factories.DynamicTableSinkFactory;
import org.apache.flink.table.factories.DynamicTableSourceFactory;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.factories.SerializationFormatFactory;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.LogicalTypeRoot;
import org.apache.flink.table.types.logical.RowType;
import org.jspecify.annotations.Nullable;

/** Creates the tables whose connector is {@code millrace}. */
public final class MillraceTableFactory implements DynamicTableSourceFactory, DynamicTableSinkFactory {

    private static final Set<ConfigOption<?>> SUBJECT =
            Set.of(MillraceOptions.SUBJECT, MillraceOptions.SCHEMA_ID, MillraceOptions.MESSAGE);

    @Override
    public String factoryIdentifier() {
        return MillraceOptions.IDENTIFIER;
    }

    @Override
    public Set<ConfigOption<?>> requiredOptions() {
        return Set.of(MillraceOptions.ENDPOINT, MillraceOptions.STREAM);
    }

    @Override
    public Set<ConfigOption<?>> optionalOptions() {
        Set<ConfigOption<?>> options = new HashSet<>(MillraceOptions.CONNECTION);
        options.addAll(MillraceOptions.SCAN);
        options.addAll(MillraceOptions.SINK);
        options.add(FactoryUtil.FORMAT);
        options.add(MillraceOptions.TIME_UNITS);
        options.add(MillraceOptions.KEY_FORMAT);
        options.add(MillraceOptions.ENVELOPE);
        options.addAll(SUBJECT);
        options.addAll(MillraceOptions.REGISTRY);
        options.removeAll(requiredOptions());
        return options;
    }

    /** A compiled plan takes these from the catalog when it is restored. */
    @Override
    public Set<ConfigOption<?>> forwardOptions() {
        Set<ConfigOption<?>> options = new HashSet<>(MillraceOptions.CONNECTION);
        options.addAll(MillraceOptions.REGISTRY);
        return options;
    }

    @Override
    public DynamicTableSource createDynamicTableSource(Context context) {
        FactoryUtil.TableFactoryHelper helper = FactoryUtil.createTableFactoryHelper(this, context);
        Payload payload = payload(helper.getOptions(), context);
        if (payload.format() == Format.FLINK && !payload.times().units().isEmpty()) {
            throw new ValidationException(
                    "Flink's format '" + helper.getOptions().get(FactoryUtil.FORMAT)
                            + "' cannot apply the time units of "
                            + payload.times().units().keySet()
                            + "; define the table without them");
        }
        DecodingFormat<DeserializationSchema<RowData>> format =
                !payload.format().hasFactory()
                        ? null
                        : helper.discoverDecodingFormat(DeserializationFormatFactory.class, FactoryUtil.FORMAT);
        helper.validate();
        ReadableConfig job = context.getConfiguration();
        Map<String, String> options = select(helper.getOptions(), MillraceOptions.SCAN, job);
        options.putIfAbsent(MillraceOptions.BOUNDED.key(), String.valueOf(isBatch(job)));
        options.put(
                MillraceOptions.CHILD_START.key(),
                (isBatch(job)
                                ? MillraceOptions.ChildStart.IMMEDIATELY
                                : hasCheckpoints(job)
                                        ? MillraceOptions.ChildStart.CHECKPOINT
                                        : MillraceOptions.ChildStart.PARENTS)
                        .name());
        return new StreamTableSource(new StreamTableSource.Setup(
                options,
                context.getPhysicalRowDataType(),
                payload,
                format,
                isTimedByArrival(context.getCatalogTable().getResolvedSchema()),
                context.getCatalogTable().getResolvedSchema().getWatermarkSpecs().stream()
                        .map(WatermarkSpec::getRowtimeAttribute)
                        .findFirst()
                        .orElse(""),
                subject(helper.getOptions(), payload)));
    }

    @Override
    public DynamicTableSink createDynamicTableSink(Context context) {
        FactoryUtil.TableFactoryHelper helper = FactoryUtil.createTableFactoryHelper(this, context);
        Payload payload = payload(helper.getOptions(), context);
        EncodingFormat<SerializationSchema<RowData>> format = !payload.format().hasFactory()
                ? null
                : helper.discoverEncodingFormat(SerializationFormatFactory.class, FactoryUtil.FORMAT);
        helper.validate();
        ReadableConfig job = context.getConfiguration();
        Map<String, String> options = select(helper.getOptions(), MillraceOptions.SINK, job);
        if (Configuration.fromMap(options).get(MillraceOptions.GUARANTEE) == MillraceOptions.Guarantee.EXACTLY_ONCE
                && !isBatch(job)
                && !hasCheckpoints(job)) {
            throw new ValidationException(
                    "an exactly-once sink stores records when a checkpoint completes; set 'execution.checkpointing.interval', or set 'sink.delivery-guarantee' to 'at-least-once'");
        }
        if (payload.format() == Format.UPSERT && payload.primaryKey().isEmpty()) {
            throw new ValidationException("writing the format '" + Format.UPSERT.key
                    + "' needs a key; define the table with CREATE TABLE and PRIMARY KEY (column) NOT ENFORCED");
        }
        return new StreamTableSink(
                options, context.getPhysicalRowDataType(), payload, format, subject(helper.getOptions(), payload));
    }

    private static @Nullable Subject subject(ReadableConfig options, Payload payload) {
        if (options.getOptional(MillraceOptions.SUBJECT).isEmpty()) {
            if (SUBJECT.stream().anyMatch(option -> options.getOptional(option).isPresent())) {
                throw new ValidationException(
                        "'subject.schema-id' and 'subject.message' also need the option 'subject'");
            }
            return null;
        }
        if (payload.format() == Format.FLINK) {
            throw new ValidationException("Flink's format '" + options.get(FactoryUtil.FORMAT)
                    + "' cannot be used with the subject " + options.get(MillraceOptions.SUBJECT)
                    + "; remove one of the two options");
        }
        return new Subject(Configuration.fromMap(options.toMap()));
    }

    private static Payload payload(ReadableConfig options, Context context) {
        Format format = options.getOptional(FactoryUtil.FORMAT).map(Format::of).orElse(Format.JSON);
        RowType columns = (RowType) context.getPhysicalRowDataType().getLogicalType();
        List<LogicalType> types = columns.getChildren();
        if (format == Format.TEXT && (types.size() != 1 || !types.get(0).is(LogicalTypeRoot.VARCHAR))) {
            throw new ValidationException(
                    "the format 'text' needs exactly one column of type STRING, but the table has " + types
                            + "; set 'format' to '" + Format.JSON.key + "'");
        }
        Map<String, EpochUnit> units = new HashMap<>();
        options.get(MillraceOptions.TIME_UNITS)
                .forEach((column, unit) -> units.put(
                        column,
                        EpochUnit.named(unit)
                                .orElseThrow(() -> new ValidationException("'time-units' gives column '" + column
                                        + "' the unit '" + unit + "'; use one of " + List.of(EpochUnit.values())))));
        String zone = context.getConfiguration().get(TableConfigOptions.LOCAL_TIME_ZONE);
        return new Payload(
                format,
                columns,
                IntStream.of(context.getPrimaryKeyIndexes()).boxed().toList(),
                new JsonTimes(
                        zone.equals(TableConfigOptions.LOCAL_TIME_ZONE.defaultValue())
                                ? ZoneId.systemDefault()
                                : ZoneId.of(zone),
                        units),
                keyFormat(options, format),
                envelope(options, format));
    }

    private static RecordEnvelope envelope(ReadableConfig options, Format format) {
        RecordEnvelope envelope = options.get(MillraceOptions.ENVELOPE);
        boolean isPossible = format == Format.JSON
                || format == Format.UPSERT
                || (format == Format.DEBEZIUM && envelope == RecordEnvelope.DEBEZIUM);
        if (envelope != RecordEnvelope.AUTO && !isPossible) {
            throw new ValidationException(
                    "'scan.envelope' = '" + envelope.name().toLowerCase(Locale.ROOT)
                            + "' applies only to the formats 'millrace-json' and 'upsert-json'; remove it");
        }
        return envelope;
    }

    private static KeyFormat keyFormat(ReadableConfig options, Format format) {
        KeyFormat keys = options.get(MillraceOptions.KEY_FORMAT);
        if (keys != KeyFormat.AUTO && !format.isKeyed()) {
            throw new ValidationException(
                    "'scan.key-format' applies only to the formats 'upsert-json' and 'debezium-json'; remove it");
        }
        if (keys == KeyFormat.SCHEMA
                && options.getOptional(MillraceOptions.SUBJECT).isEmpty()) {
            throw new ValidationException("'scan.key-format' = 'schema' also needs the option 'subject'");
        }
        return keys;
    }

    /** Takes each option from the table or else, with the prefix "millrace.", from the session. */
    private static Map<String, String> select(
            ReadableConfig table, Set<ConfigOption<?>> wanted, ReadableConfig session) {
        Map<String, String> given = table.toMap();
        Map<String, String> options = new HashMap<>();
        for (ConfigOption<?> option : wanted) {
            session.getOptional(ConfigOptions.key("millrace." + option.key())
                            .stringType()
                            .noDefaultValue())
                    .ifPresent(value -> options.put(option.key(), value));
        }
        Stream.concat(MillraceOptions.CONNECTION.stream(), wanted.stream())
                .map(ConfigOption::key)
                .filter(given::containsKey)
                .forEach(key -> options.put(key, given.get(key)));
        return options;
    }

    private static boolean isBatch(ReadableConfig job) {
        return job.get(ExecutionOptions.RUNTIME_MODE) == RuntimeExecutionMode.BATCH;
    }

    private static boolean hasCheckpoints(ReadableConfig job) {
        boolean isEnabled = job.getOptional(CheckpointingOptions.CHECKPOINTING_INTERVAL)
                .filter(interval -> !interval.isZero())
                .isPresent();
        if (isEnabled && job.get(CheckpointingOptions.ENABLE_UNALIGNED)) {
            throw new ValidationException(
                    "unaligned checkpoints would let the records of a child shard overtake those of its parent; set 'execution.checkpointing.unaligned.enabled' to 'false'");
        }
        return isEnabled;
    }

    private static boolean isTimedByArrival(ResolvedSchema schema) {
        return schema.getWatermarkSpecs().stream()
                .flatMap(watermark -> schema.getColumn(watermark.getRowtimeAttribute()).stream())
                .anyMatch(column -> column instanceof Column.MetadataColumn metadata
                        && metadata.getMetadataKey()
                                .orElse(metadata.getName())
                                .equals(RecordMetadata.ARRIVAL.toString()));
    }
}
