package io.millrace.controller.kafkagroup.live;

import io.millrace.common.error.MillraceException;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.Linger;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.coordination.WriteQueue.Rules;
import io.millrace.controller.coordination.WriteQueue.Size;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaGroupCommands;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The commands of Kafka groups, for a {@link WriteQueue}. */
final class KafkaWrites implements WriteQueue.Kind<KafkaGroupCommand, CommandResult> {

    /** A change of membership builds on the earlier ones, so it must not be written without them. */
    private static final Rules RULES =
            new Rules("changes to Kafka groups", new Size(100_000, 64L << 20), new Size(100_000, 1 << 20), true);

    private final Linger linger;

    KafkaWrites(Linger linger) {
        this.linger = linger;
    }

    /**
     * Queues a command. The future has the result for each of its offsets. It fails with a {@link GroupException} if the
     * command is rejected, and with a {@link MillraceException} if it was not decided or its outcome is unknown.
     */
    static CompletableFuture<List<GroupError>> offer(
            WriteQueue<KafkaGroupCommand, CommandResult> queue, KafkaGroupCommand command) {
        CompletableFuture<List<GroupError>> future = new CompletableFuture<>();
        queue.offer(command, new WriteQueue.Reply<>() {
            @Override
            public void answered(List<CommandResult> results) {
                CommandResult result = results.get(0);
                if (result.error() == GroupError.NONE) {
                    future.complete(result.offsets());
                } else {
                    future.completeExceptionally(result.error().because(result.message()));
                }
            }

            @Override
            public void failed(MillraceException reason) {
                future.completeExceptionally(reason);
            }
        });
        return future;
    }

    @Override
    public Rules rules() {
        return RULES;
    }

    @Override
    public Size size(KafkaGroupCommand command) {
        return new Size(1, command.getSerializedSize());
    }

    @Override
    public String owner(KafkaGroupCommand command) {
        return command.getGroup();
    }

    @Override
    public CoordinationEntry entry(List<KafkaGroupCommand> commands) {
        return CoordinationEntry.newBuilder()
                .setKafkaGroups(KafkaGroupCommands.newBuilder().addAllCommands(commands))
                .build();
    }

    @Override
    public List<CommandResult> results(Answer answer) {
        return ((Answer.KafkaResults) answer).results();
    }

    @Override
    public boolean isPaused(boolean urgent) {
        return linger.isOn();
    }

    @Override
    public void written(List<KafkaGroupCommand> commands, Runnable resume) {
        linger.written(commands.size(), resume);
    }
}
