package io.millrace.controller.kafkagroup.live;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaMemberState;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.pcollections.TreePMap;

/**
 * The members of one group on the leading controller, and their sessions. Subclasses implement a protocol. Times are
 * the milliseconds of a monotonic clock. One thread.
 */
abstract sealed class Membership permits ClassicGroup, ServerAssignedGroup, ShareGroup {

    /** The part of the group's state that is stored besides its members. */
    final KafkaGroupHeader.Builder header;

    private final Consumer<String> events;
    private final Map<String, Long> sessionEnds = new HashMap<>();
    private TreePMap<String, KafkaMemberState> members;
    private long bytes;

    /**
     * Restores a group. Every member gets more than a full session to reach this controller.
     *
     * @param events receives sentences for the log
     */
    Membership(KafkaGroupHeader header, TreePMap<String, KafkaMemberState> members, long now, Consumer<String> events) {
        this.header = header.toBuilder();
        this.members = members;
        this.events = events;
        for (KafkaMemberState member : members.values()) {
            bytes += member.getSerializedSize();
            sessionEnds.put(
                    member.getId(), now + member.getSessionTimeoutMillis() + KafkaGroupLimits.FAILOVER_GRACE_MILLIS);
        }
    }

    /** Room for further members and their data, and how long their sessions may last. */
    record Capacity(int maxMembers, long freeClusterBytes, SessionTimeouts sessions) {}

    /** Applies the timeouts that have passed. */
    abstract void tick(MetadataImage image, long now);

    /** Returns whether nothing is lost if this object is dropped once its state is stored. */
    boolean isIdle() {
        return members.isEmpty();
    }

    /** Returns the members by ID. The same instance is returned until one of them changes. */
    final TreePMap<String, KafkaMemberState> members() {
        return members;
    }

    final long bytes() {
        return bytes;
    }

    final void put(KafkaMemberState member) {
        KafkaMemberState old = members.get(member.getId());
        if (!Objects.equals(member, old)) {
            bytes += member.getSerializedSize() - (old == null ? 0 : old.getSerializedSize());
            members = members.plus(member.getId(), member);
        }
    }

    final void remove(KafkaMemberState member) {
        bytes -= Objects.requireNonNull(members.get(member.getId())).getSerializedSize();
        members = members.minus(member.getId());
        sessionEnds.remove(member.getId());
    }

    /** Starts a new session timeout for a member. */
    final void touch(KafkaMemberState member, long now) {
        sessionEnds.put(member.getId(), now + member.getSessionTimeoutMillis());
    }

    final boolean hasExpired(KafkaMemberState member, long now) {
        return now >= sessionEnds.getOrDefault(member.getId(), now);
    }

    final long millisSinceHeard(KafkaMemberState member, long now) {
        Long end = sessionEnds.get(member.getId());
        return end == null ? 0 : Math.max(0, now - (end - member.getSessionTimeoutMillis()));
    }

    final void report(String sentence) {
        events.accept(sentence);
    }

    /** Rejects a new member of a group that has this many already. */
    static void checkCount(int count, Capacity capacity) {
        if (count >= capacity.maxMembers()) {
            throw GroupError.GROUP_MAX_SIZE_REACHED.because(
                    "The group has " + count + " members. Raise limits.workers-per-group to add more.");
        }
    }

    /** Rejects a change that would make the members larger than they may be. */
    final void checkGrowth(long growth, Capacity capacity) {
        if (growth > 0 && bytes + growth > KafkaGroupLimits.MAX_GROUP_BYTES) {
            throw GroupError.GROUP_MAX_SIZE_REACHED.because("The subscriptions and assignments of the group would have "
                    + (bytes + growth) + " bytes, and the limit is " + KafkaGroupLimits.MAX_GROUP_BYTES
                    + ". Use fewer members or topics.");
        }
        if (growth > 0 && growth > capacity.freeClusterBytes()) {
            throw GroupError.GROUP_MAX_SIZE_REACHED.because("The members of all Kafka groups have reached the limit of "
                    + KafkaGroupLimits.MAX_CLUSTER_BYTES + " bytes. Stop a group.");
        }
    }
}
