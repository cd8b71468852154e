package io.millrace.node.sharestate;

import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.metadata.GroupConfigs;

/**
 * The configs of a share group that decide about its records.
 *
 * @param deliveryLimit {@link GroupConfigs#UNLIMITED} if a record is retried without end
 * @param maxUnfinished the most records of a partition that have been delivered and are not finished
 * @param deadLetters whether a discarded record stays unfinished until its dead letter is written
 */
public record ShareRules(int lockMillis, int deliveryLimit, int maxUnfinished, boolean deadLetters) {
    private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(100, 30_000);

    /** Without a limit, records are isolated as early as with Kafka's default. */
    private static final int ISOLATING_ATTEMPTS = 3;

    public static ShareRules of(GroupConfigs configs) {
        return new ShareRules(
                configs.lockMillis(),
                configs.deliveryLimit(),
                configs.maxLocks(),
                configs.deadLetterTopic().isPresent());
    }

    boolean isUnlimited() {
        return deliveryLimit == GroupConfigs.UNLIMITED;
    }

    /** Returns how long records that have failed this often wait. One failure may only mean that a consumer has closed. */
    long delayMillis(int attempts) {
        return isUnlimited() && attempts > 1 ? BACKOFF.delay(attempts - 1).toMillis() : 0;
    }

    /** Returns whether records that have failed this often are delivered without any others. */
    boolean isolates(int attempts) {
        return attempts >= (isUnlimited() ? ISOLATING_ATTEMPTS : (deliveryLimit + 1) / 2);
    }

    /**
     * Returns how many isolated records are delivered at once. They come in halves, and singly on their last attempt, so that a record
     * that crashes its consumer does not take its neighbors along.
     *
     * @param together the number that were delivered at once the last time
     */
    long isolatedRecords(int attempts, long together) {
        return attempts + 1 >= deliveryLimit ? 1 : Math.max(1, together / 2);
    }
}
