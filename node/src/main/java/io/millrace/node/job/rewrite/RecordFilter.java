package io.millrace.node.job.rewrite;

import io.millrace.common.record.StoredRecord;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Decides which records a rewrite removes. It must give the same answer each time that it is asked about a record. */
@FunctionalInterface
public interface RecordFilter {

    /** @param offset the record's offset in its shard */
    boolean removes(long offset, StoredRecord record);

    /** Returns the data that replaces that of a record which is not removed, or null to keep it. */
    default @Nullable ByteBuffer newData(long offset, StoredRecord record) {
        return null;
    }
}
