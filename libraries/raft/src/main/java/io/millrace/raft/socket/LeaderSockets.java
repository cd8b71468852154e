package io.millrace.raft.socket;

import io.millrace.raft.RaftTls;
import io.millrace.raft.ratis.OwnWrites;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The follower's side of the sockets. Each looks like a gRPC call to its handler, so both transports pass the same checks. One thread
 * receives an entry, appends it, writes it, syncs it and responds.
 *
 * <p>A rejection only closes the socket. The leader then repeats the request over gRPC, which returns the reason.
 *
 * @param threads makes threads that nobody interrupts
 */
public record LeaderSockets(
        ServerCallHandler<AppendEntriesRequestProto, AppendEntriesReplyProto> handler,
        @Nullable RaftTls tls,
        int maxRequestBytes,
        ThreadFactory threads) {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderSockets.class);

    /** Returns when a socket that has sent its greeting has ended. */
    void serve(Socket tcp, ScheduledExecutorService timers) throws IOException {
        Runnable close = () -> FrameSocket.closeQuietly(tcp);
        Future<?> end = timers.schedule(close, FrameSocket.HANDSHAKE_MILLIS, TimeUnit.MILLISECONDS);
        try {
            FrameSocket socket = FrameSocket.accept(tcp, tls);
            end.cancel(false);
            if (tls != null) {
                // Certificates are checked only in a handshake.
                end = timers.schedule(close, tls.maxConnectionAge().toMillis(), TimeUnit.MILLISECONDS);
            }
            Thread reader = threads.newThread(() -> read(socket));
            reader.start();
            reader.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            end.cancel(false);
        }
    }

    private void read(FrameSocket socket) {
        Call call = new Call(socket);
        ServerCall.Listener<AppendEntriesRequestProto> listener = handler.startCall(call, new Metadata());
        try {
            // This fails if the handler has rejected the call.
            socket.returnGreeting();
            while (!call.isCancelled()) {
                AppendEntriesRequestProto request = socket.receive(AppendEntriesRequestProto.parser(), maxRequestBytes);
                if (socket.hasInput()) {
                    // The log's worker writes while this thread reads on, and the entries can share a sync.
                    listener.onMessage(request);
                } else {
                    OwnWrites.after(() -> listener.onMessage(request));
                }
            }
        } catch (ProtocolException | RuntimeException e) {
            LOG.warn("A leader's socket is being closed", e);
        } catch (IOException ended) {
            LOG.debug("A leader's socket has ended", ended);
        } finally {
            listener.onHalfClose();
        }
    }

    private static final class Call extends ServerCall<AppendEntriesRequestProto, AppendEntriesReplyProto> {
        private final FrameSocket socket;
        private volatile boolean closed;

        Call(FrameSocket socket) {
            this.socket = socket;
        }

        /** Responses are tiny, and a leader sends only a few requests ahead, so they always fit the socket's buffer. */
        @Override
        public void sendMessage(AppendEntriesReplyProto response) {
            try {
                socket.send(response);
            } catch (IOException ended) {
                close(Status.UNAVAILABLE.withCause(ended), new Metadata());
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            closed = true;
            socket.close();
        }

        @Override
        public boolean isCancelled() {
            return closed;
        }

        @Override
        public Attributes getAttributes() {
            Attributes.Builder attributes = Attributes.newBuilder();
            socket.session().ifPresent(session -> attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session));
            return attributes.build();
        }

        @Override
        public MethodDescriptor<AppendEntriesRequestProto, AppendEntriesReplyProto> getMethodDescriptor() {
            return RaftServerProtocolServiceGrpc.getAppendEntriesMethod();
        }

        /** The next message is read when the handler has returned. */
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}
    }
}
