package io.millrace.server.grpc;

import java.time.Duration;

/** Sizes and times that both ends of our gRPC connections share. */
final class GrpcLimits {

    /** A batch of 10 MiB with its keys and envelopes. */
    static final int MESSAGE_BYTES = 16 << 20;
    /** Bytes under way per stream before the sender waits: a few entries of 1 MiB. */
    static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;
    /** Headers of a call. The token of somebody in 200 groups has 12 KiB. */
    static final int HEADER_BYTES = 32 << 10;
    /** An idle connection is probed after this long, so that a peer that vanished without a word is noticed. */
    static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

    static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(5);
    /** Clients may probe this often. */
    static final Duration MIN_KEEP_ALIVE_OF_CLIENTS = Duration.ofSeconds(5);

    static final int CALLS_PER_CONNECTION = 4096;
    /** Of those that are no streams. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(10);

    private GrpcLimits() {}

    /** Returns whether a method, given by its full name, is public. The calls between servers have limits of their own. */
    static boolean isForClients(String method) {
        return method.startsWith("millrace.api.");
    }

    /** How long calls may go on when their connection takes no new ones; then streams are broken, and begin again on another. */
    static Duration graceAfter(Duration maxConnectionAge) {
        Duration part = maxConnectionAge.dividedBy(4);
        return part.compareTo(LONGEST_CALL) > 0 ? part : LONGEST_CALL;
    }
}
