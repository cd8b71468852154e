package io.millrace.node.job.rewrite;

import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.replica.state.StoredBlock;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A block, and which of its records remain.
 *
 * @param stored the block as it is stored
 * @param plain the block without encryption
 * @param from the first of its offsets that has not expired
 * @param hidden whether it lies in a hidden range, in which case no record remains
 * @param kept the remaining records, numbered from 0 in the order of the block
 * @param count the number of its records that are not hidden, expired ones included
 * @param removed the number of records that the filter has removed or edited
 * @param edits the remaining records whose data the filter has changed, by the same numbers
 */
record SelectedBlock(
        StoredBlock stored,
        StoredBlock plain,
        long from,
        boolean hidden,
        BitSet kept,
        int count,
        int removed,
        Map<Integer, StoredRecord> edits) {

    static SelectedBlock of(StoredBlock stored, StoredBlock plain, long from, boolean hidden, RecordFilter filter) {
        BitSet kept = new BitSet();
        Map<Integer, StoredRecord> edits = new HashMap<>();
        int count = 0;
        int removed = 0;
        if (!hidden && plain.header().hasRecords()) {
            for (StoredRecord record : Block.read(plain.bytes())) {
                long offset = plain.baseOffset() + record.index();
                if (offset >= from && filter.removes(offset, record)) {
                    removed++;
                } else if (offset >= from) {
                    kept.set(count);
                    ByteBuffer data = filter.newData(offset, record);
                    if (data != null) {
                        edits.put(count, record.withData(data));
                    }
                }
                count++;
            }
        }
        return new SelectedBlock(stored, plain, from, hidden, kept, count, removed + edits.size(), edits);
    }

    /** Returns whether the block stores anything that does not remain. */
    boolean shrinks() {
        return stored.header().hasRecords() && (hidden || kept.cardinality() < count || !edits.isEmpty());
    }

    /** Estimates the uncompressed size of the remaining records. */
    long keptBytes() {
        return count == 0 ? 0 : (long) stored.rawSize() * kept.cardinality() / count;
    }

    /** Visits the remaining records. */
    void forEachKept(Consumer<StoredRecord> visitor) {
        if (!kept.isEmpty()) {
            int number = 0;
            for (StoredRecord record : Block.read(plain.bytes())) {
                if (kept.get(number)) {
                    visitor.accept(edits.getOrDefault(number, record));
                }
                number++;
            }
        }
    }
}
