package io.millrace.controller.group.session;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.group.session.ShardExplanation.State;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.ItemState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.pcollections.HashTreePMap;
import org.pcollections.TreePMap;

/**
 * An application of the Kinesis Client Library, read out of its lease table as if it were a consumer group.
 *
 * <p>Items are leases unless {@code entityType} says otherwise. Their key is the shard's id, or {@code account:stream:creation:shard} in
 * applications that read several streams. With one stream the table does not name it: then it is the one whose shards fit the leases.
 */
final class KclApplication {

    /** An owner that has renewed nothing for so long is gone; by default the library renews every three seconds. */
    private static final Duration SILENCE = Duration.ofMinutes(1);

    private final LeaseTable table;
    private final MetadataImage image;
    private final long nowMillis;
    private final List<LeaseItem> leases;

    /** A lease as the table has it; {@code stream} is empty when its key does not name one. */
    private record LeaseItem(String stream, ShardId shard, ItemState item) {

        String text(String attribute) {
            return item.getAttributes()
                    .getValuesOrDefault(attribute, AttributeState.getDefaultInstance())
                    .getS();
        }

        Optional<SequenceNumber> sequenceNumber() {
            try {
                return Optional.of(SequenceNumber.parse(text("checkpoint")));
            } catch (MillraceException notOne) {
                return Optional.empty();
            }
        }
    }

    private KclApplication(LeaseTable table, MetadataImage image, long nowMillis, List<LeaseItem> leases) {
        this.table = table;
        this.image = image;
        this.nowMillis = nowMillis;
        this.leases = leases;
    }

    /** True when the table has leases; looks no further than to the first. */
    static boolean isIn(LeaseTable table) {
        return leases(table).findAny().isPresent();
    }

    /** A table with a range key belongs to another library. */
    private static Stream<LeaseItem> leases(LeaseTable table) {
        return table.definition().getRangeAttribute().isEmpty()
                ? table.items().values().stream().flatMap(item -> lease(item).stream())
                : Stream.empty();
    }

    /** Empty when the table has no leases. */
    static Optional<KclApplication> of(LeaseTable table, MetadataImage image, long nowMillis) {
        List<LeaseItem> leases = leases(table).toList();
        return leases.isEmpty() ? Optional.empty() : Optional.of(new KclApplication(table, image, nowMillis, leases));
    }

    private static Optional<LeaseItem> lease(ItemState item) {
        Map<String, AttributeState> attributes = item.getAttributes().getValuesMap();
        AttributeState type = attributes.get("entityType");
        String[] key = item.getKey().split(":", -1);
        if (!attributes.containsKey("checkpoint")
                || (type != null && !type.getS().equals("LEASE"))) {
            return Optional.empty();
        }
        try {
            return Optional.of(new LeaseItem(key.length == 4 ? key[1] : "", ShardId.parse(key[key.length - 1]), item));
        } catch (MillraceException otherThing) {
            return Optional.empty();
        }
    }

    /** The application as a group: its leases, whose epochs are the library's lease counters. */
    ConsumerGroup group() {
        Map<Long, Lease> known = new HashMap<>();
        Map<String, LeasePosition> streams = new TreeMap<>();
        Optional<StreamInfo> only = onlyStream();
        for (LeaseItem lease : leases) {
            Optional<StreamInfo> stream = lease.stream().isEmpty() ? only : image.stream(lease.stream());
            stream.ifPresent(of -> {
                streams.put(of.name(), LeasePosition.TRIM_HORIZON);
                of.shard(lease.shard()).ifPresent(shard -> known.put(shard.uid(), lease(of, shard, lease)));
            });
        }
        return new ConsumerGroup(
                table.name(),
                table.definition().getCreatedMillis(),
                GroupSettings.DEFAULT,
                TreePMap.from(streams),
                HashTreePMap.from(known));
    }

