package io.millrace.kafka.net;

import io.netty.channel.Channel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Looks for the end of a connection behind the requests that wait for their turn, as asynchronous commits do. Used only on the channel's
 * thread, for one request at a time.
 */
final class ReadAhead {
    /** Reading stops here, because no budget is charged for these bytes. It is room for hundreds of commits. */
    private static final int MAX_BYTES = 64 * 1024;

    private final Channel channel;
    private final FrameReader frames;
    private final ConnectionMemory.Watched connection;
    private boolean looking;
    private long reads;

    ReadAhead(Channel channel, FrameReader frames, ConnectionMemory.Watched connection) {
        this.channel = channel;
        this.frames = frames;
        this.connection = connection;
    }

    /** Tells after the pause whether all that the client has sent was read, and the connection is still open. */
    CompletableFuture<Boolean> findsNoEnd(CompletableFuture<?> pause) {
        looking = true;
        proceed();
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        var unused = pause.whenCompleteAsync((paused, failure) -> concludeWhenQuiet(result), channel.eventLoop());
        return result;
    }

    /** Must follow each read of the socket. */
    void proceed() {
        reads++;
        if (looking && canRead()) {
            channel.read();
        }
    }

    private boolean canRead() {
        return channel.isActive() && !connection.isClosing() && frames.backlogBytes() < MAX_BYTES;
    }

    /** A busy thread may not have read the socket during the pause. It does so before it runs a new timer. */
    private void concludeWhenQuiet(CompletableFuture<Boolean> result) {
        long before = reads;
        Runnable conclude = () -> {
            if (reads != before && canRead()) {
                concludeWhenQuiet(result);
            } else {
                looking = false;
                result.complete(canRead());
            }
        };
        var unused = channel.eventLoop().schedule(conclude, 1, TimeUnit.MILLISECONDS);
    }
}
