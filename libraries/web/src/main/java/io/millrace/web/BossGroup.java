package io.millrace.web;

import com.linecorp.armeria.common.Flags;
import com.linecorp.armeria.common.util.TransportType;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Accepts connections. It has nothing to wait for when it stops, where Netty's default is two seconds. */
final class BossGroup extends MultiThreadIoEventLoopGroup {

    private final ChannelHandler[] ports;

    /** @param ports handlers of the channels that accept, behind their own */
    BossGroup(String name, ChannelHandler... ports) {
        super(1, new DefaultThreadFactory(name, true), connections());
        this.ports = ports;
    }

    /** As those that serve what was accepted. */
    private static IoHandlerFactory connections() {
        return Flags.transportType() == TransportType.EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    }

    @Override
    public ChannelFuture register(Channel port) {
        port.pipeline().addLast(ports);
        return super.register(port);
    }

    @Override
    public Future<?> shutdownGracefully() {
        return shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
