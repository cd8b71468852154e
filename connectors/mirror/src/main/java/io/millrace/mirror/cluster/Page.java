package io.millrace.mirror.cluster;

import io.millrace.common.record.BlockHeader;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.ImportedBlock;
import io.millrace.proto.api.v1.OffsetRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A response of the source, as blocks to import. Pure.
 *
 * @param end the offset at which the next read begins
 * @param missingBelow the offset after the last record that has expired or was lost; 0 if there is none
 * @param gapsBelow the offset after the last gap, or after the last block that has one; 0 if there is none
 */
record Page(List<ImportedBlock> blocks, long end, long missingBelow, long gapsBelow) {
    static Page of(long from, GetRecordsResponse response) {
        List<ImportedBlock> blocks = new ArrayList<>();
        NavigableMap<Long, Long> covered = new TreeMap<>();
        long end = Math.max(from, response.getNextOffset());
        long gapsBelow = 0;
        for (BlockSlice slice : response.getBlocksList()) {
            BlockHeader header = BlockHeader.read(slice.getBlock().asReadOnlyByteBuffer());
            long start = slice.getBaseOffset() + slice.getSkip();
            boolean whole = slice.getTake() == header.span();
            if (!whole && !blocks.isEmpty()) {
                // The next read gets the whole block, which keeps its compression.
                end = start;
                break;
            }
            blocks.add(ImportedBlock.newBuilder()
                    .setBaseOffset(start)
                    .setArrivalMillis(header.arrivalMillis())
                    .setBlock(
                            whole
                                    ? slice.getBlock()
                                    : Imports.part(slice.getBlock().toByteArray(), slice.getSkip(), slice.getTake()))
                    .build());
            covered.put(start, start + slice.getTake());
            gapsBelow = header.isDense() ? gapsBelow : start + slice.getTake();
        }
        for (OffsetRange gap : response.getGapsList()) {
            if (gap.getFromOffset() < end) {
                covered.put(gap.getFromOffset(), gap.getToOffset());
                gapsBelow = Math.max(gapsBelow, gap.getToOffset());
            }
        }
        covered.put(end, end);
        long missingBelow = 0;
        long at = from;
        for (Map.Entry<Long, Long> range : covered.entrySet()) {
            missingBelow = range.getKey() > at ? range.getKey() : missingBelow;
            at = Math.max(at, range.getValue());
        }
        return new Page(blocks, end, missingBelow, gapsBelow);
    }

    /** Returns the first offset of the first block, or the end if there is none. */
    long start() {
        return blocks.isEmpty() ? end : blocks.get(0).getBaseOffset();
    }
}
