package io.millrace.server.config;

import java.time.Duration;
import java.util.Optional;

/** What the controllers expect of backups. */
public record BackupConfig(
        @Setting(
                doc = "The longest time since the start of the last successful backup. After that, the status warns and"
                        + " [an alert](../operate/alerts.md#millracebackupoverdue) fires. Allow for the interval between backups and"
                        + " for their duration, for example `26h` for daily ones. By default, no backups are expected.",
                live = true)
        Optional<Duration> maxAge) {

    public BackupConfig {
        maxAge.ifPresent(age -> Check.between(Duration.ofSeconds(1), Duration.ofDays(365), "max-age", age));
    }
}
