package io.millrace.web;

import java.util.concurrent.atomic.AtomicLong;

/** A budget for the bytes of all bodies that are held. Thread-safe. */
public final class BytesInFlight {

    private final long max;
    private final AtomicLong held = new AtomicLong();

    public BytesInFlight(long max) {
        this.max = max;
    }

    public Reservation reservation() {
        return new Reservation();
    }

    public long held() {
        return held.get();
    }

    /** One exchange's part. Changes after its release are ignored, because a response may be made after its client has left. */
    public final class Reservation {

        // Guarded by this.
        private long mine;
        private boolean released;

        /** Takes more, unless that is beyond the budget. */
        public boolean tryAdd(long bytes) {
            add(bytes);
            if (held.get() > max) {
                remove(bytes);
                return false;
            }
            return true;
        }

        /** Takes more for something that exists already; requests to come are refused for it. */
        public synchronized void add(long bytes) {
            if (!released) {
                held.addAndGet(bytes);
                mine += bytes;
            }
        }

        /** Gives a part back. */
        public void remove(long bytes) {
            add(-bytes);
        }

        /** Gives everything back. */
        public synchronized void release() {
            remove(mine);
            released = true;
        }
    }
}
