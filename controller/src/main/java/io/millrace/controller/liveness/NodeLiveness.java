package io.millrace.controller.liveness;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.autoscale.NodeLoad;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleSupplier;

/** Holds the current {@link Liveness} of a controller. Thread-safe. */
public final class NodeLiveness {

    private final TimeSource time;
    private final long timeoutNanos;
    private final DoubleSupplier slowAt;
    private final AtomicReference<Liveness> current;

    /**
     * Creates an instance that has received no heartbeats.
     *
     * @param timeout a node is alive if it sent a heartbeat within this time
     * @param slowAt returns the fill of a disk at which writers are throttled, which a reload can change
     */
    public NodeLiveness(TimeSource time, Duration timeout, DoubleSupplier slowAt) {
        this.slowAt = slowAt;
        this.time = time;
        timeoutNanos = timeout.toNanos();
        current = new AtomicReference<>(Liveness.startingAt(time.monotonicNanos(), timeoutNanos));
    }

    public Liveness view() {
        return Objects.requireNonNull(current.get());
    }

    public void heard(NodeReport report) {
        long now = time.monotonicNanos();
        current.updateAndGet(liveness -> liveness.heard(report, now).withSlowAt(slowAt.getAsDouble()));
    }

    public void loaded(NodeId node, NodeLoad load) {
        current.updateAndGet(liveness -> liveness.loaded(node, load));
    }

    /** Returns how many nodes have sent a recent heartbeat. */
    public long countHeard(MetadataImage image) {
        Liveness heard = view();
        long now = time.monotonicNanos();
        return image.nodes().keySet().stream()
                .filter(node -> heard.isHeard(node, now))
                .count();
    }

    /** Returns whether all live nodes have a version of the metadata, and have unwrapped its keys. */
    public boolean allHave(MetadataImage image, long metadataVersion) {
        Liveness heard = view();
        long now = time.monotonicNanos();
        return image.nodes().keySet().stream()
                .filter(node -> heard.isAlive(node, now))
                .allMatch(node -> heard.report(node)
                        .filter(report -> report.metadataVersion() >= metadataVersion)
                        .filter(report -> !report.missingKeys().unwrapping())
                        .isPresent());
    }

    /** Discards all state, because heartbeats from before this controller became the leader may be stale. */
    public void restart() {
        current.set(Liveness.startingAt(time.monotonicNanos(), timeoutNanos));
    }
}
