package io.millrace.node.job;

import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.job.JobFailures;
import java.time.Duration;

/** The background jobs of a node that remove or copy records, and how each is retried. */
public enum JobKind {
    RETENTION("Retention", Duration.ofSeconds(1), Duration.ofSeconds(5), 3, Duration.ofMinutes(1)),
    CLEANER("The cleaner", Duration.ofSeconds(5), Duration.ofMinutes(5), 2, Duration.ZERO),
    TIER("Tiered storage", Duration.ofSeconds(1), Duration.ofSeconds(30), 3, Duration.ZERO),
    ERASURES("The ledger of erasures", Duration.ofMillis(200), Duration.ofHours(1), 8, Duration.ofSeconds(30)),
    SHARES("The upkeep of share groups", Duration.ofSeconds(1), Duration.ofSeconds(5), 3, Duration.ofSeconds(10)),
    HOLDS("The expiry of backups' holds", Duration.ofSeconds(1), Duration.ofSeconds(5), 3, Duration.ofMinutes(1));

    private final String subject;

    @SuppressWarnings("ImmutableEnumChecker") // It is a record of immutable values.
    private final JobFailures.Policy policy;

    JobKind(String subject, Duration firstPause, Duration maxPause, int stallFailures, Duration stallTimeout) {
        this.subject = subject;
        policy = new JobFailures.Policy(new ExponentialBackoff(firstPause, maxPause), stallFailures, stallTimeout);
    }

    String subject() {
        return subject;
    }

    JobFailures.Policy policy() {
        return policy;
    }
}
