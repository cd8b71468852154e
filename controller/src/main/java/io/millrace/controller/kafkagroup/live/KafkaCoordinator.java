package io.millrace.controller.kafkagroup.live;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.Linger;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaGroupRecord;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.RequestPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates all Kafka groups while this controller leads. Requests throw, or their futures fail, with a
 * {@link GroupException} when a protocol rejects them, and with a {@link MillraceException} when they cannot be
 * decided. One thread.
 */
public final class KafkaCoordinator {

    /** How long a join or a sync waits before its caller is told to repeat it. */
    static final int MAX_WAIT_MILLIS = 5_000;

    private static final int EXPIRY_INTERVAL_MILLIS = 30_000;

    /** Heartbeats wait while offsets are checked for expiry, so the groups take turns if there are more than this. */
    static final int MAX_OFFSETS_PER_EXPIRY = 100_000;

    private final CoordinationLog log;
    private final Settings settings;
    private final WriteQueue<KafkaGroupCommand, CommandResult> queue;
    private final Map<String, LiveKafkaGroup> groups = new TreeMap<>();
    private final StartSearches searches;
    private final OrderGate order;
    private boolean leads;
    private long nextExpiry;
    private String expiredThrough = "";

    /** The size of all members. It is updated with each request, and recounted with each tick. */
    private long memberBytes;

    private volatile long countedMemberBytes;

    /**
     * What a coordinator works with.
     *
     * @param millis a monotonic clock
     * @param time the cluster time
     * @param events receives the name of a group and a sentence for the log
     * @param later runs a task on the coordinator's thread after a delay
     */
    public record Settings(
            LongSupplier millis,
            Supplier<ClusterTime> time,
            Supplier<Quotas> quotas,
            IntSupplier maxMembers,
            SessionTimeouts sessions,
            BiConsumer<String, String> events,
            BiConsumer<Duration, Runnable> later) {}

    public KafkaCoordinator(CoordinationLog log, Settings settings) {
        this.log = log;
        this.settings = settings;
        queue = new WriteQueue<>(log, new KafkaWrites(new Linger(settings.later())));
        searches = new StartSearches(this::clusterMillis);
        order = new OrderGate(log, searches, settings.millis(), settings.events());
    }

    /** Returns the time with which commits are stamped. */
    public long clusterMillis() {
        return settings.time().get().millis();
    }

    /** Returns what this controller has seen of groups that have yet to commit. */
    public StartSearches searches() {
        return searches;
    }

    /** Returns what keeps the records of a key in order across partitions. */
    public OrderGate order() {
        return order;
    }

    /** Responds when a client may read any of the shards, or after a few seconds. */
    public CompletableFuture<OrderGate.Answer> awaitAncestors(
            StartSearches.Client client, List<OrderGate.Fetch> shards, ShardMeter meter) {
        requireLeading();
        return order.await(client, shards, meter);
    }

    /** Takes over the groups as the log has them. */
    public void lead() {
        leads = true;
        nextExpiry = now();
        log.state().kafkaGroups().byName().values().stream()
                .filter(group -> !group.members().isEmpty())
                .forEach(group -> groups.put(group.name(), load(group, "")));
        order.lead();
        recount();
    }

    /** Fails all waiting requests, and forgets the sessions. */
    public void stopLeading(MillraceException reason) {
        leads = false;
        groups.values().forEach(group -> group.abandon(reason));
        groups.clear();
        searches.forget((group, streamUid) -> true);
        order.stopLeading(reason);
        queue.clear(reason);
    }

    /** Applies the timeouts that have passed. */
    public void tick() {
        if (!leads) {
            return;
        }
        long now = now();
        groups.values().removeIf(this::abandonIfRejected);
        for (LiveKafkaGroup group : groups.values()) {
            group.tick(log.image(), now);
        }
        groups.values().removeIf(LiveKafkaGroup::isIdle);
        recount();
        if (now >= nextExpiry) {
            nextExpiry = now + EXPIRY_INTERVAL_MILLIS;
            searches.forget((name, streamUid) -> log.state()
                    .kafkaGroups()
                    .group(name)
                    .filter(group -> !group.offsetsIn(streamUid).isEmpty())
                    .isPresent());
            expire();
        }
    }

