package io.millrace.controller.kafkagroup.live;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.transaction.command.TransactionHandler;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaGroupPhase;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaMembershipChange;
import io.millrace.proto.storage.v1.RequestPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.pcollections.TreePMap;

/**
 * Connects the membership of one group to the log. It writes each change, and holds back answers until the state that
 * they disclose is stored. One thread.
 */
final class LiveKafkaGroup {

    private static final int MAX_WAITING_PER_MEMBER = 4;

    /** How far a broker's clock may be ahead of this controller's. */
    private static final long CLOCK_MARGIN_MILLIS = 10_000;

    private final String name;
    private final String creator;
    private final WriteQueue<KafkaGroupCommand, CommandResult> queue;
    private final Consumer<String> events;
    private final List<Waiter<?>> waiters = new ArrayList<>();
    private final Map<String, RequestPosition> lastCommits = new HashMap<>();
    private Membership membership;
    private KafkaGroupHeader writtenHeader;
    private TreePMap<String, KafkaMemberState> writtenMembers;
    private CompletableFuture<?> lastWrite = CompletableFuture.completedFuture(null);

    private record Waiter<A>(Supplier<Optional<A>> poll, long deadline, CompletableFuture<Optional<A>> answer) {}

    LiveKafkaGroup(
            KafkaGroup stored,
            String creator,
            WriteQueue<KafkaGroupCommand, CommandResult> queue,
            Consumer<String> events,
            long now) {
        this.name = stored.name();
        this.creator = creator;
        this.queue = queue;
        this.events = events;
        writtenHeader = stored.header();
        writtenMembers = stored.members();
        if (stored.isShare()) {
            membership = new ShareGroup(writtenHeader, writtenMembers, now, events);
        } else if (writtenHeader.getServerAssigned()) {
            membership = new ServerAssignedGroup(writtenHeader, writtenMembers, now, events);
        } else {
            membership = new ClassicGroup(writtenHeader, writtenMembers, now, events);
        }
    }

    Membership membership() {
        return membership;
    }

    /** Returns the group for a member of the classic protocol, if it has no {@link #guests}. A group without members changes its protocol. */
    ClassicGroup asClassic(long now) {
        if (membership instanceof ShareGroup) {
            throw GroupError.INCONSISTENT_GROUP_PROTOCOL.because(
                    "The group '" + name + "' is a share group. Choose another group.id.");
        }
        if (!(membership instanceof ClassicGroup)) {
            membership = new ClassicGroup(membership.header.build(), membership.members(), now, events);
        }
        return (ClassicGroup) membership;
    }

    /** Serves a request of the consumer protocol. A classic group changes its protocol, unless the request is rejected. */
    <A> A asServerAssigned(MetadataImage image, long now, Function<ServerAssignedGroup, A> request) {
        if (membership instanceof ServerAssignedGroup assigned) {
            return request.apply(assigned);
        }
        if (membership instanceof ShareGroup) {
            throw GroupException.otherKind(name, true);
        }
        ServerAssignedGroup converted = new ServerAssignedGroup(
                membership.header.build().toBuilder().clearPhase().clearLeader().build(),
                ClassicGuests.of(membership, image),
                now,
                events);
        A answer = request.apply(converted);
        if (!membership.members().isEmpty()) {
            events.accept("The group has changed to the consumer protocol.");
        }
        membership = converted;
        abandon(GroupException.rebalancing());
        return answer;
    }

    /** Serves a request of a share group. Only a group that has never been used becomes one, unless the request is rejected. */
    <A> A asShare(long now, Function<ShareGroup, A> request) {
        if (membership instanceof ShareGroup share) {
            return request.apply(share);
        }
        if (!membership.isIdle() || !writtenHeader.equals(KafkaGroupHeader.getDefaultInstance())) {
            throw GroupException.otherKind(name, false);
        }
        ShareGroup created = new ShareGroup(KafkaGroup.SHARE_HEADER, TreePMap.empty(), now, events);
        A answer = request.apply(created);
        membership = created;
        return answer;
    }

    /** Returns what serves classic members, if the group has members and uses the consumer protocol. */
    Optional<ClassicGuests> guests(MetadataImage image, long now) {
        return membership instanceof ServerAssignedGroup assigned
                        && !assigned.members().isEmpty()
                ? Optional.of(new ClassicGuests(assigned, image, now))
                : Optional.empty();
    }

