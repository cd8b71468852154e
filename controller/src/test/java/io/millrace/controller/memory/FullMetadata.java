package io.millrace.controller.memory;

import com.google.protobuf.ByteString;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ConsumerInfo;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.storage.v1.AccessKeyState;
import io.millrace.proto.storage.v1.AclState;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.KafkaGroupRecord;
import io.millrace.proto.storage.v1.KafkaGroupState;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.KafkaProtocolState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.QuotaState;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredSchema;
import io.millrace.proto.storage.v1.StoredVersion;
import io.millrace.proto.storage.v1.StreamState;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.pcollections.TreePMap;

/** Adds objects of ordinary sizes to a snapshot, up to the default limits. Groups read a topic that the snapshot already has. */
public final class FullMetadata {

    /** What the metadata holds, with the number that the default limits allow. */
    public enum Kind {
        /** Each has one shard. Real topics have the other half of the limit of shards. */
        STREAM(10_000),
        TAG(50 * 10_000),
        REGISTERED_CONSUMER(20 * 10_000),
        /** These have no limit. This is a year of 1,000 streams. */
        DATA_KEY(52 * 1000),
        /** Queues, deliveries, functions and their schemas. */
        DEFINITION(5000 + 3 * 500),
        POLICY(10_000),
        USER(10_000),
        ACCESS_KEY(10_000),
        ACL(20_000),
        QUOTA(10_000),
        ENDED_SESSION(20_000),
        KAFKA_GROUP(20_000),
        KAFKA_OFFSET(1 << 20),
        GROUP_CONFIG(20_000),
        /** Each has 4 KiB. */
        KAFKA_MEMBER(32_000),
        CONSUMER_GROUP(1000),
        LEASE(500_000),
        LEASE_TABLE_ITEM(10_000),
        TRANSACTIONAL_ID(200_000),
        /** Each has a subject and 650 bytes. */
        SCHEMA_VERSION(100_000);

        private final int limit;

        Kind(int limit) {
            this.limit = limit;
        }

        public int limit() {
            return limit;
        }
    }

    /** Far above the UIDs that a young cluster has given out. */
    private static final long FIRST_UID = 1L << 40;

    private final StreamInfo topic;
    private final long now;
    private final double share;
    private MetadataSnapshot snapshot;
    private MetadataDelta image;
    private CoordinationState groups;
    private RegistryState registry;

    /** @param share the part of each limit to fill */
    public FullMetadata(MetadataSnapshot base, String topic, long nowMillis, double share) {
        this.topic = base.image().stream(topic).orElseThrow();
        this.now = nowMillis;
        this.share = share;
        snapshot = base;
        image = new MetadataDelta(base.image());
        groups = base.coordination();
        registry = base.registry();
    }

    public int count(Kind kind) {
        return (int) (kind.limit() * share);
    }

    /** Returns the snapshot with all kinds so far. They must be added in their order. */
    public MetadataSnapshot add(Kind kind) {
        IntStream.range(0, count(kind)).forEach(addition(kind));
        snapshot = new MetadataSnapshot(
                image.apply(snapshot.image().version() + 1), groups, registry, snapshot.position());
        image = new MetadataDelta(snapshot.image());
        return snapshot;
    }

