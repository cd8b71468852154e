package io.millrace.controller.memory;

import com.google.common.collect.MapMaker;
import com.google.protobuf.MessageLite;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import java.util.Collection;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Estimates the heap that a server with both roles needs for the metadata. The numbers are the sizes of objects with compressed
 * references, and {@code HeapEstimatorTest} compares them with the real ones. The state is immutable, so the size of each part is
 * remembered for as long as that instance lives, and an estimate visits only the parts that have changed. Thread-safe.
 */
public final class HeapEstimator {

    /** The node follows the image with a copy of its own. */
    private static final int IMAGE_COPIES = 2;

    private static final int STRING = 44;
    private static final int ENTRY = 40;

    /** Weak keys are compared by identity. */
    private final Map<Object, Long> known = new MapMaker().weakKeys().makeMap();

    public long bytes(MetadataSnapshot snapshot) {
        return bytes(snapshot.image()) + bytes(snapshot.coordination()) + bytes(snapshot.registry());
    }

    long bytes(MetadataImage image) {
        AccessRules access = image.access();
        return IMAGE_COPIES
                * (total(image.streams(), stream -> remembered(stream, HeapEstimator::stream))
                        + total(
                                image.processes(),
                                process -> 8L * MetadataRecords.process(process).getSerializedSize())
                        + total(
                                image.accessKeys(),
                                key -> 220L + MetadataRecords.accessKey(key).getSerializedSize())
                        + total(access.policies(), document -> ENTRY + 2 * STRING + text(document))
                        + total(
                                access.identities(),
                                identity -> message(
                                        identity,
                                        220L
                                                + STRING * (identity.getPoliciesCount() + identity.getGroupsCount())
                                                + 300L * identity.getPasswordsCount()))
                        + total(access.endedSessions(), session -> message(session, 180))
                        + total(access.acls().byAcl(), acl -> message(acl, 310))
                        + total(access.quotas().byIdentity(), quota -> message(quota, 240))
                        + total(access.quotas().clients().byKey(), quota -> message(quota, 320))
                        + total(access.quotas().streamCreators(), creator -> ENTRY + 24 + text(creator))
                        + total(
                                image.definitions().byKey(),
                                definition -> message(definition, 500L + 130L * definition.getTagsCount()))
                        + total(
                                image.erasures().rows(),
                                rows -> total(rows, row -> 170L + row.encoded().size()))
                        + total(
                                image.erasures().formerOutputs(),
                                outputs -> message(outputs, 150L + STRING * outputs.getTitlesCount()))
                        + total(image.erasures().followers(), follower -> message(follower, 350))
                        + total(image.balance().moved(), partitions -> 100L * (1 + partitions.size())));
    }

    private static long stream(StreamInfo stream) {
        return 800
                + text(stream.name())
                + 270L * stream.shards().size()
                + sum(
                        stream.storedPartitions().values(),
                        partition -> 100L + 48L * partition.links().size())
                + texts(stream.tags())
                + texts(stream.topic().configs())
                + texts(stream.topic().defaults())
                + text(stream.options().policy())
                + sum(
                        stream.options().encryption().getKeysList(),
                        key -> 120L + key.getWrapped().size())
                + sum(
                        stream.consumers().values(),
                        consumer -> 80 + text(consumer.name()) + text(consumer.policy()) + texts(consumer.tags()))
                + sum(stream.options().origins().getOriginsList(), origin -> 120L + 3L * origin.getSerializedSize())
                + 3L * stream.mirror().getSerializedSize();
    }

    private long bytes(CoordinationState state) {
        KafkaGroups kafka = state.kafkaGroups();
        return total(state.groups(), group -> remembered(group, HeapEstimator::group))
                + total(state.tables().byName(), table -> remembered(table, this::table))
                + total(
                        kafka.byName(),
                        group -> 220 + text(group.name()) + total(group.members(), HeapEstimator::member))
                + total(kafka.configs(), configs -> 200 + texts(configs.values()))
                // The limit charges 128 bytes for an offset.
                + kafka.offsetBytes() * 5 / 4
                + transactions(state.transactions());
    }

