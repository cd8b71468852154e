package io.millrace.controller.kafkagroup.live;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.kafkagroup.state.ConsumerProtocol;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaGroupPhase;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaProtocolState;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.pcollections.TreePMap;

/**
 * The classic protocol: all members join, one of them computes the assignment, and all fetch their part of it. A
 * request that has to wait changes the state once, and its answer is then polled. Repeating it does no harm.
 */
public final class ClassicGroup extends Membership {

    /** IDs that were given out and not used yet, with the end of their sessions. */
    private final Map<String, Long> offeredIds = new HashMap<>();

    /** The members that wait for the end of the current phase, in the order of their arrival. They do not expire. */
    private final Set<String> waiting = new LinkedHashSet<>();

    private final NewPartitions newPartitions = new NewPartitions();

    private long phaseEnd;
    private long earliestJoinEnd;
    /** Until when a rebalance waits for the offered IDs to be used. */
    private long offersAwaitedUntil;

    /**
     * A request to join.
     *
     * @param member what the member says about itself; its ID is empty if it has none yet
     * @param confirmId whether a new dynamic member must first repeat the request with the ID that it is given
     * @param canSkipAssignment whether the client understands that a leader may have nothing to assign
     */
    public record Join(KafkaMemberState member, String protocolType, boolean confirmId, boolean canSkipAssignment) {}

    /**
     * The answer to a join.
     *
     * @param members all members for the leader, and none for the others
     */
    public record Joined(
            String memberId, KafkaGroupHeader header, boolean skipAssignment, List<KafkaMemberState> members) {}

    /**
     * A request for the assignment.
     *
     * @param protocolType empty if the client does not state it, as for {@code protocolName}
     * @param assignments by member ID; only those of the leader count
     */
    public record Sync(
            String memberId,
            String instanceId,
            int generation,
            String protocolType,
            String protocolName,
            Map<String, ByteString> assignments) {}

    /** The answer to a sync. */
    public record Synced(KafkaGroupHeader header, ByteString assignment) {}

    ClassicGroup(
            KafkaGroupHeader header, TreePMap<String, KafkaMemberState> members, long now, Consumer<String> events) {
        super(header, members, now, events);
        phaseEnd = now + rebalanceTimeout();
        earliestJoinEnd = now;
    }

    /**
     * Adds or updates a member.
     *
     * @param newId the ID for a member that has none
     * @return the answer, or empty if {@link #joined} will have it
     */
    Optional<Joined> join(Join request, String newId, Capacity capacity, long now) {
        KafkaMemberState given = request.member();
        Optional<KafkaMemberState> old = identify(given);
        check(request, old, capacity);
        if (given.getId().isEmpty() && given.getInstanceId().isEmpty() && request.confirmId()) {
            offeredIds.put(newId, now + given.getSessionTimeoutMillis());
            offersAwaitedUntil = now + KafkaGroupLimits.OFFERED_ID_WAIT_MILLIS;
            throw GroupError.MEMBER_ID_REQUIRED.because("Join again with the member ID " + newId + ".");
        }
        KafkaMemberState member = given.toBuilder()
                .setId(given.getId().isEmpty() ? newId : given.getId())
                .setInstanceId(old.orElse(given).getInstanceId())
                .setAssignment(old.orElse(given).getAssignment())
                .build();
        boolean first = members().isEmpty();
        String formerLeader = header.getLeader();
        boolean restarted = old.isPresent() && given.getId().isEmpty();
        if (restarted) {
            forget(old.orElseThrow());
            if (formerLeader.equals(old.orElseThrow().getId())) {
                header.setLeader(newId);
            }
        }
        offeredIds.remove(member.getId());
        header.setServerAssigned(false).setProtocolType(request.protocolType());
        put(member);
        touch(member, now);
        if (old.isPresent() && keepsGeneration(old.get(), member, restarted)) {
            return Optional.of(restarted ? afterRestart(member, formerLeader, request) : answer(member.getId()));
        }
        if (first || (old.isEmpty() && now < earliestJoinEnd)) {
            earliestJoinEnd = now + KafkaGroupLimits.INITIAL_REBALANCE_DELAY_MILLIS;
        }
        rebalance(member.getId() + (old.isEmpty() ? " has joined" : " has joined again"), now);
        waiting.add(member.getId());
        endJoinIfDue(now);
        return Optional.empty();
    }

