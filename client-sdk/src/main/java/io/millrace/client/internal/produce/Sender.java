package io.millrace.client.internal.produce;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;

/**
 * The calls of one producer to one server about one replica group. While all its calls are in flight, lanes wait and
 * gather; the next free call takes a block of each. Little that is ready waits when two are. A call holds one group's blocks only,
 * so that a slow group does not hold up another's answers. Guarded by the producer's lock.
 */
final class Sender {

    /**
     * Least bytes that are worth a third call in flight. A call costs client and server the same however little is in it, and the
     * server stores what comes in small pieces with the next log entry anyway: one call is in the entry on its way, one in the next.
     */
    static final int WORTH_ANOTHER_CALL = 64 << 10;

    private static final int SMALL_CALLS = 2;

    private final String endpoint;
    private final ProducerShape shape;
    private final Deque<Lane> ready = new ArrayDeque<>();
    private long readyBytes;
    private int inFlight;
    private boolean hurried;

    Sender(String endpoint, ProducerShape shape) {
        this.endpoint = endpoint;
        this.shape = shape;
    }

    String endpoint() {
        return endpoint;
    }

    /** Queues a lane that has something to send. */
    void offer(Lane lane) {
        if (!lane.queued) {
            lane.queued = true;
            lane.queuedBytes = lane.nextBytes();
            readyBytes += lane.queuedBytes;
            ready.addLast(lane);
        }
    }

    /** A lane that is queued has got another record. */
    void grown(Lane lane, int bytes) {
        lane.queuedBytes += bytes;
        readyBytes += bytes;
    }

    /** Something that is ready is worth a call of its own, up to the most that may be in flight. */
    void hurry() {
        hurried = true;
    }

    /** Makes as many calls as may be in flight now. */
    void cut(long now, Queue<BlockCall> out) {
        while (!ready.isEmpty() && mayCall()) {
            BlockCall call = new BlockCall(this);
            int lanes = ready.size();
            for (int i = 0; i < lanes && call.hasRoom(shape.requestBytes()); i++) {
                Lane lane = ready.removeFirst();
                lane.queued = false;
                readyBytes -= lane.queuedBytes;
                if (lane.isSendable(now)) {
                    call.add(lane, lane.take(now), now);
                    while (lane.hasMoreForCall(now) && call.hasRoom(shape.requestBytes())) {
                        call.add(lane, lane.take(now), now);
                    }
                }
            }
            if (!call.isEmpty()) {
                inFlight++;
                out.add(call);
            }
        }
        hurried &= !ready.isEmpty();
    }

    private boolean mayCall() {
        return inFlight < shape.requestsInFlight()
                && (inFlight < SMALL_CALLS || hurried || readyBytes >= WORTH_ANOTHER_CALL);
    }

    /** One of its calls was answered or failed. */
    void answered() {
        inFlight--;
    }
}
