package io.millrace.controller.kafkagroup.live;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup.Heartbeat;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup.Reply;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.pcollections.TreePMap;

/**
 * The members of a share group (KIP-932). Several members may read one partition, because its leader locks single records. An
 * assignment therefore only spreads the work, and takes effect without waiting for the previous owner.
 */
final class ShareGroup extends Membership {
    private long imageVersion = -1;

    ShareGroup(KafkaGroupHeader header, TreePMap<String, KafkaMemberState> members, long now, Consumer<String> events) {
        super(header, members, now, events);
    }

    Reply heartbeat(Heartbeat request, GroupConfigs configs, MetadataImage image, Capacity capacity, long now) {
        String id = request.identity().getId();
        if (request.epoch() == ServerAssignedGroup.LEAVING) {
            remove(KafkaGroup.requireMember(members(), id, ""));
            reassign(image, id + " has left");
            return new Reply(id, request.epoch(), 0, Optional.empty(), Optional.empty());
        }
        KafkaMemberState old = request.epoch() == 0 ? joining(request, capacity) : current(request);
        KafkaMemberState.Builder updated = old.toBuilder()
                .mergeFrom(request.identity())
                .clearInstanceId()
                .setSessionTimeoutMillis(configs.sessionMillis());
        request.rack().ifPresent(updated::setRack);
        request.topics().ifPresent(topics -> updated.clearTopics().addAllTopics(new TreeSet<>(topics)));
        KafkaMemberState member = updated.build();
        checkGrowth((long) member.getSerializedSize() - old.getSerializedSize(), capacity);
        put(member);
        touch(member, now);
        if (!member.getTopicsList().equals(old.getTopicsList())) {
            reassign(image, id + (old.getId().isEmpty() ? " has joined" : " has changed its subscription"));
        } else if (image.version() != imageVersion && assign(image)) {
            nextEpoch("its topics have changed");
        }
        return reply(request, configs);
    }

    private KafkaMemberState joining(Heartbeat request, Capacity capacity) {
        if (request.topics().orElse(List.of()).isEmpty()) {
            throw GroupError.INVALID_REQUEST.because("A new member must send its subscription.");
        }
        KafkaMemberState known = members().get(request.identity().getId());
        if (known != null) {
            return known;
        }
        checkCount(members().size(), capacity);
        return KafkaMemberState.getDefaultInstance();
    }

    /** The previous epoch is accepted from a member that has missed the response with the current one. */
    private KafkaMemberState current(Heartbeat request) {
        if (request.epoch() < 0) {
            throw GroupError.INVALID_REQUEST.because("The member epoch " + request.epoch() + " is not valid here.");
        }
        KafkaMemberState member =
                KafkaGroup.requireMember(members(), request.identity().getId(), "");
        if (request.epoch() != member.getEpoch() && request.epoch() != member.getPreviousEpoch()) {
            throw GroupError.FENCED_MEMBER_EPOCH.because(
                    "The member has the epoch " + member.getEpoch() + ", not " + request.epoch() + ". Join again.");
        }
        return member;
    }

    private Reply reply(Heartbeat request, GroupConfigs configs) {
        KafkaMemberState member =
                Objects.requireNonNull(members().get(request.identity().getId()));
        boolean behind = request.epoch() != header.getGeneration();
        if (behind) {
            put(member.toBuilder()
                    .setPreviousEpoch(request.epoch())
                    .setEpoch(header.getGeneration())
                    .build());
        }
        return new Reply(
                member.getId(),
                header.getGeneration(),
                configs.heartbeatMillis(),
                behind || request.topics().isPresent() ? Optional.of(member.getAssignedList()) : Optional.empty(),
                Optional.empty());
    }

    @Override
    void tick(MetadataImage image, long now) {
        List<KafkaMemberState> expired = members().values().stream()
                .filter(member -> hasExpired(member, now))
                .toList();
        for (KafkaMemberState member : expired) {
            remove(member);
            report("The member " + member.getId() + " was removed, because its session has expired.");
        }
        if (!expired.isEmpty()) {
            reassign(image, "a member was removed");
        }
    }

    private void reassign(MetadataImage image, String reason) {
        assign(image);
        nextEpoch(reason);
    }

    private void nextEpoch(String reason) {
        header.setGeneration(header.getGeneration() + 1);
        report("Epoch " + header.getGeneration() + " begins, because " + reason + ". Members: "
                + members().size() + ".");
    }

    /**
     * Deals out each topic's partitions to its subscribers until every partition has a member and every member a partition. Returns
     * whether anything has changed.
     */
    private boolean assign(MetadataImage image) {
        imageVersion = image.version();
        Map<String, NavigableSet<StreamPartition>> byMember = new HashMap<>();
        Map<String, List<Set<StreamPartition>>> subscribers = new TreeMap<>();
        for (KafkaMemberState member : members().values()) {
            Set<StreamPartition> own = byMember.computeIfAbsent(member.getId(), id -> new TreeSet<>());
            member.getTopicsList()
                    .forEach(topic -> subscribers
                            .computeIfAbsent(topic, name -> new ArrayList<>())
                            .add(own));
        }
        int turn = 0;
        for (Map.Entry<String, List<Set<StreamPartition>>> topic : subscribers.entrySet()) {
            Optional<StreamInfo> stream = StreamPartition.topic(image, topic.getKey());
            int partitions = stream.map(Partitions::count).orElse(0);
            List<Set<StreamPartition>> takers = topic.getValue();
            for (int i = 0; partitions > 0 && i < Math.max(partitions, takers.size()); i++) {
                takers.get(turn++ % takers.size())
                        .add(new StreamPartition(stream.orElseThrow().uid(), i % partitions));
            }
        }
        boolean changed = false;
        for (KafkaMemberState member : members().values()) {
            List<KafkaPartitionSet> assigned =
                    StreamPartition.encode(Objects.requireNonNull(byMember.get(member.getId())));
            changed |= !assigned.equals(member.getAssignedList());
            put(member.toBuilder().clearAssigned().addAllAssigned(assigned).build());
        }
        return changed;
    }
}
