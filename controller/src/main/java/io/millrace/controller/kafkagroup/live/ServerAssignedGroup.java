package io.millrace.controller.kafkagroup.live;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The consumer protocol (KIP-848). The servers compute a target assignment, and each heartbeat moves its member one
 * step toward it. A member gets a partition only after the previous owner has confirmed giving it up, or was removed.
 */
public final class ServerAssignedGroup extends Membership {

    /** The epoch with which a member leaves. */
    static final int LEAVING = -1;

    private final Map<String, Long> revocationEnds = new HashMap<>();
    private final Map<String, Long> regexRefreshes = new HashMap<>();

    /** The partition counts from which the target was computed, by stream UID. */
    private NavigableMap<Long, Integer> counts = new TreeMap<>();

    private long imageVersion = -1;

    /**
     * A heartbeat. An optional value that is empty has not changed since the previous one.
     *
     * @param identity the member's ID, instance ID, client ID and host
     * @param matchedTopics the topics that match {@code regex}, if that is present
     * @param owned the partitions that the member is reading
     */
    public record Heartbeat(
            KafkaMemberState identity,
            int epoch,
            Optional<String> rack,
            OptionalInt rebalanceTimeoutMillis,
            Optional<List<String>> topics,
            Optional<String> regex,
            List<String> matchedTopics,
            Optional<String> assignor,
            Optional<Set<StreamPartition>> owned) {}

    /**
     * The answer to a heartbeat.
     *
     * @param assignment empty if the member knows it already
     * @param regexToRefresh the member's regular expression if it is time to match it against the topics again
     */
    public record Reply(
            String memberId,
            int epoch,
            int intervalMillis,
            Optional<List<KafkaPartitionSet>> assignment,
            Optional<String> regexToRefresh) {}

    ServerAssignedGroup(
            KafkaGroupHeader header, TreePMap<String, KafkaMemberState> members, long now, Consumer<String> events) {
        super(header, members, now, events);
        members.values().stream()
                .filter(member -> member.getRevokingCount() > 0)
                .forEach(member -> revocationEnds.put(member.getId(), now + member.getRebalanceTimeoutMillis()));
    }

    Reply heartbeat(Heartbeat request, GroupConfigs configs, MetadataImage image, Capacity capacity, long now) {
        validate(request);
        String id = request.identity().getId();
        if (request.epoch() < 0) {
            leave(id, request.identity().getInstanceId(), request.epoch() == KafkaGroup.AWAY, image, now);
            return new Reply(id, request.epoch(), 0, Optional.empty(), Optional.empty());
        }
        Optional<KafkaMemberState> old = request.epoch() == 0 ? predecessor(request) : Optional.of(current(request));
        KafkaMemberState member = updated(
                old.orElse(KafkaMemberState.getDefaultInstance()),
                request,
                configs.consumerSessionMillis(capacity.sessions().consumer()));
        KafkaMemberState next = advance(old, member, request.owned(), image, capacity, now);
        return reply(request, configs, next, !next.getAssignedList().equals(member.getAssignedList()), now);
    }

    /** Adds a member of either protocol, or replaces an old one with it, and moves it one step toward its target. */
    KafkaMemberState advance(
            Optional<KafkaMemberState> old,
            KafkaMemberState member,
            Optional<Set<StreamPartition>> owned,
            MetadataImage image,
            Capacity capacity,
            long now) {
        String id = member.getId();
        if (old.isEmpty()) {
            checkCount(members().size(), capacity);
        }
        checkGrowth(
                member.getSerializedSize()
                        - old.map(KafkaMemberState::getSerializedSize).orElse(0),
                capacity);
        old.filter(it -> !it.getId().equals(id)).ifPresent(this::forget);
        put(member);
        touch(member, now);
        if (old.isEmpty() || !subscribesAlike(old.get(), member) || !header.getServerAssigned()) {
            retarget(image, id + (old.isEmpty() ? " has joined" : " has changed its subscription"));
        } else {
            followTopics(image);
        }
        KafkaMemberState next = reconcile(Objects.requireNonNull(members().get(id)), owned, now);
        put(next);
        if (next.getRevokingCount() == 0) {
            revocationEnds.remove(id);
        }
        return next;
    }

    /** Returns whether a classic member must join again to get closer to its target. It has its rebalance timeout to do so. */
    boolean demandsJoin(String id, MetadataImage image, long now) {
        followTopics(image);
        KafkaMemberState member = Objects.requireNonNull(members().get(id));
        Set<StreamPartition> missing = StreamPartition.decode(member.getTargetList());
        missing.removeAll(held(member));
        boolean due = member.getEpoch() != header.getGeneration()
                || member.getRevokingCount() > 0
                || (!missing.isEmpty() && heldByOthers(member, missing).isEmpty());
        if (due) {
            revocationEnds.putIfAbsent(id, now + member.getRebalanceTimeoutMillis());
        }
        return due;
    }

