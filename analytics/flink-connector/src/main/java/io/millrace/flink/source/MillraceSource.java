package io.millrace.flink.source;

import io.millrace.client.StartPosition;
import io.millrace.common.schema.Moments;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.java.typeutils.ResultTypeQueryable;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/**
 * Reads a stream, keeping the order of each key across splits and merges.
 *
 * <pre>{@code
 * var source = MillraceSource.of(Map.of("endpoint", "localhost:7400", "stream", "orders"), new SimpleStringSchema());
 * env.fromSource(source, WatermarkStrategy.noWatermarks(), "orders");
 * }</pre>
 *
 * <p>With the option {@code scan.arrival-watermarks}, the source emits watermarks of the arrival time, also for quiet
 * shards, and the strategy must be {@code noWatermarks()}. Otherwise the strategy runs for each shard.
 */
public final class MillraceSource<T> implements Source<T, ShardSplit, ShardLineage>, ResultTypeQueryable<T> {
    private static final long serialVersionUID = 1L;

    private final Configuration options;
    private final RecordDecoder<T> decoder;

    /**
     * Creates a source.
     *
     * @param options those of {@link MillraceOptions}; {@code endpoint} and {@code stream} are required
     * @throws IllegalArgumentException if an option is unknown or invalid
     */
    public MillraceSource(Map<String, String> options, RecordDecoder<T> decoder) {
        List<ConfigOption<?>> allowed = new ArrayList<>(MillraceOptions.SCAN);
        allowed.addAll(List.of(MillraceOptions.ARRIVAL_WATERMARKS, MillraceOptions.CHILD_START));
        this.options = MillraceOptions.checked(options, allowed);
        this.decoder = decoder;
        var unused = start(this.options);
    }

    /** Creates a source that decodes only the payloads. */
    public static <T> MillraceSource<T> of(Map<String, String> options, DeserializationSchema<T> schema) {
        return new MillraceSource<>(options, new PayloadDecoder<>(schema));
    }

    /** Returns whether the source emits the watermarks of the arrival time. */
    public boolean hasArrivalWatermarks() {
        return options.get(MillraceOptions.ARRIVAL_WATERMARKS);
    }

    /** Returns the name of the stream. */
    public String stream() {
        return options.get(MillraceOptions.STREAM);
    }

    /** Returns what the source does about a record that cannot be processed. */
    public MillraceOptions.Reaction onBadRecord() {
        return options.get(MillraceOptions.ON_BAD_RECORD);
    }

    static StartPosition start(ReadableConfig options) {
        return start(options.get(MillraceOptions.START));
    }

    static StartPosition start(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "earliest" -> StartPosition.trimHorizon();
            case "latest" -> StartPosition.latest();
            default ->
                StartPosition.at(Moments.parse(text)
                        .orElseThrow(() -> new IllegalArgumentException("'scan.start' is '" + text
                                + "'; use 'earliest', 'latest' or a time such as '2026-05-17T10:05:00Z'")));
        };
    }

    static RuntimeException recreated(String stream) {
        return Failures.permanent(
                "stream " + stream
                        + " was deleted and created again, so the job's positions do not apply to it. Start the job without its earlier state.");
    }

    @Override
    public Boundedness getBoundedness() {
        return options.get(MillraceOptions.BOUNDED) ? Boundedness.BOUNDED : Boundedness.CONTINUOUS_UNBOUNDED;
    }

    @Override
    public SourceReader<T, ShardSplit> createReader(SourceReaderContext context) throws Exception {
        RecordEmitter.open(decoder, context);
        try {
            return new ShardsReader<>(context, options, decoder, ConnectedStream.open(options));
        } catch (RuntimeException e) {
            // Flink closes only a reader that exists, and would leave one decoder open at each restart.
            try {
                decoder.close();
            } catch (RuntimeException also) {
                e.addSuppressed(also);
            }
            throw e;
        }
    }

    @Override
    public SplitEnumerator<ShardSplit, ShardLineage> createEnumerator(SplitEnumeratorContext<ShardSplit> context) {
        return restoreEnumerator(context, new ShardLineage());
    }

    @Override
    public SplitEnumerator<ShardSplit, ShardLineage> restoreEnumerator(
            SplitEnumeratorContext<ShardSplit> context, ShardLineage state) {
        return new ShardEnumerator(
                context, options, state, ConnectedStream.open(options), () -> JobCheckpoints.areTaken(context));
    }

    @Override
    public SimpleVersionedSerializer<ShardSplit> getSplitSerializer() {
        return new StateSerializer<>(ShardSplit::writeAlone, ShardSplit::readAlone);
    }

    @Override
    public SimpleVersionedSerializer<ShardLineage> getEnumeratorCheckpointSerializer() {
        return new StateSerializer<>(ShardLineage::write, ShardLineage::read);
    }

    @Override
    public TypeInformation<T> getProducedType() {
        return decoder.getProducedType();
    }
}
