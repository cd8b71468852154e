package io.millrace.node.shard;

import io.millrace.common.id.ProducerId;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The producers of a shard, by ID and by age. The heap holds only their number, the changes that are not stored yet, and the oldest
 * sixteenth of a shard that has had to find its oldest. All else is read from the shard's rows, so no answer depends on what is on the
 * heap. A table that is never {@linkplain #stored stored} keeps everything on the heap. Thread-safe.
 *
 * <p>The oldest producer is the one with the lowest log index, and of several in one entry the one with the lowest ID. That order does not
 * depend on how the table was built, so it is the same on a replica that has restarted or was installed from a checkpoint.
 */
final class ProducerTable {

    /** One pass over the rows finds this part of the producers, so forgetting one costs about as many reads. */
    private static final int ROWS_PER_OLDEST = 16;

    private static final Comparator<Age> OLDEST_FIRST = Comparator.comparingLong(Age::lastIndex)
            .thenComparing(Age::high, Long::compareUnsigned)
            .thenComparing(Age::low, Long::compareUnsigned);

    /** These take precedence over the rows. An empty value is a producer that was forgotten. */
    private final NavigableMap<ProducerId, Optional<ProducerMemory>> unstored = new ConcurrentSkipListMap<>();

    private volatile @Nullable ProducerRows rows;
    private boolean hasOwnRows;
    private boolean discarded;
    private int size;

    /** The oldest producers, in order and with none left out between them. Null or empty until they are needed. */
    private @Nullable Deque<Age> oldest;

    /** No producer has last written before this time. It is exact after each pass over the rows. */
    private long earliestMillis = Long.MAX_VALUE;

    private record Age(long lastIndex, long high, long low, long arrivalMillis) {
        Age(ProducerId producer, ProducerMemory memory) {
            this(memory.lastIndex(), producer.high(), producer.low(), memory.lastArrivalMillis());
        }
    }

    synchronized int size() {
        return size;
    }

    /** Waits neither for the disk nor for another thread if the producer is {@linkplain #onHeap on the heap}. */
    @Nullable ProducerMemory get(ProducerId producer) {
        return onHeap(producer).orElseGet(() -> read(producer));
    }

    /** A change reaches the cache before it leaves {@link #unstored}, so this needs no lock. */
    Optional<ProducerMemory> onHeap(ProducerId producer) {
        Optional<ProducerMemory> change = unstored.get(producer);
        ProducerRows stored = rows;
        return change != null ? change : stored == null ? Optional.empty() : stored.cached(producer);
    }

    private synchronized @Nullable ProducerMemory read(ProducerId producer) {
        Optional<ProducerMemory> change = unstored.get(producer);
        if (change != null) {
            return change.orElse(null);
        }
        return rows == null ? null : rows.get(producer);
    }

    /** Visits all producers. Between two log entries, they come in the order of their IDs. */
    synchronized void forEach(BiConsumer<ProducerId, ProducerMemory> visitor) {
        if (rows != null) {
            rows.forEach((producer, memory) -> {
                if (!unstored.containsKey(producer)) {
                    visitor.accept(producer, memory);
                }
            });
        }
        unstored.forEach((producer, change) -> change.ifPresent(memory -> visitor.accept(producer, memory)));
    }

    synchronized void put(ProducerId producer, ProducerMemory memory) {
        ProducerMemory former = get(producer);
        unstored.put(producer, Optional.of(memory));
        if (former == null) {
            size++;
        }
        earliestMillis = Math.min(earliestMillis, memory.lastArrivalMillis());
        if (oldest != null && !oldest.isEmpty()) {
            Age last = oldest.getLast();
            if (OLDEST_FIRST.compare(new Age(producer, memory), last) <= 0) {
                oldest = null;
            } else if (former != null && OLDEST_FIRST.compare(new Age(producer, former), last) <= 0) {
                oldest.remove(new Age(producer, former));
            }
        }
    }

    /** Removes the oldest producer of a table that is not empty. */
    synchronized ProducerId removeOldest() {
        Age age = oldest().removeFirst();
        ProducerId producer = new ProducerId(age.high(), age.low());
        if (rows == null) {
            unstored.remove(producer);
        } else {
            unstored.put(producer, Optional.empty());
        }
        size--;
        return producer;
    }

    /** Returns when the oldest producer of a table that is not empty has last written. */
    synchronized long oldestArrivalMillis() {
        return oldest().getFirst().arrivalMillis();
    }

    /** Returns a time before which no producer has last written, without reading any row. */
    synchronized long earliestMillis() {
        return earliestMillis;
    }

    /** Returns whether a producer has not written since before a time. */
    synchronized boolean hasIdleSince(long millis) {
        if (earliestMillis < millis && size > 0 && oldestArrivalMillis() >= millis) {
            // A correction of the clock can give a newer producer an earlier time.
            var unused = findOldest();
        }
        return earliestMillis < millis && size > 0;
    }

    /** Returns up to a number of the newest producers. */
    synchronized Map<ProducerId, ProducerMemory> newest(int limit) {
        Comparator<Map.Entry<ProducerId, ProducerMemory>> byAge =
                Comparator.comparing(entry -> new Age(entry.getKey(), entry.getValue()), OLDEST_FIRST);
        PriorityQueue<Map.Entry<ProducerId, ProducerMemory>> found = new PriorityQueue<>(byAge);
        forEach((producer, memory) -> keepGreatest(found, Map.entry(producer, memory), limit));
        return found.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private static <T> void keepGreatest(PriorityQueue<T> kept, T candidate, int limit) {
        if (kept.size() < limit) {
            kept.add(candidate);
        } else if (kept.comparator().compare(candidate, kept.element()) > 0) {
            kept.remove();
            kept.add(candidate);
        }
    }

    private Deque<Age> oldest() {
        return oldest == null || oldest.isEmpty() ? findOldest() : oldest;
    }

    private Deque<Age> findOldest() {
        PriorityQueue<Age> found = new PriorityQueue<>(OLDEST_FIRST.reversed());
        long[] earliest = {Long.MAX_VALUE};
        forEach((producer, memory) -> {
            keepGreatest(found, new Age(producer, memory), size / ROWS_PER_OLDEST + 1);
            earliest[0] = Math.min(earliest[0], memory.lastArrivalMillis());
        });
        earliestMillis = earliest[0];
        oldest = new ArrayDeque<>(found.stream().sorted(OLDEST_FIRST).toList());
        return oldest;
    }

    /** Counts a producer that the shard's own rows have, while the replica is loaded. */
    synchronized void load(ProducerMemory memory, Supplier<ProducerRows> own) {
        stored(own);
        count(memory);
    }

    /**
     * Fills an empty table with the producers of a view of another one. Those that are not on the heap stay out of it, so the view must not
     * change until this table is {@linkplain #stored stored}.
     */
    synchronized void inherit(ProducerTable parent, ProducerRows view) {
        if (parent.hasRows()) {
            view.forEach((producer, memory) -> count(memory));
            // An empty table is not stored, and would go on reading its parent.
            rows = size > 0 ? view : null;
        } else {
            view.forEach(this::put);
        }
    }

    private synchronized boolean hasRows() {
        return rows != null;
    }

    private void count(ProducerMemory memory) {
        size++;
        earliestMillis = Math.min(earliestMillis, memory.lastArrivalMillis());
    }

    /** Lets go of the changes, because the shard's own rows have them now. */
    synchronized void stored(Supplier<ProducerRows> own) {
        ProducerRows current = rows != null && hasOwnRows ? rows : own.get();
        unstored.forEach((producer, change) -> current.changed(producer, change.orElse(null)));
        unstored.clear();
        rows = current;
        hasOwnRows = true;
    }

    /** Empties the table for good, because its rows are about to be deleted, replaced or closed. */
    synchronized void discard() {
        discarded = true;
        rows = null;
        unstored.clear();
        oldest = null;
        size = 0;
    }

    synchronized boolean isDiscarded() {
        return discarded;
    }
}
