package io.millrace.kafka.api;

import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** An authenticated connection, as handlers see it. */
public interface Client {

    Caller caller();

    /** Returns the name and version of the client library, or an empty string. */
    String software();

    /** Returns the name of the listener that accepted the connection, which selects the advertised addresses. */
    String listener();

    /** Returns when the connection was accepted, in microseconds since the epoch. It is unique on this server. */
    long acceptedMicros();

    /** Returns the {@linkplain io.millrace.common.clock.ClusterTime#era era} in which the connection was accepted. */
    long acceptedEra();

    /** Returns the thread of the connection, on which its handlers are called. */
    Executor executor();

    /**
     * Returns this connection's instance of a type, and creates it first if there is none. An instance that is
     * {@link AutoCloseable} is closed with the connection. Call this only on the thread of the connection.
     */
    <T> T attachment(Class<T> type, Supplier<T> create);

    /**
     * Reads past the requests that wait for their turn until the pause is over, and then tells whether the connection is still open. Too
     * many such requests hide its end, which gives false. Call this only on the thread of the connection, which also completes the future.
     */
    CompletableFuture<Boolean> isKnownToWaitAfter(CompletableFuture<?> pause);

    /** Starts no further requests of this connection for the given time. Thread-safe. */
    void pause(Duration time);

    /** Closes the connection although nothing is wrong, so that the client opens another. Thread-safe. */
    void renew(String reason);

    /** Closes the connection and logs the reason. Thread-safe. */
    void close(String reason);
}
