package io.millrace.controller.coordination;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.table.state.LeaseTables;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.CoordinationRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.pcollections.TreePMap;

/**
 * All consumer groups, immutable. It lives in the metadata log beside the image, but not in it: a checkpoint is no news for
 * nodes.
 *
 * @param nextEpoch next fencing token; one counter for all groups, so that even a group that was deleted and made again never
 *     gives out a token twice
 * @param groups by name
 * @param tables where applications of the Kinesis Client Library keep their leases
 * @param kafkaGroups the groups of Kafka clients, which share their names with {@code groups}
 * @param transactions the transactional IDs
 */
public record CoordinationState(
        long nextEpoch,
        TreePMap<String, ConsumerGroup> groups,
        LeaseTables tables,
        KafkaGroups kafkaGroups,
        Transactions transactions) {

    /** Nothing yet. */
    public static final CoordinationState EMPTY =
            new CoordinationState(1, TreePMap.empty(), LeaseTables.EMPTY, KafkaGroups.EMPTY, Transactions.EMPTY);

    public Optional<ConsumerGroup> group(String name) {
        return Optional.ofNullable(groups.get(name));
    }

    /**
     * Returns a state in which a share group starts at the beginning of each partition that has come back without its progress, as from
     * the bucket. The configs would choose a later offset than they did the first time. Epochs stay, so restored progress still counts.
     */
    public CoordinationState withRestoredShareStarts() {
        return apply(kafkaGroups.byName().values().stream()
                .filter(KafkaGroup::isShare)
                .flatMap(group -> group.offsets().values().stream()
                        .filter(start -> start.getOffset() < 0)
                        .map(start -> KafkaGroups.recordOf(group.name())
                                .setOffset(start.toBuilder().setOffset(0))))
                .map(change ->
                        CoordinationRecord.newBuilder().setKafkaGroup(change).build())
                .toList());
    }

    /** Returns a state that gives out no epoch and no transaction number below {@code first}. */
    public CoordinationState withEpochsFrom(long first) {
        return apply(CoordinationRecord.newBuilder()
                        .setNextEpoch(Math.max(nextEpoch, first))
                        .build())
                .with(transactions.withNumbersFrom(first));
    }

    /** Shards of some streams. */
    public static long shardCount(Collection<String> streams, MetadataImage image) {
        return streams.stream()
                .mapToLong(name -> image.stream(name)
                        .map(stream -> (long) stream.shards().size())
                        .orElse(0L))
                .sum();
    }

    /**
     * The state after some changes.
     *
     * @throws IllegalArgumentException for a record of a newer version
     */
    public CoordinationState apply(Iterable<CoordinationRecord> records) {
        CoordinationState state = this;
        for (CoordinationRecord change : records) {
            state = state.apply(change);
        }
        return state;
    }

    /** Returns the state after one change. */
    public CoordinationState apply(CoordinationRecord change) {
        return switch (change.getRecordCase()) {
            case NEXT_EPOCH -> new CoordinationState(change.getNextEpoch(), groups, tables, kafkaGroups, transactions);
            case GROUP ->
                with(CoordinationCodec.decode(
                        change.getGroup(), known(change.getGroup().getName()).leases()));
            case LEASE -> with(known(change.getLease().getGroup()).with(CoordinationCodec.decode(change.getLease())));
            case GROUP_GONE ->
                new CoordinationState(
                        nextEpoch, groups.minus(change.getGroupGone()), tables, kafkaGroups, transactions);
            case LEASE_GONE ->
                with(known(change.getLeaseGone().getGroup())
                        .without(change.getLeaseGone().getShardUid()));
            case TABLE -> with(tables.with(change.getTable()));
            case ITEM -> with(tables.with(change.getItem()));
            case TABLE_GONE -> with(tables.without(change.getTableGone()));
            case ITEM_GONE -> with(tables.without(change.getItemGone()));
            case KAFKA_GROUP ->
                new CoordinationState(
                        nextEpoch, groups, tables, kafkaGroups.with(change.getKafkaGroup()), transactions);
            case TRANSACTION -> with(transactions.with(change.getTransaction()));
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException(
                        "a coordination record was written by a newer version; upgrade this server");
        };
    }

    private ConsumerGroup known(String name) {
        return group(name).orElseGet(() -> ConsumerGroup.empty(name, 0));
    }

    private CoordinationState with(ConsumerGroup group) {
        return new CoordinationState(nextEpoch, groups.plus(group.name(), group), tables, kafkaGroups, transactions);
    }

    /** Returns the same state with other transactions. */
    public CoordinationState with(Transactions next) {
        return new CoordinationState(nextEpoch, groups, tables, kafkaGroups, next);
    }

    private CoordinationState with(LeaseTables next) {
        return new CoordinationState(nextEpoch, groups, next, kafkaGroups, transactions);
    }

    /** The state as records: {@link #apply(Iterable)} on {@link #EMPTY} makes an equal state of them. */
    public List<CoordinationRecord> toRecords() {
        List<CoordinationRecord> records = new ArrayList<>();
        forEachRecord(records::add);
        return records;
    }

    /** Builds the records of {@link #toRecords} one at a time. */
    public void forEachRecord(Consumer<CoordinationRecord> action) {
        if (nextEpoch != EMPTY.nextEpoch()) {
            action.accept(
                    CoordinationRecord.newBuilder().setNextEpoch(nextEpoch).build());
        }
        groups.values().forEach(group -> {
            action.accept(CoordinationCodec.encode(group));
            group.leases().values().stream()
                    .sorted(Comparator.comparingLong(Lease::shardUid))
                    .forEach(lease -> action.accept(CoordinationCodec.encode(group.name(), lease)));
        });
        tables.forEachRecord(action);
        kafkaGroups.forEachRecord(action);
        transactions.forEachRecord(action);
    }
}
