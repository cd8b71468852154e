package io.millrace.controller.coordination;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Creators;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.proto.api.v1.Quota;
import java.util.Optional;
import java.util.stream.Stream;

/** Counts the consumer groups, Kafka groups and lease tables of each user toward its one quota of groups. */
public final class GroupQuotas {

    private GroupQuotas() {}

    /** Returns the creator of each group that has one. */
    public static Stream<String> creators(CoordinationState state) {
        return Stream.of(
                        state.groups().values().stream().map(ConsumerGroup::creator),
                        state.kafkaGroups().byName().values().stream()
                                .map(group -> group.state().getCreator()),
                        state.tables().byName().values().stream()
                                .map(table -> table.definition().getCreator()))
                .flatMap(creators -> creators)
                .filter(creator -> !creator.isEmpty());
    }

    /** Returns why a user may not create another group, or empty if it may. */
    public static Optional<String> exceeded(String creator, CoordinationState state, MetadataImage image) {
        long max = image.access().quotas().max(creator, Quota::getMaxGroups);
        if (creator.isEmpty() || max == Long.MAX_VALUE) {
            return Optional.empty();
        }
        long used = creators(state).filter(creator::equals).count();
        return used < max ? Optional.empty() : Optional.of(Creators.exceeded(creator, "groups", used, max));
    }
}
