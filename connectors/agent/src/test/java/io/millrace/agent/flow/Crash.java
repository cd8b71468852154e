package io.millrace.agent.flow;

/** The process ends here. An error, so that nobody takes it for a failure to deal with. */
final class Crash extends Error {

    private static final long serialVersionUID = 1L;

    /** Ends the process at one call to the outside, counted from 1. */
    static final class Countdown {

        private long calls;
        private long crashAt = -1;

        /** The next crash is so many calls away; none when negative. */
        void crashIn(long steps) {
            crashAt = steps < 0 ? -1 : calls + steps;
        }

        /** A call to the outside. */
        void call() {
            if (++calls == crashAt) {
                throw new Crash();
            }
        }

        long calls() {
            return calls;
        }
    }
}
