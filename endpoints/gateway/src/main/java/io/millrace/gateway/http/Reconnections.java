package io.millrace.gateway.http;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes clients connect again, and lets their calls finish. A connection belongs to the generation of its first request. Once that is
 * over, HTTP/2 announces the end of the connection immediately, and HTTP/1.1 with the response to the next request. Thread-safe.
 */
final class Reconnections {

    private static final AttributeKey<Integer> GENERATION = AttributeKey.valueOf(Reconnections.class, "generation");

    private final AtomicInteger generation = new AtomicInteger();
    private final ChannelGroup multiplexed = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

    void endGeneration() {
        generation.incrementAndGet();
        for (Channel channel : List.copyOf(multiplexed)) {
            multiplexed.remove(channel);
            // Armeria sends GOAWAY, and keeps the connection until its calls have ended.
            var unused = channel.close();
        }
    }

    HttpService watch(HttpService service) {
        return service.decorate((watched, context, request) -> {
            noteRequest(context);
            return watched.serve(context, request);
        });
    }

    private void noteRequest(ServiceRequestContext context) {
        Channel channel = context.log().partial().channel();
        if (channel == null) {
            return;
        }
        int current = generation.get();
        Integer first = channel.attr(GENERATION).setIfAbsent(current);
        if (first == null && context.sessionProtocol().isMultiplex()) {
            multiplexed.add(channel);
        } else if (first != null && first < current) {
            var unused = context.initiateConnectionShutdown();
        }
    }
}
