package io.millrace.web;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Closes a server's idle connections before its ports, where this is put in front of the ports' own handlers. Armeria (1.40) waits a
 * second for connections that are open when the ports have closed, also for those without a request. Thread-safe.
 */
@Sharable
public final class Connections extends ChannelOutboundHandlerAdapter {

    private final ChannelGroup open = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    private final AtomicInteger requests = new AtomicInteger();

    /** Lets it know the connections of a server that is built. */
    public void watch(ServerBuilder builder) {
        builder.bossGroupFactory(name -> new BossGroup(name, this))
                .childChannelPipelineCustomizer(pipeline -> open.add(pipeline.channel()));
    }

    /** Lets it know the requests of a service. A decorator of the whole server would be routed to at each request. */
    public HttpService watch(HttpService service) {
        return service.decorate((watched, context, request) -> {
            count(context);
            return watched.serve(context, request);
        });
    }

    private void count(ServiceRequestContext context) {
        requests.incrementAndGet();
        var unused = context.log().whenComplete().thenRun(requests::decrementAndGet);
    }

    /** A port closes, once requests have ended or their time is over; connections with requests are Armeria's to end. */
    @Override
    public void close(ChannelHandlerContext port, ChannelPromise promise) {
        if (requests.get() == 0) {
            var unused = open.close().addListener(closed -> closePort(port, promise));
        } else {
            closePort(port, promise);
        }
    }

    private static void closePort(ChannelHandlerContext port, ChannelPromise promise) {
        var unused = port.close(promise);
    }
}
