package io.millrace.flink.sink;

import io.millrace.client.MillraceClient;
import io.millrace.common.error.MillraceException;
import io.millrace.flink.Connections;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import java.io.IOException;
import java.util.Map;
import java.util.function.Function;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/**
 * Writes to a stream. By default each record is stored exactly once, when its checkpoint is complete, so a streaming
 * job must enable checkpoints.
 *
 * <pre>{@code
 * lines.sinkTo(MillraceSink.of(Map.of("endpoint", "localhost:7400", "stream", "copy"), line -> line.getBytes(UTF_8)));
 * }</pre>
 */
public class MillraceSink<T> implements Sink<T> {
    private static final long serialVersionUID = 1L;

    final Configuration options;
    final RecordEncoder<T> encoder;

    private MillraceSink(Configuration options, RecordEncoder<T> encoder) {
        this.options = options;
        this.encoder = encoder;
    }

    /**
     * Creates a sink.
     *
     * @param options those of {@link MillraceOptions}; {@code endpoint} and {@code stream} are required
     * @throws IllegalArgumentException if an option is unknown or invalid
     */
    public static <T> MillraceSink<T> of(Map<String, String> options, RecordEncoder<T> encoder) {
        Configuration checked = MillraceOptions.checked(options, MillraceOptions.SINK);
        if (checked.get(MillraceOptions.GUARANTEE) == MillraceOptions.Guarantee.EXACTLY_ONCE) {
            return new Committing<>(checked, encoder);
        }
        if (encoder.writesTombstones()) {
            throw new IllegalArgumentException(
                    "keyed rows cannot be written 'at-least-once'; set 'sink.delivery-guarantee' to 'exactly-once'");
        }
        return new MillraceSink<>(checked, encoder);
    }

    /** Returns the name of the stream. */
    public String stream() {
        return options.get(MillraceOptions.STREAM);
    }

    /** Returns whether each record replaces the earlier one with its key. */
    public boolean replacesRows() {
        return encoder.writesTombstones();
    }

    @Override
    public SinkWriter<T> createWriter(WriterInitContext context) throws IOException {
        try {
            encoder.open(context.asSerializationSchemaInitializationContext());
        } catch (Exception e) {
            throw new IOException("cannot open the encoder", e);
        }
        return connected(client -> this instanceof Committing
                ? new ExactlyOnceWriter<>(client, options, encoder, context)
                : new AtLeastOnceWriter<>(client, options, encoder, context));
    }

    /** Creates an object that owns a client. */
    final <R> R connected(Function<MillraceClient, R> create) {
        MillraceClient client = Connections.open(options);
        try {
            return create.apply(client);
        } catch (MillraceException e) {
            client.close();
            throw Failures.of(e);
        }
    }

    private static final class Committing<T> extends MillraceSink<T> implements SupportsCommitter<PendingBatch> {
        private static final long serialVersionUID = 1L;

        Committing(Configuration options, RecordEncoder<T> encoder) {
            super(options, encoder);
        }

        @Override
        public Committer<PendingBatch> createCommitter(CommitterInitContext context) {
            return connected(client -> new BatchCommitter(client, options, encoder.writesTombstones()));
        }

        @Override
        public SimpleVersionedSerializer<PendingBatch> getCommittableSerializer() {
            return new PendingBatch.Serializer();
        }
    }
}