    /** Applies the timeouts that have passed, and gives the group back to its classic members if no others are left. */
    void tick(MetadataImage image, long now) {
        membership.tick(image, now);
        lastCommits.keySet().retainAll(membership.members().keySet());
        guests(image, now).filter(ClassicGuests::areAlone).ifPresent(guests -> {
            KafkaGroupHeader header = membership.header.build().toBuilder()
                    .setServerAssigned(false)
                    .clearProtocolName()
                    .setPhase(KafkaGroupPhase.KAFKA_GROUP_JOINING)
                    .build();
            membership = new ClassicGroup(header, guests.asClassicMembers(), now, events);
            events.accept("A rebalance begins, because the group has returned to the classic protocol.");
        });
        settle(now);
    }

    /**
     * Rejects a member's commit that a later one has overtaken. Every broker serves every group, so one that was frozen or cut off can
     * pass on a commit long after the member has moved to another.
     *
     * @param clusterMillis a connection from well after this time counts for nothing, because no new one could follow it
     */
    void admitCommit(String memberId, RequestPosition position, long clusterMillis) {
        RequestPosition last = lastCommits.getOrDefault(memberId, position);
        if (TransactionHandler.REQUEST_ORDER.compare(position, last) < 0
                && TimeUnit.MICROSECONDS.toMillis(last.getConnectionMicros()) <= clusterMillis + CLOCK_MARGIN_MILLIS) {
            throw GroupError.STALE_CONNECTION.because(
                    "A later offset commit of the same member has overtaken this one.");
        }
        lastCommits.put(memberId, position);
    }

    /** Returns the answer once there is one and it is stored, or empty at the deadline. */
    <A> CompletableFuture<Optional<A>> await(Supplier<Optional<A>> poll, long deadline) {
        if (waiters.size() >= MAX_WAITING_PER_MEMBER * (membership.members().size() + 1)) {
            throw GroupError.COORDINATOR_NOT_AVAILABLE.because("Too many requests are waiting for this group.");
        }
        Waiter<A> waiter = new Waiter<>(poll, deadline, new CompletableFuture<>());
        waiters.add(waiter);
        return waiter.answer();
    }

    /** Returns a future that has the answer once the current state is stored. */
    <A> CompletableFuture<A> whenStored(A answer) {
        store();
        return lastWrite.thenApply(stored -> answer);
    }

    /** Stores what has changed, and answers the requests that need not wait any longer. */
    void settle(long now) {
        store();
        waiters.removeIf(waiter -> answer(waiter, now));
    }

    private <A> boolean answer(Waiter<A> waiter, long now) {
        Optional<A> answer;
        try {
            answer = waiter.poll().get();
        } catch (GroupException rejection) {
            waiter.answer().completeExceptionally(rejection);
            return true;
        }
        if (answer.isEmpty() && now < waiter.deadline()) {
            return false;
        }
        var unused = lastWrite.whenComplete((stored, failure) -> {
            if (failure == null) {
                waiter.answer().complete(answer);
            } else {
                waiter.answer().completeExceptionally(failure);
            }
        });
        return true;
    }

    // The map is immutable, and comparing its identity keeps heartbeats independent of the size of the group.
    @SuppressWarnings("ReferenceEquality")
    private void store() {
        KafkaGroupHeader header = membership.header.build();
        TreePMap<String, KafkaMemberState> members = membership.members();
        boolean unknown = lastWrite.isCompletedExceptionally();
        if (!unknown && members == writtenMembers && header.equals(writtenHeader)) {
            return;
        }
        KafkaMembershipChange.Builder change =
                KafkaMembershipChange.newBuilder().setHeader(header).setComplete(unknown);
        members.values().stream()
                .filter(member -> unknown || !Objects.equals(member, writtenMembers.get(member.getId())))
                .forEach(change::addMembers);
        writtenMembers.keySet().stream().filter(id -> !members.containsKey(id)).forEach(change::addRemoved);
        writtenHeader = header;
        writtenMembers = members;
        lastWrite = KafkaWrites.offer(
                queue,
                KafkaGroupCommand.newBuilder()
                        .setGroup(name)
                        .setCreator(creator)
                        .setMembership(change)
                        .build());
    }

    /** Returns whether the log has rejected the group, because its name was taken or a limit was reached meanwhile. */
    boolean wasRejected() {
        return lastWrite.isCompletedExceptionally()
                && lastWrite
                        .handle((stored, failure) -> failure instanceof GroupException)
                        .join();
    }

    /** Returns whether the log has everything that this object knows. */
    boolean isIdle() {
        return membership.isIdle() && waiters.isEmpty() && lastWrite.isDone() && !lastWrite.isCompletedExceptionally();
    }

    void abandon(RuntimeException reason) {
        waiters.forEach(waiter -> waiter.answer().completeExceptionally(reason));
        waiters.clear();
    }
}
