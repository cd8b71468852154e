package io.millrace.controller.group.session;

import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.coordination.WriteQueue.Rules;
import io.millrace.controller.coordination.WriteQueue.Size;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.StoreCheckpointsCommand;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The checkpoints of consumer groups, for a {@link WriteQueue}. The result of a checkpoint is its rejection, if any. */
public final class CheckpointWrites implements WriteQueue.Kind<CheckpointWrites.Write, Optional<Refused>> {

    /** The bytes are those of the state that workers store with prepared ranges. */
    private static final Rules RULES =
            new Rules("checkpoints", new Size(100_000, 128L << 20), new Size(10_000, 4 << 20), false);

    /**
     * The checkpoints of one call.
     *
     * @param checkpoints without the index of their group, which depends on the entry
     */
    public record Write(String group, List<StoredCheckpoint> checkpoints) {}

    private final Consumer<String> ended;

    /** @param ended receives the name of a group in which a shard was read to its end */
    public CheckpointWrites(Consumer<String> ended) {
        this.ended = ended;
    }

    @Override
    public Rules rules() {
        return RULES;
    }

    @Override
    public Size size(Write write) {
        return new Size(
                write.checkpoints().size(),
                write.checkpoints().stream()
                        .mapToLong(it -> it.getPrepared().getState().size())
                        .sum());
    }

    @Override
    public String owner(Write write) {
        return write.group();
    }

    @Override
    public CoordinationEntry entry(List<Write> writes) {
        StoreCheckpointsCommand.Builder command = StoreCheckpointsCommand.newBuilder();
        Map<String, Integer> indexes = new HashMap<>();
        for (Write write : writes) {
            int index = indexes.computeIfAbsent(
                    write.group(), group -> command.addGroups(group).getGroupsCount() - 1);
            for (StoredCheckpoint checkpoint : write.checkpoints()) {
                command.addEntries(
                        index == 0
                                ? checkpoint
                                : checkpoint.toBuilder().setGroup(index).build());
            }
        }
        return CoordinationEntry.newBuilder().setStoreCheckpoints(command).build();
    }

    @Override
    public List<Optional<Refused>> results(Answer answer) {
        return ((Answer.Checkpoints) answer).refusals();
    }

    @Override
    public void written(List<Write> writes, Runnable resume) {
        writes.stream()
                .filter(write -> write.checkpoints().stream()
                        .anyMatch(it -> it.getPosition().hasShardEnd()))
                .map(Write::group)
                .distinct()
                .sorted()
                .forEach(ended);
    }
}
