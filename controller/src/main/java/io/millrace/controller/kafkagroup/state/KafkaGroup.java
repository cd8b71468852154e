package io.millrace.controller.kafkagroup.state;

import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaGroupPhase;
import io.millrace.proto.storage.v1.KafkaGroupState;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * A Kafka group as the metadata log has it. Immutable.
 *
 * @param members by ID
 */
public record KafkaGroup(
        String name,
        KafkaGroupState state,
        TreePMap<String, KafkaMemberState> members,
        TreePMap<StreamPartition, KafkaOffsetState> offsets) {

    /** The protocol type of ordinary consumers, including those of Kafka Streams. */
    public static final String CONSUMER = "consumer";

    /** The epoch of a static member that has stopped and intends to return. */
    public static final int AWAY = -2;

    /** The header of a new share group. */
    public static final KafkaGroupHeader SHARE_HEADER = KafkaGroupHeader.newBuilder()
            .setShare(true)
            .setProtocolType("share")
            .setProtocolName("simple")
            .build();

    public static KafkaGroup empty(String name) {
        return new KafkaGroup(name, KafkaGroupState.getDefaultInstance(), TreePMap.empty(), TreePMap.empty());
    }

    public KafkaGroupHeader header() {
        return state.getHeader();
    }

    /** Returns whether this is a share group, whose offsets only say where it starts. */
    public boolean isShare() {
        return header().getShare();
    }

    /** Returns this group, or throws a {@link GroupException} if it is of the other kind. */
    public KafkaGroup requireKind(boolean share) {
        if (isShare() != share) {
            throw GroupException.otherKind(name, isShare());
        }
        return this;
    }

    /** Returns the time of the last commit or change of membership, in milliseconds since the epoch. */
    public long lastUsedMillis() {
        return offsets.values().stream()
                .mapToLong(KafkaOffsetState::getCommittedMillis)
                .reduce(state.getChangedMillis(), Math::max);
    }

    /** Returns the streams in which the group has offsets, without visiting each offset. */
    public Stream<Long> streamUids() {
        return Stream.iterate(
                        offsets.ceilingKey(new StreamPartition(Long.MIN_VALUE, 0)),
                        Objects::nonNull,
                        last -> offsets.higherKey(new StreamPartition(last.streamUid(), Integer.MAX_VALUE)))
                .map(StreamPartition::streamUid);
    }

    /** Returns the group's offsets in one stream. */
    public Collection<KafkaOffsetState> offsetsIn(long streamUid) {
        return offsets.subMap(new StreamPartition(streamUid, 0), new StreamPartition(streamUid, Integer.MAX_VALUE))
                .values();
    }

    /** Returns whether the members agree on their partitions. */
    public boolean isSettled() {
        return header().getPhase() == KafkaGroupPhase.KAFKA_GROUP_SETTLED
                && (!header().getServerAssigned() || members.values().stream().allMatch(this::hasConverged));
    }

    private boolean hasConverged(KafkaMemberState member) {
        return (member.getEpoch() == header().getGeneration() || member.getEpoch() == AWAY)
                && member.getRevokingCount() == 0
                && member.getAssignedList().equals(member.getTargetList());
    }

    /** Returns the name that Kafka has for the state of the group. */
    public String kafkaState() {
        if (members.isEmpty()) {
            return "Empty";
        }
        return switch (header().getPhase()) {
            case KAFKA_GROUP_JOINING -> "PreparingRebalance";
            case KAFKA_GROUP_SYNCING -> "CompletingRebalance";
            default -> isSettled() ? "Stable" : "Reconciling";
        };
    }

    /** Returns the topics to which a member subscribes. There are none unless the members are consumers. */
    public Set<String> topicsOf(KafkaMemberState member) {
        Set<String> topics = new TreeSet<>(member.getTopicsList());
        topics.addAll(member.getMatchedTopicsList());
        if (header().getProtocolType().equals(CONSUMER)) {
            topics.addAll(ConsumerProtocol.subscribedTopics(member));
        }
        return topics;
    }

    /** Returns the topics to which any member subscribes. */
    public Set<String> subscribedTopics() {
        Set<String> topics = new TreeSet<>();
        members.values().forEach(member -> topics.addAll(topicsOf(member)));
        return topics;
    }

    /**
     * Checks that a member may commit offsets.
     *
     * @throws GroupException if the committer has been replaced, or does not belong to a group that has members
     */
    public void checkCommitter(String memberId, String instanceId, int generation) {
        if (generation < 0 && members.isEmpty()) {
            return;
        }
        if (header().getServerAssigned()) {
            checkEpoch(memberId, generation);
            return;
        }
        requireMember(members, memberId, instanceId);
        if (generation != header().getGeneration()) {
            throw GroupException.illegalGeneration(generation, header().getGeneration());
        }
        if (header().getPhase() == KafkaGroupPhase.KAFKA_GROUP_SYNCING) {
            throw GroupException.rebalancing();
        }
    }

    /**
     * Checks that a member of the consumer protocol has given up no partition since the epoch that it presents.
     *
     * @throws GroupException otherwise
     */
    public void checkEpoch(String memberId, int epoch) {
        KafkaMemberState member = members.get(memberId);
        if (member == null) {
            throw GroupException.unknownMember(memberId);
        }
        if (epoch < member.getMinCommitEpoch() || epoch > member.getEpoch()) {
            GroupError error = isClassic(member) ? GroupError.ILLEGAL_GENERATION : GroupError.STALE_MEMBER_EPOCH;
            throw error.because("The member has the epoch " + member.getEpoch() + ", not " + epoch + ".");
        }
    }

    /** Returns whether a member uses the classic protocol, whichever its group has. */
    public static boolean isClassic(KafkaMemberState member) {
        return member.getProtocolsCount() > 0;
    }

    /** Returns the static member with this instance ID. */
    public static Optional<KafkaMemberState> instance(Map<String, KafkaMemberState> members, String instanceId) {
        return instanceId.isEmpty()
                ? Optional.empty()
                : members.values().stream()
                        .filter(member -> member.getInstanceId().equals(instanceId))
                        .findFirst();
    }

    /** Returns the member that sends a request, and rejects one that is unknown or whose instance ID was taken over. */
    public static KafkaMemberState requireMember(
            Map<String, KafkaMemberState> members, String memberId, String instanceId) {
        KafkaMemberState member = members.get(memberId);
        if (member != null && (instanceId.isEmpty() || instanceId.equals(member.getInstanceId()))) {
            return member;
        }
        throw instance(members, instanceId).isPresent()
                ? GroupException.fencedInstance(instanceId)
                : GroupException.unknownMember(memberId);
    }
}
