package io.millrace.mirror.cluster;

import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.MirroredSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds back the settings with which a copy would delete more than it does, so that a mistake at the source does not empty both
 * clusters. The delay begins again with each process and each further change. Thread-safe.
 */
final class DeletionDelay {
    private record Pending(String changes, long sinceNanos) {}

    private final Duration delay;
    private final Mirror.Context context;
    private final Map<String, Pending> pending = new ConcurrentHashMap<>();

    DeletionDelay(Duration delay, Mirror.Context context) {
        this.delay = delay;
        this.context = context;
    }

    /** Returns the settings that the copy gets now. */
    MirroredSettings apply(String stream, MirroredSettings source, MirroredSettings copy) {
        List<String> changes = new ArrayList<>();
        MirroredSettings held = hold(source, copy, changes);
        if (changes.isEmpty() || delay.isZero()) {
            pending.remove(stream);
            return source;
        }
        Pending now = new Pending(String.join(" and ", changes), context.time().monotonicNanos());
        Pending known = pending.get(stream);
        if (known == null || !known.changes().equals(now.changes())) {
            pending.put(stream, now);
            context.notices()
                    .accept("The source of stream " + stream + " now has " + now.changes()
                            + ", which would delete records."
                            + " The copy keeps its own limits until this command has run for --deletion-delay, and also if it is promoted before then."
                            + " If the change is intended, --deletion-delay 0s applies it at once.");
            return held;
        }
        return Duration.ofNanos(now.sinceNanos() - known.sinceNanos()).compareTo(delay) < 0 ? held : source;
    }

    /** Describes what the copy of a stream has yet to get, or returns an empty text. */
    String pendingChange(String stream) {
        Pending known = pending.get(stream);
        return known == null ? "" : known.changes();
    }

    /** Returns whether the source deletes records that the copy would keep. */
    static boolean isStricter(MirroredSettings source, MirroredSettings copy) {
        List<String> changes = new ArrayList<>();
        hold(source, copy, changes);
        return !changes.isEmpty();
    }

    private static MirroredSettings hold(MirroredSettings source, MirroredSettings copy, List<String> changes) {
        TopicInfo theirs = TopicInfo.NONE.withConfigs(source.getConfigsMap());
        TopicInfo ours = TopicInfo.NONE.withConfigs(copy.getConfigsMap());
        MirroredSettings.Builder held = source.toBuilder();
        if (source.getRetentionMillis() < copy.getRetentionMillis()) {
            changes.add("a retention of " + source.getRetentionMillis() + " ms");
            held.setRetentionMillis(copy.getRetentionMillis())
                    .putConfigs(
                            TopicConfigs.RETENTION_MS,
                            copy.getRetentionMillis() == TopicInfo.FOREVER.toMillis()
                                    ? "-1"
                                    : Long.toString(copy.getRetentionMillis()));
        }
        // No limit is -1, which is the largest unsigned number.
        if (Long.compareUnsigned(theirs.retentionBytes(), ours.retentionBytes()) < 0) {
            changes.add("retention.bytes=" + theirs.retentionBytes());
            held.putConfigs(TopicConfigs.RETENTION_BYTES, Long.toString(ours.retentionBytes()));
        }
        if (!theirs.isCompacted() || source.getCleaningUnconfirmed()) {
            return held.build();
        }
        if (!ours.isCompacted() || copy.getCleaningUnconfirmed()) {
            changes.add("compaction");
            return held.setCleaningUnconfirmed(true).build();
        }
        for (String name : List.of(TopicConfigs.MIN_COMPACTION_LAG_MS, TopicConfigs.DELETE_RETENTION_MS)) {
            if (Long.parseLong(theirs.value(name)) < Long.parseLong(ours.value(name))) {
                changes.add(name + "=" + theirs.value(name));
                held.putConfigs(name, ours.value(name));
            }
        }
        return held.build();
    }
}
