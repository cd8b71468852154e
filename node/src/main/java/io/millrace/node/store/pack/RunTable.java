package io.millrace.node.store.pack;

import com.google.common.collect.Lists;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.BlockHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The live blocks of a run, as its headers describe them. Each block's place follows from the lengths of those before it, and also
 * from those after it. So corrupt headers hide only the blocks from the first to the last of them, which become one unreadable entry.
 */
public record RunTable(Run run, List<Entry> entries) {

    /**
     * A block, or a stretch of unreadable ones.
     *
     * @param header empty for unreadable blocks
     * @param position where the body begins in the pack
     */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    public record Entry(long baseOffset, long endOffset, byte[] header, long position, int bodyLength, int rawLength) {

        boolean isReadable() {
            return header.length > 0;
        }

        public int length() {
            return header.length + bodyLength;
        }
    }

    /** Reads a part of a pack. Bytes that the pack lacks are zero. */
    @FunctionalInterface
    public interface Source {
        byte[] read(long pack, long position, int length);
    }

    public static RunTable read(Run run, Source source) {
        Run.Contents all = run.contents();
        int tableBytes = all.header().isEmpty() ? all.blocks() * BlockHeader.SIZE : 0;
        byte[] table =
                tableBytes == 0 ? all.header().toByteArray() : source.read(run.pack(), run.position(), tableBytes);
        List<Entry> entries = new ArrayList<>(all.blocks());
        long start = all.start();
        long position = run.position() + tableBytes;
        long digest = 0;
        for (int i = 0; i < all.blocks(); i++) {
            Entry entry = entry(table, i, start, position);
            if (entry == null || entry.endOffset > all.end()) {
                addFromTheEnd(run, table, start, entries);
                return live(run, entries);
            }
            entries.add(entry);
            digest += Run.digestOf(run.shardUid(), start, entry.header);
            start = entry.endOffset;
            position += entry.bodyLength;
        }
        return live(run, digest == all.digest() ? entries : List.of(unreadable(run, all.start(), all.end())));
    }

    private static void addFromTheEnd(Run run, byte[] table, long start, List<Entry> entries) {
        int corrupt = entries.size();
        long end = run.contents().end();
        long position = run.position() + run.contents().length();
        for (int i = run.contents().blocks() - 1; i > corrupt; i--) {
            Entry entry = entry(table, i, 0, 0);
            if (entry == null || end - entry.endOffset <= start || position - entry.bodyLength < run.position()) {
                break;
            }
            end -= entry.endOffset;
            position -= entry.bodyLength;
            entries.add(
                    corrupt,
                    new Entry(end, end + entry.endOffset, entry.header, position, entry.bodyLength, entry.rawLength));
        }
        entries.add(corrupt, unreadable(run, start, end));
    }

    private static @Nullable Entry entry(byte[] table, int index, long baseOffset, long position) {
        byte[] bytes = Arrays.copyOfRange(table, index * BlockHeader.SIZE, (index + 1) * BlockHeader.SIZE);
        try {
            BlockHeader header = BlockHeader.read(ByteBuffer.wrap(bytes), BlockHeader.lengthOf(bytes));
            return new Entry(
                    baseOffset, baseOffset + header.span(), bytes, position, header.bodyLength(), header.rawLength());
        } catch (MillraceException corrupt) {
            return null;
        }
    }

    private static Entry unreadable(Run run, long from, long to) {
        return new Entry(Math.max(from, run.from()), Math.min(to, run.to()), new byte[0], 0, 0, 0);
    }

    /** A row whose blocks all begin elsewhere is unreadable, so there is always an entry. */
    private static RunTable live(Run run, List<Entry> entries) {
        List<Entry> live = entries.stream()
                .filter(entry ->
                        entry.baseOffset >= run.from() && entry.baseOffset < Math.min(run.to(), entry.endOffset))
                .toList();
        return new RunTable(run, live.isEmpty() ? List.of(unreadable(run, run.from(), run.to())) : live);
    }

    boolean isIntact() {
        return entries.stream().allMatch(Entry::isReadable);
    }

    /** Returns the sum of the digests of the live blocks, or empty if some are unreadable. */
    public OptionalLong digest() {
        return isIntact()
                ? OptionalLong.of(entries.stream()
                        .mapToLong(entry -> Run.digestOf(run.shardUid(), entry.baseOffset, entry.header))
                        .sum())
                : OptionalLong.empty();
    }

    /** Returns the index of the last entry that begins at an offset or before it, or -1. */
    public int indexBefore(long offset) {
        int found = Collections.binarySearch(Lists.transform(entries, Entry::baseOffset), offset);
        return found >= 0 ? found : -found - 2;
    }
}
