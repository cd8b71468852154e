package io.millrace.controller.kafkagroup.live;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.kafkagroup.state.ConsumerProtocol;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.pcollections.TreePMap;

/**
 * Serves classic members in a group of the consumer protocol, so that a group can change its protocol one member at a time. A join
 * acts as a heartbeat of the consumer protocol: it reports the partitions that the member still has, and returns the member's
 * epoch as the generation. No member leads, and a sync returns what the servers have assigned. A classic heartbeat asks the
 * member to join again whenever it has something to give up or to take. One instance serves one request.
 */
record ClassicGuests(ServerAssignedGroup group, MetadataImage image, long now) {

    /** The assignor of Kafka Streams, whose members cannot work with a plain list of partitions. */
    private static final String STREAMS = "stream";

    /** With this assignor, librdkafka copies the data of each subscription into the assignment, but does not need it there. */
    private static final String COOPERATIVE_STICKY = "cooperative-sticky";

    /**
     * Returns the members of a classic group as guests, each holding every partition that it may be reading.
     *
     * @throws GroupException if the servers cannot compute their assignments
     */
    static TreePMap<String, KafkaMemberState> of(Membership classic, MetadataImage image) {
        Set<StreamPartition> taken = new HashSet<>();
        for (KafkaMemberState member : classic.members().values()) {
            boolean custom = !classic.header.getProtocolName().equals(COOPERATIVE_STICKY)
                    && ConsumerProtocol.hasCustomAssignment(member);
            if (custom || !isPlainConsumer(classic.header.getProtocolType(), member)) {
                throw GroupError.GROUP_ID_NOT_FOUND.because("The member " + member.getId()
                        + " depends on its assignor '" + member.getProtocols(0).getName()
                        + "'. Stop all members before you change group.protocol.");
            }
            taken.addAll(resolve(ConsumerProtocol.assignedPartitions(member), image));
        }
        TreePMap<String, KafkaMemberState> guests = TreePMap.empty();
        for (KafkaMemberState member : classic.members().values()) {
            NavigableSet<StreamPartition> held = resolve(ConsumerProtocol.assignedPartitions(member), image);
            // During a cooperative rebalance, a member still has partitions that are assigned to nobody.
            for (StreamPartition kept : resolve(ConsumerProtocol.ownedPartitions(member), image)) {
                if (taken.add(kept)) {
                    held.add(kept);
                }
            }
            guests = guests.plus(
                    member.getId(),
                    member.toBuilder()
                            .clearAssignment()
                            .addAllTopics(ConsumerProtocol.subscribedTopics(member))
                            .setEpoch(classic.header.getGeneration())
                            .setMinCommitEpoch(classic.header.getGeneration())
                            .addAllAssigned(StreamPartition.encode(held))
                            .addAllTarget(StreamPartition.encode(held))
                            .build());
        }
        return guests;
    }

    /** Returns whether only guests are left, and all are in the group's epoch, which can thus become their generation. */
    boolean areAlone() {
        return !group.members().isEmpty()
                && group.members().values().stream()
                        .allMatch(member -> KafkaGroup.isClassic(member)
                                && member.getEpoch() == group.header.getGeneration()
                                && member.getRevokingCount() == 0);
    }

    /** Returns the guests as the members of a classic group. */
    TreePMap<String, KafkaMemberState> asClassicMembers() {
        TreePMap<String, KafkaMemberState> members = TreePMap.empty();
        for (KafkaMemberState guest : group.members().values()) {
            members = members.plus(
                    guest.getId(),
                    guest.toBuilder()
                            .setAssignment(assignment(guest))
                            .clearTopics()
                            .clearEpoch()
                            .clearPreviousEpoch()
                            .clearMinCommitEpoch()
                            .clearAssigned()
                            .clearTarget()
                            .build());
        }
        return members;
    }

