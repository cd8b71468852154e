package io.millrace.chaos.late;

/** What a {@link Relay} can do to a request. Requests keep their order within a connection, as they do in TCP. */
enum Mishap {
    /** The request waits, and so do those behind it. */
    DELAYED(120, 120),
    /** The client loses its connection, and the server gets the request at once. */
    UNANSWERED(15, 0),
    /** The client loses its connection, and the server gets the request later, usually after the client's retry. */
    OVERTAKEN(20, 2000),
    /** Some time after the server has accepted the request, it gets a copy on another connection. */
    REPEATED(40, 2000);

    /** How many of a thousand requests it affects. */
    final int perMille;

    final int maxDelayMillis;

    Mishap(int perMille, int maxDelayMillis) {
        this.perMille = perMille;
        this.maxDelayMillis = maxDelayMillis;
    }
}
