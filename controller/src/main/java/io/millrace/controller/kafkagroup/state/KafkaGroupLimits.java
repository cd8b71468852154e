package io.millrace.controller.kafkagroup.state;

import java.time.Duration;

/** The fixed limits and timeouts of Kafka groups. Those that commands are decided by must not change within a feature level. */
public final class KafkaGroupLimits {

    /** The maximum length of a group's name, and of the IDs and names that a member chooses. */
    public static final int MAX_NAME_LENGTH = 255;

    public static final int MAX_OFFSET_METADATA_LENGTH = 4096;

    /** The maximum size of one commit, and of the subscriptions and assignments of one group. */
    public static final int MAX_GROUP_BYTES = 4 << 20;

    /** The maximum size of all offsets, and separately of all members, in a cluster. */
    public static final long MAX_CLUSTER_BYTES = 128L << 20;

    /** How long the first rebalance of a group waits for another member, so that those that start together share it. */
    public static final int INITIAL_REBALANCE_DELAY_MILLIS = 500;

    /** How long a rebalance waits for a consumer that has been given its ID. It joins at once, unless the response was lost. */
    public static final int OFFERED_ID_WAIT_MILLIS = 3_000;

    /** Added to sessions after a failover. A client notices a silent broker only after its session timeout. */
    public static final int FAILOVER_GRACE_MILLIS = 10_000;

    /** The heartbeat interval of a member that waits for partitions. */
    public static final int WAITING_HEARTBEAT_MILLIS = 250;

    public static final int REGEX_REFRESH_MILLIS = 5_000;

    public static final Duration MIN_OFFSET_RETENTION = Duration.ofDays(7);
    public static final Duration MAX_OFFSET_RETENTION = Duration.ofDays(365);

    /** How long a group without members and offsets is still listed. */
    public static final Duration UNUSED_GROUP_RETENTION = Duration.ofMinutes(10);

    /** The most topics without offsets that a group remembers after its members have left. */
    public static final int MAX_UNCOMMITTED_TOPICS = 100;

    /** The most names for which group configs can be set. */
    public static final int MAX_CONFIGURED_GROUPS = 20_000;

    private KafkaGroupLimits() {}
}
