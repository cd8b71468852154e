package io.millrace.controller.memory;

import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.status.Finding;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the metadata within its share of the heap. Each of the other limits counts one kind of object, and together they allow more
 * than any heap has. All controllers hold the same state, so they would run out of memory together, and again after each restart.
 *
 * <p>The leader rejects growth before it proposes a command. Replicas never decide by the budget, so their heaps and estimates may
 * differ, and stored metadata of any size is applied. The estimate is up to a second old. Thread-safe.
 */
public final class MetadataBudget {

    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(MetadataBudget.class);
    private static final int WARNING_PERCENT = 80;
    private static final long MIB = 1 << 20;
    private static final long GIB = 1 << 30;

    /** Enough to change a setting, add a user or deny access. */
    private static final long SMALL_CHANGE_BYTES = 4096;

    private final Supplier<MetadataSnapshot> state;
    private final Supplier<MemoryLimit> limit;
    private final HeapEstimator estimator = new HeapEstimator();
    private volatile long usedBytes;
    private int loggedPercent;

    public MetadataBudget(Supplier<MetadataSnapshot> state, Supplier<MemoryLimit> limit) {
        this.state = state;
        this.limit = limit;
    }

    /** Renews the estimate. Every controller does so, because one with a smaller heap than the leader must warn too. */
    public synchronized void measure() {
        usedBytes = estimator.bytes(state.get());
        long percent = usage().percent();
        int level = percent >= 100 ? 100 : percent >= WARNING_PERCENT ? WARNING_PERCENT : 0;
        if (level > loggedPercent) {
            LOG.warn("{}", SafeText.of(describe()));
        }
        // A size that wavers around a threshold is logged once.
        loggedPercent = percent < WARNING_PERCENT - 10 ? 0 : Math.max(loggedPercent, level);
    }

    public LimitUsage usage() {
        return new LimitUsage("metadata-memory", usedBytes, limit.get().bytes());
    }

    /** Returns why the metadata must not grow, or empty if it may. */
    public Optional<String> shortage() {
        return usedBytes < limit.get().bytes() ? Optional.empty() : Optional.of(describe());
    }

    public Optional<Finding> finding() {
        return usage().percent() < WARNING_PERCENT
                ? Optional.empty()
                : Optional.of(Finding.Kind.METADATA_MEMORY.of(describe()));
    }

    /** Returns why a caller's command must not be proposed, or empty if it may. */
    public Optional<String> rejection(MetadataEntry command, Supplier<Stamp> stamp) {
        return shortage().filter(reason -> grows(command, stamp.get()));
    }

    private boolean grows(MetadataEntry command, Stamp stamp) {
        return switch (command.getCommandCase()) {
            case REGISTRY ->
                command.getRegistry().getRecordsList().stream()
                        .anyMatch(change -> change.hasSchema()
                                || (change.hasVersion() && !change.getVersion().getDeleted()));
            case CREATE_STREAM, TAG_STREAM, TAG_DEFINITION -> exceeds(0, command, stamp);
            case TOPIC,
                    QUEUE,
                    PUT_DEFINITION,
                    FOLLOW_SOURCE,
                    PUT_POLICY,
                    PUT_IDENTITY,
                    PUT_IDENTITY_POLICY,
                    CREATE_ACLS -> exceeds(SMALL_CHANGE_BYTES, command, stamp);
            // The others remove something, keep the cluster or an application running or secure, or have a small limit
            // of their own.
            default -> false;
        };
    }

    /** Tries the command, because only its handler knows what it adds. If that rejects it, the caller gets the handler's reason. */
    private boolean exceeds(long allowance, MetadataEntry command, Stamp stamp) {
        MetadataImage before = state.get().image();
        if (!(CommandHandlers.decide(before, stamp, command) instanceof Outcome.Accepted accepted)) {
            return false;
        }
        MetadataImage after = MetadataDelta.next(before, before.version(), accepted.records());
        return after.streams().size() > before.streams().size()
                || estimator.bytes(after) - estimator.bytes(before) > allowance;
    }

    private String describe() {
        MemoryLimit now = limit.get();
        long used = usedBytes;
        long wantedBytes = Math.max(used * 100 / WARNING_PERCENT + 1, now.bytes() + 1);
        long heapGib = (wantedBytes * MemoryLimit.HEAP_DIVISOR + GIB - 1) / GIB;
        return "The metadata takes about " + used / MIB + " MiB, and limits.metadata-memory allows " + now.bytes() / MIB
                + " MiB of this controller's heap of " + now.heapBytes() / MIB + " MiB. "
                + (used < now.bytes() ? "At the limit, new" : "New")
                + " streams, consumer groups and schemas are rejected. Delete unused ones, or "
                + (wantedBytes * MemoryLimit.HEAP_DIVISOR <= now.heapBytes()
                        ? "remove that setting."
                        : "give every controller a heap of at least " + heapGib + " GiB"
                                + (now.configuredBytes().isPresent() ? " and remove that setting." : "."));
    }
}
