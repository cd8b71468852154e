package io.millrace.controller.log;

import io.millrace.common.log.Leadership;

/** The term in which a controller leads, if it does. One thread. */
public final class LeadingTerm {

    private static final long NONE = -1;

    private long term = NONE;

    /**
     * Leadership has changed, maybe.
     *
     * @param end ends the work of a leader; it still sees the old term
     * @param begin begins it
     */
    public void changed(Leadership leadership, Runnable end, Runnable begin) {
        long now = leadership.ready() ? leadership.term() : NONE;
        if (now == term) {
            return;
        }
        if (term != NONE) {
            end.run();
        }
        term = now;
        if (now != NONE) {
            begin.run();
        }
    }

    /** The present one; while it does not lead, one that never is. */
    public long number() {
        return term;
    }
}
