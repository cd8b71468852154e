package io.millrace.common.collection;

import java.util.AbstractCollection;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * Values by numbers that were given out one after another, such as those of a stream's shards. Immutable; versions share all pages of
 * {@value #PAGE} numbers in which nothing changed. So a change of thousands of neighbours costs what it changes, however many others
 * there are: a reshard of 2,000 shards in a stream that keeps 25,000 closed ones copies 50 pages, where a tree would copy a path for
 * each or be built anew.
 */
public final class NumberedMap<V> {

    private static final int PAGE_BITS = 6;
    private static final int PAGE = 1 << PAGE_BITS;
    private static final NumberedMap<?> EMPTY = new NumberedMap<>(TreePMap.empty(), 0);

    /** By the upper bits of the numbers; none is without a value. */
    private final TreePMap<Long, @Nullable Object[]> pages;

    private final int size;

    private NumberedMap(TreePMap<Long, @Nullable Object[]> pages, int size) {
        this.pages = pages;
        this.size = size;
    }

    @SuppressWarnings("unchecked") // it holds no value of any type
    public static <V> NumberedMap<V> empty() {
        return (NumberedMap<V>) EMPTY;
    }

    /** The value of a number; null when there is none. */
    public @Nullable V get(long number) {
        return value(pages.get(page(number)), slot(number));
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** The highest number that has a value; -1 when none has. */
    public long highest() {
        if (size == 0) {
            return -1;
        }
        Map.Entry<Long, @Nullable Object[]> last = pages.lastEntry();
        int slot = PAGE - 1;
        while (last.getValue()[slot] == null) {
            slot--;
        }
        return (last.getKey() << PAGE_BITS) + slot;
    }

    /** All values, by number. */
    public Collection<V> values() {
        return new Values();
    }

    /** The values of higher numbers than this one, by number; -1 or more. */
    public Stream<V> above(long number) {
        long first = number + 1;
        int slot = pages.containsKey(page(first)) ? slot(first) : 0;
        Iterator<V> values =
                new ValueIterator<>(pages.tailMap(page(first)).values().iterator(), slot);
        return StreamSupport.stream(
                Spliterators.spliteratorUnknownSize(values, Spliterator.ORDERED | Spliterator.NONNULL), false);
    }

    /** Begins changes. */
    public Edit<V> edit() {
        return new Edit<>(this);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NumberedMap<?> map
                && size == map.size
                && pages.keySet().equals(map.pages.keySet())
                && pages.entrySet().stream()
                        .allMatch(page -> Arrays.equals(page.getValue(), map.pages.get(page.getKey())));
    }

    @Override
    public int hashCode() {
        int hash = size;
        for (V value : values()) {
            hash = 31 * hash + Objects.hashCode(value);
        }
        return hash;
    }

    @Override
    public String toString() {
        return values().toString();
    }

    private static long page(long number) {
        return number >> PAGE_BITS;
    }

    private static int slot(long number) {
        return (int) (number & (PAGE - 1));
    }

    @SuppressWarnings("unchecked") // pages are filled by Edit.put only
    private static <V> @Nullable V value(@Nullable Object @Nullable [] page, int slot) {
        return page == null ? null : (V) page[slot];
    }

    /** Changes that become a map all at once. One thread. */
    public static final class Edit<V> {

        private NumberedMap<V> base;
        /** Pages in which something has changed; nobody else has seen them. */
        private final Map<Long, @Nullable Object[]> copies = new TreeMap<>();

        private int size;

        private Edit(NumberedMap<V> base) {
            this.base = base;
            this.size = base.size;
        }

        /** The value with the changes so far; null when there is none. */
        public @Nullable V get(long number) {
            @Nullable Object[] copy = copies.get(page(number));
            return copy == null ? base.get(number) : value(copy, slot(number));
        }

        /**
         * Sets a value.
         *
         * @param number 0 or more
         */
        public void put(long number, V value) {
            if (number < 0) {
                throw new IllegalArgumentException("number " + number + " is negative");
            }
            set(number, Objects.requireNonNull(value));
        }

        /** Does nothing when there is no value. */
        public void remove(long number) {
            if (get(number) != null) {
                set(number, null);
            }
        }

        private void set(long number, @Nullable V value) {
            @Nullable Object[] page = copies.computeIfAbsent(page(number), this::copy);
            int slot = slot(number);
            size += (value == null ? 0 : 1) - (page[slot] == null ? 0 : 1);
            page[slot] = value;
        }

        private @Nullable Object[] copy(long page) {
            @Nullable Object[] known = base.pages.get(page);
            return known == null ? new Object[PAGE] : known.clone();
        }

        /** The map with all changes so far. */
        public NumberedMap<V> apply() {
            if (!copies.isEmpty()) {
                TreePMap<Long, @Nullable Object[]> pages = base.pages;
                for (Map.Entry<Long, @Nullable Object[]> copy : copies.entrySet()) {
                    boolean isEmpty = Arrays.stream(copy.getValue()).allMatch(Objects::isNull);
                    pages = isEmpty ? pages.minus(copy.getKey()) : pages.plus(copy.getKey(), copy.getValue());
                }
                base = new NumberedMap<>(pages, size);
                copies.clear();
            }
            return base;
        }
    }

    private final class Values extends AbstractCollection<V> {

        @Override
        public Iterator<V> iterator() {
            return new ValueIterator<>(pages.values().iterator(), 0);
        }

        @Override
        public int size() {
            return size;
        }
    }

    private static final class ValueIterator<V> implements Iterator<V> {

        private final Iterator<@Nullable Object[]> pages;
        private @Nullable Object @Nullable [] page;
        private int slot;
        private @Nullable V next;

        /** Begins at a slot of the first page. */
        ValueIterator(Iterator<@Nullable Object[]> pages, int slot) {
            this.pages = pages;
            this.slot = slot;
            this.page = pages.hasNext() ? pages.next() : null;
            advance();
        }

        private void advance() {
            next = null;
            while (page != null && next == null) {
                next = value(page, slot);
                slot++;
                if (slot == PAGE) {
                    slot = 0;
                    page = pages.hasNext() ? pages.next() : null;
                }
            }
        }

        @Override
        public boolean hasNext() {
            return next != null;
        }

        @Override
        public V next() {
            V value = next;
            if (value == null) {
                throw new NoSuchElementException();
            }
            advance();
            return value;
        }
    }
}
