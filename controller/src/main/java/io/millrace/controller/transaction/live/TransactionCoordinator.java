package io.millrace.controller.transaction.live;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.transaction.command.TransactionHandler;
import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.controller.transaction.state.TransactionRejections;
import io.millrace.controller.transaction.state.TransactionResult;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.TransactionAbort;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Coordinates all transactions while this controller leads. It writes their commands, ends decided transactions in their
 * replica groups, aborts those that time out, and forgets unused IDs. All that it must not lose is in the metadata log.
 *
 * <p>Futures fail with a {@link GroupException} when the protocol rejects a request, and with a {@link MillraceException}
 * when the outcome is unknown. One thread.
 */
public final class TransactionCoordinator {
    /** How long a request waits for replica groups before its caller is told to repeat it. */
    static final int MAX_WAIT_MILLIS = 5_000;

    /** How long a completion waits for the producer's next command before it gets one of its own. */
    static final int COMPLETION_DELAY_MILLIS = 1_000;

    private static final int EXPIRY_INTERVAL_MILLIS = 60_000;

    /** Choosing victims reads all IDs, so it waits until there are this many too many. */
    private static final int EVICTION_BATCH = 4_000;

    private static final int MAX_FORGOTTEN_AT_ONCE = 20_000;

    private final CoordinationLog log;
    private final Settings settings;
    private final WriteQueue<TransactionCommand, TransactionResult> queue;
    private final GroupSteps steps;

    /** The decided transactions whose completion is not in the log, by number. */
    private final Map<Long, Ending> endings = new TreeMap<>();

    private final Set<Long> timingOut = new HashSet<>();

    /** When each open transaction was first seen, by number. It limits those during which the cluster's time jumps. */
    private final Map<Long, Long> seen = new HashMap<>();

    private boolean leads;
    private boolean forgetting;
    private long nextExpiry;

    /**
     * What a coordinator works with.
     *
     * @param millis a monotonic clock
     * @param later runs a task on the coordinator's thread after a delay
     * @param barrier completes on the coordinator's thread once the state has all that was decided before the call
     * @param decided is told the outcome of each transaction that this coordinator ends
     * @param warnings receives sentences for the log
     */
    public record Settings(
            LongSupplier millis,
            Supplier<ClusterTime> time,
            BiConsumer<Duration, Runnable> later,
            Supplier<CompletableFuture<Void>> barrier,
            Consumer<TransactionOutcome> decided,
            Consumer<String> warnings) {}

    private record Waiter(long deadline, CompletableFuture<Void> future) {}

    private static final class Ending {
        private final TransactionState state;
        private final Queue<Waiter> waiters = new ArrayDeque<>();
        private boolean complete;
        private long storeAt;

        Ending(TransactionState state) {
            this.state = state;
        }
    }

    public TransactionCoordinator(CoordinationLog log, TransactionEnder ender, Settings settings) {
        this.log = log;
        this.settings = settings;
        queue = new WriteQueue<>(log, new TransactionWrites(settings.later()));
        steps = new GroupSteps(ender, group -> log.image().group(group).isPresent(), settings.warnings());
    }

    /** Takes over the transactions as the log has them, and repeats the steps of those that are decided. */
    public void lead() {
        leads = true;
        nextExpiry = now();
        tick();
    }

    /** Fails all waiting requests. */
    public void stopLeading(MillraceException reason) {
        leads = false;
        steps.clear();
        List<Ending> dropped = List.copyOf(endings.values());
        endings.clear();
        dropped.forEach(
                ending -> ending.waiters.forEach(waiter -> waiter.future().completeExceptionally(reason)));
        queue.clear(reason);
    }

    /**
     * Decides a command, after the ID's previous transaction has ended in all replica groups. If the command decides a
     * transaction, the future completes when that one has ended too.
     */
    public CompletableFuture<TransactionResult> submit(TransactionCommand command) {
        if (command.hasOffsets()) {
            try {
                log.requireRoomForKafkaGroup(command.getOffsets().getGroup(), GroupError.INVALID_COMMIT_OFFSET_SIZE);
            } catch (GroupException shortage) {
                return CompletableFuture.failedFuture(shortage);
            }
        }
        return awaitCompletion(command.getTransactionalId())
                .thenCompose(ready -> isSettled(command) ? confirm(command) : write(command))
                .thenCompose(result -> awaitCompletion(result.state()).thenApply(ended -> result));
    }

