package io.millrace.server.config;

import io.millrace.common.text.DurationText;
import java.time.Duration;

/** Audits of replicas. */
public record AuditConfig(
        @Setting(
                doc = "The number of bytes per second that this server reads to audit the groups that it leads."
                        + " The other replicas of those groups read the same amount.",
                fallback = "8MiB",
                live = true)
        DataSize readRate,

        @Setting(
                doc =
                        "The interval between audits, which are incremental for groups above 1 GiB. With `0s`, audits run only when requested with"
                                + " `millrace cluster audit`.",
                fallback = "1d",
                live = true)
        Duration period) {

    public AuditConfig {
        Check.between(new DataSize(64 << 10), DataSize.mib(4096), "read-rate", readRate);
        Check.that(
                period.isZero()
                        || (period.compareTo(Duration.ofMinutes(1)) >= 0
                                && period.compareTo(Duration.ofDays(365)) <= 0),
                "period",
                DurationText.format(period) + " is not between 1m and 365d; use a value in that range, or 0s");
    }
}
