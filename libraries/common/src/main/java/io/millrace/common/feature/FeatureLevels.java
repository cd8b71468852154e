package io.millrace.common.feature;

/**
 * Levels of the rules by which log entries are decided (ADR 0032). Every entry, of the metadata and of the replica groups, has the
 * cluster's level. A replica of a version that does not know that level stops there instead of deciding otherwise.
 *
 * <p>A running cluster is at {@link #FLOOR} until {@code millrace cluster finalize-upgrade} raises it to {@link #KNOWN}. Until then nothing
 * of the higher level is written, so the servers can go back to the previous release. A new rule, command or record of a log gets a
 * constant of the unreleased level, and is written only when {@code ClusterInfo.allows} says so. A release moves the floor, and keeps of
 * its constants only those that decide an old entry or read old data.
 */
public final class FeatureLevels {

    /** The level of the previous release, and the lowest at which a cluster runs. A lower one is raised to it at the start. */
    public static final int FLOOR = 10;

    /** The release whose level is {@link #FLOOR}. */
    public static final String FLOOR_RELEASE = "0.2.0";

    /** Highest level that this version decides. */
    public static final int KNOWN = 11;

    // Old entries are applied, and old data is read, without the following rules.

    /** Clusters made from here on ask every caller who it is; older ones begin to when their operator says so. */
    public static final int CALLERS = 5;

    /** Records stay in the log's files; before, each replica stored them once more. */
    public static final int BLOCKS_IN_THE_LOG = 5;

    /** Streams have data keys, and leaders encrypt their blocks. */
    public static final int ENCRYPTION = 6;

    /** Topics accept the configs of Kafka 4.4, have defaults from the settings, and rejected creations are remembered. */
    public static final int TOPIC_CONFIGS = 7;

    /** A Kafka group remembers the topics that its last members left without committing an offset. */
    public static final int UNCOMMITTED_TOPICS = 7;

    /** The cleaner compacts streams, and keys can be erased. */
    public static final int COMPACTION = 7;

    /** Shards remember producers for a day, instead of only the last 1,000. */
    public static final int PRODUCERS_BY_TIME = 8;

    /** A plain commit supersedes the offset that an open transaction holds for the same partition. */
    public static final int SUPERSEDED_OFFSETS = 8;

    /** The tier records its owner and the names of its streams, and erasures rewrite the objects that only backups use. */
    public static final int TIER_OWNERS = 8;

    /** The tier has a catalog from which streams can be recovered. */
    public static final int TIER_CATALOG = 8;

    /** Deleted streams are kept for a while under reserved names. */
    public static final int UNDELETE = 8;

    /** Replicas sort their aged records into packs. */
    public static final int PACKS = 8;

    /** Kafka's leader epochs of a stream begin above those of the deleted streams with its name. */
    public static final int RISING_EPOCHS = 9;

    /** The metadata records the last successful backup, and since when backups are expected. */
    public static final int LAST_BACKUP = 9;

    /** A shard rejects a later batch of an unknown Kafka producer, even if it may have forgotten that producer. */
    public static final int FIRST_SEQUENCES = 10;

    /** A deletion fences the shards of a stream that is kept, and can name the stream's UID. */
    public static final int FENCED_DELETIONS = 10;

    /** A transaction lists the partitions and groups that its producer has added, and remembers an abort in its epoch. */
    public static final int TRANSACTION_SCOPES = 10;

    /** A mirror stream repeats the reshards of its source in the order of their shard numbers. */
    public static final int ORDERED_COPIES = 10;

    /** A copy remembers the idempotent Kafka producers of its source, and transactional producer IDs differ between clusters. */
    public static final int MIRRORED_PRODUCERS = 10;

    /** The start of encryption fences a stream's shards, so that a leader with late metadata stores no plain text. */
    public static final int FENCED_ENCRYPTION = 10;

    /** The record of the last backup says whether its pruning has failed. */
    public static final int FAILED_PRUNING = 10;

    /** A consumer group records when it was last used, and idle groups can be deleted. */
    public static final int IDLE_GROUPS = 10;

    /** A replica group that remembers many producers forgets idle ones, even among the latest 1,000 of a shard. */
    public static final int IDLE_PRODUCERS = 10;

