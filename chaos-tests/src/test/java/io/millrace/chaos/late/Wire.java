package io.millrace.chaos.late;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Set;

/**
 * What a {@link Relay} knows about the protocol of one connection to a server. The defaults suit any protocol, because they take
 * whatever bytes have arrived for a message. One thread handles the requests, and another the responses.
 */
interface Wire {

    /** Reads the next request or response, and throws if the connection has ended. */
    default byte[] read(DataInputStream in) throws IOException {
        byte[] buffer = new byte[16 * 1024];
        int length = in.read(buffer);
        if (length < 0) {
            throw new EOFException();
        }
        return Arrays.copyOf(buffer, length);
    }

    /** Returns what may happen to a request. Mere bytes mean nothing on another connection, so only their client can repeat them. */
    default Set<Mishap> mishaps(byte[] request) {
        return Set.of(Mishap.DELAYED, Mishap.UNANSWERED, Mishap.OVERTAKEN);
    }

    /** Notes that the server is about to get a request. */
    default void delivering(byte[] request) {}

    /** Notes a request like {@link #delivering(byte[])}, and runs an action if the server accepts all of it. */
    default void delivering(byte[] request, Runnable ifAccepted) {
        throw new UnsupportedOperationException("This wire cannot match responses with requests.");
    }

    /** Returns what the client gets for a response. */
    default byte[] answered(byte[] response) {
        return response;
    }
}
