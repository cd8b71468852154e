package io.millrace.node.job.erase;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.internal.v1.ErasureState;

/** Collects, in the state of an erasure, the places in which its keys may remain. Pure. */
final class Remains {
    private static final int MAX_NAMED = 5;

    private Remains() {}

    static void add(ErasureState.Builder state, String sentences) {
        if (state.getRemainsList().contains(sentences)) {
            return;
        }
        if (state.getRemainsCount() < MAX_NAMED) {
            state.addRemains(sentences);
        } else {
            state.setMoreRemains(state.getMoreRemains() + 1);
        }
    }

    /** An erasure that has left anything must not succeed, whatever the version of its client. */
    static void requireNone(ErasureState state, String stream) {
        if (state.getRemainsCount() > 0) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "The records were erased from stream " + stream
                            + ", but the keys may remain elsewhere. Resolve this, and erase them again.\n"
                            + String.join("\n", state.getRemainsList())
                            + (state.getMoreRemains() > 0
                                    ? "\nThere are " + state.getMoreRemains() + " more such places."
                                    : ""));
        }
    }
}