    /** The start of a share group counts the children of a running reshard as later shards. */
    public static final int SHARE_STARTS_IN_RESHARDS = 10;

    /** When the cluster's time goes back, the stored starts of groups, queues, functions and deliveries go back with it. */
    public static final int CORRECTED_STARTS = 10;

    /** Producers, deduplication IDs and the order of transaction requests allow for jumps of the cluster's time. */
    public static final int TIME_JUMPS = 10;

    // The following features wait until the upgrade is finalized.

    /** The configs of a share group can say that it has no delivery limit. */
    public static final int UNLIMITED_DELIVERIES = 11;

    /** The offsets of a Kafka group say when and where it began to read their topic. */
    public static final int TOPIC_STARTS = 11;

    /** The offsets of a Kafka group expire only if their committer has asked for that. */
    public static final int LASTING_OFFSETS = 11;

    /** A delivery's definition has only the limits on retries that its user has set. */
    public static final int UNLIMITED_RETRIES = 11;

    /** A deleted delivery first delivers the records that were put into it. */
    public static final int DRAINED_DELIVERIES = 11;

    /** A stream keeps its former limits for a grace period after a change that makes more records expire. */
    public static final int RETENTION_GRACE = 11;

    /** The hold of a delivery or function on the records of its stream can be given up. */
    public static final int RELEASED_HOLDS = 11;

    /** An abandoned move of a replica is resumed if its source is silent. */
    public static final int RESUMED_MOVES = 11;

    /** The reserved name of a deleted stream has the number of its deletion. */
    public static final int NUMBERED_DELETIONS = 11;

    /** A Kafka group rejects commits from connections that are older than its last reset, or than the offsets that they replace. */
    public static final int FENCED_RESETS = 11;

    /** The folder of a backup has a number, which orders it, and a random part. */
    public static final int NUMBERED_BACKUPS = 11;

    /** A queue does not forget its moves for a backup because the cluster's time has jumped ahead. */
    public static final int LASTING_MOVES = 11;

    /** A standard queue deletes a message with the receipt handle of any of its receives. */
    public static final int EARLIER_RECEIPTS = 11;

    /** The messages of a queue do not expire while a function reads it, or while it has dead letters. Nor do the rows of its moves. */
    public static final int HELD_QUEUES = 11;

    /** The command that stores an identity or a policy can demand that its name is free. */
    public static final int NEW_NAMES = 11;

    /** The cleaner removes the records that a descendant in another partition has superseded, and stores how far it has come. */
    public static final int SWEEPS = 11;

    /** A retry of a delivery's errors leaves the error files unchanged, and writes receipts. */
    public static final int RETRY_RECEIPTS = 11;

    /** The ledger of a PostgreSQL delivery has the position of each shard. */
    public static final int POSITION_ROWS = 11;

    /** A new delivery keeps the times that its subject declares in nanoseconds. */
    public static final int NANOSECOND_COLUMNS = 11;

    /** Deliveries write Iceberg's delete files, for keys and during compaction. The cleanup of earlier servers would delete them. */
    public static final int ICEBERG_DELETES = 11;

    /** A stream has a placement of keys, which all routed writes follow. */
    public static final int KEY_PLACEMENT = 11;

    /** Each inner record of an aggregate has an offset of its own. */
    public static final int AGGREGATE_OFFSETS = 11;

    /** Kafka groups get the records of a shard only after they have finished its ancestors. */
    public static final int ORDERED_GROUPS = 11;

    /** A topic announces new partitions before it opens them, and their shards descend from those that had their keys. */
    public static final int ORDERED_GROWTH = 11;

    /** A stream remembers the streams whose records were copied into it, and a delivery or function remembers its author. */
    public static final int COPY_ORIGINS = 11;

    /** The metadata has a ledger of erasures, which mirrors and restores apply. */
    public static final int ERASURE_LEDGER = 11;

    /** A version of a schema keeps the GUIDs that it has in other registries. */
    public static final int SCHEMA_ALIASES = 11;

    /** Controllers know the version IDs of Glue's serializers, and set a new subject's level together with its first version. */
    public static final int GLUE_API = 11;

    /** A deleted stream can be measured for a restore, and a stream remembers the names of its purged restores. */
    public static final int MEASURED_DELETIONS = 11;

    private FeatureLevels() {}
}
