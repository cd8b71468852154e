package io.millrace.raft.socket;

import java.io.IOException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening channel of a gRPC server that shares its port with {@link FrameSocket}s. The first byte of a connection decides who
 * gets it. The server's event loops must be those of NIO. Closing the channel closes the connections that gRPC does not own.
 */
public final class SharedPort extends NioServerSocketChannel {

    private static final Logger LOG = LoggerFactory.getLogger(SharedPort.class);

    private final LeaderSockets leaders;
    private final Set<Socket> owned = ConcurrentHashMap.newKeySet();

    public SharedPort(LeaderSockets leaders) {
        this.leaders = leaders;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws IOException {
        SocketChannel connection = javaChannel().accept();
        if (connection != null) {
            owned.add(connection.socket());
            // A connection that stays silent then holds no thread of the system.
            Thread.startVirtualThread(() -> sort(connection));
        }
        return 0;
    }

    private void sort(SocketChannel connection) {
        Socket tcp = connection.socket();
        try {
            tcp.setSoTimeout(FrameSocket.HANDSHAKE_MILLIS);
            int first = tcp.getInputStream().read();
            if (first == FrameSocket.GREETING) {
                leaders.serve(tcp, eventLoop());
            } else if (first >= 0) {
                eventLoop().execute(() -> passToGrpc(connection, first));
                return;
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("The connection from {} has ended", tcp.getRemoteSocketAddress(), e);
        }
        FrameSocket.closeQuietly(tcp);
        owned.remove(tcp);
    }

    private void passToGrpc(SocketChannel connection, int first) {
        // A closed port has closed the connection too.
        if (owned.remove(connection.socket()) && isOpen()) {
            NioSocketChannel child = new NioSocketChannel(this, connection);
            child.pipeline().addLast(new FirstByte(first));
            pipeline().fireChannelRead(child);
        }
    }

    @Override
    protected void doClose() throws Exception {
        super.doClose();
        owned.forEach(FrameSocket::closeQuietly);
    }

    /** Puts the byte that was read back in front of the others. */
    private static final class FirstByte extends ChannelInboundHandlerAdapter {
        private final int value;

        FirstByte(int value) {
            this.value = value;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            context.fireChannelRead(Unpooled.buffer(1).writeByte(value));
            context.fireChannelRead(bytes);
            context.pipeline().remove(this);
        }
    }
}
