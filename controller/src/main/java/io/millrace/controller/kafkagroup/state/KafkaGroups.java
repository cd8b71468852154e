package io.millrace.controller.kafkagroup.state;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.KafkaGroupConfigs;
import io.millrace.proto.storage.v1.KafkaGroupRecord;
import io.millrace.proto.storage.v1.KafkaGroupState;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * All Kafka groups. Immutable.
 *
 * @param offsetBytes the approximate memory that the offsets of all groups use
 * @param configs the group configs by name, for which no group needs to exist
 */
public record KafkaGroups(
        TreePMap<String, KafkaGroup> byName, long offsetBytes, TreePMap<String, GroupConfigs> configs) {

    public static final KafkaGroups EMPTY = new KafkaGroups(TreePMap.empty(), 0, TreePMap.empty());

    private static final int BYTES_PER_OFFSET = 128;

    public Optional<KafkaGroup> group(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /** Returns an empty group if there is none of this name. */
    public KafkaGroup groupOrEmpty(String name) {
        return group(name).orElseGet(() -> KafkaGroup.empty(name));
    }

    /** Returns an empty group if there is no consumer group of this name. */
    public KafkaGroup consumerGroupOrEmpty(String name) {
        return group(name).filter(found -> !found.isShare()).orElseGet(() -> KafkaGroup.empty(name));
    }

    public Optional<KafkaGroup> shareGroup(String name) {
        return group(name).filter(KafkaGroup::isShare);
    }

    public GroupConfigs configsOf(String name) {
        return configs.getOrDefault(name, GroupConfigs.DEFAULT);
    }

    /**
     * Returns the groups after a change.
     *
     * @throws IllegalArgumentException for a record of a newer version
     */
    public KafkaGroups with(KafkaGroupRecord change) {
        String name = change.getGroup();
        KafkaGroup group = groupOrEmpty(name);
        KafkaGroupState state = group.state();
        TreePMap<String, KafkaMemberState> members = group.members();
        TreePMap<StreamPartition, KafkaOffsetState> offsets = group.offsets();
        long bytes = offsetBytes;
        switch (change.getRecordCase()) {
            case STATE -> state = change.getState();
            case MEMBER -> members = members.plus(change.getMember().getId(), change.getMember());
            case MEMBER_GONE -> members = members.minus(change.getMemberGone());
            case OFFSET -> {
                StreamPartition partition = StreamPartition.of(change.getOffset());
                bytes += bytes(change.getOffset()) - bytes(offsets.get(partition));
                offsets = offsets.plus(partition, change.getOffset());
            }
            case OFFSET_GONE -> {
                StreamPartition partition = StreamPartition.of(change.getOffsetGone());
                bytes -= bytes(offsets.get(partition));
                offsets = offsets.minus(partition);
            }
            case GROUP_GONE -> {
                long freed =
                        offsets.values().stream().mapToLong(KafkaGroups::bytes).sum();
                return new KafkaGroups(byName.minus(name), bytes - freed, configs);
            }
            case CONFIGS -> {
                Map<String, String> values = change.getConfigs().getEntriesList().stream()
                        .collect(Collectors.toMap(KafkaGroupConfigs.Entry::getName, KafkaGroupConfigs.Entry::getValue));
                Map<String, Caller> authors = change.getConfigs().getEntriesList().stream()
                        .filter(KafkaGroupConfigs.Entry::hasAuthor)
                        .collect(
                                Collectors.toMap(KafkaGroupConfigs.Entry::getName, KafkaGroupConfigs.Entry::getAuthor));
                return new KafkaGroups(
                        byName,
                        bytes,
                        values.isEmpty() ? configs.minus(name) : configs.plus(name, new GroupConfigs(values, authors)));
            }
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException(
                        "a Kafka group record was written by a newer version; upgrade this server");
        }
        return new KafkaGroups(byName.plus(name, new KafkaGroup(name, state, members, offsets)), bytes, configs);
    }

    public static long bytes(@Nullable KafkaOffsetState offset) {
        return offset == null ? 0 : BYTES_PER_OFFSET + offset.getMetadata().length();
    }

    /** Builds the records from which {@link #with} rebuilds an equal value. */
    public void forEachRecord(Consumer<CoordinationRecord> action) {
        Consumer<KafkaGroupRecord.Builder> write = change -> action.accept(
                CoordinationRecord.newBuilder().setKafkaGroup(change).build());
        byName.forEach((name, group) -> {
            write.accept(recordOf(name).setState(group.state()));
            group.members()
                    .values()
                    .forEach(member -> write.accept(recordOf(name).setMember(member)));
            group.offsets()
                    .values()
                    .forEach(offset -> write.accept(recordOf(name).setOffset(offset)));
        });
        configs.forEach((name, values) -> write.accept(recordOf(name, values)));
    }

    public static KafkaGroupRecord.Builder recordOf(String group) {
        return KafkaGroupRecord.newBuilder().setGroup(group);
    }

    /** Returns the record that replaces the configs of a group. */
    public static KafkaGroupRecord.Builder recordOf(String group, GroupConfigs configs) {
        KafkaGroupConfigs.Builder stored = KafkaGroupConfigs.newBuilder();
        configs.values().forEach((name, value) -> {
            KafkaGroupConfigs.Entry.Builder entry =
                    stored.addEntriesBuilder().setName(name).setValue(value);
            Optional.ofNullable(configs.authors().get(name)).ifPresent(entry::setAuthor);
        });
        return recordOf(group).setConfigs(stored);
    }
}
