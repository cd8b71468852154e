package io.millrace.client.tracing;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects the client to a tracing library. Implementations must be thread-safe, and should not throw, because an exception
 * fails the record. The default methods trace nothing.
 *
 * @see io.millrace.client.opentelemetry.OpenTelemetryTracing
 */
public interface ClientTracing {

    /** Traces nothing. This is the default. */
    ClientTracing NONE = new ClientTracing() {};

    /** A call of a processor that is being traced. */
    @FunctionalInterface
    interface Processing {

        /**
         * Ends the call, on the thread that began it.
         *
         * @param failure what the processor has thrown, or {@code null} if it has returned
         */
        void end(@Nullable Throwable failure);
    }

    /**
     * Adds the trace context of the calling thread to a record that is being sent.
     *
     * @param headers the headers that the application gave the record
     * @return the headers to store
     */
    default List<Header> inject(List<Header> headers) {
        return headers;
    }

    /**
     * Begins a call of a {@link io.millrace.client.RecordProcessor}, on the thread that makes it.
     *
     * @param group the name of the consumer group
     * @param record the record
     * @return the call
     */
    default Processing beginRecord(String group, ConsumerRecord record) {
        return failure -> {};
    }

    /**
     * Begins a call of a {@link io.millrace.client.ShardProcessor}, on the thread that makes it.
     *
     * @param group the name of the consumer group
     * @param records at least one record, all of one shard
     * @return the call
     */
    default Processing beginBatch(String group, List<ConsumerRecord> records) {
        return failure -> {};
    }
}
