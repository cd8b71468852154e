package io.millrace.common.feature;

/**
 * Levels of the rules by which log entries are decided. Every entry, of the metadata and of the groups, names the
 * level that its decision needs; a replica of a version that does not know it stops there instead of deciding otherwise.
 *
 * <p>A cluster is at one level. An operator raises it when all servers run a version that knows the next one
 * ({@code millrace cluster finalize-upgrade}); until then nothing of a higher level is written, so the servers can go back to the
 * version before. A new rule, command or record of a log takes the next number, has its line here, and is written only when
 * {@code ClusterInfo.allows} says so (ADR 0032).
 */
public final class FeatureLevels {

    /** Every version decides this. */
    public static final int BASE = 1;

    /** Blocks may be compressed. */
    public static final int COMPRESSED_BLOCKS = 2;

    /** Children are placed by the loads that stand beside the command; before, by the number of shards alone. */
    public static final int LOADS = 2;

    /** A lease that moves takes its holder's last checkpoint along; before, that was released by an entry of its own. */
    public static final int RETURNED_LEASES = 3;

    /** The cluster's level is raised by a command; before, each version wrote what it knew. */
    public static final int RAISED = 4;

    /** The cluster's time is written down, and times that lie ahead of it are corrected. */
    public static final int CLUSTER_TIME = 5;

    /** Clusters made from here on ask every caller who it is; older ones begin to when their operator says so. */
    public static final int CALLERS = 5;

    /** Secrets of access keys are stored sealed; before, in clear. */
    public static final int SEALED_SECRETS = 5;

    /** Records stay in the log's files; before, each replica stored them once more. */
    public static final int BLOCKS_IN_THE_LOG = 5;

    /** Users define deliveries, and servers carry them out. */
    public static final int DEFINITIONS = 5;

    /** A lease carries the range that its holder is about to deliver. */
    public static final int PREPARED_RANGES = 5;

    /** Lease tables of applications of the Kinesis Client Library. */
    public static final int LEASE_TABLES = 5;

    /** A shard reports an unknown outcome for a first block that a forgotten producer may have sent before. */
    public static final int FORGOTTEN_PRODUCERS = 6;

    /** An operator can tell readers to skip a block of which no replica has a good copy. */
    public static final int SKIPPED_BLOCKS = 6;

    /** New deliveries use Firehose's folder layout and Glue's column types; earlier ones keep theirs. */
    public static final int FIREHOSE_LAYOUT = 6;

    /** A console session that was signed out is refused by every server; before, only by the one that ended it. */
    public static final int ENDED_SESSIONS = 6;

    /** Deliveries can send records to Splunk. */
    public static final int SPLUNK = 6;

    /** Deliveries to Splunk can do without indexer acknowledgments. */
    public static final int SPLUNK_OPTIONAL_ACKS = 7;

    /** Deliveries can extract the messages from CloudWatch Logs records. */
    public static final int LOG_MESSAGES = 6;

    /** Deliveries can load records into PostgreSQL. */
    public static final int POSTGRESQL = 6;

    /** Streams are Kafka topics with partitions and configs, and nodes are brokers. */
    public static final int TOPICS = 6;

    /** Topics accept the configs of Kafka 4.4, have defaults from the settings, and rejected creations are remembered. */
    public static final int TOPIC_CONFIGS = 7;

    /** A Kafka producer can continue its sequence in a topic that was created again, or in a restored cluster. */
    public static final int RESUMED_PRODUCERS = 7;

    /** Kafka consumer groups and their offsets are stored in the metadata log. */
    public static final int KAFKA_GROUPS = 6;

    /** Queues: their definitions, and their steps in the logs of replica groups. */
    public static final int QUEUES = 6;

    /** Functions, whose leases keep their progress beyond checkpoints. */
    public static final int FUNCTIONS = 6;

    /** The path and query of a function's URL are stored sealed, as is what it keeps of an encrypted stream's records. */
    public static final int SEALED_FUNCTIONS = 7;

    /** Functions spread records without a key over their lanes, and filters can test headers and dotted paths. */
    public static final int FUNCTION_KAFKA_RECORDS = 7;

    /** The metadata names the tier, and replica groups move old records there. */
    public static final int TIERS = 7;

    /** The shards of mirror streams take blocks at given offsets, and no other records. */
    public static final int IMPORTS = 7;

    /** The metadata holds Kafka ACLs. */
    public static final int ACLS = 7;

    /** The metadata holds the write and read rates of users. */
    public static final int USER_QUOTAS = 7;

    /** Streams and groups name their creators, whose quotas limit their numbers. */
    public static final int CREATORS = 7;

    /** Streams have data keys, and leaders encrypt their blocks. */
    public static final int ENCRYPTION = 6;

    /** The keyring stretches its passphrases before it derives master keys from them. */
    public static final int STRETCHED_PASSPHRASES = 7;

    /** A received message can be released without counting the receive, and hidden again after its timeout has ended. */
    public static final int RELEASED_MESSAGES = 7;

