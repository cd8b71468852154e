package io.millrace.node.replica;

import io.millrace.common.id.GroupId;
import io.millrace.node.replica.read.BlockCache;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.RepairMetrics;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.reclaim.SpaceReclaimer;
import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.CounterMetricFamily;
import io.prometheus.client.GaugeMetricFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/** Sizes of stores and of the tail cache and what corruption was repaired, asked for when they are scraped. */
final class ReplicaMetrics extends Collector {

    private static final List<StoreGauge> STORE_GAUGES = List.of(
            new StoreGauge(
                    "millrace_store_memtable_bytes",
                    "Memory used by write buffers that have not been flushed to disk.",
                    "rocksdb.cur-size-all-mem-tables"),
            new StoreGauge("millrace_store_keys_bytes", "Bytes of table files.", "rocksdb.total-sst-files-size"),
            new StoreGauge("millrace_store_blob_bytes", "Bytes of blob files.", "rocksdb.total-blob-file-size"),
            new StoreGauge(
                    "millrace_store_blob_garbage_bytes",
                    "Bytes of trimmed blocks in blob files that still hold live blocks.",
                    "rocksdb.live-blob-file-garbage-size"),
            new StoreGauge(
                    "millrace_store_flush_pending",
                    "Column families that are waiting for a flush.",
                    "rocksdb.mem-table-flush-pending"),
            new StoreGauge(
                    "millrace_store_compaction_pending_bytes",
                    "Bytes that compactions have to rewrite.",
                    "rocksdb.estimate-pending-compaction-bytes"),
            new StoreGauge(
                    "millrace_store_background_errors",
                    "Flush and compaction errors since startup.",
                    "rocksdb.background-errors"));

    /** A failing disk affects all replicas, and a few of them say enough. */
    private static final int MAX_PROBLEMS = 4;

    private final BlockCache cache;
    private final Map<GroupId, GroupStore> stores = new ConcurrentHashMap<>();
    private final Map<GroupId, CorruptBlocks> corrupt = new ConcurrentHashMap<>();
    private final Map<GroupId, SpaceReclaimer> reclaimers = new ConcurrentHashMap<>();
    private final RepairMetrics repairs = new RepairMetrics();

    ReplicaMetrics(BlockCache cache) {
        this.cache = cache;
    }

    void add(GroupId group, GroupStore store, SpaceReclaimer reclaimer, CorruptBlocks blocks) {
        reclaimers.put(group, reclaimer);
        corrupt.put(group, blocks);
        stores.put(group, store);
    }

    void remove(GroupId group) {
        stores.remove(group);
        reclaimers.remove(group);
        corrupt.remove(group);
    }