    private static void validate(Heartbeat request) {
        boolean joins = request.epoch() == 0;
        if (request.epoch() < KafkaGroup.AWAY
                || (request.epoch() == KafkaGroup.AWAY
                        && request.identity().getInstanceId().isEmpty())) {
            throw GroupError.INVALID_REQUEST.because("The member epoch " + request.epoch() + " is not valid here.");
        }
        if (joins
                && (request.rebalanceTimeoutMillis().isEmpty()
                        || (request.topics().isEmpty() && request.regex().isEmpty()))) {
            throw GroupError.INVALID_REQUEST.because(
                    "A new member must send its rebalance timeout and its subscription.");
        }
        if (joins && !request.owned().equals(Optional.of(Set.of()))) {
            throw GroupError.INVALID_REQUEST.because("A new member must send an empty list of partitions.");
        }
        String assignor = request.assignor().orElse(PartitionAssignor.UNIFORM);
        if (!assignor.equals(PartitionAssignor.UNIFORM) && !assignor.equals(PartitionAssignor.RANGE)) {
            throw GroupError.UNSUPPORTED_ASSIGNOR.because(
                    "The assignor '" + assignor + "' is not supported. Set group.remote.assignor to uniform or range.");
        }
    }

    /** Returns the member whose place a joining one takes: itself after it was fenced, or a static member that is away. */
    private Optional<KafkaMemberState> predecessor(Heartbeat request) {
        String id = request.identity().getId();
        String instanceId = request.identity().getInstanceId();
        if (members().containsKey(id)) {
            return Optional.of(KafkaGroup.requireMember(members(), id, instanceId));
        }
        Optional<KafkaMemberState> old = KafkaGroup.instance(members(), instanceId);
        // A static member of the classic protocol does not say that it stops.
        if (old.isPresent() && old.get().getEpoch() != KafkaGroup.AWAY && !KafkaGroup.isClassic(old.get())) {
            throw GroupError.UNRELEASED_INSTANCE_ID.because(
                    "The member " + old.get().getId() + " still has the group.instance.id '" + instanceId
                            + "'. Stop it, or wait for its session to expire.");
        }
        return old;
    }

    /** The previous epoch is accepted from a member that has missed the response with the current one. */
    private KafkaMemberState current(Heartbeat request) {
        KafkaMemberState member = KafkaGroup.requireMember(
                members(), request.identity().getId(), request.identity().getInstanceId());
        boolean valid = request.epoch() == member.getEpoch()
                || (request.epoch() == member.getPreviousEpoch()
                        && request.owned()
                                .filter(owned -> held(member).containsAll(owned))
                                .isPresent());
        if (!valid) {
            throw GroupError.FENCED_MEMBER_EPOCH.because("The member has the epoch " + member.getEpoch() + ", not "
                    + request.epoch() + ". Give up all partitions and join again.");
        }
        return member;
    }

    private static KafkaMemberState updated(KafkaMemberState old, Heartbeat request, int sessionMillis) {
        KafkaMemberState.Builder member =
                old.toBuilder().mergeFrom(request.identity()).clearProtocols().setSessionTimeoutMillis(sessionMillis);
        if (request.epoch() == 0) {
            member.clearEpoch().clearTopics().clearRegex().clearMatchedTopics().clearAssignor();
        }
        request.rack().ifPresent(member::setRack);
        request.rebalanceTimeoutMillis().ifPresent(member::setRebalanceTimeoutMillis);
        request.assignor().ifPresent(member::setAssignor);
        request.topics().ifPresent(topics -> member.clearTopics().addAllTopics(new TreeSet<>(topics)));
        request.regex()
                .ifPresent(regex -> member.setRegex(regex)
                        .clearMatchedTopics()
                        .addAllMatchedTopics(new TreeSet<>(request.matchedTopics())));
        return member.build();
    }

    private static boolean subscribesAlike(KafkaMemberState one, KafkaMemberState other) {
        return one.getTopicsList().equals(other.getTopicsList())
                && one.getMatchedTopicsList().equals(other.getMatchedTopicsList())
                && one.getAssignor().equals(other.getAssignor());
    }