    /** A queue remembers the messages that it has moved, so that a restore finds them in one of the two queues. */
    public static final int MOVED_MESSAGES = 7;

    /** Encrypted queues store keyed hashes of group IDs and deduplication IDs. */
    public static final int KEYED_QUEUE_HASHES = 7;

    /** Purging a queue also clears its deduplication IDs. */
    public static final int PURGED_DEDUPLICATION = 7;

    /** Each stream is spread over the replica groups, and placement takes cores and disks into account. */
    public static final int SPREAD_PLACEMENT = 7;

    /** Partitions move between replica groups, and emptied groups are deleted. */
    public static final int PARTITION_MOVES = 7;

    /** Schemas can name the units of numeric times, and fill columns with a record's metadata. */
    public static final int SCHEMA_UNITS_AND_METADATA = 7;

    /** The schema registry is stored in the metadata log. */
    public static final int SCHEMA_REGISTRY = 7;

    /** Deliveries and the filters of functions can decode Avro, Protobuf and JSON Schema records. */
    public static final int DECODING = 7;

    /** Deliveries to PostgreSQL can update and delete rows by key. */
    public static final int POSTGRESQL_KEYS = 7;

    /** Deliveries can append records to Apache Iceberg tables. */
    public static final int ICEBERG = 7;

    /** Kafka groups have a limit of their own, and the groups of deliveries and functions count toward none. */
    public static final int SEPARATE_GROUP_LIMITS = 7;

    /** A Kafka group remembers the topics that its last members left without committing an offset. */
    public static final int UNCOMMITTED_TOPICS = 7;

    /** A restored cluster chooses its ID when it starts, and skips the numbers that the lost cluster may have used. */
    public static final int RESTORE_GAPS = 7;

    /** Shards can have gaps, hidden ranges, replaced blocks, and records that are not on the replicas' disks. */
    public static final int GAPS = 7;

    /** Mirror streams take their shards from a source, and can be promoted and demoted. */
    public static final int MIRROR_STREAMS = 7;

    /** The copy of a Kinesis shard remembers how far it is verified, in a form that earlier commands cannot read. */
    public static final int VERIFIED_POSITIONS = 8;

    /** The cleaner compacts streams, and keys can be erased. */
    public static final int COMPACTION = 7;

    /** Producers can write records and commit offsets in transactions. */
    public static final int TRANSACTIONS = 7;

    /** Shards remember producers for a day, instead of only the last 1,000. */
    public static final int PRODUCERS_BY_TIME = 8;

    /** A plain commit supersedes the offset that an open transaction holds for the same partition. */
    public static final int SUPERSEDED_OFFSETS = 8;

    /** A Kafka group can have members of both protocols. */
    public static final int MIXED_GROUPS = 8;

    /** The former group of a moving shard goes on tiering it, and hands over its objects in parts. */
    public static final int TIERING_DURING_MOVES = 8;

    /** The URL and attributes of a delivery are stored sealed, and sealing them again does not restart it. */
    public static final int SEALED_DELIVERIES = 8;

    /** A backup places a hold in each replica group, which defers trims. */
    public static final int BACKUP_HOLDS = 8;

    /** The tier records its owner and the names of its streams, and erasures rewrite the objects that only backups use. */
    public static final int TIER_OWNERS = 8;

    /** A replica group can gain replicas. */
    public static final int ADDED_REPLICAS = 8;

    /** The tier has a catalog from which streams can be recovered. */
    public static final int TIER_CATALOG = 8;

    /** Deleted streams are kept for a while under reserved names. */
    public static final int UNDELETE = 8;

    /** Replicas sort their aged records into packs. */
    public static final int PACKS = 8;

    /** Users can have SCRAM passwords. */
    public static final int PASSWORDS = 8;

    /** Roles give AWS clients temporary credentials. */
    public static final int ROLES = 8;

    /** Deliveries name their Protobuf message, give Debezium's times their types, and write Parquet files of any width. */
    public static final int TYPED_TABLES = 8;

    /** Deliveries write ORC files. */
    public static final int ORC = 8;

    /** Deliveries load tables of Amazon Redshift. */
    public static final int REDSHIFT = 8;

    /** The registry stores schemas of Protobuf's edition 2024. */
    public static final int PROTOBUF_2024 = 8;

    /** The metadata log holds share groups and group configs, and replica groups hold the progress of share groups. */
    public static final int SHARE_GROUPS = 8;

    /** Kafka's client IDs can have quotas. */
    public static final int CLIENT_QUOTAS = 9;

    /** Roles can have trust policies. */
    public static final int TRUST_POLICIES = 9;

    /** The configs of a share group's dead letters name who set them. */
    public static final int CONFIG_AUTHORS = 9;

    /** Consumer groups have configs. */
    public static final int CONSUMER_GROUP_CONFIGS = 9;