    private boolean abandonIfRejected(LiveKafkaGroup group) {
        boolean rejected = group.wasRejected();
        if (rejected) {
            group.abandon(GroupError.COORDINATOR_NOT_AVAILABLE.because("The group could not be created."));
        }
        return rejected;
    }

    private void recount() {
        memberBytes = groups.values().stream()
                .mapToLong(group -> group.membership().bytes())
                .sum();
        countedMemberBytes = memberBytes;
    }

    /** Returns the size of all members at the last tick. Any thread may call this. */
    public long memberBytes() {
        return countedMemberBytes;
    }

    private void expire() {
        int checked = 0;
        for (KafkaGroup group : log.state()
                .kafkaGroups()
                .byName()
                .tailMap(expiredThrough, false)
                .values()) {
            if (checked >= MAX_OFFSETS_PER_EXPIRY) {
                return;
            }
            checked += group.offsets().size();
            expiredThrough = group.name();
            if (isDue(group, settings.time().get())) {
                // After a failure, the next check finds the same group.
                var unused = offer(KafkaGroupCommand.newBuilder()
                        .setGroup(group.name())
                        .setExpire(true)
                        .build());
            }
        }
        expiredThrough = "";
    }

    /** The command goes by the time of its entry, so it waits while it would remove something only because the clocks have jumped. */
    private boolean isDue(KafkaGroup group, ClusterTime time) {
        LongFunction<List<KafkaGroupRecord>> expired =
                millis -> KafkaGroupHandler.expired(group, log.image(), millis).stream()
                        .map(KafkaGroupRecord.Builder::build)
                        .toList();
        List<KafkaGroupRecord> certain = expired.apply(time.expiryMillis());
        return time.isKnown() && !certain.isEmpty() && certain.equals(expired.apply(time.millis()));
    }

    /**
     * Joins a classic group. The result is empty if the rebalance goes on; the caller then repeats the request.
     *
     * @param newId the ID for a member that has none
     * @param creator toward whose quota the group counts if it is new, or empty
     */
    public CompletableFuture<Optional<ClassicGroup.Joined>> join(
            String name, ClassicGroup.Join request, String newId, String creator) {
        return change(name, Optional.of(creator), group -> {
            Optional<ClassicGuests> guests = group.guests(log.image(), now());
            if (guests.isPresent()) {
                return group.whenStored(Optional.of(guests.get().join(request, newId, capacity())));
            }
            ClassicGroup classic = group.asClassic(now());
            Optional<ClassicGroup.Joined> answer = classic.join(request, newId, capacity(), now());
            String id = request.member().getId().isEmpty()
                    ? newId
                    : request.member().getId();
            return answer.isPresent()
                    ? group.whenStored(answer)
                    : group.await(() -> classic.joined(id, request.member().getInstanceId()), now() + MAX_WAIT_MILLIS);
        });
    }

    /** Returns a member's assignment. The result is empty if the leader has not sent it; the caller then repeats the request. */
    public CompletableFuture<Optional<ClassicGroup.Synced>> sync(String name, ClassicGroup.Sync request) {
        return change(name, Optional.empty(), group -> {
            Optional<ClassicGuests> guests = group.guests(log.image(), now());
            if (guests.isPresent()) {
                return group.whenStored(Optional.of(guests.get().sync(request)));
            }
            ClassicGroup classic = classic(group, request.memberId());
            classic.sync(request, capacity(), now());
            return group.await(() -> classic.synced(request), now() + MAX_WAIT_MILLIS);
        });
    }

    /** Renews the session of a member of the classic protocol. */
    public void heartbeat(String name, String memberId, String instanceId, int generation) {
        requireLeading();
        LiveKafkaGroup group = groups.get(name);
        Optional<ClassicGuests> guests = group == null ? Optional.empty() : group.guests(log.image(), now());
        if (guests.isPresent()) {
            guests.get().heartbeat(memberId, instanceId, generation);
        } else {
            classic(group, memberId).heartbeat(memberId, instanceId, generation, now());
        }
    }

    /** Follows an accepted heartbeat. Returns whether a rebalance has begun, for which the member needs new metadata. */
    public boolean rebalanceForNewPartitions(String name, String memberId) {
        LiveKafkaGroup group = groups.get(name);
        if (group != null
                && group.membership() instanceof ClassicGroup classic
                && classic.rebalanceForNewPartitions(memberId, log.image(), now())) {
            group.settle(now());
            return true;
        }
        return false;
    }

