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
 * @param autoscale when on-demand streams get more and fewer shards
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
        AutoscaleSettings autoscale,
        Duration maxTransactionTimeout,
        SessionTimeouts kafkaSessions,
        PurgePolicy purges,
        Supplier<Optional<Duration>> maxBackupAge,
        Supplier<Optional<Duration>> idleGroupRetention,
        Supplier<MemoryLimit> memory,
        Duration retentionGrace) {

    /** A node is alive while it was heard within this time. */
    static final Duration NODE_TIMEOUT = Duration.ofSeconds(5);

    /** The pause between looks at what there is to do. */
    static final Duration TICK = Duration.ofMillis(500);

    /** The number of records that are kept for followers of the image that are a little behind. */
    static final int HISTORY_RECORDS = 20_000;

    /** Three replicas in three zones. */
    public static final ControllerSettings DEFAULT = new ControllerSettings(
            PlacementSettings.DEFAULT,
            AutoscaleSettings.DEFAULT,
            TransactionLimits.DEFAULT_MAX_TIMEOUT,
            SessionTimeouts.DEFAULT,
            PurgePolicy.AT_ONCE,
            Optional::empty,
            Optional::empty,
            () -> MemoryLimit.NONE,
            Duration.ZERO);
}
