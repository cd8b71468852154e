package io.millrace.server.grpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.millrace.common.concurrent.StallWatch;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the HTTP/2 stream of a call. gRPC shows progress only when a whole message has gone, so a slow network would look like a
 * frozen client. And it queues the end of a call behind the unread messages, whose memory would stay.
 */
final class Http2Streams extends ServerStreamTracer.Factory implements ProtocolNegotiator {

    /** A connection's thread opens a stream and then creates the tracers of its call, with nothing in between. */
    private static final ThreadLocal<@Nullable Stream> OPENED = new ThreadLocal<>();

    private static final Context.Key<Stream> CURRENT = Context.key("http2-stream");

    private final ProtocolNegotiator negotiator;

    private Http2Streams(ProtocolNegotiator negotiator) {
        this.negotiator = negotiator;
    }

    /** @param tls empty for plain text */
    static void install(NettyServerBuilder server, Optional<SslContext> tls) {
        Http2Streams streams = new Http2Streams(tls.map(InternalProtocolNegotiators::serverTls)
                .orElseGet(InternalProtocolNegotiators::serverPlaintext));
        server.protocolNegotiator(streams).addStreamTracerFactory(streams);
    }

    /** Returns the stream of the call that is being intercepted. */
    static Stream current() {
        return Objects.requireNonNull(CURRENT.get(), "the server has no Http2Streams");
    }

    /** Returns the stream of the call whose tracers this thread is creating. */
    static Stream ofNewCall() {
        return Objects.requireNonNull(OPENED.get(), "the server has no Http2Streams");
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return ofNewCall();
    }

    @Override
    public AsciiString scheme() {
        return negotiator.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
        Http2Connection connection = handler.connection();
        Http2Connection.PropertyKey key = connection.newKey();
        connection.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamActive(Http2Stream opened) {
                Stream stream = new Stream(handler, opened);
                opened.setProperty(key, stream);
                OPENED.set(stream);
            }
        });
        handler.decoder()
                .frameListener(new Http2FrameListenerDecorator(handler.decoder().frameListener()) {
                    @Override
                    public void onWindowUpdateRead(ChannelHandlerContext context, int id, int increment)
                            throws Http2Exception {
                        Http2Stream updated = connection.stream(id);
                        if (updated != null && updated.getProperty(key) instanceof Stream stream) {
                            stream.credit += increment;
                        }
                        super.onWindowUpdateRead(context, id, increment);
                    }
                });
        return negotiator.newHandler(handler);
    }

    @Override
    public void close() {
        negotiator.close();
    }

    /** The stream of one call. Its methods may be called on any thread, and its state belongs to that of the connection. */
    static final class Stream extends ServerStreamTracer {

        private final GrpcHttp2ConnectionHandler handler;
        private final Http2RemoteFlowController flow;
        private final ChannelHandlerContext context;
        private final Http2Stream stream;

        /** What was left of the client's window at the last report, plus what it has granted since. */
        private long credit;

        private boolean isReporting;

        private Stream(GrpcHttp2ConnectionHandler handler, Http2Stream stream) {
            this.handler = handler;
            this.stream = stream;
            flow = handler.encoder().flowController();
            context = flow.channelHandlerContext();
            credit = flow.windowSize(stream);
        }

        @Override
        public Context filterContext(Context call) {
            return call.withValue(CURRENT, this);
        }

        /** Reports the number of bytes that were sent at intervals, while more are queued. */
        void reportProgress(LongConsumer sent, BooleanSupplier hasQueued) {
            context.executor().execute(() -> {
                if (!isReporting) {
                    isReporting = true;
                    report(sent, hasQueued);
                }
            });
        }

        private void report(LongConsumer sent, BooleanSupplier hasQueued) {
            isReporting = isOpen() && hasQueued.getAsBoolean();
            if (isReporting) {
                long window = flow.windowSize(stream);
                sent.accept(Math.max(0, credit - window));
                credit = window;
                var unused = context.executor()
                        .schedule(() -> report(sent, hasQueued), StallWatch.INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            }
        }

        /** Drops what is queued and cancels the call. Its client gets RESOURCE_EXHAUSTED. */
        void reset() {
            context.executor().execute(() -> {
                if (!isOpen()) {
                    return;
                }
                try {
                    // gRPC cancels the handler as if the client had reset the stream.
                    handler.decoder().frameListener().onRstStreamRead(context, stream.id(), Http2Error.CANCEL.code());
                } catch (Http2Exception e) {
                    handler.onError(context, false, e);
                }
                var unused = handler.resetStream(
                        context, stream.id(), Http2Error.ENHANCE_YOUR_CALM.code(), context.newPromise());
                // The reset itself may wait behind the unread bytes of a full socket.
                stream.close();
                context.flush();
            });
        }

        private boolean isOpen() {
            return stream.state() != Http2Stream.State.CLOSED;
        }
    }
}