    private IntConsumer addition(Kind kind) {
        return switch (kind) {
            case STREAM -> this::addStream;
            case TAG -> this::addTags;
            case REGISTERED_CONSUMER ->
                i -> image.replay(MetadataRecords.consumer(
                        streamUid(i % count(Kind.STREAM)), new ConsumerInfo(name("consumer", i), now, Map.of(), "")));
            case DATA_KEY -> this::addKeys;
            case DEFINITION ->
                i -> image.replay(MetadataRecords.definition(DefinitionState.newBuilder()
                        .setKind("filler")
                        .setName(name("definition", i))
                        .setId(name("id", i))
                        .setSpec(bytes(300))
                        .build()));
            case POLICY ->
                i -> image.replay(MetadataRecords.policy(
                        name("policy", i),
                        "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Action\":[\"kinesis:Get*\",\"kinesis:Put*\"],"
                                + "\"Resource\":\"arn:aws:kinesis:*:*:stream/" + name("stream", i) + "\"}]}"));
            case USER ->
                i -> image.replay(MetadataRecords.identity(IdentityState.newBuilder()
                        .setName(user(i))
                        .addPolicies(name("policy", i))
                        .build()));
            case ACCESS_KEY ->
                i -> image.replay(MetadataRecord.newBuilder()
                        .setAccessKey(AccessKeyState.newBuilder()
                                .setId(name("key", i))
                                .setSecret(name("a-secret-of-ordinary-size", i))
                                .setUser(name("app", i)))
                        .build());
            case ACL -> this::addAcl;
            case QUOTA ->
                i -> image.replay(MetadataRecords.quota(QuotaState.newBuilder()
                        .setIdentity(user(i))
                        .setQuota(Quota.newBuilder().setUser(name("app", i)).setMaxConnections(100))
                        .build()));
            case ENDED_SESSION ->
                i -> image.replay(MetadataRecords.endedSession(EndedSessionState.newBuilder()
                        .setId(name("session", i))
                        .setOwner(user(i))
                        .setExpiresMillis(now)
                        .build()));
            case KAFKA_GROUP ->
                i -> write(KafkaGroups.recordOf(kafkaGroup(i))
                        .setState(KafkaGroupState.newBuilder()
                                .setCreatedMillis(now)
                                .setChangedMillis(now)));
            case KAFKA_OFFSET ->
                i -> write(KafkaGroups.recordOf(kafkaGroup(i % count(Kind.KAFKA_GROUP)))
                        .setOffset(KafkaOffsetState.newBuilder()
                                .setStreamUid(topic.uid())
                                .setPartition(i / count(Kind.KAFKA_GROUP))
                                .setCommittedMillis(now)));
            case GROUP_CONFIG ->
                i -> write(KafkaGroups.recordOf(
                        kafkaGroup(i), new GroupConfigs(Map.of("consumer.session.timeout.ms", "60000"), Map.of())));
            case KAFKA_MEMBER -> this::addMember;
            case CONSUMER_GROUP ->
                i -> groups = groups.apply(CoordinationCodec.encode(ConsumerGroup.empty(name("application", i), now)
                        .with(GroupSettings.DEFAULT, TreePMap.singleton(topic.name(), LeasePosition.TRIM_HORIZON))));
            case LEASE -> this::addLease;
            case LEASE_TABLE_ITEM -> this::addItem;
            case TRANSACTIONAL_ID ->
                i -> groups = groups.with(groups.transactions()
                        .with(TransactionState.newBuilder()
                                .setTransactionalId(name("transactional-producer", i))
                                .setProducerId(i)
                                .setTimeoutMillis(60_000)
                                .setUpdatedMillis(now)
                                .build()));
            case SCHEMA_VERSION -> this::addSchema;
        };
    }

    public static String kafkaGroup(int number) {
        return name("group", number);
    }

    private static String name(String prefix, int number) {
        return prefix + "-" + (1_000_000_000L + number);
    }

    private static String user(int number) {
        return "user/" + name("app", number);
    }

    private static ByteString bytes(int size) {
        return ByteString.copyFrom(new byte[size]);
    }

    private static long streamUid(int number) {
        return FIRST_UID + 2L * number;
    }

    private StreamState.Builder stream(int number) {
        return MetadataRecords.state(topic)
                .setUid(streamUid(number))
                .setName(name("stream", number))
                .setNextShardNumber(1);
    }

    private void addStream(int number) {
        GroupId group = topic.allShards().iterator().next().group();
        image.replay(MetadataRecords.stream(stream(number)))
                .replay(MetadataRecords.shard(
                        streamUid(number),
                        new ShardInfo(
                                streamUid(number) + 1,
                                new ShardId(0),
                                new HashKeyRange(HashKey.MIN, HashKey.MAX),
                                group,
                                now / 1000,
                                List.of(),
                                now,
                                -1)));
    }

