package io.millrace.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of a consumer group. Results of {@link GroupAdmin#listGroups()} omit some details, as noted below.
 *
 * @param name the name of the group
 * @param state the state of the group
 * @param workerCount the number of workers that have a session
 * @param heldLeases the number of leases that are held
 * @param unheldLeases the number of shards that are ready to be read but are not held by any worker
 * @param created the time at which the first worker joined
 * @param streams the start position of the group in each stream, by stream name; the positions are empty in listings
 *     and for Kafka groups
 * @param failover how long a worker may go without a heartbeat before it is considered dead; zero in listings
 * @param drain how long a worker may keep a revoked lease; zero in listings
 * @param workers the workers, sorted by ID; empty in listings
 * @param leases the leases, sorted by stream and shard; empty in listings
 * @param kafkaProtocol {@code classic}, {@code consumer} or {@code share} for a Kafka group, whose members appear as workers; empty for
 *     other groups
 * @param failingLeases the number of shards whose workers report a failure, which {@link GroupAdmin#explainGroup} describes
 */
public record GroupDescription(
        String name,
        State state,
        int workerCount,
        int heldLeases,
        int unheldLeases,
        Instant created,
        Map<String, Optional<StartPosition>> streams,
        Duration failover,
        Duration drain,
        List<Worker> workers,
        List<Lease> leases,
        Optional<String> kafkaProtocol,
        int failingLeases) {

    /**
     * Creates a description, copying the map and the lists.
     *
     * @param name the name of the group
     * @param state the state of the group
     * @param workerCount the number of workers that have a session
     * @param heldLeases the number of leases that are held
     * @param unheldLeases the number of shards that are ready to be read but are not held by any worker
     * @param created the time at which the first worker joined
     * @param streams the start position of the group in each stream, by stream name; the positions are empty in
     *     listings
     * @param failover how long a worker may go without a heartbeat before it is considered dead; zero in listings
     * @param drain how long a worker may keep a revoked lease; zero in listings
     * @param workers the workers, sorted by ID; empty in listings
     * @param leases the leases, sorted by stream and shard; empty in listings
     * @param kafkaProtocol the protocol of a Kafka group; empty for other groups
     * @param failingLeases the number of shards whose workers report a failure
     */
    public GroupDescription {
        streams = Map.copyOf(streams);
        workers = List.copyOf(workers);
        leases = List.copyOf(leases);
    }

    /** The state of a group. */
    public enum State {
        /** The group has no workers and no held leases. */
        STOPPED,
        /** Every available shard is held, and none is about to move. */
        STABLE,
        /** Leases are being moved or assigned. */
        BALANCING,
        /** A newer server reported a state that this client does not recognize. */
        UNKNOWN
    }

    /**
     * A worker in the group.
     *
     * @param id the worker ID
     * @param host the host on which the worker runs, as reported by the worker
     * @param leases the number of leases that the worker holds
     * @param sinceHeartbeat the time since the last heartbeat
     * @param connected {@code false} if the worker holds leases but has no session
     */
    public record Worker(String id, String host, int leases, Duration sinceHeartbeat, boolean connected) {}

    /**
     * The lease of a shard.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the shard
     * @param worker the worker that holds the lease, or empty if there is none
     * @param epoch the fencing token of the latest assignment, or 0 if the lease was never assigned
     * @param position how far the group has processed the shard
     * @param sequenceNumber the last processed record, if the position is {@link Position#RECORD}
     * @param checkpointed the time of the last checkpoint, or empty if there has been none
     */
    public record Lease(
            String stream,
            String shardId,
            Optional<String> worker,
            long epoch,
            Position position,
            Optional<String> sequenceNumber,
            Optional<Instant> checkpointed) {}

    /** How far a group has processed a shard. */
    public enum Position {
        /** No records have been processed yet. */
        START,
        /** All records up to a specific record have been processed. */
        RECORD,
        /** The shard has been processed to its end. */
        SHARD_END
    }
}
