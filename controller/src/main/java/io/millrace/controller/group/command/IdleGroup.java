package io.millrace.controller.group.command;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A group of any kind that nobody uses, as far as the log knows. Pure.
 *
 * <p>A checkpoint or a commit does not show when a group stopped, because a quiet stream has none for months. Kafka groups therefore
 * record each change of their members, and other groups each lease that is given up.
 *
 * @param lastUsedMillis in milliseconds since the epoch
 * @param positions the number of its offsets or leases
 */
public record IdleGroup(String name, boolean kafka, long createdMillis, long lastUsedMillis, int positions) {

    /** A group that was used more recently may only be restarting. */
    public static final Duration RESTART_TIME = Duration.ofMinutes(10);

    /** A group that ended sooner than this after its creation was probably a tool or a test. */
    private static final Duration SHORT_LIFE = Duration.ofHours(1);

    /** Returns the groups after a name that are not in use, in the order of their names. */
    public static Stream<IdleGroup> after(String name, CoordinationState state, MetadataImage image) {
        NavigableSet<String> names =
                new TreeSet<>(state.groups().tailMap(name, false).keySet());
        names.addAll(state.kafkaGroups().byName().tailMap(name, false).keySet());
        return names.stream().flatMap(group -> find(group, state, image).stream());
    }

    /** Returns empty for a group that is missing or in use, and for one whose real users are the servers or a mirror's source. */
    public static Optional<IdleGroup> find(String name, CoordinationState state, MetadataImage image) {
        if (KafkaGroupHandler.belongsToServers(name, image)) {
            return Optional.empty();
        }
        ConsumerGroup group = state.groups().get(name);
        return group != null
                ? of(group, image)
                : state.kafkaGroups().group(name).flatMap(kafka -> of(kafka, state, image));
    }

    private static Optional<IdleGroup> of(ConsumerGroup group, MetadataImage image) {
        if (!image.cluster().allows(FeatureLevels.IDLE_GROUPS)
                || group.isHeld()
                || group.streams().keySet().stream()
                        .flatMap(name -> image.stream(name).stream())
                        .anyMatch(StreamInfo::isMirror)) {
            return Optional.empty();
        }
        long used = group.leases().values().stream()
                .mapToLong(Lease::positionMillis)
                .reduce(Math.max(group.createdMillis(), group.usedMillis()), Math::max);
        return Optional.of(new IdleGroup(
                group.name(),
                false,
                group.createdMillis(),
                notBeforeRestore(used, image),
                group.leases().size()));
    }

    private static Optional<IdleGroup> of(KafkaGroup group, CoordinationState state, MetadataImage image) {
        if (!group.members().isEmpty()
                || readsMirror(group, image)
                || !state.transactions().unstablePartitions(group.name()).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new IdleGroup(
                group.name(),
                true,
                group.state().getCreatedMillis(),
                notBeforeRestore(group.lastUsedMillis(), image),
                group.offsets().size()));
    }

    private static boolean readsMirror(KafkaGroup group, MetadataImage image) {
        return group.streamUids().flatMap(uid -> image.stream(uid).stream()).anyMatch(StreamInfo::isMirror);
    }

    /** The lost cluster may have used a group long after its backup. */
    private static long notBeforeRestore(long millis, MetadataImage image) {
        return Math.max(millis, image.cluster().restore().startedMillis());
    }

    /** Returns whether a group was used only briefly, and has not come back. */
    public static boolean wasTemporary(long createdMillis, long lastUsedMillis, long nowMillis) {
        return lastUsedMillis - createdMillis < SHORT_LIFE.toMillis()
                && nowMillis - lastUsedMillis >= RESTART_TIME.toMillis();
    }

    /** Time that has passed only because the clocks jumped, or because the cluster was down, does not count for a day. */
    public boolean isIdleFor(Duration time, ClusterTime now) {
        return isIdleFor(time, now.expiryMillis());
    }

    public boolean isIdleFor(Duration time, long nowMillis) {
        return nowMillis - lastUsedMillis >= time.toMillis();
    }
}