    private void addTags(int tag) {
        if (tag % 50 == 0) {
            StreamState.Builder stream = stream(tag / 50);
            IntStream.range(0, 50).forEach(i -> stream.putTags(name("key", i), name("value", tag + i)));
            image.replay(MetadataRecords.stream(stream));
        }
    }

    private void addKeys(int key) {
        if (key % 52 == 0) {
            EncryptionState.Builder keys = EncryptionState.newBuilder();
            IntStream.rangeClosed(1, 52)
                    .forEach(week -> keys.addKeysBuilder()
                            .setGeneration(week)
                            .setKeyId("alias/orders")
                            .setKeyService("vault")
                            .setMasterKey("orders")
                            .setMasterKeyVersion("1")
                            .setWrapped(bytes(90)));
            image.replay(MetadataRecords.options(streamUid(key / 52), StreamOptions.NONE.withEncryption(keys.build())));
        }
    }

    private void addAcl(int number) {
        image.replay(MetadataRecords.acl(AclState.newBuilder()
                .setIdentity(user(number / 2))
                .setAcl(Acl.newBuilder()
                        .setResourceType(Acl.ResourceType.TOPIC)
                        .setResourceName(name("stream", number))
                        .setPatternType(Acl.PatternType.LITERAL)
                        .setPrincipal("User:" + name("app", number / 2))
                        .setHost("*")
                        .setOperation(Acl.Operation.READ)
                        .setEffect(Acl.Effect.ALLOW))
                .build()));
    }

    private void addMember(int number) {
        write(KafkaGroups.recordOf(kafkaGroup(1 + number / 1000))
                .setMember(KafkaMemberState.newBuilder()
                        .setId(name("member", number))
                        .setClientId("client")
                        .setClientHost("/10.0.0.1")
                        .setSessionTimeoutMillis(1_800_000)
                        .setRebalanceTimeoutMillis(1_800_000)
                        .setAssignment(bytes(2000))
                        .addProtocols(
                                KafkaProtocolState.newBuilder().setName("range").setMetadata(bytes(2000)))));
    }

    private void addLease(int number) {
        int count = count(Kind.CONSUMER_GROUP);
        ShardInfo shard = topic.shard(new ShardId(number / count)).orElseThrow();
        LeasePosition position = new LeasePosition.Processed(shard.sequenceNumber(0), LeasePosition.Processed.WHOLE);
        groups = groups.apply(CoordinationCodec.encode(
                name("application", number % count),
                new Lease(shard.uid(), topic.uid(), shard.id(), Lease.NOBODY, 1, position, now)));
    }

    private void addItem(int number) {
        String table = name("table", number / 100);
        groups = groups.apply(CoordinationRecord.newBuilder()
                .setTable(TableState.newBuilder().setName(table).setKeyAttribute("attribute-0"))
                .build());
        ItemState.Builder item = ItemState.newBuilder().setTable(table).setKey(name("item", number));
        IntStream.range(0, 12)
                .forEach(i -> item.getAttributesBuilder()
                        .putValues(
                                "attribute-" + i,
                                AttributeState.newBuilder()
                                        .setS(name("v".repeat(200), number))
                                        .build()));
        groups = groups.apply(CoordinationRecord.newBuilder().setItem(item).build());
    }

    private void addSchema(int number) {
        String guid = new UUID(0, number).toString();
        registry = registry.apply(List.of(
                RegistryRecord.newBuilder()
                        .setSchema(StoredSchema.newBuilder()
                                .setId(number + 1)
                                .setGuid(guid)
                                .setNormalizedGuid(guid)
                                .setText(name("s".repeat(560), number)))
                        .build(),
                RegistryRecord.newBuilder()
                        .setVersion(StoredVersion.newBuilder()
                                .setSubject(name("subject", number))
                                .setVersion(1)
                                .setId(number + 1))
                        .build()));
    }

    private void write(KafkaGroupRecord.Builder change) {
        groups = groups.apply(
                CoordinationRecord.newBuilder().setKafkaGroup(change).build());
    }
}