    /** Kafka's leader epochs of a stream begin above those of the deleted streams with its name. */
    public static final int RISING_EPOCHS = 9;

    /** Users can have the names that Kafka accepts. */
    public static final int WIDE_USER_NAMES = 9;

    /** Deliveries get exact columns and can choose their envelope, and the names of columns may differ only in case. */
    public static final int EXACT_COLUMNS = 9;

    /** A reset can give a consumer group checkpoints. */
    public static final int RESTORED_CHECKPOINTS = 9;

    /** Lease tables can have range keys and a time to live, and their writes can compare values and reach into maps. */
    public static final int TABLE_EXPRESSIONS = 9;

    /** Delivery streams can compress their objects as Amazon does. */
    public static final int AMAZON_COMPRESSION = 9;

    /** The metadata records the last successful backup, and since when backups are expected. */
    public static final int LAST_BACKUP = 9;

    /** A check that fails after another has passed does not stop a delivery or a function. */
    public static final int LATE_CHECKS = 9;

    /** The message groups of an ordered queue take turns in a large receive. */
    public static final int GROUPS_TAKE_TURNS = 9;

    /** A shard rejects a later batch of an unknown Kafka producer, even if it may have forgotten that producer. */
    public static final int FIRST_SEQUENCES = 10;

    /** A deletion fences the shards of a stream that is kept, and can name the stream's UID. */
    public static final int FENCED_DELETIONS = 10;

    /** A transaction lists the partitions and groups that its producer has added, and remembers an abort in its epoch. */
    public static final int TRANSACTION_SCOPES = 10;

    /** The lease of a delivery names a staged copy of a range's objects, which binds its later holders. */
    public static final int STAGED_RANGES = 10;

    /** The ledger in PostgreSQL has the ID of a batch's delivery, its dead letters, and the records that were loaded at a later attempt. */
    public static final int RECORD_LEDGER = 10;

    /** A mirror stream repeats the reshards of its source in the order of their shard numbers. */
    public static final int ORDERED_COPIES = 10;

    /** A copy remembers the idempotent Kafka producers of its source, and transactional producer IDs differ between clusters. */
    public static final int MIRRORED_PRODUCERS = 10;

    /** An update of a stream's data keys is rejected if another one has overtaken it. */
    public static final int CHECKED_KEY_UPDATES = 10;

    /** The start of encryption fences a stream's shards, so that a leader with late metadata stores no plain text. */
    public static final int FENCED_ENCRYPTION = 10;

    /** Nodes list their stores, so that an erasure can wait for those of former replicas. */
    public static final int LISTED_STORES = 10;

    /** A mirror's write of consumers' positions is rejected once the stream is no longer its copy. */
    public static final int FENCED_POSITIONS = 10;

    /** A policy can limit destinations. An older server would take that condition key for absent. */
    public static final int DESTINATION_CONDITIONS = 10;

    /** The record of the last backup says whether its pruning has failed. */
    public static final int FAILED_PRUNING = 10;

    /** A consumer group records when it was last used, and idle groups can be deleted. */
    public static final int IDLE_GROUPS = 10;

    /** A replica group that remembers many producers forgets idle ones, even among the latest 1,000 of a shard. */
    public static final int IDLE_PRODUCERS = 10;

    /** A function keeps the order of Kafka records whose key is empty rather than null. */
    public static final int FUNCTION_EMPTY_KEYS = 10;

    /** The dead letters of an ordered queue keep their message group, so that it has the same hash when they return. */
    public static final int KEPT_GROUPS = 10;

    /** An ordered queue records when its last keyed deduplication hash expires. */
    public static final int KEYED_ID_EXPIRY = 10;

    /** The start of a share group counts the children of a running reshard as later shards. */
    public static final int SHARE_STARTS_IN_RESHARDS = 10;

    /** When the cluster's time goes back, the stored starts of groups, queues, functions and deliveries go back with it. */
    public static final int CORRECTED_STARTS = 10;

    /** Producers, deduplication IDs and the order of transaction requests allow for jumps of the cluster's time. */
    public static final int TIME_JUMPS = 10;

    /** A start at LATEST is stored as offsets if a node's time may be behind. */
    public static final int START_OFFSETS = 10;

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

    /** A Kafka group rejects commits from connections that are older than its last reset. */
    public static final int FENCED_RESETS = 11;

    /** The level of the previous release, and the lowest at which a cluster runs. A lower one is raised to it at the start. */
    public static final int FLOOR = 10;

    /** The release whose level is {@link #FLOOR}. */
    public static final String FLOOR_RELEASE = "0.2.0";

    /** Highest level that this version decides. */
    public static final int KNOWN = 11;

    /** Up to here every version that may run beside this one knows the rules, and nobody waits for an operator. */
    public static final int UNGATED = RETURNED_LEASES;

    private FeatureLevels() {}

    /** The level that a server reported; one of a version that reports none knows the ungated ones. */
    public static int reported(int level) {
        return level == 0 ? UNGATED : level;
    }
}
