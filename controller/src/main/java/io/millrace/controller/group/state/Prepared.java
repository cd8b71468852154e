package io.millrace.controller.group.state;

import com.google.protobuf.ByteString;

/**
 * A range of records behind a lease's position that its holder is about to deliver as one. Whoever finds it repeats exactly that range.
 *
 * @param end last record of the range
 * @param state what the holder wants the next one to be told
 * @param kept whether the state is the progress of a function, which no checkpoint removes
 */
public record Prepared(LeasePosition end, ByteString state, boolean kept) {

    /** A range that a checkpoint removes. */
    public Prepared(LeasePosition end, ByteString state) {
        this(end, state, false);
    }

    /** True when a lease that is there has got past the range. */
    boolean isBehindBy(LeasePosition position) {
        return !kept && !position.isBefore(end);
    }
}
