package io.millrace.node.job.rewrite;

import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.replica.state.StoredBlock;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Compares a replacement with the blocks that it replaces, before it is proposed. Every replica would apply a mistake alike,
 * and no audit could find it. So this class decodes both sides again, and uses nothing that the encoder has worked out. Pure.
 */
final class RewriteCheck {

    private RewriteCheck() {}

    /**
     * Checks that every new record is an old one as the filter leaves it, and that the filter removes every old one that is missing.
     *
     * @param written the new blocks as they will be stored
     * @throws IllegalStateException if that is not so
     */
    static void verify(
            List<SelectedBlock> old,
            List<StoredBlock> written,
            UnaryOperator<StoredBlock> decrypt,
            RecordFilter filter) {
        require(
                written.get(0).baseOffset() == old.get(0).from()
                        && written.get(written.size() - 1).endOffset()
                                == old.get(old.size() - 1).stored().endOffset(),
                "covers other offsets",
                old.get(0).from());
        Set<StoredBlock> copied = Collections.newSetFromMap(new IdentityHashMap<>());
        old.forEach(block -> copied.add(block.stored()));
        List<StoredBlock> fresh =
                written.stream().filter(block -> !copied.contains(block)).toList();
        copied.clear();
        copied.addAll(written);
        Records now = new Records(fresh.iterator(), decrypt);
        long lost = 0;
        for (SelectedBlock before : old) {
            StoredBlock block = before.plain();
            if (before.hidden() || copied.contains(before.stored())) {
                continue;
            }
            if (!block.header().hasRecords()) {
                lost += block.header().isGap() ? 0 : block.endOffset() - before.from();
                continue;
            }
            for (StoredRecord record : Block.read(block.bytes())) {
                long offset = block.baseOffset() + record.index();
                require(now.offset >= offset, "has a new record", now.offset);
                if (now.offset == offset) {
                    ByteBuffer data = filter.newData(offset, record);
                    StoredRecord expected = data == null ? record : record.withData(data);
                    require(Content.of(expected, block).equals(now.content), "changes the record", offset);
                    now.advance();
                } else {
                    require(offset < before.from() || filter.removes(offset, record), "lacks the record", offset);
                }
            }
        }
        require(now.content == null, "has a new record", now.offset);
        require(
                now.lost == lost,
                "changes which records count as lost",
                old.get(0).from());
    }

    private static void require(boolean holds, String problem, long offset) {
        if (!holds) {
            throw new IllegalStateException(
                    "A rewritten run was discarded, because it " + problem + " at offset " + offset + ".");
        }
    }

    /** Everything that a reader can see of a record, except its arrival time. */
    private record Content(
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            ByteBuffer headers,
            long timestampMillis,
            @Nullable HashKey hashKey) {

        static Content of(StoredRecord record, StoredBlock block) {
            BatchRecord original = record.original();
            return original == null
                    ? new Content(
                            record.keyUtf8(),
                            record.data(),
                            RecordHeaders.NONE.encoded(),
                            block.header().arrivalMillis(),
                            record.explicitHashKey())
                    : new Content(
                            original.key(),
                            original.value(),
                            original.headers().encoded(),
                            original.timestampMillis(),
                            null);
        }
    }

    /** A position in the records of some blocks. After the last one, the offset is the largest number. */
    private static final class Records {

        private final Iterator<StoredBlock> blocks;
        private final UnaryOperator<StoredBlock> decrypt;
        private Iterator<StoredRecord> records = Collections.emptyIterator();
        private @Nullable StoredBlock block;
        private @Nullable Content content;
        private long offset;
        private long lost;

        Records(Iterator<StoredBlock> blocks, UnaryOperator<StoredBlock> decrypt) {
            this.blocks = blocks;
            this.decrypt = decrypt;
            advance();
        }

        void advance() {
            while (!records.hasNext() && blocks.hasNext()) {
                StoredBlock next = decrypt.apply(blocks.next());
                block = next;
                if (next.header().hasRecords()) {
                    records = Block.read(next.bytes()).iterator();
                } else if (!next.header().isGap()) {
                    lost += next.header().span();
                }
            }
            if (block == null || !records.hasNext()) {
                content = null;
                offset = Long.MAX_VALUE;
            } else {
                StoredRecord record = records.next();
                content = Content.of(record, block);
                offset = block.baseOffset() + record.index();
            }
        }
    }
}
