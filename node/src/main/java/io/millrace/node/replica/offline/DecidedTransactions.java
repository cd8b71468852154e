package io.millrace.node.replica.offline;

import java.util.Set;

/**
 * What the metadata of a backup says about transactions.
 *
 * @param nextNumber no transaction with this number or a higher one had begun
 * @param undecided the transactions that were open, or whose abort had not reached all replica groups
 * @param committing the transactions whose commit was decided, but had not reached all replica groups
 */
public record DecidedTransactions(long nextNumber, Set<Long> undecided, Set<Long> committing) {

    /** Returns whether a transaction that has committed in a replica group had done so when the metadata was copied. */
    boolean hadCommitted(long number) {
        return number < nextNumber && !undecided.contains(number);
    }
}
