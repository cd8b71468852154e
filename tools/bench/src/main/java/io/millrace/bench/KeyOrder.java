package io.millrace.bench;

import java.util.Arrays;

/** Checks that a reader sees the numbers of each key rise by one from 0. For one thread. */
final class KeyOrder {

    private final KeyNumbers seen;
    private final int[] highest;
    private long duplicated;
    private long reordered;
    private long read;

    KeyOrder(int keys) {
        seen = new KeyNumbers(keys);
        highest = new int[keys];
        Arrays.fill(highest, -1);
    }

    void read(int key, int number) {
        read++;
        if (!seen.add(key, number)) {
            duplicated++;
        } else if (number < highest[key]) {
            reordered++;
        }
        highest[key] = Math.max(highest[key], number);
    }

    /** Records read, each time counted. */
    long read() {
        return read;
    }

    /** Records that came a second time. */
    long duplicated() {
        return duplicated;
    }

    /** Records that came after a later one of their key. */
    long reordered() {
        return reordered;
    }

    /** Numbers that have been read. */
    KeyNumbers seen() {
        return seen;
    }
}