    /** A member first gives up what it must. Only then does it enter the group's epoch and take what is free. */
    private KafkaMemberState reconcile(KafkaMemberState member, Optional<Set<StreamPartition>> owned, long now) {
        if (member.getEpoch() == header.getGeneration()
                && member.getRevokingCount() == 0
                && member.getAssignedList().equals(member.getTargetList())) {
            return member;
        }
        NavigableSet<StreamPartition> target = StreamPartition.decode(member.getTargetList());
        NavigableSet<StreamPartition> assigned = StreamPartition.decode(member.getAssignedList());
        NavigableSet<StreamPartition> revoking = StreamPartition.decode(member.getRevokingList());
        if (!revoking.isEmpty() && !hasReleased(owned, revoking)) {
            return member;
        }
        boolean gaveUp = !revoking.isEmpty();
        revocationEnds.remove(member.getId());
        KafkaMemberState.Builder next = member.toBuilder().clearAssigned().clearRevoking();
        NavigableSet<StreamPartition> surplus = new TreeSet<>(assigned);
        surplus.removeAll(target);
        assigned.retainAll(target);
        if (!surplus.isEmpty() && !hasReleased(owned, surplus)) {
            revocationEnds.put(member.getId(), now + member.getRebalanceTimeoutMillis());
            // What it has released earlier stays reserved, because its epoch does not fence those commits yet.
            surplus.addAll(revoking);
            return next.addAllAssigned(StreamPartition.encode(assigned))
                    .addAllRevoking(StreamPartition.encode(surplus))
                    .build();
        }
        target.removeAll(heldByOthers(member, target));
        if (member.getEpoch() != header.getGeneration()) {
            next.setPreviousEpoch(member.getEpoch()).setEpoch(header.getGeneration());
        }
        if (gaveUp || !surplus.isEmpty() || member.getEpoch() == 0) {
            next.setMinCommitEpoch(header.getGeneration());
        }
        return next.addAllAssigned(StreamPartition.encode(target)).build();
    }

    /** Waiting members ask for this several times a second, so it does not decode every member's partitions. */
    private Set<StreamPartition> heldByOthers(KafkaMemberState member, Set<StreamPartition> partitions) {
        Set<StreamPartition> wanted = new HashSet<>(partitions);
        return members().values().stream()
                .filter(other -> !other.getId().equals(member.getId()))
                .flatMap(other -> Stream.concat(other.getAssignedList().stream(), other.getRevokingList().stream()))
                .flatMap(set ->
                        set.getPartitionsList().stream().map(number -> new StreamPartition(set.getStreamUid(), number)))
                .filter(wanted::contains)
                .collect(Collectors.toSet());
    }

    private static boolean hasReleased(Optional<Set<StreamPartition>> owned, Set<StreamPartition> partitions) {
        return owned.isPresent() && Collections.disjoint(owned.get(), partitions);
    }

    /** Returns the partitions that a member may be reading. */
    static Set<StreamPartition> held(KafkaMemberState member) {
        Set<StreamPartition> held = StreamPartition.decode(member.getAssignedList());
        held.addAll(StreamPartition.decode(member.getRevokingList()));
        return held;
    }

    private Reply reply(Heartbeat request, GroupConfigs configs, KafkaMemberState member, boolean changed, long now) {
        // Clients send every field after an error, when they may have missed an assignment.
        boolean full =
                request.rebalanceTimeoutMillis().isPresent() && request.owned().isPresent();
        boolean waits =
                member.getRevokingCount() == 0 && !member.getAssignedList().equals(member.getTargetList());
        boolean refresh = !member.getRegex().isEmpty()
                && request.regex().isEmpty()
                && now >= regexRefreshes.getOrDefault(member.getId(), now);
        if (refresh || request.regex().isPresent()) {
            regexRefreshes.put(member.getId(), now + KafkaGroupLimits.REGEX_REFRESH_MILLIS);
        }
        int interval = configs.consumerHeartbeatMillis(member.getSessionTimeoutMillis());
        return new Reply(
                member.getId(),
                member.getEpoch(),
                waits ? Math.min(interval, KafkaGroupLimits.WAITING_HEARTBEAT_MILLIS) : interval,
                changed || full ? Optional.of(member.getAssignedList()) : Optional.empty(),
                refresh ? Optional.of(member.getRegex()) : Optional.empty());
    }

    /** Replaces the topics that a member's regular expression matches, unless the member has another one by now. */
    void match(String memberId, String regex, List<String> topics, MetadataImage image, Capacity capacity) {
        KafkaMemberState old = KafkaGroup.requireMember(members(), memberId, "");
        KafkaMemberState member = old.toBuilder()
                .clearMatchedTopics()
                .addAllMatchedTopics(new TreeSet<>(topics))
                .build();
        if (old.getRegex().equals(regex) && !member.equals(old)) {
            checkGrowth((long) member.getSerializedSize() - old.getSerializedSize(), capacity);
            put(member);
            retarget(image, "other topics match the regular expression of " + memberId);
        }
    }