    private static ClassicGroup classic(@Nullable LiveKafkaGroup group, String memberId) {
        if (group != null && group.membership() instanceof ClassicGroup classic) {
            return classic;
        }
        throw GroupException.unknownMember(memberId);
    }

    /**
     * Removes members of a group of either protocol, and returns the result for each.
     *
     * @param members of which only the ID and the instance ID are set
     */
    public CompletableFuture<List<GroupError>> leave(String name, List<KafkaMemberState> members) {
        return change(
                name,
                Optional.empty(),
                group -> group.whenStored(members.stream()
                        .map(member -> leave(group.membership(), member))
                        .toList()));
    }

    private GroupError leave(Membership membership, KafkaMemberState member) {
        try {
            if (membership instanceof ServerAssignedGroup assigned) {
                assigned.leave(member.getId(), member.getInstanceId(), false, log.image(), now());
            } else if (membership instanceof ClassicGroup classic) {
                classic.leave(member.getId(), member.getInstanceId(), now());
            } else {
                return GroupError.UNKNOWN_MEMBER_ID;
            }
            return GroupError.NONE;
        } catch (GroupException rejection) {
            return rejection.error();
        }
    }

    /** Serves a heartbeat of the consumer protocol. */
    public CompletableFuture<ServerAssignedGroup.Reply> heartbeat(
            String name, ServerAssignedGroup.Heartbeat request, String creator) {
        return change(name, request.epoch() == 0 ? Optional.of(creator) : Optional.empty(), group -> {
            if (request.epoch() != 0 && !(group.membership() instanceof ServerAssignedGroup)) {
                throw GroupException.unknownMember(request.identity().getId());
            }
            GroupConfigs configs = log.state().kafkaGroups().configsOf(name);
            return group.whenStored(group.asServerAssigned(
                    log.image(),
                    now(),
                    assigned -> assigned.heartbeat(request, configs, log.image(), capacity(), now())));
        });
    }

    /** Serves a heartbeat of a share group. A member of a group that is missing, as after a restore, is told to join again. */
    public CompletableFuture<ServerAssignedGroup.Reply> shareHeartbeat(
            String name, ServerAssignedGroup.Heartbeat request, String creator) {
        return change(name, request.epoch() == 0 ? Optional.of(creator) : Optional.empty(), group -> {
            KafkaGroups stored = log.state().kafkaGroups();
            stored.group(name).ifPresent(known -> known.requireKind(true));
            return group.whenStored(group.asShare(
                    now(), share -> share.heartbeat(request, stored.configsOf(name), log.image(), capacity(), now())));
        });
    }

    /** Replaces the topics that match the regular expression of a member of the consumer protocol. */
    public CompletableFuture<?> match(String name, String memberId, String regex, List<String> topics) {
        return change(name, Optional.empty(), group -> {
            if (!(group.membership() instanceof ServerAssignedGroup assigned)) {
                throw GroupException.unknownMember(memberId);
            }
            assigned.match(memberId, regex, topics, log.image(), capacity());
            return group.whenStored(topics);
        });
    }

    /** Writes a command other than a change of membership, and returns the result for each of its offsets. */
    public CompletableFuture<List<GroupError>> write(KafkaGroupCommand command) {
        return write(command, RequestPosition.getDefaultInstance());
    }

    /** Is like {@link #write(KafkaGroupCommand)}, and rejects a member's commit that a later one has overtaken. */
    public CompletableFuture<List<GroupError>> write(KafkaGroupCommand command, RequestPosition position) {
        requireLeading();
        if (command.hasCommit()) {
            requireTimeFor(command.getCommit());
            log.requireRoomForKafkaGroup(command.getGroup(), GroupError.INVALID_COMMIT_OFFSET_SIZE);
        } else if (command.getConfigure().getSetCount() > 0) {
            log.requireRoomForKafkaGroup(command.getGroup(), GroupError.POLICY_VIOLATION);
        }
        LiveKafkaGroup group = groups.get(command.getGroup());
        if (group == null) {
            return offer(command);
        }
        // If a change of membership has failed, it is repeated first, so that the command is checked against it.
        group.settle(now());
        KafkaMemberState member =
                group.membership().members().get(command.getCommit().getMemberId());
        if (member != null && position.getConnectionMicros() != 0) {
            group.admitCommit(member.getId(), position, settings.time().get().millis());
        }
        if (member != null
                && group.membership() instanceof ClassicGroup classic
                && classic.header.getGeneration() == command.getCommit().getGeneration()) {
            classic.touch(member, now());
        }
        return offer(command);
    }

