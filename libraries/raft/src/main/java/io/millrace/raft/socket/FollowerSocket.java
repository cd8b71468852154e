package io.millrace.raft.socket;

import io.millrace.common.net.Endpoint;
import io.millrace.raft.RaftTls;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * A leader's side of one socket, from the attempt to connect until its end. One thread connects and then handles the responses. A
 * sender does not wait for the follower: it writes a request itself only if the kernel has room, and otherwise leaves it to a second thread.
 *
 * <p>Thread-safe, but only one thread may send at a time.
 */
public final class FollowerSocket {

    /** A message takes more of the kernel's buffer than its own size. */
    private static final int OVERHEAD_BYTES = 2 << 10;

    /** The requests without a response can exceed this by one. */
    private static final int BACKLOG_BYTES = 8 << 20;

    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private final Socket tcp = new Socket(Proxy.NO_PROXY);
    private final ExecutorService writer;
    private final AtomicInteger queued = new AtomicInteger();

    /** The sizes of the requests without a response. The follower responds in order. */
    private final Queue<Integer> unanswered = new ConcurrentLinkedQueue<>();

    private final AtomicInteger silentRounds = new AtomicInteger();
    private volatile @Nullable FrameSocket connected;
    private volatile boolean hasResponded;

    public FollowerSocket(ThreadFactory threads) {
        writer = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                threads,
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Connects, and passes on the responses until the socket ends. It is closed when this throws. */
    public void run(Endpoint follower, @Nullable RaftTls tls, Consumer<AppendEntriesReplyProto> responses)
            throws IOException {
        try (FrameSocket socket = FrameSocket.connect(tcp, follower, tls)) {
            connected = socket;
            while (true) {
                AppendEntriesReplyProto response = socket.receive(AppendEntriesReplyProto.parser(), MAX_RESPONSE_BYTES);
                unanswered.poll();
                hasResponded = true;
                silentRounds.set(0);
                responses.accept(response);
            }
        } finally {
            close();
        }
    }

    public boolean wasConnected() {
        return connected != null;
    }

    /** Returns whether an ended socket has failed to connect, or lost all its requests. */
    public boolean neverWorked() {
        return connected == null || (!hasResponded && !unanswered.isEmpty());
    }

    /** Returns false if the socket is not open. Otherwise the request is lost only if {@link #run} ends afterward. */
    public boolean send(AppendEntriesRequestProto request) {
        FrameSocket socket = connected;
        if (socket == null) {
            return false;
        }
        unanswered.add(request.getSerializedSize() + OVERHEAD_BYTES);
        if (queued.get() == 0 && hasRoom(socket)) {
            write(socket, request);
        } else {
            queued.incrementAndGet();
            writer.execute(() -> {
                write(socket, request);
                queued.decrementAndGet();
            });
        }
        return !tcp.isClosed();
    }

    private long unansweredBytes() {
        long bytes = 0;
        for (int size : unanswered) {
            bytes += size;
        }
        return bytes;
    }

    /** A kernel that is short of memory may take less. If the follower is frozen too, the write waits until the socket is closed for its silence. */
    private boolean hasRoom(FrameSocket socket) {
        try {
            return unansweredBytes() <= socket.sendBufferBytes();
        } catch (IOException closed) {
            return false;
        }
    }

    /** After any failure, the follower may have a part of the request, so nothing can follow it. */
    private void write(FrameSocket socket, AppendEntriesRequestProto request) {
        boolean sent = false;
        try {
            socket.send(request);
            sent = true;
        } catch (IOException ended) {
            // The thread in run() reports it.
        } finally {
            if (!sent) {
                close();
            }
        }
    }

    /** Returns whether the sender should wait for a response before it sends more. */
    public boolean isBacklogged() {
        return unansweredBytes() >= BACKLOG_BYTES && !tcp.isClosed();
    }

    /** Ends a round of about a second, and returns for how many rounds a response has been due. */
    public int round() {
        return unanswered.isEmpty() ? 0 : silentRounds.incrementAndGet();
    }

    /** Makes {@link #run} end. This does not block. */
    public void close() {
        FrameSocket.closeQuietly(tcp);
        writer.shutdownNow();
    }
}
