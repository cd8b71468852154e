package io.millrace.kafka.record;

import io.grpc.Context;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The share session of a connection: its member, its partitions, and the epoch of its next request. The node holds the locks in the
 * session's name, and is told when the connection breaks. Used only on the connection's thread.
 */
final class ShareSession implements AutoCloseable {
    static final int OPENING = 0;
    static final int CLOSING = -1;

    private static final int BYTES_PER_PARTITION = 96;

    private final ByteBudget memory;
    private final RequestContext server;
    private List<Partition> partitions = new ArrayList<>();
    private String group = "";
    private String member = "";
    private String name = "";
    private int epoch;
    private long calls;
    private long runningCall;
    private boolean grown;

    /** A partition as share requests name it. */
    record Partition(Uuid topicId, int number) {}

    /** @param server makes the calls that release locks, which must not depend on the consumer's permissions */
    ShareSession(ByteBudget memory, RequestContext server) {
        this.memory = memory;
        this.server = server;
    }

    /** Opens or continues the session, or throws Kafka's exception. A member that opens its session again keeps its locks. */
    void accept(ShareFetchRequestData request) {
        boolean same = request.groupId().equals(group) && request.memberId().equals(member);
        if (request.shareSessionEpoch() == OPENING) {
            if (!same) {
                close();
                group = request.groupId();
                member = request.memberId();
                name = Long.toHexString(server.backend()
                                .environment()
                                .random("share-sessions")
                                .nextLong()) + "-" + server.client().acceptedMicros() + "-" + calls;
            }
            replace(Set.of());
            epoch = OPENING;
        } else if (!same) {
            throw Errors.SHARE_SESSION_NOT_FOUND.exception();
        } else if (request.shareSessionEpoch() != epoch && request.shareSessionEpoch() != CLOSING) {
            throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
        }
        epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
    }

    /** Adds and removes the partitions that a fetch names, or throws Kafka's exception. */
    void update(ShareFetchRequestData request) {
        Set<Partition> next = new LinkedHashSet<>(partitions);
        request.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> next.add(new Partition(topic.topicId(), partition.partitionIndex()))));
        grown |= next.size() > partitions.size();
        request.forgottenTopicsData()
                .forEach(topic ->
                        topic.partitions().forEach(number -> next.remove(new Partition(topic.topicId(), number))));
        replace(next);
    }

    private void replace(Set<Partition> next) {
        long growth = (long) BYTES_PER_PARTITION * (next.size() - partitions.size());
        if (growth < 0) {
            memory.release(-growth);
        } else if (growth > 0 && !memory.tryReserve(growth, 0)) {
            throw Errors.SHARE_SESSION_LIMIT_REACHED.exception(
                    "The sessions of this server have used up their memory. Raise kafka.memory, or add servers.");
        }
        partitions = new ArrayList<>(next);
    }

    /** Returns the partitions in the order in which they are served. */
    List<Partition> partitions() {
        return partitions;
    }

    /** Moves the first partition that had records to the end, so that each gets its turn at the front. */
    void served(Partition first) {
        Collections.rotate(partitions, -(partitions.indexOf(first) + 1));
    }

    /** Returns the start of the next call to the node. */
    ShareRecordsRequest.Builder beginCall() {
        ShareRecordsRequest.Builder call = nextCall().setRefresh(grown);
        grown = false;
        runningCall = calls;
        return call;
    }

    /** Notes that the consumer gets the response to the last call. */
    void answered() {
        runningCall = 0;
    }

    /** Frees the records that a call may have locked, although the consumer will never see them. */
    void withdraw(ShareRecordsRequest call) {
        send(nextCall()
                .setGroupName(call.getGroupName())
                .setSession(call.getSession())
                .setUnansweredCall(call.getCallNumber()));
    }

    /** Ends a session whose locks are being released. */
    void end() {
        replace(Set.of());
        group = "";
        member = "";
    }

    /** Ends the session of a consumer that has not closed it, and may have crashed. */
    @Override
    public void close() {
        if (!member.isEmpty()) {
            send(nextCall().setUnansweredCall(runningCall).setEnding(ShareRecordsRequest.Ending.ENDING_BROKEN));
            end();
        }
    }

    private ShareRecordsRequest.Builder nextCall() {
        return ShareRecordsRequest.newBuilder()
                .setGroupName(group)
                .setSession(name)
                .setCallNumber(++calls);
    }

    private void send(ShareRecordsRequest.Builder release) {
        // If this fails, the locks time out.
        Context.ROOT.run(() -> {
            var unused = server.call(PartitionServiceGrpc.getShareRecordsMethod(), release.build());
        });
    }
}
