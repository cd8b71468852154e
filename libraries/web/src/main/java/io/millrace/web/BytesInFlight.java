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

    /** One exchange's part. */
    public final class Reservation {

        private final AtomicLong mine = new AtomicLong();

        /** Takes more, unless that is beyond the budget. */
        public boolean tryAdd(long bytes) {
            if (held.addAndGet(bytes) > max) {
                held.addAndGet(-bytes);
                return false;
            }
            mine.addAndGet(bytes);
            return true;
        }

        /** Takes more for something that exists already; requests to come are refused for it. */
        public void add(long bytes) {
            held.addAndGet(bytes);
            mine.addAndGet(bytes);
        }

        /** Gives a part back. */
        public void remove(long bytes) {
            held.addAndGet(-bytes);
            mine.addAndGet(-bytes);
        }

        /** Gives everything back. */
        public void release() {
            held.addAndGet(-mine.getAndSet(0));
        }
    }
}