    /** Returns the member that a join updates or replaces. */
    private Optional<KafkaMemberState> identify(KafkaMemberState given) {
        if (given.getId().isEmpty()) {
            return KafkaGroup.instance(members(), given.getInstanceId());
        }
        return offeredIds.containsKey(given.getId()) && given.getInstanceId().isEmpty()
                ? Optional.empty()
                : Optional.of(KafkaGroup.requireMember(members(), given.getId(), given.getInstanceId()));
    }

    private void check(Join request, Optional<KafkaMemberState> old, Capacity capacity) {
        KafkaMemberState given = request.member();
        capacity.sessions().check(given.getSessionTimeoutMillis());
        if (request.protocolType().isEmpty()
                || (!members().isEmpty() && !request.protocolType().equals(header.getProtocolType()))) {
            throw GroupError.INCONSISTENT_GROUP_PROTOCOL.because("The group has the protocol type '"
                    + header.getProtocolType() + "', not '" + request.protocolType() + "'. Choose another group.id.");
        }
        checkCommonProtocol(given, old, members().values());
        if (old.isEmpty() && !offeredIds.containsKey(given.getId())) {
            checkCount(members().size() + offeredIds.size(), capacity);
        }
        int oldSize = old.map(it -> it.getSerializedSize() - it.getAssignment().size())
                .orElse(0);
        checkGrowth((long) given.getSerializedSize() - oldSize, capacity);
    }

    /** Rejects a member that shares no protocol with the classic ones among the others. */
    static void checkCommonProtocol(
            KafkaMemberState given, Optional<KafkaMemberState> old, Collection<KafkaMemberState> members) {
        Set<String> common = protocolNames(given);
        for (KafkaMemberState member : members) {
            if (KafkaGroup.isClassic(member)
                    && (old.isEmpty() || !old.get().getId().equals(member.getId()))) {
                common.retainAll(protocolNames(member));
            }
        }
        if (common.isEmpty()) {
            throw GroupError.INCONSISTENT_GROUP_PROTOCOL.because("None of the protocols " + protocolNames(given)
                    + " is supported by all members. Give them a common partition.assignment.strategy.");
        }
    }

    /** A leader joins again when it wants to change the assignment, for example because a topic has grown. */
    private boolean keepsGeneration(KafkaMemberState old, KafkaMemberState member, boolean restarted) {
        if (restarted) {
            // In any other phase, the leader may be assigning partitions to the former ID.
            return isIn(KafkaGroupPhase.KAFKA_GROUP_SETTLED)
                    && header.getProtocolName().equals(selectProtocol())
                    && (!header.getProtocolType().equals(KafkaGroup.CONSUMER)
                            || ConsumerProtocol.subscribedTopics(old)
                                    .equals(ConsumerProtocol.subscribedTopics(member)));
        }
        return old.getProtocolsList().equals(member.getProtocolsList())
                && (isIn(KafkaGroupPhase.KAFKA_GROUP_SYNCING)
                        || (isIn(KafkaGroupPhase.KAFKA_GROUP_SETTLED) && !isLeader(member.getId())));
    }

    /** A restarted leader must not compute an assignment. An older client is therefore told that it is not the leader. */
    private Joined afterRestart(KafkaMemberState member, String formerLeader, Join request) {
        return isLeader(member.getId()) && request.canSkipAssignment()
                ? new Joined(
                        member.getId(),
                        header.build(),
                        true,
                        List.copyOf(members().values()))
                : new Joined(
                        member.getId(),
                        header.build().toBuilder().setLeader(formerLeader).build(),
                        false,
                        List.of());
    }

    /** Returns the answer to a join, or empty while the group waits for other members. */
    Optional<Joined> joined(String memberId, String instanceId) {
        KafkaGroup.requireMember(members(), memberId, instanceId);
        return isIn(KafkaGroupPhase.KAFKA_GROUP_JOINING) ? Optional.empty() : Optional.of(answer(memberId));
    }

    private Joined answer(String memberId) {
        return new Joined(
                memberId,
                header.build(),
                false,
                isLeader(memberId) ? List.copyOf(members().values()) : List.of());
    }