    /** Until the time is known, entries have an old one, beside which a later offset would seem to come from a wrong clock. */
    private void requireTimeFor(KafkaOffsetCommit commit) {
        if (commit.getGeneration() < 0
                && commit.getConnectionMillis() > 0
                && !settings.time().get().isKnown()) {
            throw new MillraceException(
                    ErrorCode.NO_LEADER, "The leading controller has yet to learn the cluster's time. Try again.");
        }
    }

    /** A group that is deleted, or whose offsets are, begins anew. */
    private CompletableFuture<List<GroupError>> offer(KafkaGroupCommand command) {
        CompletableFuture<List<GroupError>> written = KafkaWrites.offer(queue, command);
        if (command.hasCommit() || command.hasConfigure()) {
            return written;
        }
        Set<Long> topics = command.getDeleteOffsets().getOffsetsList().stream()
                .map(KafkaOffsetState::getStreamUid)
                .collect(Collectors.toSet());
        return written.thenApply(results -> {
            boolean gone = log.state().kafkaGroups().group(command.getGroup()).isEmpty();
            boolean deleted = results.contains(GroupError.NONE);
            searches.forget((group, streamUid) ->
                    group.equals(command.getGroup()) && (gone || (deleted && topics.contains(streamUid))));
            return results;
        });
    }

    /** Returns the milliseconds since the last request of a member, or since this controller began to lead. */
    long millisSinceHeard(String name, KafkaMemberState member) {
        LiveKafkaGroup group = groups.get(name);
        return group == null ? 0 : group.membership().millisSinceHeard(member, now());
    }

    /** Returns the IDs of the members for which the rebalance of a classic group is waiting. */
    List<String> lateMembers(String name) {
        LiveKafkaGroup group = groups.get(name);
        return group != null && group.membership() instanceof ClassicGroup classic ? classic.lateMembers() : List.of();
    }

    /** @param creator present if the request may create the group */
    private <A> CompletableFuture<A> change(
            String name, Optional<String> creator, Function<LiveKafkaGroup, CompletableFuture<A>> request) {
        requireLeading();
        LiveKafkaGroup group = groups.get(name);
        if (group == null) {
            creator.ifPresent(identity -> checkCreation(name, identity));
            group = load(log.state().kafkaGroups().groupOrEmpty(name), creator.orElse(""));
            groups.put(name, group);
        }
        long before = group.membership().bytes();
        try {
            return request.apply(group);
        } finally {
            memberBytes += group.membership().bytes() - before;
            group.settle(now());
            if (group.isIdle()) {
                groups.remove(name);
            }
        }
    }

    private void checkCreation(String name, String creator) {
        Quotas quotas = settings.quotas().get();
        KafkaGroupHandler.checkAvailable(name, creator, log.state(), log.image(), quotas);
        log.requireRoomForKafkaGroup(name, GroupError.POLICY_VIOLATION);
        // Groups whose first member has only asked for an ID are not in the log.
        if (groups.size() >= quotas.kafkaGroups()
                && log.state().kafkaGroups().group(name).isEmpty()) {
            throw GroupError.COORDINATOR_NOT_AVAILABLE.because("Too many groups are being created. Try again.");
        }
    }

    private LiveKafkaGroup load(KafkaGroup stored, String creator) {
        String name = stored.name();
        return new LiveKafkaGroup(
                stored, creator, queue, sentence -> settings.events().accept(name, sentence), now());
    }

    private Membership.Capacity capacity() {
        return new Membership.Capacity(
                settings.maxMembers().getAsInt(),
                KafkaGroupLimits.MAX_CLUSTER_BYTES - memberBytes,
                settings.sessions());
    }

    private void requireLeading() {
        if (!leads) {
            throw new MillraceException(
                    ErrorCode.NO_LEADER, "This controller does not coordinate groups at the moment.");
        }
    }

    private long now() {
        return settings.millis().getAsLong();
    }
}
