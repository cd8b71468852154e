package io.millrace.common.hash;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;

/**
 * A range of hash keys that includes both of its bounds.
 *
 * @param start the first key
 * @param end the last key, which must not be less than {@code start}
 */
public record HashKeyRange(HashKey start, HashKey end) {

    /** The entire hash key space. */
    public static final HashKeyRange ALL = new HashKeyRange(HashKey.MIN, HashKey.MAX);

    /**
     * Creates a range.
     *
     * @param start the first key
     * @param end the last key
     * @throws IllegalArgumentException if {@code end} is less than {@code start}
     */
    public HashKeyRange {
        if (start.compareTo(end) > 0) {
            throw new IllegalArgumentException("range starts at " + start + " after its end " + end);
        }
    }

    /**
     * {@return whether this range contains the given key}
     *
     * @param key the key to check
     */
    public boolean contains(HashKey key) {
        return start.compareTo(key) <= 0 && key.compareTo(end) <= 0;
    }

    /**
     * Checks whether another range starts immediately after this one.
     *
     * @param upper the other range
     * @return {@code true} if the first key of {@code upper} follows the last key of this range
     */
    public boolean isFollowedBy(HashKeyRange upper) {
        return !end.equals(HashKey.MAX) && end.next().equals(upper.start);
    }

    /** {@return the first key of the upper half of this range} */
    public HashKey middle() {
        return HashKey.of(start.toBigInteger().add(size().shiftRight(1)));
    }

    /** {@return the number of keys in this range} */
    public BigInteger size() {
        return end.toBigInteger().subtract(start.toBigInteger()).add(BigInteger.ONE);
    }

    /**
     * Divides the hash key space evenly, as for the shards of a new stream. As in Amazon Kinesis, each range has a
     * width of floor(2^128 / count), except that the last one extends to 2^128-1.
     *
     * @param count the number of ranges, at least 1
     * @return the ranges in ascending order
     * @throws IllegalArgumentException if {@code count} is less than 1
     */
    public static List<HashKeyRange> even(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("count " + count + " is below 1");
        }
        if (count == 1) {
            return List.of(ALL);
        }
        HashKey width = HashKey.of(BigInteger.ONE.shiftLeft(128).divide(BigInteger.valueOf(count)));
        List<HashKeyRange> ranges = new ArrayList<>(count);
        HashKey start = HashKey.MIN;
        for (int i = 1; i < count; i++) {
            HashKey next = start.plus(width);
            ranges.add(new HashKeyRange(start, next.previous()));
            start = next;
        }
        ranges.add(new HashKeyRange(start, HashKey.MAX));
        return List.copyOf(ranges);
    }
}
