package io.millrace.node.reader;

import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.replica.state.StoredBlock;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The part of a decrypted block that a reader gets.
 *
 * @param block the whole block
 * @param skip the number of offsets at its start that are left out
 * @param take the number of offsets after those that are included
 * @param records the number of records at the included offsets, at least 1
 */
public record BlockSlice(StoredBlock block, int skip, int take, int records) {

    /** Returns up to a number of the records of a block from an offset on, which must be before the block's end. */
    public static BlockSlice of(StoredBlock block, long fromOffset, int maxRecords) {
        int skip = (int) Math.max(0, fromOffset - block.baseOffset());
        int rest = block.header().span() - skip;
        if (block.header().isDense()) {
            int take = Math.min(rest, maxRecords);
            return new BlockSlice(block, skip, take, take);
        }
        Block sparse = Block.read(block.bytes());
        if (skip == 0 && sparse.count() <= maxRecords) {
            return new BlockSlice(block, 0, rest, sparse.count());
        }
        int records = 0;
        int take = 0;
        for (Iterator<StoredRecord> all = sparse.iterator(); all.hasNext() && records < maxRecords; ) {
            int index = all.next().index();
            if (index >= skip) {
                records++;
                take = index + 1 - skip;
            }
        }
        return new BlockSlice(block, skip, take, records);
    }

    /** Returns the records at some offsets of a block. */
    public static BlockSlice covering(StoredBlock block, int skip, int take) {
        BlockSlice dense = new BlockSlice(block, skip, take, take);
        return block.header().isDense()
                ? dense
                : new BlockSlice(
                        block,
                        skip,
                        take,
                        dense.runs().stream().mapToInt(List::size).sum());
    }

    /** Returns the first offset that is included. */
    public long startOffset() {
        return block.baseOffset() + skip;
    }

    /** Returns the offset after the last one that is included. */
    public long endOffset() {
        return startOffset() + take;
    }

    /** Returns the uncompressed size of the included records, in proportion to their offsets. */
    public long payloadBytes() {
        return (long) block.header().rawLength() * take / block.header().span();
    }

    /** Decodes the included records, and groups those that have consecutive offsets. */
    public List<List<StoredRecord>> runs() {
        List<List<StoredRecord>> runs = new ArrayList<>();
        int next = -1;
        for (StoredRecord record : Block.read(block.bytes())) {
            if (record.index() >= skip + take) {
                break;
            }
            if (record.index() >= skip) {
                if (record.index() != next) {
                    runs.add(new ArrayList<>());
                }
                runs.get(runs.size() - 1).add(record);
                next = record.index() + 1;
            }
        }
        return runs;
    }
}
