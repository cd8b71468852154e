package io.millrace.mirror.cluster;

import static io.millrace.mirror.cluster.KclLease.CHECKPOINT;

import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.Conditions;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ReturnedItem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Copies the leases of a KCL application without their owners. An instance serves one pass, on one thread. */
final class LeaseTableCopy {
    private static final List<String> OF_WORKERS = List.of("leaseOwner", "checkpointOwner", "throughputKBps");
    private static final List<String> AHEAD = List.of(
            "pendingCheckpoint", "pendingCheckpointSubSequenceNumber", "pendingCheckpointState", "childShardIds");
    private static final AttributeValue ZERO =
            AttributeValue.newBuilder().setN("0").build();

    private record LeaseItem(StreamState copy, int shard, Attributes item) {}

    private final Site destination;
    private final CreateTableRequest table;
    private final List<StreamState> copies;

    /** Creates a pass for the copies of those streams that the application reads. */
    LeaseTableCopy(ClusterCalls destination, CreateTableRequest table, List<StreamState> copies) {
        this.destination = new Site(destination);
        this.table = table;
        this.copies = copies;
    }

    /**
     * Makes the copy's leases equal to the source's.
     *
     * @param originals the items of the source's table
     * @param follows tells whether a copy still takes these leases. It is asked after the stored ones were read, because each write
     *     is conditional on those.
     */
    void copy(List<Attributes> originals, Predicate<StreamState> follows) {
        destination.ensure(table);
        Map<String, LeaseItem> stored = leases(destination.items(table));
        Map<String, LeaseItem> wanted = leases(originals);
        // By stream, the last shard that the source reads and the copy lacks.
        Map<String, Integer> ahead = wanted.values().stream()
                .filter(lease -> !lease.copy().has(lease.shard()))
                .collect(Collectors.toMap(lease -> lease.copy().name(), LeaseItem::shard, Math::max));
        wanted.values().removeIf(lease -> !lease.copy().has(lease.shard()));
        List<ItemWrite> writes = new ArrayList<>();
        wanted.forEach((key, lease) -> {
            Attributes item = reached(lease);
            Attributes present = Optional.ofNullable(stored.remove(key))
                    .map(LeaseItem::item)
                    .orElseGet(Attributes::getDefaultInstance);
            if (!item.equals(present)) {
                writes.add(ifUnchanged(lease.copy(), present).setPut(item).build());
            }
        });
        // The KCL deletes the lease of a finished shard, but the copy needs it for as long as the shard is open there.
        // Unless the source may be reading a child of that shard, the lease is from a rehearsal, and would skip
        // records.
        stored.forEach((key, lease) -> {
            if (ahead.getOrDefault(lease.copy().name(), -1) < lease.shard()
                    || !lease.copy().has(lease.shard())
                    || lease.copy().shard(lease.shard()).getClosed()) {
                writes.add(ifUnchanged(lease.copy(), lease.item())
                        .setDelete(ItemKey.newBuilder()
                                .setAttribute(table.getKeyAttribute())
                                .setValue(key))
                        .build());
            }
        });
        if (!writes.isEmpty() && copies.stream().allMatch(follows)) {
            destination.write(table, writes);
        }
    }

    /** A worker that takes the lease in the meantime raises its counter. */
    private static ItemWrite.Builder ifUnchanged(StreamState copy, Attributes present) {
        AttributeTest.Builder counter = AttributeTest.newBuilder().setAttribute("leaseCounter");
        Conditions.Builder any = Conditions.newBuilder();
        any.addConditionsBuilder().setTest(counter.setExists(false).build());
        any.addConditionsBuilder()
                .setTest(counter.setEquals(present.getValuesOrDefault("leaseCounter", ZERO))
                        .build());
        return ItemWrite.newBuilder()
                .addCopies(ClusterCalls.fence(copy.layout()))
                .setCondition(Condition.newBuilder().setAny(any))
                .setWhenWritten(ReturnedItem.RETURNED_NOTHING);
    }

    private static Attributes reached(LeaseItem lease) {
        Attributes.Builder item = lease.item().toBuilder().putValues("leaseCounter", ZERO);
        OF_WORKERS.forEach(item::removeValues);
        String checkpoint = item.getValuesOrThrow(CHECKPOINT).getS();
        boolean open = !lease.copy().shard(lease.shard()).getClosed();
        if (open
                && (checkpoint.equals("SHARD_END")
                        || (checkpoint.matches("\\d+") && !lease.copy().hasReached(lease.shard(), checkpoint)))) {
            AHEAD.forEach(item::removeValues);
            item.putValues(
                            CHECKPOINT,
                            AttributeValue.newBuilder()
                                    .setS(lease.copy().last(lease.shard()).orElse("TRIM_HORIZON"))
                                    .build())
                    .putValues("checkpointSubSequenceNumber", ZERO);
        }
        return item.build();
    }

    /** Returns the leases of mirrored streams. A key names the stream only if the application reads several. */
    private Map<String, LeaseItem> leases(List<Attributes> items) {
        Map<String, LeaseItem> leases = new TreeMap<>();
        for (KclLease lease : KclLease.in(table, items)) {
            copies.stream()
                    .filter(copy -> lease.mayBelongTo(copy.name()))
                    .findFirst()
                    .ifPresent(copy -> leases.put(lease.key(), new LeaseItem(copy, lease.shard(), lease.item())));
        }
        return leases;
    }
}
