package io.millrace.backup.stream;

import io.millrace.cli.terminal.Human;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.MirroredSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The settings of a restored stream: those of the backup, except for limits that would delete its records at once. Pure.
 *
 * @param notes a sentence for each limit that was raised
 */
record RestoredSettings(MirroredSettings settings, List<String> notes) {

    /** No restored record expires sooner than this. */
    private static final Duration GRACE = Duration.ofDays(1);

    /** Returns settings under which nothing expires or is compacted, however long the restore is interrupted. */
    static MirroredSettings whileUnfinished(MirroredSettings original) {
        return original.toBuilder()
                .setRetentionMillis(TopicInfo.FOREVER.toMillis())
                .putConfigs(TopicConfigs.RETENTION_MS, "-1")
                .removeConfigs(TopicConfigs.RETENTION_BYTES)
                .setCleaningUnconfirmed(true)
                .build();
    }

    /**
     * Returns the settings of the finished stream.
     *
     * @param age the age of its oldest record, or zero if it has none
     * @param partitionBytes the size of its largest partition
     */
    static RestoredSettings finished(MirroredSettings original, String name, Duration age, long partitionBytes) {
        MirroredSettings.Builder settings = original.toBuilder();
        List<String> notes = new ArrayList<>();
        Duration retention = Duration.ofMillis(original.getRetentionMillis());
        if (partitionBytes > 0 && retention.compareTo(age.plus(GRACE)) < 0) {
            // Kinesis clients see whole hours.
            Duration longer = Duration.ofHours(age.plus(GRACE).toHours() + 1);
            settings.setRetentionMillis(longer.toMillis())
                    .putConfigs(TopicConfigs.RETENTION_MS, Long.toString(longer.toMillis()));
            notes.add("The retention is " + Human.duration(longer) + " instead of " + Human.duration(retention)
                    + ", so that the oldest records stay for a day. Change it with 'millrace stream retention " + name
                    + " TIME'.");
        }
        long limit = TopicInfo.NONE.withConfigs(original.getConfigsMap()).retentionBytes();
        if (limit >= 0 && limit < 2 * partitionBytes) {
            settings.putConfigs(TopicConfigs.RETENTION_BYTES, Long.toString(2 * partitionBytes));
            notes.add("The config retention.bytes is " + 2 * partitionBytes + " instead of " + limit
                    + ", so that the first new records do not displace the restored ones.");
        }
        return new RestoredSettings(settings.build(), notes);
    }
}
