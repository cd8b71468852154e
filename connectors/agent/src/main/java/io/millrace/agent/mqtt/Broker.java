package io.millrace.agent.mqtt;

import java.nio.ByteBuffer;
import java.util.Optional;

/** The broker of one flow. */
public interface Broker {

    /**
     * Starts to connect, resume the flow's session and subscribe. The listener receives the outcome.
     *
     * @param obsoleteFilter a subscription to remove from the session once the current one exists
     */
    Connection connect(Optional<String> obsoleteFilter, Listener listener);

    /** One connection. It never reconnects. */
    interface Connection {

        /** Sends the acknowledgments that have been given, and disconnects. Waits for a few seconds at most. */
        void close();
    }

    /** Receives the events of one connection, in order. */
    interface Listener {

        /** @param hasSession whether the broker still had the flow's session */
        void connected(boolean hasSession);

        void subscribed();

        /**
         * Receives a message, possibly before {@link #subscribed}. While this blocks, nothing is read from the broker.
         *
         * @param acknowledge lets the broker forget the message; it has no effect once the connection has ended
         */
        void received(String topic, ByteBuffer payload, Runnable acknowledge);

        /** No further message can be received on this connection, although acknowledgments are still sent. */
        void stalled(String reason);

        /** The connection has failed or ended. This is the last event. */
        void ended(String reason);
    }
}
