package io.millrace.controller.transaction.state;

import com.google.common.hash.Hashing;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** The fixed limits of transactions. Those that commands are decided by must not change within a feature level. */
public final class TransactionLimits {
    public static final int MAX_ID_LENGTH = 255;

    /** The IDs of consumer groups that commit output with their checkpoints begin with this. */
    public static final String GROUP_ID_PREFIX = "millrace.group/";

    /** Producer IDs begin here, and stay below the random ones of idempotent producers. */
    public static final long FIRST_PRODUCER_ID = 1L << 60;

    /** The highest epoch that a producer gets. After it, the producer gets a new ID. */
    public static final int MAX_EPOCH = Short.MAX_VALUE - 1;

    /** The epoch of all IDs after a restore. No producer can use it, so all are fenced. */
    public static final int RESTORED_EPOCH = MAX_EPOCH + 1;

    /** Eviction keeps this many IDs. */
    public static final int KEPT_IDS = 200_000;

    /** New IDs wait while there are this many. */
    public static final int MAX_IDS = 220_000;

    /** How long an unused ID is kept. */
    public static final Duration ID_RETENTION = Duration.ofDays(7);

    public static final Duration DEFAULT_MAX_TIMEOUT = Duration.ofHours(1);

    private TransactionLimits() {}

    /**
     * Returns the ID from which a cluster counts its producers. A producer keeps its ID when a mirror is promoted, and would join the
     * transaction of a namesake, so each cluster begins somewhere else between 2^61 and 3 * 2^60.
     */
    public static long firstProducerId(ClusterInfo cluster) {
        if (!cluster.allows(FeatureLevels.MIRRORED_PRODUCERS)) {
            return FIRST_PRODUCER_ID;
        }
        long hash = Hashing.sha256()
                .hashString(cluster.clusterId(), StandardCharsets.UTF_8)
                .asLong();
        return 2 * FIRST_PRODUCER_ID + (hash >>> 4);
    }
}
