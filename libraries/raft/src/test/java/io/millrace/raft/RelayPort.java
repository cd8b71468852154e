package io.millrace.raft;

import io.millrace.common.env.DaemonThreads;
import io.millrace.raft.socket.LeaderSockets;
import io.millrace.raft.socket.SharedPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.BindableService;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls.BidiStreamingMethod;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;

/** A Raft port with both transports, behind which a test plays the member. */
public final class RelayPort implements AutoCloseable {
    public static final int MAX_BYTES = 4 << 20;

    private final EventLoopGroup loops = new NioEventLoopGroup(2, DaemonThreads.numbered("relay-loop-"));
    private final Server server;

    public RelayPort(
            int port,
            BindableService grpc,
            BidiStreamingMethod<AppendEntriesRequestProto, AppendEntriesReplyProto> sockets) {
        LeaderSockets leaders = new LeaderSockets(
                ServerCalls.asyncBidiStreamingCall(sockets), null, MAX_BYTES, DaemonThreads.numbered("relay-socket-"));
        try {
            server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                    .channelFactory(() -> new SharedPort(leaders))
                    .bossEventLoopGroup(loops)
                    .workerEventLoopGroup(loops)
                    .addService(grpc)
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static <T> StreamObserver<T> observer(Consumer<T> next, Consumer<Throwable> failed, Runnable completed) {
        return new StreamObserver<>() {
            @Override
            public void onNext(T value) {
                next.accept(value);
            }

            @Override
            public void onError(Throwable failure) {
                failed.accept(failure);
            }

            @Override
            public void onCompleted() {
                completed.run();
            }
        };
    }

    @Override
    public void close() {
        server.shutdownNow();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