    RepairMetrics repairs() {
        return repairs;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        List<MetricFamilySamples> families = new ArrayList<>();
        for (StoreGauge gauge : STORE_GAUGES) {
            GaugeMetricFamily family = new GaugeMetricFamily(gauge.name(), gauge.help(), List.of("group"));
            stores.forEach((group, store) ->
                    family.addMetric(List.of(Integer.toString(group.value())), store.property(gauge.property())));
            families.add(family);
        }
        families.add(gauge(
                "millrace_store_log_file_bytes",
                "Bytes of the log's files that hold records.",
                GroupStore::logFileBytes));
        families.add(gauge(
                "millrace_store_unpacked_bytes",
                "Bytes of closed log files that are not final, and of blocks in RocksDB.",
                GroupStore::unpackedBytes));
        families.add(gauge(
                "millrace_store_packs",
                "Pack files.",
                store -> store.packTotals().packs()));
        families.add(gauge(
                "millrace_store_pack_bytes",
                "Bytes of pack files.",
                store -> store.packTotals().bytes()));
        families.add(gauge(
                "millrace_store_pack_live_bytes",
                "Bytes of retained blocks in pack files.",
                store -> store.packTotals().liveBytes()));
        GaugeMetricFamily reclaimable = new GaugeMetricFamily(
                "millrace_store_reclaimable_bytes",
                "Bytes of deleted records that are still on disk.",
                List.of("group"));
        stores.keySet().forEach(group -> reclaimable.addMetric(label(group), (double) reclaimableBytes(group)));
        families.add(reclaimable);
        families.add(counter(
                "millrace_store_packed_bytes",
                "Bytes that were written to pack files.",
                reclaimers,
                it -> it.counts().writtenBytes()));
        families.add(counter(
                "millrace_store_adopted_files",
                "Log files that became final, so that they need no packing.",
                reclaimers,
                it -> it.counts().adoptedFiles()));
        families.add(counter(
                "millrace_store_read_errors",
                "Reads of a replica's files that the disk has failed.",
                stores,
                store -> store.faults().readErrors()));
        families.add(counter(
                "millrace_store_invariant_violations",
                "Defects that a store's own checks have found, such as an attempt to delete a file with live records.",
                stores,
                store -> store.faults().violations()));
        GaugeMetricFamily stalled = new GaugeMetricFamily(
                "millrace_store_reclaim_stalled",
                "1 while records cannot be packed, or the space of deleted ones cannot be freed.",
                List.of("group"));
        reclaimers.forEach((group, reclaimer) -> stalled.addMetric(
                List.of(Integer.toString(group.value())), reclaimer.stall().isPresent() ? 1 : 0));
        families.add(stalled);
        GaugeMetricFamily lost = new GaugeMetricFamily(
                "millrace_lost_blocks", "Blocks for which no replica has an intact copy.", List.of("group"));
        corrupt.forEach((group, blocks) -> lost.addMetric(
                List.of(Integer.toString(group.value())), blocks.lost().size()));
        families.add(lost);
        families.add(
                new GaugeMetricFamily("millrace_tail_cache_bytes", "Bytes of recent blocks in memory.", cache.bytes()));
        families.add(new CounterMetricFamily(
                "millrace_tail_cache_hits",
                "Blocks that were read from memory.",
                cache.stats().hitCount()));
        families.add(new CounterMetricFamily(
                "millrace_tail_cache_misses",
                "Blocks that were not in memory.",
                cache.stats().missCount()));
        families.addAll(repairs.collect());
        return families;
    }

    long recordFileBytes() {
        return stores.values().stream()
                .mapToLong(store -> store.packTotals().bytes() + store.logFileBytes())
                .sum();
    }

    long reclaimableBytes() {
        return stores.keySet().stream().mapToLong(this::reclaimableBytes).sum();
    }

    private long reclaimableBytes(GroupId group) {
        GroupStore store = stores.get(group);
        SpaceReclaimer reclaimer = reclaimers.get(group);
        return store == null || reclaimer == null ? 0 : store.deadBytes() + reclaimer.deadLogBytes();
    }

    List<String> stalls() {
        return reclaimers.entrySet().stream()
                .flatMap(entry -> entry
                        .getValue()
                        .stall()
                        .map(reason -> "Freeing the space of " + entry.getKey() + " " + reason + ".")
                        .stream())
                .sorted()
                .limit(MAX_PROBLEMS)
                .toList();
    }

    List<String> problems() {
        return stores.values().stream()
                .flatMap(store -> store.faults().problems().stream())
                .sorted()
                .limit(MAX_PROBLEMS)
                .toList();
    }

    private static <T> CounterMetricFamily counter(
            String name, String help, Map<GroupId, T> sources, ToLongFunction<T> value) {
        CounterMetricFamily family = new CounterMetricFamily(name, help, List.of("group"));
        sources.forEach((group, source) -> family.addMetric(label(group), (double) value.applyAsLong(source)));
        return family;
    }

    private static List<String> label(GroupId group) {
        return List.of(Integer.toString(group.value()));
    }

    private GaugeMetricFamily gauge(String name, String help, ToLongFunction<GroupStore> value) {
        GaugeMetricFamily family = new GaugeMetricFamily(name, help, List.of("group"));
        stores.forEach((group, store) ->
                family.addMetric(List.of(Integer.toString(group.value())), (double) value.applyAsLong(store)));
        return family;
    }

    private record StoreGauge(String name, String help, String property) {}
}
