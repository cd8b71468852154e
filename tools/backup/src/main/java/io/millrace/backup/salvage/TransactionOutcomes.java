package io.millrace.backup.salvage;

import io.millrace.cli.terminal.Human;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.LongAccumulator;

/**
 * Ends the transactions that are unfinished in any of the remains. One commits if the metadata or any group has its commit, and is
 * aborted otherwise, so no aborted record becomes visible.
 */
final class TransactionOutcomes {
    private TransactionOutcomes() {}

    /** Ends the transactions in the groups, and returns those of the metadata with none unfinished. */
    static Transactions settle(Transactions known, Collection<SalvagedGroup> groups, Findings findings) {
        Set<Long> open = new HashSet<>(known.unfinished().keySet());
        groups.forEach(group -> open.addAll(group.openTransactions()));
        Set<Long> committed = new HashSet<>();
        LongAccumulator highest = new LongAccumulator(Math::max, 0);
        open.forEach(highest::accumulate);
        groups.forEach(group -> group.visitCommitted(number -> {
            highest.accumulate(number);
            if (open.contains(number)) {
                committed.add(number);
            }
        }));
        known.byId().values().stream()
                .filter(state -> state.getPhase() != TransactionPhase.TRANSACTION_OPEN
                        && state.getOutcome() == TransactionOutcome.TRANSACTION_COMMITTED)
                .forEach(state -> committed.add(state.getNumber()));
        groups.forEach(group -> group.endTransactions(committed));
        open.removeAll(committed);
        if (!open.isEmpty()) {
            findings.doubt("No commit was found for " + Human.count(open.size(), "open transaction")
                    + ", whose local records are aborted.");
        }
        Transactions settled = known.withNumbersFrom(highest.get() + 1);
        for (TransactionState state : known.unfinished().values()) {
            settled = settled.with(Transactions.completed(state).toBuilder()
                    .clearOffsets()
                    .setOutcome(
                            committed.contains(state.getNumber())
                                    ? TransactionOutcome.TRANSACTION_COMMITTED
                                    : TransactionOutcome.TRANSACTION_ABORTED_BY_RESTORE)
                    .build());
        }
        return settled;
    }
}
