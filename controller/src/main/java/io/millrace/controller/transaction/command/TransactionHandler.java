package io.millrace.controller.transaction.command;

import static io.millrace.proto.storage.v1.TransactionOutcome.TRANSACTION_ABORTED;
import static io.millrace.proto.storage.v1.TransactionOutcome.TRANSACTION_ABORTED_BY_OPERATOR;
import static io.millrace.proto.storage.v1.TransactionOutcome.TRANSACTION_COMMITTED;
import static io.millrace.proto.storage.v1.TransactionOutcome.TRANSACTION_REPLACED;
import static io.millrace.proto.storage.v1.TransactionOutcome.TRANSACTION_TIMED_OUT;
import static io.millrace.proto.storage.v1.TransactionPhase.TRANSACTION_ENDING;
import static io.millrace.proto.storage.v1.TransactionPhase.TRANSACTION_IDLE;
import static io.millrace.proto.storage.v1.TransactionPhase.TRANSACTION_OPEN;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.command.CheckpointHandler;
import io.millrace.controller.kafkagroup.command.TransactionOffsets;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.controller.transaction.state.TransactionRejections;
import io.millrace.controller.transaction.state.TransactionResult;
import io.millrace.controller.transaction.state.TransactionScopes;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.RequestPosition;
import io.millrace.proto.storage.v1.TransactionAbort;
import io.millrace.proto.storage.v1.TransactionAddition;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionCommands;
import io.millrace.proto.storage.v1.TransactionEnd;
import io.millrace.proto.storage.v1.TransactionOffsetCommit;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionRecord;
import io.millrace.proto.storage.v1.TransactionScope;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides the transaction commands of one log entry (ADR 0094). Each command sees the changes of those before it. A
 * command that is rejected has changed nothing, apart from the completion that it carries and an epoch that it has
 * {@linkplain #endEpoch ended}.
 */
public final class TransactionHandler {
    /** The order in which one client has sent its requests. */
    public static final Comparator<RequestPosition> REQUEST_ORDER = Comparator.comparingLong(
                    RequestPosition::getConnectionMicros)
            .thenComparingLong(RequestPosition::getSequence);

    private static final long MOVE_MARGIN_MILLIS = 60_000;

    private final MetadataImage image;
    private final Stamp stamp;
    private final List<CoordinationRecord> records = new ArrayList<>();
    private CoordinationState state;

    /** @param state the state before the first command */
    public TransactionHandler(CoordinationState state, MetadataImage image, Stamp stamp) {
        this.state = state;
        this.image = image;
        this.stamp = stamp;
    }

    /** Decides the commands; the answer has one result for each. */
    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, Stamp stamp, TransactionCommands commands) {
        TransactionHandler handler = new TransactionHandler(state, image, stamp);
        List<TransactionResult> results =
                commands.getCommandsList().stream().map(handler::decide).toList();
        return new CoordinationOutcome.Accepted(
                handler.records, new CoordinationOutcome.Answer.TransactionResults(results));
    }

    /** Decides the next command. */
    public TransactionResult decide(TransactionCommand command) {
        try {
            List<GroupError> offsets = apply(command);
            return new TransactionResult(
                    new CommandResult(GroupError.NONE, "", offsets),
                    find(command).orElse(TransactionState.getDefaultInstance()));
        } catch (GroupException rejection) {
            return new TransactionResult(
                    new CommandResult(rejection.error(), String.valueOf(rejection.getMessage()), List.of()),
                    TransactionState.getDefaultInstance());
        }
    }

    /** Returns the changes of all commands so far. */
    public List<CoordinationRecord> records() {
        return List.copyOf(records);
    }

    private List<GroupError> apply(TransactionCommand command) {
        find(command)
                .filter(it -> it.getPhase() == TRANSACTION_ENDING && it.getNumber() == command.getCompleted())
                .ifPresent(it -> write(TransactionRecord.newBuilder().setState(Transactions.completed(it))));
        List<CoordinationRecord> checkpoint = command.hasLease()
                ? CheckpointHandler.inTransaction(state, image, stamp.nowMillis(), command.getLease())
                : List.of();
        switch (command.getCommandCase()) {
            case INIT -> init(command);
            case ADD -> add(command);
            case OFFSETS -> {
                return addOffsets(command);
            }
            case END -> {
                end(command);
                write(checkpoint);
            }
            case ABORT -> abort(command);
            case FORGET ->
                find(command)
                        .filter(it -> it.getPhase() == TRANSACTION_IDLE && it.getUpdatedMillis() <= command.getForget())
                        .ifPresent(it -> write(TransactionRecord.newBuilder().setGone(it.getTransactionalId())));
            case COMMAND_NOT_SET -> {
                if (command.getCompleted() == 0) {
                    throw new IllegalArgumentException(
                            "a transaction command was written by a newer version; upgrade this server");
                }
            }
        }
        return List.of();
    }

    private void init(TransactionCommand command) {
        TransactionState current = find(command).orElse(null);
        if (current == null) {
            create(command);
            return;
        }
        boolean continues = command.getProducerId() >= 0;
        if (continues && !isCurrent(current, command)) {
            if (isPrevious(current, command) && current.getEpoch() != TransactionLimits.RESTORED_EPOCH) {
                return;
            }
            throw TransactionRejections.fenced(current, command);
        }
        requireNotEnding(current);
        TransactionState.Builder next =
                current.getPhase() == TRANSACTION_OPEN ? decided(current, TRANSACTION_REPLACED) : current.toBuilder();
        raiseEpoch(next.setOutcome(TRANSACTION_REPLACED)
                .setTimeoutMillis(command.getInit())
                .clearPosition()
                .clearOffsetsPosition());
        if (!continues) {
            next.clearPreviousProducerId().clearPreviousEpoch();
            // Other clusters have given out the IDs of earlier feature levels too.
            if (next.getProducerId() < 2 * TransactionLimits.FIRST_PRODUCER_ID
                    && image.cluster().allows(FeatureLevels.MIRRORED_PRODUCERS)) {
                next.setProducerId(newProducerId()).setEpoch(0);
            }
        }
        store(next);
    }

    private void create(TransactionCommand command) {
        int count = state.transactions().byId().size();
        if (count >= TransactionLimits.MAX_IDS) {
            throw GroupError.COORDINATOR_NOT_AVAILABLE.because(
                    "There are " + count + " transactional IDs, and unused ones are being removed. Try again.");
        }
        store(TransactionState.newBuilder()
                .setTransactionalId(command.getTransactionalId())
                .setProducerId(newProducerId())
                .setTimeoutMillis(command.getInit()));
    }

    private void add(TransactionCommand command) {
        TransactionAddition addition = command.getAdd();
        TransactionState current = ownedBy(command);
        if (isRedundant(current, command)) {
            return;
        }
        if (addition.getVerifyOnly() && !mayHaveMoved(current)) {
            throw current.getPhase() == TRANSACTION_OPEN
                    ? TransactionRejections.notAdded(current)
                    : TransactionRejections.notOpen(current);
        }
        requireNotEnding(current);
        Set<Integer> groups = new TreeSet<>(current.getReplicaGroupsList());
        groups.addAll(addition.getReplicaGroupsList());
        TransactionState.Builder next = opened(current).clearReplicaGroups().addAllReplicaGroups(groups);
        scopeAfter(current, addition).ifPresentOrElse(next::setScope, next::clearScope);
        store(next, command);
    }

    /** A transaction has a scope only while its producer has named everything that it has added. */
    private static Optional<TransactionScope> scopeAfter(TransactionState current, TransactionAddition addition) {
        if (addition.getVerifyOnly()) {
            return scope(current);
        }
        return addition.hasScope() && (current.hasScope() || current.getPhase() != TRANSACTION_OPEN)
                ? TransactionScopes.union(current.getScope(), addition.getScope())
                : Optional.empty();
    }

    private static Optional<TransactionScope> scope(TransactionState state) {
        return state.hasScope() ? Optional.of(state.getScope()) : Optional.empty();
    }

    /** The producer may have added a partition that has changed its group since, or just before its request was decided. */
    private boolean mayHaveMoved(TransactionState current) {
        long switched = image.balance().state().getLastSwitchMillis();
        return current.getPhase() == TRANSACTION_OPEN
                && switched > 0
                && switched >= current.getStartedMillis() - MOVE_MARGIN_MILLIS;
    }

    /** Returns whether an addition is accepted without a change, because the open transaction has all that it adds. */
    public static boolean isRedundant(TransactionState current, TransactionCommand addition) {
        return isCurrent(current, addition)
                && current.getPhase() == TRANSACTION_OPEN
                && current.getReplicaGroupsList().containsAll(addition.getAdd().getReplicaGroupsList())
                && scopeAfter(current, addition.getAdd()).equals(scope(current));
    }

    private List<GroupError> addOffsets(TransactionCommand command) {
        TransactionOffsetCommit commit = command.getOffsets();
        TransactionState current = ownedBy(command);
        if (current.getPhase() != TRANSACTION_OPEN && !commit.getMayBegin()) {
            throw TransactionRejections.notOpen(current);
        }
        requireNotEnding(current);
        TransactionOffsets.Added added = TransactionOffsets.add(state, image, stamp, current, commit);
        if (!commit.getMayBegin() && !TransactionScopes.allowsGroup(current, commit.getGroup())) {
            throw TransactionRejections.groupNotAdded(current);
        }
        store(opened(current).clearOffsets().addAllOffsets(added.pending()), command);
        return added.results();
    }

    private void end(TransactionCommand command) {
        TransactionEnd end = command.getEnd();
        if (find(command).filter(it -> repeatsEnd(it, command)).isPresent()) {
            return;
        }
        TransactionState current = ownedBy(command);
        TransactionOutcome outcome = end.getCommit() ? TRANSACTION_COMMITTED : TRANSACTION_ABORTED;
        TransactionState.Builder next;
        if (current.getPhase() == TRANSACTION_OPEN) {
            if (end.getCommit()) {
                write(TransactionOffsets.commit(state, image, stamp, current));
            }
            next = decided(current, outcome);
        } else if (end.getNextEpoch() && !end.getCommit()) {
            // The producer cannot know whether its first request has begun a transaction, or still will.
            requireNotEnding(current);
            next = current.toBuilder().setOutcome(outcome);
        } else if (!end.getNextEpoch() && current.getOutcome() == outcome && current.getPreviousProducerId() == 0) {
            return;
        } else {
            throw TransactionRejections.notOpen(current);
        }
        if (end.getNextEpoch()) {
            raiseEpoch(next);
        } else if (!end.getCommit() && image.cluster().allows(FeatureLevels.TRANSACTION_SCOPES)) {
            next.setLastAbort(current.getNumber());
        }
        store(next, command);
    }

    /**
     * Returns whether a command asks for the outcome that the last epoch already had.
     *
     * @throws GroupException if the producer itself has asked for the opposite
     */
    private static boolean repeatsEnd(TransactionState current, TransactionCommand command) {
        if (!isPrevious(current, command)) {
            return false;
        }
        TransactionEnd end = command.getEnd();
        return switch (current.getOutcome()) {
            case TRANSACTION_COMMITTED, TRANSACTION_ABORTED -> {
                if (end.getCommit() != (current.getOutcome() == TRANSACTION_COMMITTED)) {
                    throw TransactionRejections.notOpen(current);
                }
                yield true;
            }
            // A producer that takes the next epoch from the response can go on after its abort.
            case TRANSACTION_TIMED_OUT, TRANSACTION_ABORTED_BY_OPERATOR -> !end.getCommit() && end.getNextEpoch();
            default -> false;
        };
    }

    private void abort(TransactionCommand command) {
        TransactionAbort abort = command.getAbort();
        TransactionState current = existing(command);
        if (current.getPhase() != TRANSACTION_OPEN) {
            throw TransactionRejections.notOpen(current);
        }
        if (abort.getNumber() != 0 && abort.getNumber() != current.getNumber()) {
            throw TransactionRejections.otherNumber(current, abort.getNumber());
        }
        TransactionState.Builder next =
                decided(current, abort.getTimedOut() ? TRANSACTION_TIMED_OUT : TRANSACTION_ABORTED_BY_OPERATOR);
        raiseEpoch(next);
        store(next);
    }

    private Optional<TransactionState> find(TransactionCommand command) {
        return state.transactions().find(command.getTransactionalId());
    }

    private TransactionState existing(TransactionCommand command) {
        return find(command).orElseThrow(() -> TransactionRejections.unknown(command.getTransactionalId()));
    }

    /** Returns the state of an ID whose current producer has sent the command, and no later one that was decided. */
    private TransactionState ownedBy(TransactionCommand command) {
        TransactionState current = existing(command);
        if (!isCurrent(current, command)) {
            throw command.getProducerId() == current.getProducerId() || isPrevious(current, command)
                    ? TransactionRejections.fenced(current, command)
                    : TransactionRejections.otherProducer(current, command);
        }
        RequestPosition last = command.hasOffsets() ? current.getOffsetsPosition() : current.getPosition();
        if (command.hasPosition() && REQUEST_ORDER.compare(command.getPosition(), last) < 0) {
            if (current.getPhase() != TRANSACTION_IDLE || !isFarAhead(last, current)) {
                throw TransactionRejections.overtaken(current);
            }
            // Without an open transaction, an end that keeps the epoch only asks for the last outcome.
            if (!command.hasEnd() || command.getEnd().getNextEpoch()) {
                throw endEpoch(current);
            }
        }
        // A connection from before the time went back would outrank all newer ones.
        if (command.hasPosition() && isAhead(command.getPosition(), 0) && !isAhead(last, 0)) {
            throw TransactionRejections.overtaken(current);
        }
        return current;
    }

    /** Returns whether the time has gone back so far that new connections would count as older for longer than the timeout. */
    private boolean isFarAhead(RequestPosition position, TransactionState current) {
        return isAhead(position, current.getTimeoutMillis());
    }

    private boolean isAhead(RequestPosition position, long byMillis) {
        return image.cluster().allows(FeatureLevels.TIME_JUMPS)
                && position.getConnectionMicros() / 1000 - stamp.nowMillis()
                        > byMillis + ClockRule.TOLERANCE.toMillis();
    }

    /** Positions cannot tell a late request from a new one after the time has gone back, but a new epoch can. */
    private GroupException endEpoch(TransactionState current) {
        TransactionState.Builder next = current.toBuilder()
                .setOutcome(TRANSACTION_TIMED_OUT)
                .clearPosition()
                .clearOffsetsPosition();
        raiseEpoch(next);
        store(next);
        return TransactionRejections.timeWentBack(current);
    }

    private static boolean isCurrent(TransactionState current, TransactionCommand command) {
        return command.getProducerId() == current.getProducerId()
                && command.getEpoch() == current.getEpoch()
                && current.getEpoch() != TransactionLimits.RESTORED_EPOCH;
    }

    private static boolean isPrevious(TransactionState current, TransactionCommand command) {
        return current.getPreviousProducerId() != 0
                && command.getProducerId() == current.getPreviousProducerId()
                && command.getEpoch() == current.getPreviousEpoch();
    }

    private static void requireNotEnding(TransactionState current) {
        if (current.getPhase() == TRANSACTION_ENDING) {
            throw TransactionRejections.ending(current);
        }
    }

    /** Returns the state with an open transaction, which begins now unless one is open. */
    private TransactionState.Builder opened(TransactionState current) {
        if (current.getPhase() == TRANSACTION_OPEN) {
            return current.toBuilder();
        }
        return current.toBuilder()
                .setPhase(TRANSACTION_OPEN)
                .setNumber(takeNumber())
                .setStartedMillis(stamp.nowMillis())
                .clearPreviousProducerId()
                .clearPreviousEpoch();
    }

    private static TransactionState.Builder decided(TransactionState current, TransactionOutcome outcome) {
        return current.toBuilder()
                .setPhase(TRANSACTION_ENDING)
                .setOutcome(outcome)
                .clearOffsets();
    }

    private void raiseEpoch(TransactionState.Builder next) {
        next.setPreviousProducerId(next.getProducerId())
                .setPreviousEpoch(next.getEpoch())
                .clearLastAbort();
        if (next.getEpoch() < TransactionLimits.MAX_EPOCH) {
            next.setEpoch(next.getEpoch() + 1);
        } else {
            next.setProducerId(newProducerId()).setEpoch(0);
        }
    }

    private long newProducerId() {
        return TransactionLimits.firstProducerId(image.cluster()) + takeNumber();
    }

    private long takeNumber() {
        long number = state.transactions().nextNumber();
        write(TransactionRecord.newBuilder().setNextNumber(number + 1));
        return number;
    }

    private void store(TransactionState.Builder next, TransactionCommand command) {
        if (command.hasPosition() && command.hasOffsets()) {
            next.setOffsetsPosition(command.getPosition());
        } else if (command.hasPosition()) {
            next.setPosition(command.getPosition());
        }
        store(next);
    }

    private void store(TransactionState.Builder next) {
        write(TransactionRecord.newBuilder().setState(next.setUpdatedMillis(stamp.nowMillis())));
    }

    private void write(TransactionRecord.Builder change) {
        write(List.of(Transactions.recordOf(change)));
    }

    private void write(List<CoordinationRecord> changes) {
        records.addAll(changes);
        state = state.apply(changes);
    }
}