    /** Takes the leader's assignment, or lets another member wait for it. {@link #synced} has the answer. */
    void sync(Sync request, Capacity capacity, long now) {
        touch(requireCurrent(request.memberId(), request.instanceId(), request.generation()), now);
        if (header.getProtocolName().isEmpty() && isIn(KafkaGroupPhase.KAFKA_GROUP_JOINING)) {
            // The group has returned to the classic protocol since the member joined, and has not chosen an assignor
            // yet.
            throw GroupException.rebalancing();
        }
        if (differs(request.protocolType(), header.getProtocolType())
                || differs(request.protocolName(), header.getProtocolName())) {
            throw GroupError.INCONSISTENT_GROUP_PROTOCOL.because("The group uses the protocol '"
                    + header.getProtocolName() + "' of the type '" + header.getProtocolType() + "'.");
        }
        if (!isIn(KafkaGroupPhase.KAFKA_GROUP_SYNCING)) {
            return;
        }
        if (!isLeader(request.memberId())) {
            waiting.add(request.memberId());
            return;
        }
        Map<String, ByteString> assignments = request.assignments();
        checkGrowth(
                members().keySet().stream()
                        .mapToLong(id ->
                                assignments.getOrDefault(id, ByteString.EMPTY).size())
                        .sum(),
                capacity);
        for (KafkaMemberState member : members().values()) {
            put(member.toBuilder()
                    .setAssignment(assignments.getOrDefault(member.getId(), ByteString.EMPTY))
                    .build());
        }
        enter(KafkaGroupPhase.KAFKA_GROUP_SETTLED, now);
        report("Generation " + header.getGeneration() + " is stable. Members: "
                + members().size() + ".");
    }

    /** Returns the answer to a sync, or empty while the group waits for its leader. */
    Optional<Synced> synced(Sync request) {
        KafkaMemberState member = requireCurrent(request.memberId(), request.instanceId(), request.generation());
        if (isIn(KafkaGroupPhase.KAFKA_GROUP_JOINING)) {
            throw GroupException.rebalancing();
        }
        return isIn(KafkaGroupPhase.KAFKA_GROUP_SETTLED)
                ? Optional.of(new Synced(header.build(), member.getAssignment()))
                : Optional.empty();
    }

    void heartbeat(String memberId, String instanceId, int generation, long now) {
        touch(requireCurrent(memberId, instanceId, generation), now);
        if (isIn(KafkaGroupPhase.KAFKA_GROUP_JOINING)) {
            throw GroupException.rebalancing();
        }
    }

    /** Begins a rebalance if this member is the leader and has yet to assign a new partition, and returns whether it did. */
    boolean rebalanceForNewPartitions(String memberId, MetadataImage image, long now) {
        KafkaMemberState leader = members().get(memberId);
        if (leader == null
                || !isLeader(memberId)
                || !isIn(KafkaGroupPhase.KAFKA_GROUP_SETTLED)
                || !header.getProtocolType().equals(KafkaGroup.CONSUMER)) {
            return false;
        }
        Optional<String> topic = newPartitions.find(leader, members().values(), image);
        topic.ifPresent(name -> rebalance("the topic " + name + " has new partitions", now));
        return topic.isPresent();
    }

    /** Removes a member. An administrator may name a static member by its instance ID alone. */
    void leave(String memberId, String instanceId, long now) {
        if (offeredIds.remove(memberId) == null) {
            KafkaMemberState member = memberId.isEmpty()
                    ? KafkaGroup.instance(members(), instanceId)
                            .orElseThrow(() -> GroupException.unknownMember(instanceId))
                    : KafkaGroup.requireMember(members(), memberId, instanceId);
            forget(member);
            rebalance(member.getId() + " has left", now);
        }
        endJoinIfDue(now);
    }

    @Override
    void tick(MetadataImage image, long now) {
        offeredIds.values().removeIf(end -> now >= end);
        boolean syncIsLate = isIn(KafkaGroupPhase.KAFKA_GROUP_SYNCING) && now >= phaseEnd;
        List<KafkaMemberState> silent = members().values().stream()
                .filter(member -> !waiting.contains(member.getId()) && (syncIsLate || hasExpired(member, now)))
                .toList();
        for (KafkaMemberState member : silent) {
            forget(member);
            report("The member " + member.getId() + " was removed, because "
                    + (syncIsLate ? "it did not finish the rebalance in time." : "its session has expired."));
        }
        if (!silent.isEmpty()) {
            rebalance("a member was removed", now);
        }
        endJoinIfDue(now);
    }

