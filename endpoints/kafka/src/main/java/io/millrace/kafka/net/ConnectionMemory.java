package io.millrace.kafka.net;

import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.protocol.BadRequestException;
import io.millrace.kafka.protocol.Request;
import io.millrace.kafka.sasl.Authentication;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Charges the requests and responses of one connection to the port's budgets, and shows their progress to the {@link StallWatch}. Used
 * only on the channel's thread.
 */
final class ConnectionMemory {

    /** Enough for a large token. */
    static final int MAX_UNAUTHENTICATED_BYTES = 64 * 1024;

    private static final int STEP_BYTES = 128 * 1024;
    private static final int MAX_HANDSHAKE_BYTES = 4096;
    private static final int MIN_UNCOPIED_BYTES = 4096;
    private static final int SMALL_OBJECT_BYTES = 16 * 1024;

    /** The first two bytes of a TLS handshake. */
    private static final int TLS_RECORD = 0x1603;

    private final Shared shared;
    private final Channel channel;
    private final String address;
    private final Authentication authentication;
    private final FrameReader frames;
    private final Watched connection;
    private final Direction receiving;
    private final Direction sending;

    /** The watch reads it on its own thread. */
    private volatile RequestMemory.@Nullable Account account;

    private @Nullable String owner;
    private int unsent;

    /** The connection, as the stall watch sees it. */
    interface Watched {
        boolean isClosing();

        /** Returns whether the server is deliberately not reading the socket. */
        boolean isPaused();

        void close(CloseReason reason, String detail);
    }

    ConnectionMemory(
            Shared shared,
            Channel channel,
            String address,
            Authentication authentication,
            FrameReader frames,
            Watched connection) {
        this.shared = shared;
        this.channel = channel;
        this.address = address;
        this.authentication = authentication;
        this.frames = frames;
        this.connection = connection;
        receiving = new Direction(
                this::requestsWait, "it does not complete its request, and other requests are waiting for its memory");
        sending = new Direction(
                () -> requestsWait() || shared.responses.hasWaiters(),
                "it does not read its responses, and other requests are waiting for their memory");
    }

    /** Returns the budgets to charge for a frame of the announced size. */
    RequestMemory.Account admit(int size) throws BadRequestException {
        if (size >>> 16 == TLS_RECORD) {
            throw new BadRequestException("the client uses TLS, but this port does not");
        }
        if (size < 0 || size > shared.settings.maxRequestBytes()) {
            throw new BadRequestException("it announced a request of " + Integer.toUnsignedString(size)
                    + " bytes, and kafka.max-request-size is " + shared.settings.maxRequestBytes());
        }
        // A larger frame is not a part of SASL, so the client must be acceptable without it.
        int limit = authentication.isInExchange() ? MAX_UNAUTHENTICATED_BYTES : MAX_HANDSHAKE_BYTES;
        if (!authentication.isComplete() && size > limit) {
            var unused = authentication.caller();
        }
        receiving.transfer.watch(false);
        if (!authentication.isComplete()) {
            return chargeTo(shared.unauthenticated.account(address));
        }
        if (owner == null) {
            String principal = authentication.caller().getPrincipal();
            owner = principal.equals(Callers.ANONYMOUS.getPrincipal()) ? address : principal;
        }
        return chargeTo(shared.requests.account(owner));
    }

    private RequestMemory.Account chargeTo(RequestMemory.Account next) {
        account = next;
        return next;
    }

    /** Charges the objects of a parsed request to its frame. */
    static void chargeObjects(Request request, FrameReader.Frame frame) throws BadRequestException {
        long objects = request.objectBytes();
        // The objects exist already, so waiting for their memory would not help.
        ByteBudget budget = frame.ofPort().budget();
        if (objects > SMALL_OBJECT_BYTES && budget.used() + objects > 2 * budget.capacity()) {
            throw new BadRequestException(
                    "there is no memory for a request with " + request.fields() + " fields now; raise kafka.memory");
        }
        frame.charge(objects);
    }

    void received(int bytes) {
        receiving.transfer.moved(bytes);
    }

    /** Returns whether responses are waiting for the client to read them. */
    boolean hasUnsent() {
        return unsent > 0;
    }