    /**
     * Removes a member. An administrator may name a static member by its instance ID alone.
     *
     * @param returns whether a static member keeps its partitions until its session expires
     */
    void leave(String memberId, String instanceId, boolean returns, MetadataImage image, long now) {
        KafkaMemberState member = memberId.isEmpty()
                ? KafkaGroup.instance(members(), instanceId).orElseThrow(() -> GroupException.unknownMember(instanceId))
                : KafkaGroup.requireMember(members(), memberId, instanceId);
        if (returns) {
            revocationEnds.remove(member.getId());
            put(member.toBuilder()
                    .setEpoch(KafkaGroup.AWAY)
                    .clearPreviousEpoch()
                    .clearRevoking()
                    .build());
            touch(member, now);
        } else {
            forget(member);
            retarget(image, member.getId() + " has left");
        }
    }

    @Override
    void tick(MetadataImage image, long now) {
        boolean removed = false;
        for (KafkaMemberState member : members().values()) {
            boolean late = now >= revocationEnds.getOrDefault(member.getId(), Long.MAX_VALUE);
            if (late || hasExpired(member, now)) {
                forget(member);
                removed = true;
                report("The member " + member.getId() + " was removed, because "
                        + (late ? "it did not give up its partitions in time." : "its session has expired."));
            }
        }
        if (removed) {
            retarget(image, "a member was removed");
        }
    }

    private void forget(KafkaMemberState member) {
        remove(member);
        revocationEnds.remove(member.getId());
        regexRefreshes.remove(member.getId());
    }

    /** Changes the target if a topic was created, has grown or was deleted. */
    private void followTopics(MetadataImage image) {
        if (image.version() == imageVersion) {
            return;
        }
        imageVersion = image.version();
        NavigableMap<Long, Integer> current = new TreeMap<>();
        members().values().forEach(member -> current.putAll(partitionCounts(member, image)));
        if (!current.equals(counts) && assign(image)) {
            nextEpoch("its topics have changed");
        }
    }

    private void retarget(MetadataImage image, String reason) {
        assign(image);
        nextEpoch(reason);
    }

    private void nextEpoch(String reason) {
        header.setServerAssigned(true).setProtocolType(KafkaGroup.CONSUMER).setGeneration(header.getGeneration() + 1);
        report("Epoch " + header.getGeneration() + " begins, because " + reason + ". Members: "
                + members().size() + ".");
    }

    /** Computes the target, and returns whether it has changed. */
    private boolean assign(MetadataImage image) {
        // Static members are ordered by instance, so that a restart does not move ranges.
        List<KafkaMemberState> ordered = members().values().stream()
                .sorted(Comparator.comparing(KafkaMemberState::getInstanceId).thenComparing(KafkaMemberState::getId))
                .toList();
        imageVersion = image.version();
        counts = new TreeMap<>();
        List<PartitionAssignor.Subscriber> subscribers = new ArrayList<>();
        int rangeLead = 0;
        for (KafkaMemberState member : ordered) {
            Map<Long, Integer> own = partitionCounts(member, image);
            counts.putAll(own);
            subscribers.add(
                    new PartitionAssignor.Subscriber(own.keySet(), StreamPartition.decode(member.getTargetList())));
            if (!member.getAssignor().isEmpty()) {
                rangeLead += member.getAssignor().equals(PartitionAssignor.RANGE) ? 1 : -1;
            }
        }
        header.setProtocolName(rangeLead > 0 ? PartitionAssignor.RANGE : PartitionAssignor.UNIFORM);
        PartitionAssignor.assign(header.getProtocolName(), subscribers, counts);
        boolean changed = false;
        for (int i = 0; i < ordered.size(); i++) {
            List<KafkaPartitionSet> target =
                    StreamPartition.encode(subscribers.get(i).partitions());
            changed |= !target.equals(ordered.get(i).getTargetList());
            put(ordered.get(i).toBuilder().clearTarget().addAllTarget(target).build());
        }
        return changed;
    }

    private static Map<Long, Integer> partitionCounts(KafkaMemberState member, MetadataImage image) {
        Map<Long, Integer> own = new TreeMap<>();
        Stream.concat(member.getTopicsList().stream(), member.getMatchedTopicsList().stream())
                .flatMap(topic -> StreamPartition.topic(image, topic).stream())
                .forEach(stream -> own.put(stream.uid(), Partitions.count(stream)));
        return own;
    }
}