    ClassicGroup.Joined join(ClassicGroup.Join request, String newId, Membership.Capacity capacity) {
        KafkaMemberState given = request.member();
        capacity.sessions().check(given.getSessionTimeoutMillis());
        if (!isPlainConsumer(request.protocolType(), given)) {
            throw GroupError.INCONSISTENT_GROUP_PROTOCOL.because(
                    "The group uses group.protocol=consumer, so only plain consumers can join it. Choose another group.id.");
        }
        Set<StreamPartition> owned = resolve(ConsumerProtocol.ownedPartitions(given), image);
        Optional<KafkaMemberState> old = identify(given, owned);
        ClassicGroup.checkCommonProtocol(given, old, group.members().values());
        if (given.getId().isEmpty() && given.getInstanceId().isEmpty() && request.confirmId()) {
            throw GroupError.MEMBER_ID_REQUIRED.because("Join again with the member ID " + newId + ".");
        }
        KafkaMemberState.Builder member = old.orElse(given).toBuilder()
                .clearProtocols()
                .clearTopics()
                .clearRegex()
                .clearMatchedTopics()
                .clearAssignor()
                .mergeFrom(given)
                .addAllTopics(ConsumerProtocol.subscribedTopics(given));
        if (given.getId().isEmpty()) {
            member.setId(newId).clearEpoch();
        }
        KafkaMemberState next = group.advance(old, member.build(), Optional.of(owned), image, capacity, now);
        return new ClassicGroup.Joined(next.getId(), headerFor(next), false, List.of());
    }

    /** Offered IDs are not remembered, so any ID may be new, unless its member has partitions and thus was removed. */
    private Optional<KafkaMemberState> identify(KafkaMemberState given, Set<StreamPartition> owned) {
        if (given.getId().isEmpty()) {
            return KafkaGroup.instance(group.members(), given.getInstanceId());
        }
        return !group.members().containsKey(given.getId())
                        && given.getInstanceId().isEmpty()
                        && owned.isEmpty()
                ? Optional.empty()
                : Optional.of(guest(given.getId(), given.getInstanceId()));
    }

    ClassicGroup.Synced sync(ClassicGroup.Sync request) {
        KafkaMemberState member = renew(request.memberId(), request.instanceId(), request.generation());
        if (member.getEpoch() != group.header.getGeneration() && member.getRevokingCount() == 0) {
            throw GroupException.rebalancing();
        }
        return new ClassicGroup.Synced(headerFor(member), assignment(member));
    }

    void heartbeat(String memberId, String instanceId, int generation) {
        if (group.demandsJoin(renew(memberId, instanceId, generation).getId(), image, now)) {
            throw GroupException.rebalancing();
        }
    }

    private KafkaMemberState renew(String memberId, String instanceId, int generation) {
        KafkaMemberState member = guest(memberId, instanceId);
        if (generation != member.getEpoch()) {
            throw GroupException.illegalGeneration(generation, member.getEpoch());
        }
        group.touch(member, now);
        return member;
    }

    private KafkaMemberState guest(String memberId, String instanceId) {
        KafkaMemberState member = KafkaGroup.requireMember(group.members(), memberId, instanceId);
        if (!KafkaGroup.isClassic(member)) {
            throw GroupException.unknownMember(memberId);
        }
        return member;
    }

    private static boolean isPlainConsumer(String protocolType, KafkaMemberState member) {
        return protocolType.equals(KafkaGroup.CONSUMER)
                && KafkaGroup.isClassic(member)
                && !member.getProtocols(0).getName().equals(STREAMS);
    }

    private static KafkaGroupHeader headerFor(KafkaMemberState member) {
        return KafkaGroupHeader.newBuilder()
                .setGeneration(member.getEpoch())
                .setProtocolType(KafkaGroup.CONSUMER)
                .setProtocolName(member.getProtocols(0).getName())
                .build();
    }

    private ByteString assignment(KafkaMemberState member) {
        Map<String, List<Integer>> partitions = new TreeMap<>();
        for (KafkaPartitionSet set : member.getAssignedList()) {
            image.visibleStream(set.getStreamUid())
                    .ifPresent(stream -> partitions.put(stream.name(), set.getPartitionsList()));
        }
        return ConsumerProtocol.assignment(partitions);
    }

    private static NavigableSet<StreamPartition> resolve(Map<String, List<Integer>> byTopic, MetadataImage image) {
        NavigableSet<StreamPartition> partitions = new TreeSet<>();
        byTopic.forEach((topic, numbers) -> StreamPartition.topic(image, topic)
                .ifPresent(stream ->
                        numbers.forEach(number -> partitions.add(new StreamPartition(stream.uid(), number)))));
        return partitions;
    }
}
