package io.millrace.controller.transaction.live;

import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.Linger;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.coordination.WriteQueue.Rules;
import io.millrace.controller.coordination.WriteQueue.Size;
import io.millrace.controller.transaction.state.TransactionResult;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionCommands;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;

/** The commands of transactions, for a {@link WriteQueue}. One thread. */
final class TransactionWrites implements WriteQueue.Kind<TransactionCommand, TransactionResult> {
    private static final Rules RULES =
            new Rules("changes to transactions", new Size(100_000, 64L << 20), new Size(2_000, 1 << 20), false);

    private final Linger linger;

    /** @param later runs a task on the coordinator's thread after a delay */
    TransactionWrites(BiConsumer<Duration, Runnable> later) {
        linger = new Linger(later);
    }

    @Override
    public Rules rules() {
        return RULES;
    }

    @Override
    public Size size(TransactionCommand command) {
        return new Size(1, command.getSerializedSize());
    }

    @Override
    public String owner(TransactionCommand command) {
        return command.getTransactionalId();
    }

    @Override
    public CoordinationEntry entry(List<TransactionCommand> commands) {
        return CoordinationEntry.newBuilder()
                .setTransactions(TransactionCommands.newBuilder().addAllCommands(commands))
                .build();
    }

    @Override
    public List<TransactionResult> results(Answer answer) {
        return ((Answer.TransactionResults) answer).results();
    }

    @Override
    public boolean isPaused(boolean urgent) {
        return linger.isOn();
    }

    @Override
    public void written(List<TransactionCommand> commands, Runnable resume) {
        linger.written(commands.size(), resume);
    }
}
