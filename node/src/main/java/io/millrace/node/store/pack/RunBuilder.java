package io.millrace.node.store.pack;

import com.google.protobuf.ByteString;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.log.RawBlock;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/** Collects consecutive blocks of one shard, and lays them out as a {@link Run}. */
public final class RunBuilder {

    /** A read of one block also reads all headers of its run. */
    private static final int MAX_BLOCKS = 2048;

    private final long shardUid;
    private final long start;
    private final List<byte[]> blocks = new ArrayList<>();
    private final LongSummaryStatistics arrivals = new LongSummaryStatistics();
    private long end;
    private int length;
    private long digest;

    public RunBuilder(long shardUid, long start) {
        this.shardUid = shardUid;
        this.start = start;
        end = start;
    }

    public boolean accepts(long uid, RawBlock block, long maxBytes) {
        return uid == shardUid
                && block.baseOffset() == end
                && blocks.size() < MAX_BLOCKS
                && (long) length + block.length() <= maxBytes;
    }

    public void add(RawBlock block) {
        BlockHeader header = block.header();
        blocks.add(block.bytes());
        arrivals.accept(header.arrivalMillis());
        digest += Run.digestOf(shardUid, block.baseOffset(), block.bytes());
        end += header.span();
        length += block.length();
    }

    public Run build(long pack, long position) {
        return build(pack, position, ByteString.EMPTY);
    }

    /** @param header the header of the only block, if the pack has just its body */
    public Run build(long pack, long position, ByteString header) {
        return new Run(
                shardUid,
                start,
                end,
                pack,
                position,
                new Run.Contents(
                        start,
                        end,
                        blocks.size(),
                        length - header.size(),
                        digest,
                        arrivals.getMin(),
                        arrivals.getMax(),
                        header));
    }

    public void writeTo(OutputStream out, boolean withHeaders) throws IOException {
        if (withHeaders) {
            for (byte[] block : blocks) {
                out.write(block, 0, BlockHeader.SIZE);
            }
        }
        for (byte[] block : blocks) {
            out.write(block, BlockHeader.SIZE, block.length - BlockHeader.SIZE);
        }
    }
}
