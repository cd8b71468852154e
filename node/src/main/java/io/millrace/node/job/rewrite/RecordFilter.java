package io.millrace.node.job.rewrite;

import io.millrace.common.record.StoredRecord;

/** Decides which records a rewrite removes. It must give the same answer each time that it is asked about a record. */
@FunctionalInterface
public interface RecordFilter {

    /** @param offset the record's offset in its shard */
    boolean removes(long offset, StoredRecord record);
}
