package io.millrace.controller;

import io.millrace.controller.autoscale.AutoscaleSettings;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.controller.memory.MemoryLimit;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.controller.undelete.PurgePolicy;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * How a controller works.
 *
 * @param placement how replica groups are made
 * @param nodeTimeout a node is alive while it was heard within this time
 * @param tick pause between looks at what there is to do
 * @param autoscale when on-demand streams get more and fewer shards
 * @param historyRecords records kept for followers of the image that are a little behind
 * @param maxTransactionTimeout the longest timeout that a transactional producer may ask for
 * @param kafkaSessions the session timeouts of the members of Kafka groups
 * @param purges how long deleted streams are kept
 * @param maxBackupAge returns the setting {@code backup.max-age}, which can change
 * @param idleGroupRetention returns the setting {@code retention.idle-groups}, which can change
 * @param memory returns the heap that the metadata may take, which can change
 * @param retentionGrace how long the former limits of a stream outlast a change to stricter ones
 */
public record ControllerSettings(
        PlacementSettings placement,
        Duration nodeTimeout,
        Duration tick,
        AutoscaleSettings autoscale,
        int historyRecords,
        Duration maxTransactionTimeout,
        SessionTimeouts kafkaSessions,
        PurgePolicy purges,
        Supplier<Optional<Duration>> maxBackupAge,
        Supplier<Optional<Duration>> idleGroupRetention,
        Supplier<MemoryLimit> memory,
        Duration retentionGrace) {

    /** Three replicas in three zones; a node is given up after 5 s of silence. */
    public static final ControllerSettings DEFAULT = new ControllerSettings(
            PlacementSettings.DEFAULT,
            Duration.ofSeconds(5),
            Duration.ofMillis(500),
            AutoscaleSettings.DEFAULT,
            20_000,
            TransactionLimits.DEFAULT_MAX_TIMEOUT,
            SessionTimeouts.DEFAULT,
            PurgePolicy.AT_ONCE,
            Optional::empty,
            Optional::empty,
            () -> MemoryLimit.NONE,
            Duration.ZERO);

    public ControllerSettings {
        if (nodeTimeout.isNegative() || nodeTimeout.isZero() || tick.isNegative() || tick.isZero()) {
            throw new IllegalArgumentException(
                    "node timeout " + nodeTimeout + " and tick " + tick + " must be greater than zero");
        }
        if (historyRecords < 0) {
            throw new IllegalArgumentException(
                    "the number of history records must not be negative, but is " + historyRecords);
        }
    }

    public ControllerSettings withPlacement(PlacementSettings other) {
        return new ControllerSettings(
                other,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                purges,
                maxBackupAge,
                idleGroupRetention,
                memory,
                retentionGrace);
    }

    public ControllerSettings withAutoscale(AutoscaleSettings other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                other,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                purges,
                maxBackupAge,
                idleGroupRetention,
                memory,
                retentionGrace);
    }

    public ControllerSettings withMaxTransactionTimeout(Duration other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                other,
                kafkaSessions,
                purges,
                maxBackupAge,
                idleGroupRetention,
                memory,
                retentionGrace);
    }

    public ControllerSettings withKafkaSessions(SessionTimeouts other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                other,
                purges,
                maxBackupAge,
                idleGroupRetention,
                memory,
                retentionGrace);
    }

    public ControllerSettings withPurges(PurgePolicy other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                other,
                maxBackupAge,
                idleGroupRetention,
                memory,
                retentionGrace);
    }

    public ControllerSettings withMaxBackupAge(Supplier<Optional<Duration>> other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                purges,
                other,
                idleGroupRetention,
                memory,
                retentionGrace);
    }

    public ControllerSettings withIdleGroupRetention(Supplier<Optional<Duration>> other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                purges,
                maxBackupAge,
                other,
                memory,
                retentionGrace);
    }

    public ControllerSettings withMemory(Supplier<MemoryLimit> other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                purges,
                maxBackupAge,
                idleGroupRetention,
                other,
                retentionGrace);
    }

    public ControllerSettings withRetentionGrace(Duration other) {
        return new ControllerSettings(
                placement,
                nodeTimeout,
                tick,
                autoscale,
                historyRecords,
                maxTransactionTimeout,
                kafkaSessions,
                purges,
                maxBackupAge,
                idleGroupRetention,
                memory,
                other);
    }
}
