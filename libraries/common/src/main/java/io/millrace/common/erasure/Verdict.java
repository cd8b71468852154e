package io.millrace.common.erasure;

import java.nio.ByteBuffer;

/** What an erasure does with a record. */
public sealed interface Verdict {
    Verdict KEEP = Whole.KEEP;
    Verdict REMOVE = Whole.REMOVE;
    Verdict MIXED = Whole.MIXED;

    /** The record stays or goes as it is. */
    enum Whole implements Verdict {
        KEEP,
        REMOVE,
        /** It stays although it has or may have an erased record, because that cannot be separated from those of other keys. */
        MIXED
    }

    /** The record has erased records among others, and gets data without the erased ones. */
    record Edit(ByteBuffer data) implements Verdict {}
}
