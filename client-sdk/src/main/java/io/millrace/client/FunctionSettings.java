package io.millrace.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a function. Start with {@link #ofStream} or {@link #ofQueue}. The source, the consumer, the start and
 * deaggregation are fixed at creation.
 *
 * @param stream the stream whose records the handler receives, or empty for a queue
 * @param queue the queue whose messages the handler receives, or empty for a stream
 * @param url the URL of the handler, or empty; descriptions show {@code ***} for its path and query
 * @param handler instead of a URL, a name from the setting {@code delivery.functions} of the servers
 * @param authorization the value of the Authorization header, or empty; descriptions show {@code ***}
 * @param consumer a registered consumer as which the stream is read, or empty for polling
 * @param start where to start in the stream; the default is the time of creation
 * @param batchSize the most records in one call, up to 10,000; 0 means 100 for a stream and 10 for a queue
 * @param batchWindow how long a batch waits to become full, in whole seconds up to 5 minutes
 * @param parallelization the concurrent calls for one shard, up to 10; 0 means 1
 * @param maxConcurrency the concurrent calls for a queue in the whole cluster, up to 1,000; 0 means 8
 * @param maxRetries how often a failed batch of a stream is retried, up to 10,000; -1 means without limit
 * @param maxAge the age beyond which records are not delivered, from 1 minute to 7 days; zero means no limit
 * @param bisect whether a failed batch of a stream is split in two
 * @param partialResponses whether the handler names failed records in {@code batchItemFailures}
 * @param filters up to ten EventBridge patterns, of which a record must match one; empty delivers all records
 * @param tumblingWindow the length of the windows over which the handler carries a state, up to 15 minutes; zero means none
 * @param deaggregate whether aggregates of the Kinesis Producer Library are unpacked
 * @param timeout how long a call may take; zero means the maximum of 15 minutes
 * @param onFailure where the records of a stream go that are given up or too old
 * @param decoding how the records of a stream are converted to JSON for the filters; empty if they are not
 */
public record FunctionSettings(
        String stream,
        String queue,
        String url,
        String handler,
        String authorization,
        String consumer,
        Optional<StartPosition> start,
        int batchSize,
        Duration batchWindow,
        int parallelization,
        int maxConcurrency,
        int maxRetries,
        Duration maxAge,
        boolean bisect,
        boolean partialResponses,
        List<String> filters,
        Duration tumblingWindow,
        boolean deaggregate,
        Duration timeout,
        Optional<OnFailure> onFailure,
        Optional<RecordDecoding> decoding) {

    /**
     * A failure destination.
     *
     * @param kind what it is
     * @param name the name of the stream, queue or bucket
     */
    public record OnFailure(Kind kind, String name) {

        /** The kinds of failure destination. */
        public enum Kind {
            /** Another stream. */
            STREAM,
            /** A standalone queue. */
            QUEUE,
            /** A bucket from the setting {@code delivery.places} of the servers. */
            BUCKET
        }
    }

    /**
     * {@return a builder for a function that reads a stream}
     *
     * @param stream the name of the stream
     */
    public static Builder ofStream(String stream) {
        return new Builder(stream, "");
    }

    /**
     * {@return a builder for a function that reads a queue}
     *
     * @param queue the name of the queue
     */
    public static Builder ofQueue(String queue) {
        return new Builder("", queue);
    }

    /** {@return a builder that starts with these settings} */
    public Builder toBuilder() {
        Builder builder = new Builder(stream, queue);
        builder.url = url;
        builder.handler = handler;
        builder.authorization = authorization;
        builder.consumer = consumer;
        builder.start = start;
        builder.batchSize = batchSize;
        builder.batchWindow = batchWindow;
        builder.parallelization = parallelization;
        builder.maxConcurrency = maxConcurrency;
        builder.maxRetries = maxRetries;
        builder.maxAge = maxAge;
        builder.bisect = bisect;
        builder.partialResponses = partialResponses;
        builder.filters = filters;
        builder.tumblingWindow = tumblingWindow;
        builder.deaggregate = deaggregate;
        builder.timeout = timeout;
        builder.onFailure = onFailure;
        builder.decoding = decoding;
        return builder;
    }

    /** Returns only the source, because the URL and the authorization may be secret. */
    @Override
    public String toString() {
        return "FunctionSettings[" + stream + queue + "]";
    }

    /** Builds settings. This class is not thread-safe. */
    public static final class Builder {

        private final String stream;
        private final String queue;
        private String url = "";
        private String handler = "";
        private String authorization = "";
        private String consumer = "";
        private Optional<StartPosition> start = Optional.empty();
        private int batchSize;
        private Duration batchWindow = Duration.ZERO;
        private int parallelization;
        private int maxConcurrency;
        private int maxRetries = -1;
        private Duration maxAge = Duration.ZERO;
        private boolean bisect;
        private boolean partialResponses;
        private List<String> filters = List.of();
        private Duration tumblingWindow = Duration.ZERO;
        private boolean deaggregate;
        private Duration timeout = Duration.ZERO;
        private Optional<OnFailure> onFailure = Optional.empty();
        private Optional<RecordDecoding> decoding = Optional.empty();

        private Builder(String stream, String queue) {
            this.stream = stream;
            this.queue = queue;
        }

        /**
         * Sets the URL of the handler, in place of a named handler.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder url(String value) {
            url = value;
            handler = "";
            return this;
        }

        /**
         * Names a handler, in place of a URL.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder handler(String value) {
            handler = value;
            url = "";
            return this;
        }

        /**
         * Sets {@link FunctionSettings#authorization()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder authorization(String value) {
            authorization = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#consumer()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder consumer(String value) {
            consumer = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#start()}.
         *
         * @param value the new value, or null for none
         * @return this builder
         */
        public Builder start(@Nullable StartPosition value) {
            start = Optional.ofNullable(value);
            return this;
        }

        /**
         * Sets {@link FunctionSettings#batchSize()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder batchSize(int value) {
            batchSize = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#batchWindow()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder batchWindow(Duration value) {
            batchWindow = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#parallelization()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder parallelization(int value) {
            parallelization = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#maxConcurrency()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder maxConcurrency(int value) {
            maxConcurrency = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#maxRetries()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder maxRetries(int value) {
            maxRetries = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#maxAge()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder maxAge(Duration value) {
            maxAge = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#bisect()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder bisect(boolean value) {
            bisect = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#partialResponses()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder partialResponses(boolean value) {
            partialResponses = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#filters()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder filters(List<String> value) {
            filters = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#tumblingWindow()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder tumblingWindow(Duration value) {
            tumblingWindow = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#deaggregate()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder deaggregate(boolean value) {
            deaggregate = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#timeout()}.
         *
         * @param value the new value
         * @return this builder
         */
        public Builder timeout(Duration value) {
            timeout = value;
            return this;
        }

        /**
         * Sets {@link FunctionSettings#onFailure()}.
         *
         * @param value the new value, or null for none
         * @return this builder
         */
        public Builder onFailure(@Nullable OnFailure value) {
            onFailure = Optional.ofNullable(value);
            return this;
        }

        /**
         * Sets {@link FunctionSettings#decoding()}.
         *
         * @param value the new value, or null for none
         * @return this builder
         */
        public Builder decoding(@Nullable RecordDecoding value) {
            decoding = Optional.ofNullable(value);
            return this;
        }

        /** {@return the settings, which the servers validate} */
        public FunctionSettings build() {
            return new FunctionSettings(
                    stream,
                    queue,
                    url,
                    handler,
                    authorization,
                    consumer,
                    start,
                    batchSize,
                    batchWindow,
                    parallelization,
                    maxConcurrency,
                    maxRetries,
                    maxAge,
                    bisect,
                    partialResponses,
                    List.copyOf(filters),
                    tumblingWindow,
                    deaggregate,
                    timeout,
                    onFailure,
                    decoding);
        }
    }
}
