package io.millrace.common.erasure;

import io.millrace.common.record.StoredRecord;

/** Opens the records in which functions and consumer groups wrap the records that they have failed to process. Pure. */
@FunctionalInterface
public interface Envelopes {
    /** Takes no record for an envelope. */
    Envelopes NONE = (envelope, contents) -> Verdict.KEEP;

    /** Judges what an envelope contains. */
    interface Contents {
        /** Judges a record that was copied from a stream. */
        Verdict judge(String stream, StoredRecord record);

        /** Judges a part of a stream's record whose key cannot be told. */
        Verdict judgeUnknown(String stream);
    }

    /** Returns what follows for a record from the verdicts on its contents; KEEP if it is no envelope. */
    Verdict open(StoredRecord envelope, Contents contents);
}