    private static long group(ConsumerGroup group) {
        return 300
                + text(group.name())
                + sum(group.streams().keySet(), stream -> ENTRY + text(stream))
                + sum(group.leases().values(), HeapEstimator::lease);
    }

    private static long lease(Lease lease) {
        return 250
                + text(lease.owner())
                + lease.prepared().map(range -> 150 + range.state().size()).orElse(0);
    }

    private static long member(KafkaMemberState member) {
        ToLongFunction<KafkaPartitionSet> partitions = set -> 100L + 4L * set.getPartitionsCount();
        return message(
                        member,
                        450L
                                + 130L * member.getProtocolsCount()
                                + 48L * (member.getTopicsCount() + member.getMatchedTopicsCount()))
                + sum(member.getAssignedList(), partitions)
                + sum(member.getRevokingList(), partitions)
                + sum(member.getTargetList(), partitions);
    }

    /** The IDs change with each transaction, so their length is sampled. */
    private static long transactions(Transactions transactions) {
        double id = transactions.byId().keySet().stream()
                .limit(1000)
                .mapToLong(HeapEstimator::text)
                .average()
                .orElse(0);
        return transactions.byId().size() * (200 + (long) id)
                + sum(
                        transactions.unfinished().values(),
                        state -> 300L + 5L * state.getScope().getSerializedSize())
                + transactions.offsetBytes();
    }

    private long table(LeaseTable table) {
        return 1000
                + sum(
                        table.items().values(),
                        item -> remembered(item, it -> message(it, 200) + attributes(it.getAttributes())));
    }

    /** Counts the objects of attributes, without their contents. */
    private static long attributes(AttributesState attributes) {
        return 200 + sum(attributes.getValuesMap().values(), value -> ENTRY + STRING + attribute(value));
    }

    private static long attribute(AttributeState value) {
        return 40
                + switch (value.getValueCase()) {
                    case M -> attributes(value.getM());
                    case L -> 100 + sum(value.getL().getValuesList(), HeapEstimator::attribute);
                    case SS, NS, BS ->
                        100
                                + 48L
                                        * (value.getSs().getValuesCount()
                                                + value.getNs().getValuesCount()
                                                + value.getBs().getValuesCount());
                    default -> STRING;
                };
    }

    private static long bytes(RegistryState registry) {
        return registry.bytes()
                + 320L * registry.schemaCount()
                + 270L * registry.versionCount()
                + 230L * registry.aliasCount()
                + 100L * registry.subjectCount()
                + 220L * registry.settingsCount();
    }

    /** Empty maps are shared between kinds, and not worth an entry. */
    private <V> long total(Map<?, V> map, ToLongFunction<V> size) {
        return map.isEmpty() ? 0 : remembered(map, it -> sum(it.values(), size));
    }

    private <T> long remembered(T part, ToLongFunction<T> size) {
        Long bytes = known.get(part);
        if (bytes == null) {
            bytes = size.applyAsLong(part);
            known.put(part, bytes);
        }
        return bytes;
    }

    private static <T> long sum(Collection<T> values, ToLongFunction<T> size) {
        long sum = 0;
        for (T value : values) {
            sum += size.applyAsLong(value);
        }
        return sum;
    }

    private static long message(MessageLite message, long objects) {
        return objects + message.getSerializedSize();
    }

    private static long texts(Map<String, String> map) {
        return sum(map.entrySet(), entry -> ENTRY + text(entry.getKey()) + text(entry.getValue()));
    }

    /** One character beyond Latin-1 doubles the size of a string. */
    private static long text(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xff) {
                return STRING + 2L * text.length();
            }
        }
        return text.isEmpty() ? 0 : STRING + text.length();
    }
}
