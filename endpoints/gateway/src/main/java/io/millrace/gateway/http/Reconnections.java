package io.millrace.gateway.http;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes clients connect again without failing a call. A connection belongs to the generation of its first request, and ends with the
 * next response once that generation is over. Thread-safe.
 */
final class Reconnections {

    private static final AttributeKey<Integer> GENERATION = AttributeKey.valueOf(Reconnections.class, "generation");

    private final AtomicInteger generation = new AtomicInteger();

    void endGeneration() {
        generation.incrementAndGet();
    }

    HttpService watch(HttpService service) {
        return service.decorate((watched, context, request) -> {
            closeIfOld(context);
            // Unlike HTTP/1.1, HTTP/2 can announce the end after a response, which matters for subscriptions.
            if (context.sessionProtocol().isMultiplex()) {
                var unused = context.log().whenComplete().thenRun(() -> closeIfOld(context));
            }
            return watched.serve(context, request);
        });
    }

    private void closeIfOld(ServiceRequestContext context) {
        Channel channel = context.log().partial().channel();
        int current = generation.get();
        Integer first = channel == null ? null : channel.attr(GENERATION).setIfAbsent(current);
        if (first != null && first < current) {
            var unused = context.initiateConnectionShutdown();
        }
    }
}
