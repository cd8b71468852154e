package io.millrace.delivery.format;

/** Counts the values that a delivery stores, but not exactly. Thread-safe. */
public interface Losses {
    Losses IGNORED = (clause, count) -> {};

    /** @param clause names the column and what it does, such as "column 'total' rounds numbers"; it quotes no record */
    void add(String clause, int count);
}