    @Override
    boolean isIdle() {
        return super.isIdle() && offeredIds.isEmpty();
    }

    /** Returns the IDs of the members for which a rebalance is waiting. */
    List<String> lateMembers() {
        return switch (header.getPhase()) {
            case KAFKA_GROUP_JOINING ->
                members().keySet().stream().filter(id -> !waiting.contains(id)).toList();
            case KAFKA_GROUP_SYNCING -> List.of(header.getLeader());
            default -> List.of();
        };
    }

    private void rebalance(String reason, long now) {
        if (!isIn(KafkaGroupPhase.KAFKA_GROUP_JOINING)) {
            enter(KafkaGroupPhase.KAFKA_GROUP_JOINING, now);
            report("A rebalance begins, because " + reason + ".");
        }
    }

    private void enter(KafkaGroupPhase phase, long now) {
        members().values().stream()
                .filter(member -> waiting.contains(member.getId()))
                .forEach(member -> touch(member, now));
        waiting.clear();
        header.setPhase(phase);
        phaseEnd = now + rebalanceTimeout();
    }

    private void endJoinIfDue(long now) {
        if (!isIn(KafkaGroupPhase.KAFKA_GROUP_JOINING)) {
            return;
        }
        boolean complete = waiting.size() == members().size()
                && (offeredIds.isEmpty() || now >= offersAwaitedUntil)
                && now >= earliestJoinEnd;
        if (!complete && !members().isEmpty() && now < phaseEnd) {
            return;
        }
        for (KafkaMemberState member : members().values()) {
            // A static member keeps its place until its session expires.
            if (!waiting.contains(member.getId()) && member.getInstanceId().isEmpty()) {
                forget(member);
                report("The member " + member.getId() + " was removed, because it did not join the rebalance in time.");
            }
        }
        if (members().isEmpty()) {
            header.setGeneration(header.getGeneration() + 1).clearLeader().clearProtocolName();
            enter(KafkaGroupPhase.KAFKA_GROUP_SETTLED, now);
        } else if (waiting.isEmpty()) {
            phaseEnd = now + rebalanceTimeout();
        } else {
            header.setGeneration(header.getGeneration() + 1).setProtocolName(selectProtocol());
            if (!waiting.contains(header.getLeader())) {
                header.setLeader(waiting.iterator().next());
            }
            members()
                    .values()
                    .forEach(member -> put(member.toBuilder().clearAssignment().build()));
            enter(KafkaGroupPhase.KAFKA_GROUP_SYNCING, now);
        }
    }

    /** Each member votes for its favorite among the protocols that all support. */
    private String selectProtocol() {
        Set<String> common = protocolNames(members().values().iterator().next());
        members().values().forEach(member -> common.retainAll(protocolNames(member)));
        Map<String, Integer> votes = new TreeMap<>();
        for (KafkaMemberState member : members().values()) {
            protocolNames(member).stream()
                    .filter(common::contains)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        int most = Collections.max(votes.values());
        return votes.getOrDefault(header.getProtocolName(), 0) == most
                ? header.getProtocolName()
                : Collections.max(votes.entrySet(), Map.Entry.comparingByValue())
                        .getKey();
    }

    private static Set<String> protocolNames(KafkaMemberState member) {
        return member.getProtocolsList().stream()
                .map(KafkaProtocolState::getName)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private KafkaMemberState requireCurrent(String memberId, String instanceId, int generation) {
        KafkaMemberState member = KafkaGroup.requireMember(members(), memberId, instanceId);
        if (generation != header.getGeneration()) {
            throw GroupException.illegalGeneration(generation, header.getGeneration());
        }
        return member;
    }

    private void forget(KafkaMemberState member) {
        remove(member);
        waiting.remove(member.getId());
    }

    private int rebalanceTimeout() {
        return members().values().stream()
                .mapToInt(KafkaMemberState::getRebalanceTimeoutMillis)
                .max()
                .orElse(0);
    }

    private boolean isIn(KafkaGroupPhase phase) {
        return header.getPhase() == phase;
    }

    private boolean isLeader(String memberId) {
        return header.getLeader().equals(memberId);
    }

    private static boolean differs(String given, String actual) {
        return !given.isEmpty() && !given.equals(actual);
    }
}
