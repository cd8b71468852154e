package io.millrace.sql;

import java.util.Map;
import java.util.Optional;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.io.network.netty.InboundChannelHandlerFactory;
import org.apache.flink.shaded.netty4.io.netty.channel.ChannelHandler;
import org.apache.flink.shaded.netty4.io.netty.channel.ChannelHandlerContext;
import org.apache.flink.shaded.netty4.io.netty.channel.SimpleChannelInboundHandler;

/**
 * Closes every connection to the REST port of the embedded Flink, which cannot run without that port. It has no authentication, so any
 * user of the machine could run code there as this one. Flink finds this class as a service.
 */
public final class ClosedRestPort implements InboundChannelHandlerFactory {

    static final ConfigOption<Boolean> ENABLED =
            ConfigOptions.key("rest.closed").booleanType().defaultValue(false);

    @Override
    public int priority() {
        return Integer.MAX_VALUE;
    }

    @Override
    public Optional<ChannelHandler> createHandler(Configuration configuration, Map<String, String> responseHeaders) {
        return configuration.get(ENABLED) ? Optional.of(new Closing()) : Optional.empty();
    }

    private static final class Closing extends SimpleChannelInboundHandler<Object> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Object message) {
            var unused = context.close();
        }
    }
}
