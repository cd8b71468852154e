package io.millrace.flink.table;

import io.millrace.common.schema.RecordMetadata;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.source.MillraceSource;
import io.millrace.flink.source.RecordDecoder;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.DataStreamSource;
import org.apache.flink.streaming.api.datastream.SingleOutputStreamOperator;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.ProviderContext;
import org.apache.flink.table.connector.format.DecodingFormat;
import org.apache.flink.table.connector.source.DataStreamScanProvider;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.connector.source.ScanTableSource;
import org.apache.flink.table.connector.source.abilities.SupportsReadingMetadata;
import org.apache.flink.table.connector.source.abilities.SupportsSourceWatermark;
import org.apache.flink.table.connector.source.abilities.SupportsWatermarkPushDown;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.table.types.logical.VarCharType;
import org.jspecify.annotations.Nullable;

/** A stream as the source of a query. */
final class StreamTableSource
        implements ScanTableSource, SupportsReadingMetadata, SupportsSourceWatermark, SupportsWatermarkPushDown {
    private final Setup setup;
    private List<RecordMetadata> metadata = List.of();
    private DataType produced;
    private @Nullable WatermarkStrategy<RowData> strategy;

    /**
     * What the table's definition determines.
     *
     * @param format one of Flink's formats, or null for a built-in one
     * @param isTimedByArrival whether the watermark's column is the arrival time
     * @param timeColumn the name of the watermark's column, or empty if there is none
     * @param subject null if the records have no schema
     */
    record Setup(
            Map<String, String> options,
            DataType columns,
            Payload payload,
            @Nullable DecodingFormat<DeserializationSchema<RowData>> format,
            boolean isTimedByArrival,
            String timeColumn,
            @Nullable Subject subject) {}

    StreamTableSource(Setup setup) {
        this.setup = setup;
        produced = setup.columns;
    }

    @Override
    public ChangelogMode getChangelogMode() {
        if (setup.payload.format().isKeyed()) {
            return ChangelogMode.all();
        }
        return setup.format == null ? ChangelogMode.insertOnly() : setup.format.getChangelogMode();
    }

    @Override
    public Map<String, DataType> listReadableMetadata() {
        Map<String, DataType> types = new LinkedHashMap<>();
        Stream.of(RecordMetadata.values()).forEach(column -> types.put(column.toString(), Metadata.type(column)));
        return types;
    }

    @Override
    public void applyReadableMetadata(List<String> keys, DataType producedType) {
        metadata = keys.stream()
                .map(key -> RecordMetadata.named(key).orElseThrow())
                .toList();
        produced = producedType;
    }

    @Override
    public void applySourceWatermark() {
        if (!setup.isTimedByArrival) {
            throw new ValidationException(
                    "SOURCE_WATERMARK() applies only to the metadata column 'arrival'; for another column, write a watermark such as t - INTERVAL '5' SECOND");
        }
    }

    @Override
    public void applyWatermark(WatermarkStrategy<RowData> watermarks) {
        strategy = watermarks;
    }

    @Override
    public ScanRuntimeProvider getScanRuntimeProvider(ScanContext context) {
        Map<String, String> options = new HashMap<>(setup.options);
        options.put(MillraceOptions.ARRIVAL_WATERMARKS.key(), String.valueOf(strategy == null));
        RowType columns = (RowType) produced.getLogicalType();
        TypeInformation<RowData> type = context.createTypeInformation(produced);
        MillraceSource<RowData> source = new MillraceSource<>(options, timed(withSubject(decoder(context, type))));
        WatermarkStrategy<RowData> watermarks =
                strategy == null ? WatermarkStrategy.noWatermarks() : TimedRows.lenient(strategy);
        return new DataStreamScanProvider() {
            @Override
            public DataStream<RowData> produceDataStream(
                    ProviderContext provider, StreamExecutionEnvironment environment) {
                DataStreamSource<RowData> rows = environment.fromSource(source, watermarks, source.stream());
                provider.generateUid(MillraceOptions.IDENTIFIER).ifPresent(rows::uid);
                return setup.payload.format().isKeyed() ? latest(rows, columns, type, provider) : rows;
            }

            @Override
            public boolean isBounded() {
                return source.getBoundedness() == Boundedness.BOUNDED;
            }
        };
    }

    private RecordDecoder<RowData> decoder(ScanContext context, TypeInformation<RowData> type) {
        if (!setup.payload.format().isKeyed()) {
            return new RowDecoder(
                    setup.payload,
                    setup.format == null ? null : setup.format.createRuntimeDecoder(context, setup.columns),
                    Configuration.fromMap(setup.options).get(MillraceOptions.LOSSY_TEXT),
                    metadata,
                    type);
        }
        // A delete has only its key, so every other field can be null.
        RowType withKey = RowType.of(Stream.concat(
                        produced.getLogicalType().getChildren().stream().map(field -> field.copy(true)),
                        Stream.of(VarCharType.STRING_TYPE))
                .toArray(LogicalType[]::new));
        return new ChangeDecoder(setup.payload, metadata, context.createTypeInformation(withKey));
    }

    private RecordDecoder<RowData> withSubject(RecordDecoder<RowData> format) {
        return setup.subject == null ? format : new SubjectDecoder(setup.subject, format, setup.payload);
    }

    private RecordDecoder<RowData> timed(RecordDecoder<RowData> decoder) {
        int column = setup.payload.columns().getFieldIndex(setup.timeColumn);
        return strategy == null || column < 0 ? decoder : TimedRows.requiring(decoder, column, setup.timeColumn);
    }

    private DataStream<RowData> latest(
            DataStream<RowData> changes, RowType columns, TypeInformation<RowData> type, ProviderContext provider) {
        int key = columns.getFieldCount();
        List<String> primaryKey = setup.payload.keyType().getFieldNames();
        SingleOutputStreamOperator<RowData> rows = changes.keyBy(
                        change -> change.getString(key).toString(), Types.STRING)
                .process(new LatestRows(columns, type), type)
                .name("LatestRows")
                .setDescription("LatestRows(key=" + primaryKey + ")");
        provider.generateUid("latest-rows").ifPresent(rows::uid);
        return rows;
    }

    @Override
    public DynamicTableSource copy() {
        StreamTableSource copy = new StreamTableSource(setup);
        copy.metadata = metadata;
        copy.produced = produced;
        copy.strategy = strategy;
        return copy;
    }

    @Override
    public String asSummaryString() {
        return "Millrace";
    }
}
