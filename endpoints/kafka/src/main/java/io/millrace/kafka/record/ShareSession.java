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
 * The share session of a member: its partitions, and the epoch of its next request. The node holds the locks in the session's name,
 * and is told when the session ends. Thread-safe, because its requests can come on several connections.
 */
final class ShareSession {
    static final int OPENING = 0;
    static final int CLOSING = -1;

    /** The approximate heap that a session takes without its partitions, if its names have the greatest length. */
    private static final int SESSION_BYTES = 2048;

    private static final int BYTES_PER_PARTITION = 96;

    private final ByteBudget memory;
    private final RequestContext server;
    private final String group;
    private final String name;
    private List<Partition> partitions = new ArrayList<>();
    private int epoch;
    private long calls;
    private long runningFetch;
    private boolean grown;
    private boolean ended;

    /** A partition as share requests name it. */
    record Partition(Uuid topicId, int number) {}

    /**
     * Creates a session, or throws Kafka's exception if there is no memory for it.
     *
     * @param server makes the calls that release locks, which must not depend on the consumer's permissions
     */
    ShareSession(ByteBudget memory, RequestContext server, String group, String name) {
        this.memory = memory;
        this.server = server;
        this.group = group;
        this.name = name;
        reserve(SESSION_BYTES);
    }

    /** Accepts the epoch of a request, or throws Kafka's exception. */
    synchronized void advance(int requested) {
        requireOpen();
        if (requested == CLOSING) {
            end();
        } else if (requested == OPENING) {
            replace(Set.of());
            epoch = 1;
        } else if (requested == epoch) {
            epoch = epoch == Integer.MAX_VALUE ? 1 : epoch + 1;
        } else {
            throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
        }
    }

    /** Adds and removes the partitions that a fetch names, or throws Kafka's exception. */
    synchronized void update(ShareFetchRequestData request) {
        requireOpen();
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

    private void requireOpen() {
        if (ended) {
            throw Errors.SHARE_SESSION_NOT_FOUND.exception();
        }
    }

    private void replace(Set<Partition> next) {
        long growth = (long) BYTES_PER_PARTITION * (next.size() - partitions.size());
        if (growth < 0) {
            memory.release(-growth);
        } else if (growth > 0) {
            reserve(growth);
        }
        partitions = new ArrayList<>(next);
    }

    private void reserve(long bytes) {
        if (!memory.tryReserve(bytes, 0)) {
            throw Errors.SHARE_SESSION_LIMIT_REACHED.exception(
                    "The sessions of this server have used up their memory. Raise kafka.memory, or add servers.");
        }
    }

    /** Returns the partitions in the order in which they are served. */
    synchronized List<Partition> partitions() {
        return List.copyOf(partitions);
    }

    /** Moves the first partition that had records to the end, so that each gets its turn at the front. */
    synchronized void served(Partition first) {
        Collections.rotate(partitions, -(partitions.indexOf(first) + 1));
    }

    /** Returns the start of the next call to the node. */
    synchronized ShareRecordsRequest.Builder beginCall(boolean fetches) {
        ShareRecordsRequest.Builder call = nextCall();
        if (fetches) {
            call.setRefresh(grown);
            grown = false;
            runningFetch = calls;
        }
        return call;
    }

    /**
     * Notes the end of a call, and returns whether the consumer may get its records. They are freed otherwise, because a session
     * that has ended meanwhile cannot acknowledge them.
     *
     * @param responds whether the consumer gets the node's response
     */
    boolean finishCall(ShareRecordsRequest call, boolean responds) {
        ShareRecordsRequest.Builder withdrawal;
        synchronized (this) {
            if (runningFetch == call.getCallNumber()) {
                runningFetch = 0;
            }
            if (call.getMaxRecords() == 0 || (responds && !ended)) {
                return true;
            }
            withdrawal = nextCall().setUnansweredCall(call.getCallNumber());
        }
        send(withdrawal);
        return false;
    }

    /** Returns the number of a fetch that is still running, or 0. */
    synchronized long runningFetch() {
        return runningFetch;
    }

    /** Ends the session of a consumer that has not closed it, and may have crashed. */
    void abandon() {
        ShareRecordsRequest.Builder release;
        synchronized (this) {
            end();
            release = nextCall().setUnansweredCall(runningFetch).setEnding(ShareRecordsRequest.Ending.ENDING_BROKEN);
        }
        send(release);
    }

    private void end() {
        replace(Set.of());
        memory.release(SESSION_BYTES);
        ended = true;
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