    /**
     * Returns a future that completes when the decided transaction of an ID, if it has one, has ended in all its replica
     * groups. It fails with CONCURRENT_TRANSACTIONS if that takes several seconds.
     */
    public CompletableFuture<Void> awaitCompletion(String id) {
        return awaitCompletion(stored().find(id).orElse(TransactionState.getDefaultInstance()));
    }

    private CompletableFuture<Void> awaitCompletion(TransactionState state) {
        if (!leads) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.NO_LEADER, "This controller does not coordinate transactions at the moment."));
        }
        CompletableFuture<Void> future = new CompletableFuture<>();
        Ending ending = isEnding(state) && stored().unfinished().containsKey(state.getNumber()) ? ending(state) : null;
        if (ending == null || ending.complete) {
            future.complete(null);
        } else {
            ending.waiters.add(new Waiter(now() + MAX_WAIT_MILLIS, future));
        }
        return future;
    }

    /** Returns the value for {@code TransactionCommand.completed} in the next command of an ID. */
    public long completedNumber(String id) {
        return stored().find(id)
                .map(state -> endings.get(state.getNumber()))
                .filter(ending -> ending.complete)
                .map(ending -> ending.state.getNumber())
                .orElse(0L);
    }

    /** Returns whether a command only asks for what its transaction already has, so that it needs no log entry. */
    private boolean isSettled(TransactionCommand command) {
        return command.hasAdd()
                && stored().find(command.getTransactionalId())
                        .filter(state -> TransactionHandler.isRedundant(state, command))
                        .isPresent();
    }

    /** A leader that was replaced without knowing it must not respond from its state. */
    private CompletableFuture<TransactionResult> confirm(TransactionCommand command) {
        return settings.barrier()
                .get()
                .thenCompose(current -> stored().find(command.getTransactionalId())
                        .filter(state -> TransactionHandler.isRedundant(state, command))
                        .map(state -> CompletableFuture.completedFuture(
                                new TransactionResult(new CommandResult(GroupError.NONE, "", List.of()), state)))
                        .orElseGet(() -> write(command)));
    }

    private CompletableFuture<TransactionResult> write(TransactionCommand command) {
        CompletableFuture<TransactionResult> future = new CompletableFuture<>();
        TransactionCommand completing = command.toBuilder()
                .setCompleted(Math.max(command.getCompleted(), completedNumber(command.getTransactionalId())))
                .build();
        queue.offer(completing, new WriteQueue.Reply<>() {
            @Override
            public void answered(List<TransactionResult> results) {
                TransactionResult result = results.get(0);
                if (result.isAccepted()) {
                    future.complete(result);
                } else {
                    future.completeExceptionally(result.rejection());
                }
            }

            @Override
            public void failed(MillraceException reason) {
                future.completeExceptionally(reason);
            }
        });
        return future;
    }

    /** Returns the progress of a decided transaction, and starts its steps unless they have started. */
    private Ending ending(TransactionState state) {
        Ending known = endings.get(state.getNumber());
        if (known != null) {
            return known;
        }
        Ending ending = new Ending(state);
        endings.put(state.getNumber(), ending);
        settings.decided().accept(state.getOutcome());
        boolean commit = state.getOutcome() == TransactionOutcome.TRANSACTION_COMMITTED;
        var unused = CompletableFuture.allOf(state.getReplicaGroupsList().stream()
                        .map(group -> steps.end(group, state.getNumber(), commit))
                        .toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    ending.complete = true;
                    ending.storeAt = now() + COMPLETION_DELAY_MILLIS;
                    while (!ending.waiters.isEmpty()) {
                        ending.waiters.remove().future().complete(null);
                    }
                });
        return ending;
    }

    /**
     * Aborts the transactions that a replica group reports as open, unless the group is going to get their outcome. No
     * commit can be among them, because a commit stays unfinished until all its groups have applied it.
     */
    public CompletableFuture<Void> reported(int group, List<Long> numbers) {
        return settings.barrier().get().thenRun(() -> {
            if (!leads || steps.isFailing(group)) {
                return;
            }
            for (long number : numbers) {
                TransactionState state = stored().unfinished().get(number);
                if (state == null || !state.getReplicaGroupsList().contains(group)) {
                    var unused = steps.end(group, number, false);
                }
            }
        });
    }

    /** Returns the transactions, including the completions that are not in the log yet. */
    public Transactions view() {
        Transactions view = stored();
        for (Ending ending : endings.values()) {
            TransactionState state = view.unfinished().get(ending.state.getNumber());
            if (ending.complete && state != null) {
                view = view.with(Transactions.completed(state));
            }
        }
        return view;
    }

    /** Applies the timeouts that have passed, and repeats what has failed. */
    public void tick() {
        if (!leads) {
            return;
        }
        steps.retry();
        Transactions transactions = stored();
        endings.values()
                .removeIf(
                        ending -> ending.complete && !transactions.unfinished().containsKey(ending.state.getNumber()));
        seen.keySet().removeIf(number -> !transactions.unfinished().containsKey(number));
        long expiryMillis = settings.time().get().expiryMillis();
        for (TransactionState state : transactions.unfinished().values()) {
            if (isEnding(state)) {
                advance(ending(state));
            } else if (ageMillis(state, expiryMillis) > state.getTimeoutMillis()) {
                timeOut(state);
            }
        }
        forgetUnused(transactions, expiryMillis);
    }

    /** For a day after a jump ahead, newer transactions have only the monotonic age, which a new leader counts from zero. */
    private long ageMillis(TransactionState state, long expiryMillis) {
        long now = now();
        return Math.max(
                expiryMillis - state.getStartedMillis(), now - seen.computeIfAbsent(state.getNumber(), number -> now));
    }

    private void advance(Ending ending) {
        long now = now();
        while (!ending.waiters.isEmpty() && ending.waiters.element().deadline() <= now) {
            ending.waiters.remove().future().completeExceptionally(TransactionRejections.ending(ending.state));
        }
        if (ending.complete && ending.storeAt <= now) {
            // If the write fails, a later tick repeats it.
            ending.storeAt = now + COMPLETION_DELAY_MILLIS;
            var unused = write(
                    about(ending.state).setCompleted(ending.state.getNumber()).build());
        }
    }

    private void timeOut(TransactionState state) {
        if (!timingOut.add(state.getNumber())) {
            return;
        }
        TransactionAbort.Builder abort =
                TransactionAbort.newBuilder().setNumber(state.getNumber()).setTimedOut(true);
        var unused = write(about(state).setAbort(abort).build()).whenComplete((result, failure) -> {
            timingOut.remove(state.getNumber());
            if (failure == null) {
                settings.warnings()
                        .accept("The transaction of '" + state.getTransactionalId() + "' was aborted, because it was"
                                + " open for more than its timeout of " + state.getTimeoutMillis() + " ms.");
                var unusedCompletion = awaitCompletion(result.state());
            }
        });
    }

    private void forgetUnused(Transactions transactions, long expiryMillis) {
        if (forgetting) {
            return;
        }
        int excess = transactions.byId().size() - TransactionLimits.KEPT_IDS;
        List<TransactionState> victims = List.of();
        if (now() >= nextExpiry) {
            nextExpiry = now() + EXPIRY_INTERVAL_MILLIS;
            victims = IdEviction.expired(transactions, expiryMillis, MAX_FORGOTTEN_AT_ONCE);
        }
        if (victims.isEmpty() && excess >= EVICTION_BATCH) {
            victims = IdEviction.victims(transactions, Math.min(excess, MAX_FORGOTTEN_AT_ONCE));
        }
        if (!victims.isEmpty()) {
            forgetting = true;
            var unused = CompletableFuture.allOf(victims.stream()
                            .map(state -> write(about(state)
                                    .setForget(state.getUpdatedMillis())
                                    .build()))
                            .toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, failure) -> forgetting = false);
        }
    }

    private static TransactionCommand.Builder about(TransactionState state) {
        return TransactionCommand.newBuilder().setTransactionalId(state.getTransactionalId());
    }

    private static boolean isEnding(TransactionState state) {
        return state.getPhase() == TransactionPhase.TRANSACTION_ENDING;
    }

    private Transactions stored() {
        return log.state().transactions();
    }

    private long now() {
        return settings.millis().getAsLong();
    }
}
