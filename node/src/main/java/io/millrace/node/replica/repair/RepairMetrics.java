package io.millrace.node.replica.repair;

import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.CounterMetricFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Counts what the replicas of one server have audited and repaired. Thread-safe. */
public final class RepairMetrics extends Collector {
    private final LongAdder repairedBlocks = new LongAdder();
    private final LongAdder divergentBlocks = new LongAdder();
    private final LongAdder storesPutAside = new LongAdder();
    private final LongAdder auditedBlocks = new LongAdder();
    private final LongAdder auditedBytes = new LongAdder();

    /** A corrupt block was replaced by a peer's copy. */
    public void blockRepaired() {
        repairedBlocks.increment();
    }

    /** A block was replaced by that of the majority. */
    void blockReplaced(StoredRanges.ReplaceReason reason) {
        (reason == StoredRanges.ReplaceReason.DAMAGED ? repairedBlocks : divergentBlocks).increment();
    }

    /** Blocks were read from disk for an audit. */
    void audited(long blocks, long bytes) {
        auditedBlocks.add(blocks);
        auditedBytes.add(bytes);
    }

    /** A corrupt store was put aside, to be rebuilt from the peers. */
    public void storePutAside() {
        storesPutAside.increment();
    }

    @Override
    public List<MetricFamilySamples> collect() {
        List<MetricFamilySamples> families = new ArrayList<>();
        families.add(new CounterMetricFamily(
                "millrace_damaged_blocks_repaired",
                "Corrupt blocks that were replaced by a peer's copy.",
                repairedBlocks.sum()));
        families.add(new CounterMetricFamily(
                "millrace_divergent_blocks_replaced",
                "Intact blocks that were replaced because they differed from the majority of replicas.",
                divergentBlocks.sum()));
        families.add(new CounterMetricFamily(
                "millrace_audit_read_blocks", "Blocks that were read from disk for audits.", auditedBlocks.sum()));
        families.add(new CounterMetricFamily(
                "millrace_audit_read_bytes", "Bytes that were read from disk for audits.", auditedBytes.sum()));
        families.add(new CounterMetricFamily(
                "millrace_damaged_stores_put_aside",
                "Replicas whose files were corrupt at startup and that were rebuilt from their peers.",
                storesPutAside.sum()));
        return families;
    }
}
