package io.millrace.kafka.api;

import io.millrace.proto.api.v1.RequestOrder;

/**
 * Numbers the requests of a connection that a coordinator must reject once a later one has overtaken them. These requests are served
 * one at a time. Used only on the thread of the connection.
 */
public final class RequestOrders {

    /** The coordinator's error for an overtaken request, upon which the connection must be closed. */
    public static final String STALE_CONNECTION = "STALE_CONNECTION";

    private long last;

    private RequestOrders() {}

    /** Gives a request the next place. */
    public static RequestOrder next(RequestContext context) {
        of(context).last++;
        return last(context);
    }

    /** Returns the place of the connection's last numbered request. */
    public static RequestOrder last(RequestContext context) {
        return RequestOrder.newBuilder()
                .setConnectionMicros(context.client().acceptedMicros())
                .setSequence(of(context).last)
                .setTimeEra(context.client().acceptedEra())
                .build();
    }

    private static RequestOrders of(RequestContext context) {
        return context.client().attachment(RequestOrders.class, RequestOrders::new);
    }
}
