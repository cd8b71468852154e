package io.millrace.query;

/**
 * What one run of a query may still use. It counts work, not time, and all memory that was allocated, not what is still in use: neither count
 * depends on the machine or its load. One thread.
 */
final class Budget {

    static final long BASE_STEPS = 1_000_000;
    static final long STEPS_PER_CHARACTER = 10;
    static final long BASE_BYTES = 16 << 20;
    static final long BYTES_PER_CHARACTER = 32;
    static final long MAX_BYTES = 96 << 20;

    /** Filters that are active at once, and levels of a value. It fits a stack of 512 KiB, even before the JVM has compiled anything. */
    static final int MAX_DEPTH = 300;

    private static final int CHARACTERS_PER_STEP = 8;

    // Sizes in the JVM, rounded up. An element and a member include a boxed number.
    private static final int CONTAINER_BYTES = 96;
    private static final int ELEMENT_BYTES = 32;
    private static final int MEMBER_BYTES = 72;
    private static final int TEXT_BYTES = 48;

    private final long maxSteps;
    private final long maxBytes;
    private long steps;
    private long bytes;
    private int depth;

    /** @param length of the document, in characters: larger ones may use more */
    Budget(int length) {
        maxSteps = BASE_STEPS + STEPS_PER_CHARACTER * length;
        maxBytes = Math.min(MAX_BYTES, BASE_BYTES + BYTES_PER_CHARACTER * length);
    }

    void step(long count) {
        steps += count;
        if (steps > maxSteps) {
            throw exceeded("takes more than " + maxSteps + " steps");
        }
    }

    /** For reading a text once. */
    void scan(String text) {
        step(1 + text.length() / CHARACTERS_PER_STEP);
    }

    void allocate(long count) {
        bytes += Math.min(count, MAX_BYTES + 1);
        if (bytes > maxBytes) {
            throw exceeded("needs more than " + (maxBytes >> 20) + " MiB of memory");
        }
    }

    /** For a new array. */
    void array(long size) {
        allocate(CONTAINER_BYTES);
        elements(size);
    }

    void elements(long count) {
        allocate(ELEMENT_BYTES * count);
    }

    /** For a new object. */
    void object(long size) {
        allocate(2 * CONTAINER_BYTES);
        members(size);
    }

    void members(long count) {
        allocate(MEMBER_BYTES * count);
    }

    /** For a new text. */
    void text(long length) {
        allocate(TEXT_BYTES);
        characters(length);
    }

    void characters(long count) {
        allocate(Character.BYTES * count);
    }

    /** Before a recursive call, which is also a step. */
    void enter() {
        step(1);
        if (++depth > MAX_DEPTH) {
            throw exceeded("is nested more than " + MAX_DEPTH + " levels deep");
        }
    }

    void leave() {
        depth--;
    }

    /** For whoever catches an exception, which skips calls of {@link #leave}. */
    int depth() {
        return depth;
    }

    void returnTo(int earlierDepth) {
        depth = earlierDepth;
    }

    private static QueryException exceeded(String limit) {
        return new QueryException(QueryException.Kind.LIMIT, limit);
    }
}