    private Lease lease(StreamInfo stream, ShardInfo shard, LeaseItem lease) {
        String counter = lease.item()
                .getAttributes()
                .getValuesOrDefault("leaseCounter", AttributeState.getDefaultInstance())
                .getN();
        return new Lease(
                shard.uid(),
                stream.uid(),
                shard.id(),
                isSilent(lease.item()) ? Lease.NOBODY : lease.text("leaseOwner"),
                counter.matches("\\d{1,18}") ? Long.parseLong(counter) : 0,
                position(lease),
                0);
    }

    /** For each shard who holds it, or why nobody does. */
    List<ShardExplanation> explain() {
        return ShardStandings.of(group(), image).stream()
                .map(KclApplication::explain)
                .toList();
    }

    private static ShardExplanation explain(ShardStanding standing) {
        String owner = standing.lease().map(Lease::owner).orElse(Lease.NOBODY);
        State state;
        String reason;
        if (standing.isFinished()) {
            state = State.FINISHED;
            reason = "read to its end";
        } else if (!owner.isEmpty()) {
            state = State.HELD;
            reason = owner + " holds it with lease counter " + standing.epoch();
        } else if (!standing.waitsFor().isEmpty()) {
            state = State.WAITS_FOR_PARENTS;
            reason = "waits for "
                    + standing.waitsFor().stream().map(ShardId::toString).collect(Collectors.joining(" and "))
                    + " to be read";
        } else {
            state = State.NO_WORKER;
            reason = "no worker has renewed the lease for " + SILENCE.toSeconds()
                    + " s, or there is none yet; the application's own leader assigns the leases";
        }
        return new ShardExplanation(
                standing.stream().name(), standing.shard().id().toString(), state, owner, reason);
    }

    private boolean isSilent(ItemState item) {
        return nowMillis - item.getWrittenMillis() > SILENCE.toMillis();
    }

    private static LeasePosition position(LeaseItem lease) {
        return switch (lease.text("checkpoint")) {
            case "SHARD_END" -> LeasePosition.SHARD_END;
            // It waits for what comes next, and says so with each renewal.
            case "LATEST" -> new LeasePosition.AtTimestamp(lease.item().getWrittenMillis());
            default ->
                lease.sequenceNumber()
                        .<LeasePosition>map(
                                number -> new LeasePosition.Processed(number, LeasePosition.Processed.WHOLE))
                        .orElse(LeasePosition.TRIM_HORIZON);
        };
    }

    /** The stream whose shards fit all leases; with several, the one where the application is a registered consumer. */
    private Optional<StreamInfo> onlyStream() {
        List<StreamInfo> fitting = image.visibleStreams().values().stream()
                .filter(stream -> leases.stream()
                                .anyMatch(lease -> stream.shard(lease.shard()).isPresent())
                        && leases.stream().allMatch(lease -> fits(stream, lease)))
                .toList();
        return fitting.size() == 1
                ? Optional.of(fitting.get(0))
                : fitting.stream()
                        .filter(stream -> stream.consumers().containsKey(table.name()))
                        .findFirst();
    }

    /** A lease of a shard that has expired says nothing. */
    private static boolean fits(StreamInfo stream, LeaseItem lease) {
        Optional<ShardInfo> shard = stream.shard(lease.shard());
        String start = lease.text("startingHashKey");
        return shard.isEmpty()
                || ((start.isEmpty() || start.equals(shard.get().range().start().toString()))
                        && lease.sequenceNumber()
                                .map(number ->
                                        number.epochSeconds() == shard.get().epochSeconds())
                                .orElse(true));
    }

    /**
     * Its workers by name; each was heard when it last renewed a lease.
     *
     * @param held how many leases each holds
     */
    List<GroupView.WorkerView> workers(Map<String, Integer> held) {
        Map<String, Long> heard = new HashMap<>();
        leases.forEach(
                lease -> heard.merge(lease.text("leaseOwner"), lease.item().getWrittenMillis(), Math::max));
        List<GroupView.WorkerView> workers = new ArrayList<>();
        new TreeMap<>(held)
                .forEach((worker, count) -> workers.add(new GroupView.WorkerView(
                        worker,
                        "",
                        count,
                        Math.max(0, nowMillis - heard.getOrDefault(worker, nowMillis)),
                        true,
                        Set.of())));
        return workers;
    }
}
