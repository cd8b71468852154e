package io.millrace.testkit;

import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogReader;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The log of one replica on a disk that forgets with a crash what was not synced: the newest entry, unless somebody has waited for it. A
 * leader's entries are in it before they are committed, and are cut off when another leader's come to their place.
 */
final class SimulatedLogFile implements LogReader {

    private final NavigableMap<Long, Written> entries = new TreeMap<>();
    private long first;
    private long synced = -1;
    private boolean truncates = true;

    private record Written(long term, ByteBuffer command) {}

    void write(LogPosition position, @Nullable ByteBuffer command) {
        long index = position.index();
        Written there = entries.get(index);
        if (there != null && there.term != position.term() && truncates) {
            entries.tailMap(index, true).clear();
            synced = Math.min(synced, index - 1);
        }
        // One that was not cut off lies before the new one: that is what readers find.
        Written now = new Written(position.term(), command == null ? ByteBuffer.allocate(0) : command);
        if (entries.putIfAbsent(index, now) == null) {
            synced = Math.max(synced, index - 1);
        }
    }

    /** A planted bug: entries of a lost leader stay where they are. */
    void loseTruncations() {
        truncates = false;
    }

    void crash() {
        entries.tailMap(synced, false).clear();
    }

    /** Drops what is before an entry. */
    void cut(long from) {
        entries.headMap(from, false).clear();
        first = Math.max(first, from);
    }

    /** Goes on behind what a checkpoint has. */
    void beginAt(long from) {
        entries.clear();
        first = from;
        synced = from - 1;
    }

    @Override
    public long firstIndex() {
        return first;
    }

    /** Who asks again comes later, and finds everything synced. */
    @Override
    public long flushedIndex() {
        long now = synced;
        synced = entries.isEmpty() ? synced : entries.lastKey();
        return now;
    }

    @Override
    public @Nullable ByteBuffer command(long index) {
        Written entry = entries.get(index);
        return entry == null ? null : SimulatedLogCluster.readOnly(entry.command);
    }
}
