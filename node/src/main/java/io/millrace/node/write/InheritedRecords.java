package io.millrace.node.write;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.KeyHomes;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.PlacementClaims;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.proto.internal.v1.MetadataVersionResponse;
import io.millrace.proto.storage.v1.PlacementClaim;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Adds to the first claims on a topic what its records of unknown placement show, as far as this node stores them.
 *
 * <p>A Kafka producer gets a barrier if there are routed writes, which topics of Kafka clients alone are spared. Only Kinesis clients and
 * the SDK write blocks of version 1. A routed write continues with the hash that explains most keys, because consumers may keep state by
 * partition. Its barrier keeps the order whatever the records show, so unreadable ones are ignored. Only while a restore
 * withholds them all does a claim fail. Thread-safe.
 */
public final class InheritedRecords implements PlacementClaims {
    private static final int SHARDS = 4;
    private static final int RECORDS = 10_000;
    private static final int BYTES = 4 << 20;

    private final PlacementClaims controllers;
    private final ClusterView view;
    private final Supplier<ShardReader> reader;
    private final Executor executor;

    /** @param executor reads from disk; may throw OVERLOADED */
    public InheritedRecords(
            PlacementClaims controllers, ClusterView view, Supplier<ShardReader> reader, Executor executor) {
        this.controllers = controllers;
        this.view = view;
        this.reader = reader;
        this.executor = executor;
    }

    @Override
    public CompletableFuture<MetadataVersionResponse> claim(PlacementClaim claim) {
        StreamInfo stream = view.image().stream(claim.getStreamUid()).orElse(null);
        if (stream == null || !matters(stream, claim)) {
            return controllers.claim(claim);
        }
        if (view.image().erasures().restored().containsKey(stream.uid())) {
            return CompletableFuture.failedFuture(
                    new MillraceException(ErrorCode.UNAVAILABLE, ErasureLedger.unreadable(stream)));
        }
        Findings findings = new Findings(stream);
        CompletableFuture<Void> read = CompletableFuture.completedFuture(null);
        for (Source source : Partitions.all(stream).stream()
                .flatMap(partition -> source(stream, partition).stream())
                .limit(SHARDS)
                .toList()) {
            read = read.thenComposeAsync(earlier -> read(source, findings), executor)
                    .exceptionally(unreadable -> null);
        }
        return read.thenCompose(all -> controllers.claim(findings.addTo(claim)));
    }

    private static boolean matters(StreamInfo stream, PlacementClaim claim) {
        PlacementInfo placement = stream.topic().placement();
        return placement.inherited()
                && !placement.routed()
                && placement.next().isEmpty()
                && (!claim.getRouted()
                        || (!claim.getOnlyMd5() && placement.candidates().size() > 1));
    }

    /** An open shard that has records on this node. */
    private record Source(ShardInfo shard, GroupReplica replica, long end) {}

    private Optional<Source> source(StreamInfo stream, PartitionInfo partition) {
        return KeyHomes.openShard(stream, partition.number())
                .flatMap(shard -> view.replica(shard.group())
                        .flatMap(replica -> replica.shard(shard.uid())
                                .filter(stored -> stored.offsets().end()
                                        > stored.offsets().first())
                                .map(stored -> new Source(
                                        shard, replica, stored.offsets().end()))));
    }

    /** Reads the newest records, and the oldest if those have no keys, as behind the gap of a restore or a forced promotion. */
    private CompletableFuture<Void> read(Source source, Findings findings) {
        int keysBefore = findings.keys;
        long newest = Math.max(0, source.end() - RECORDS);
        return read(source, newest, findings)
                .thenComposeAsync(
                        done -> newest > 0 && findings.keys == keysBefore
                                ? read(source, 0, findings)
                                : CompletableFuture.completedFuture(null),
                        executor);
    }

    private CompletableFuture<Void> read(Source source, long position, Findings findings) {
        return reader.get()
                .read(source.replica(), source.shard().uid(), position, new ReadLimit(RECORDS, BYTES, true, false))
                .thenAccept(page -> page.slices().forEach(slice -> findings.add(source, slice)));
    }

    /** One thread at a time. */
    private static final class Findings {
        private final PlacementInfo placement;
        private final StreamInfo stream;
        private final Map<KeyHash, Integer> explained = new EnumMap<>(KeyHash.class);
        private int keys;
        private boolean routed;

        Findings(StreamInfo stream) {
            placement = stream.topic().placement();
            this.stream = stream;
        }

        void add(Source source, BlockSlice slice) {
            routed |= !slice.block().header().isBatch();
            slice.runs().forEach(run -> run.forEach(record -> add(source, record)));
        }

        private void add(Source source, StoredRecord record) {
            ByteBuffer key = record.key();
            if (key == null || !key.hasRemaining()) {
                return;
            }
            keys++;
            for (KeyHash hash : placement.candidates()) {
                if (KeyHomes.assigns(stream, hash, key, source.shard())) {
                    explained.merge(hash, 1, Integer::sum);
                }
            }
        }

        PlacementClaim addTo(PlacementClaim claim) {
            PlacementClaim.Builder whole = claim.toBuilder();
            if (!claim.getRouted()) {
                return whole.setFoundRouted(routed).build();
            }
            int best = Math.max(keys / 2, explained.getOrDefault(placement.hash(), 0));
            for (Map.Entry<KeyHash, Integer> hash : explained.entrySet()) {
                if (hash.getValue() > best) {
                    best = hash.getValue();
                    whole.setUsual(hash.getKey().message());
                }
            }
            return whole.build();
        }
    }
}
