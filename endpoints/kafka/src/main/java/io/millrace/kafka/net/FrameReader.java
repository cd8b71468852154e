package io.millrace.kafka.net;

import io.millrace.kafka.net.RequestMemory.Account;
import io.millrace.kafka.protocol.BadRequestException;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the bytes of a connection into frames. Memory is charged before it is allocated, but the announced size alone
 * costs nothing: the buffer of an incomplete frame grows with the bytes that arrive. A frame reserves its whole size
 * when it is complete, or when there is no memory left for growing, so frames never wait for each other in a cycle. Used
 * only on the connection's thread.
 */
final class FrameReader {

    /** A connection without other requests in progress never waits for this much, so that heartbeats get through. */
    private static final int SMALL_BYTES = 4096;

    /** The size of a growing buffer relative to the bytes that have arrived. A larger factor saves copying. */
    private static final int GROWTH = 4;

    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final Deque<ByteBuf> received = new ArrayDeque<>();
    private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
    private final Runnable wake;

    private long receivedBytes;
    private @Nullable Account account;
    private ByteBuffer body = EMPTY;

    /** The part of the body that is charged to the budget for incomplete frames. */
    private int grownBytes;

    private @Nullable Claim ofShare;
    private @Nullable Claim ofPort;

    /** A complete frame, whose receiver must release it. */
    record Frame(ByteBuffer bytes, Claim ofShare, Claim ofPort) {

        /** Charges further memory that is released with the frame. */
        void charge(long more) {
            ofShare.add(more);
            ofPort.add(more);
        }

        void release() {
            ofShare.release();
            ofPort.release();
        }
    }

    /** Decides whether a frame is read. */
    interface Admission {
        /** Returns the budgets to charge for a frame of this size. */
        Account admit(int size) throws BadRequestException;
    }

    /** @param wake runs on any thread when a wait for memory ends */
    FrameReader(Runnable wake) {
        this.wake = wake;
    }

    void add(ByteBuf bytes) {
        receivedBytes += bytes.readableBytes();
        received.add(bytes);
    }

    /** Returns how many bytes have arrived that are in no frame yet. */
    long backlogBytes() {
        return receivedBytes;
    }

    boolean isWaitingForMemory() {
        return ofShare != null && (ofPort == null || !ofPort.isGranted());
    }

    /** Returns whether the whole size of an incomplete frame is reserved. */
    boolean holdsReservation() {
        return ofPort != null && ofPort.isGranted();
    }

    /** Returns whether a part of a frame has arrived. */
    boolean isInFrame() {
        return length.position() > 0;
    }

    /**
     * Returns the next frame, or null if more bytes or memory are needed.
     *
     * @param idle whether the connection has no request in progress
     */
    @Nullable Frame next(Admission admission, boolean idle) throws BadRequestException {
        if (!fill(length)) {
            return null;
        }
        int size = length.getInt(0);
        if (account == null) {
            account = admission.admit(size);
        }
        if (ofShare == null) {
            if (body.position() + receivedBytes < size && grow(account, size)) {
                var unused = fill(body);
                return null;
            }
            if (idle && size <= SMALL_BYTES) {
                ofShare = Claim.take(account.share(), size);
                ofPort = Claim.take(account.port().all, size);
            } else {
                ofShare = Claim.reserve(account.share(), size, wake);
            }
        }
        if (ofPort == null && ofShare.isGranted()) {
            ofPort = Claim.reserve(account.port().all, size, wake);
        }
        if (ofPort == null || !ofPort.isGranted()) {
            return null;
        }
        resize(size);
        releaseGrown();
        if (!fill(body)) {
            return null;
        }
        Frame frame = new Frame(body.flip(), ofShare, ofPort);
        reset();
        return frame;
    }

    /** Makes room for the bytes that have arrived, unless the budget for incomplete frames is used up. */
    private boolean grow(Account charged, int size) {
        long arrived = body.position() + receivedBytes;
        if (arrived <= body.capacity()) {
            return true;
        }
        int capacity = (int) Math.min(size, GROWTH * arrived);
        if (!charged.port().incomplete.tryReserve(capacity - grownBytes, 0)) {
            return false;
        }
        grownBytes = capacity;
        resize(capacity);
        return true;
    }

    private void resize(int capacity) {
        if (body.capacity() < capacity) {
            body = ByteBuffer.allocate(capacity).put(body.array(), 0, body.position());
        }
    }

    private void releaseGrown() {
        if (account != null && grownBytes > 0) {
            account.port().incomplete.release(grownBytes);
            grownBytes = 0;
        }
    }

    /** Releases all memory. */
    void close() {
        received.forEach(ByteBuf::release);
        received.clear();
        receivedBytes = 0;
        releaseGrown();
        if (ofShare != null) {
            ofShare.release();
        }
        if (ofPort != null) {
            ofPort.release();
        }
        reset();
    }

    private void reset() {
        body = EMPTY;
        account = null;
        ofShare = null;
        ofPort = null;
        length.clear();
    }

    private boolean fill(ByteBuffer target) {
        while (target.hasRemaining() && !received.isEmpty()) {
            ByteBuf source = received.element();
            int count = Math.min(target.remaining(), source.readableBytes());
            source.readBytes(target.array(), target.position(), count);
            target.position(target.position() + count);
            receivedBytes -= count;
            if (!source.isReadable()) {
                received.remove().release();
            }
        }
        return !target.hasRemaining();
    }
}
