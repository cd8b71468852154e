package io.millrace.mirror.cluster;

import com.google.common.base.Suppliers;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.metadata.DivergedStreams;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Finds the lease tables that have followed a reshard which a stream lacks, because it has gone back to an earlier state. The KCL would
 * take the open parents for finished.
 *
 * <p>The table of an application with one stream does not name it. Such a table counts unless its leases contradict the stream, or have a
 * sequence number that only an unrelated stream has issued. Equal shards prove nothing. The cluster is read once. Calls block.
 */
public final class StaleLeases {
    private final Supplier<Map<String, List<KclLease>>> tables;
    private final Supplier<List<Shards>> streams;

    private record Shards(StreamLayout layout, NavigableMap<Integer, LayoutShard> byNumber) {
        Shards(StreamLayout layout) {
            this(layout, new TreeMap<>(Maps.uniqueIndex(layout.getShardsList(), LayoutShard::getNumber)));
        }

        Optional<LayoutShard> of(KclLease lease) {
            return Optional.ofNullable(byNumber.get(lease.shard()));
        }

        boolean precedes(KclLease lease) {
            return byNumber.ceilingKey(lease.shard()) == null
                    || (lease.text(KclLease.CHECKPOINT).equals("SHARD_END")
                            && of(lease).filter(shard -> !shard.getClosed()).isPresent());
        }

        boolean contradicts(KclLease lease) {
            return of(lease)
                    .filter(shard -> differs(lease.text("startingHashKey"), shard.getStartingHashKey())
                            || differs(lease.text("endingHashKey"), shard.getEndingHashKey())
                            || epoch(lease)
                                    .filter(epoch -> epoch != shard.getEpochSeconds())
                                    .isPresent())
                    .isPresent();
        }

        boolean explains(List<KclLease> leases) {
            return leases.stream().noneMatch(lease -> precedes(lease) || contradicts(lease));
        }

        /** Streams of the same second have equal sequence numbers, so only a shard that this one lacks tells them apart. */
        boolean cannotHaveIssued(KclLease lease) {
            return of(lease).isEmpty() && epoch(lease).isPresent();
        }
    }

    public StaleLeases(ClusterCalls cluster) {
        this(() -> tables(new Site(cluster)), () -> layouts(new Site(cluster)));
    }

    StaleLeases(Supplier<Map<String, List<KclLease>>> tables, Supplier<List<StreamLayout>> layouts) {
        this.tables = Suppliers.memoize(tables::get);
        streams =
                Suppliers.memoize(() -> layouts.get().stream().map(Shards::new).toList());
    }

    private static Map<String, List<KclLease>> tables(Site site) {
        Map<String, List<KclLease>> leases = new TreeMap<>();
        site.tables().stream()
                .flatMap(name -> site.table(name).stream())
                .forEach(found -> leases.put(
                        found.getTable().getTableName(), KclLease.in(found.getTable(), site.items(found.getTable()))));
        return leases;
    }

    private static List<StreamLayout> layouts(Site site) {
        return site.streams(any -> true).stream()
                .flatMap(name -> site.find(name).stream())
                .toList();
    }

    /**
     * Returns the names of the tables.
     *
     * @param layout the shards with which the stream of this name is to continue
     * @param isRestored tells the streams that were restored from it under another name
     */
    public List<String> of(String name, StreamLayout layout, Predicate<StreamLayout> isRestored) {
        Shards stream = new Shards(layout);
        Predicate<StreamLayout> isRelative = isRestored
                .or(other -> other.getStreamName().startsWith(DivergedStreams.prefix(name)))
                .or(other -> other.getLineage()
                        .getOrigin()
                        .equals(layout.getLineage().getOrigin()));
        return tables.get().entrySet().stream()
                .filter(table -> {
                    List<KclLease> unnamed = table.getValue().stream()
                            .filter(lease -> lease.stream().isEmpty())
                            .toList();
                    return table.getValue().stream()
                                    .anyMatch(lease -> lease.stream().equals(name) && stream.precedes(lease))
                            || (unnamed.stream().anyMatch(stream::precedes)
                                    && unnamed.stream().noneMatch(stream::contradicts)
                                    && !(unnamed.stream().anyMatch(stream::cannotHaveIssued)
                                            && fitOnlyStrangers(unnamed, name, isRelative)));
                })
                .map(Map.Entry::getKey)
                .toList();
    }

    private boolean fitOnlyStrangers(List<KclLease> leases, String name, Predicate<StreamLayout> isRelative) {
        List<StreamLayout> fitting = streams.get().stream()
                .filter(other -> !other.layout().getStreamName().equals(name) && other.explains(leases))
                .map(Shards::layout)
                .toList();
        return !fitting.isEmpty() && fitting.stream().noneMatch(isRelative);
    }

    private static boolean differs(String decimal, ByteString hashKey) {
        return !decimal.isEmpty()
                && !decimal.equals(HashKey.fromBytes(hashKey.toByteArray()).toString());
    }

    private static Optional<Long> epoch(KclLease lease) {
        try {
            return Optional.of(
                    SequenceNumber.parse(lease.text(KclLease.CHECKPOINT)).epochSeconds());
        } catch (MillraceException notASequenceNumber) {
            return Optional.empty();
        }
    }
}