    /**
     * Writes a response, which is charged until the socket has taken it.
     *
     * @param fetched whether the size was limited by the budget for responses
     * @param written runs when the memory has been released
     */
    void write(List<ByteBuffer> parts, boolean fetched, Runnable written) {
        int size = parts.stream().mapToInt(ByteBuffer::remaining).sum();
        List<ByteBuf> steps = new ArrayList<>();
        try {
            addSteps(parts, steps);
        } catch (RuntimeException | OutOfMemoryError e) {
            // A lack of direct memory does not end the process.
            steps.forEach(ByteBuf::release);
            throw e;
        }
        shared.metrics.sentBytes.inc(size);
        // A client without credentials gets only small responses, and must not make the others wait.
        Claim ofPort = Claim.take(authentication.isComplete() ? shared.responses : shared.unauthenticated.all, size);
        // Other responses can be as large as their requests, so unread ones hold back the owner's next requests.
        Claim ofShare = Claim.take(Objects.requireNonNull(account).share(), fetched ? 0 : size);
        unsent++;
        watch();
        for (ByteBuf step : steps.subList(0, steps.size() - 1)) {
            int count = step.readableBytes();
            var unused = channel.write(step).addListener(sent -> sending.transfer.moved(count));
        }
        ByteBuf bytes = steps.get(steps.size() - 1);
        int rest = bytes.readableBytes();
        var unused = channel.write(bytes).addListener(last -> {
            ofPort.release();
            ofShare.release();
            unsent--;
            sending.transfer.moved(rest);
            watch();
            written.run();
        });
    }

    /** The socket takes direct memory as it is. A small part is cheaper to copy than to track. */
    private void addSteps(List<ByteBuffer> parts, List<ByteBuf> steps) {
        int copiedUpTo = 0;
        for (int i = 0; i < parts.size(); i++) {
            ByteBuffer part = parts.get(i);
            if (part.isDirect() && part.remaining() >= MIN_UNCOPIED_BYTES) {
                copyInSteps(parts.subList(copiedUpTo, i), steps);
                copiedUpTo = i + 1;
                for (int at = part.position(); at < part.limit(); at += STEP_BYTES) {
                    steps.add(Unpooled.wrappedBuffer(part.slice(at, Math.min(STEP_BYTES, part.limit() - at))));
                }
            }
        }
        copyInSteps(parts.subList(copiedUpTo, parts.size()), steps);
    }

    /** Netty reuses buffers of this size, whereas it would allocate and clear new memory for a whole response. */
    private void copyInSteps(List<ByteBuffer> parts, List<ByteBuf> steps) {
        ByteBuf step = Unpooled.EMPTY_BUFFER;
        int left = parts.stream().mapToInt(ByteBuffer::remaining).sum();
        for (ByteBuffer part : parts) {
            while (part.hasRemaining()) {
                if (!step.isWritable()) {
                    int capacity = Math.min(left, STEP_BYTES);
                    step = channel.alloc().ioBuffer(capacity, capacity);
                    steps.add(step);
                }
                int count = Math.min(part.remaining(), step.writableBytes());
                step.nioBuffer(step.writerIndex(), count).put(part.slice(part.position(), count));
                step.writerIndex(step.writerIndex() + count);
                part.position(part.position() + count);
                left -= count;
            }
        }
    }

    /** Tells the watch which transfers wait for the client. A socket that the server does not read is not the client's fault. */
    void watch() {
        boolean isOpen = !connection.isClosing();
        sending.transfer.watch(isOpen && hasUnsent());
        receiving.transfer.watch(isOpen && frames.holdsReservation() && !connection.isPaused() && !hasUnsent());
    }

    private boolean requestsWait() {
        RequestMemory.Account current = account;
        return current != null && current.isContended();
    }

    private final class Direction implements StallWatch.Holder {

        final StallWatch.Transfer transfer = shared.stalls.transfer(this);
        private final BooleanSupplier othersWait;
        private final String complaint;

        Direction(BooleanSupplier othersWait, String complaint) {
            this.othersWait = othersWait;
            this.complaint = complaint;
        }

        @Override
        public boolean isInTheWay() {
            return othersWait.getAsBoolean();
        }

        /** The connections that were closed before this one may have freed enough. */
        @Override
        public void end() {
            channel.eventLoop().execute(() -> {
                if (transfer.isDue()) {
                    connection.close(CloseReason.STALLED, complaint);
                    watch();
                }
            });
        }
    }
}
