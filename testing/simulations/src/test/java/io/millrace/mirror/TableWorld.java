package io.millrace.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorException;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.PlannedPromotion;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import io.millrace.testkit.explore.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A mirror copies a compacted topic, whose source removes records and changes its placement of keys between the mirror's rounds. The
 * promotion must give the table that was written, or be refused for what the copy has missed. {@link MirrorWorld} has the faults of calls.
 */
enum TableWorld implements World {
    TABLE;

    @Override
    public void play(Run run) {
        new Scenario(run).play();
    }

    private static final class Scenario {
        private static final String TOPIC = "table";
        private static final Duration TOMBSTONE_TIME = Duration.ofMinutes(30);
        private static final Comparator<SequenceNumber> ORDER =
                Comparator.comparingLong(SequenceNumber::shardNumber).thenComparingLong(SequenceNumber::offset);

        private final Run run;
        private final GatedClusters clusters;
        private final SimulatedSite east;
        private final SimulatedSite west;
        private final Mirror mirror;
        private final MirrorRun copier;
        private final Map<String, String> table = new HashMap<>();
        /** The records that no compaction has removed. */
        private final Set<SequenceNumber> owed = new HashSet<>();

        private boolean areTombstonesBrief;
        private boolean hasMissedAny;
        private boolean hasDeletedRecords;
        private int barriers;

        Scenario(Run run) {
            this.run = run;
            clusters = new GatedClusters(run);
            east = clusters.site("east");
            west = clusters.site("west");
            mirror = new Mirror(
                    clusters.calls("east", east::serve),
                    clusters.calls("west", west::serve),
                    new Mirror.Settings(
                            new MirrorName("dr"), any -> true, any -> false, "", Map.of(), false, Duration.ofDays(1)),
                    new Mirror.Context(clusters, Runnable::run, Runnable::run, run::note));
            copier = new MirrorRun(mirror);
        }

        void play() {
            east.createTopic(
                    TOPIC,
                    2,
                    Map.of(
                            TopicConfigs.CLEANUP_POLICY,
                            "compact,delete",
                            TopicConfigs.DELETE_RETENTION_MS,
                            Long.toString(TOMBSTONE_TIME.toMillis()),
                            "segment.ms",
                            "100",
                            TopicConfigs.KEY_PLACEMENT,
                            "java"));
            copy();
            clusters.settle();
            if (run.flips(Event.UPDATE, "the source keeps tombstones only briefly")) {
                keepTombstones(Duration.ofMillis(1));
                // The cleaner waits out the grace period, while the mirror runs.
                copy();
                clusters.pause(Duration.ofMinutes(5));
            }
            put("deleted", "old");
            copy();
            run.offer(Event.RESHARD, 2, () -> true, this::barrier);
            run.offer(Event.COMPACT, 1, () -> true, () -> compact(areTombstonesBrief));
            run.offer(Event.COMPACT, "later", 1, () -> true, () -> {
                run.calmly(() -> clusters.pause(TOMBSTONE_TIME.multipliedBy(2)));
                compact(true);
            });
            run.offer(Event.EXPIRE, 1, () -> true, () -> {
                hasDeletedRecords = true;
                removing(() -> east.deleteRecords(TOPIC));
            });
            run.offer(Event.SECOND_RUN, 1, () -> true, this::copy);

            run.point("before the tombstone");
            put("deleted", null);
            put("other", "first");
            run.point("after the tombstone");
            put("other", "second");
            run.point("after the next record");
            keepTombstones(TOMBSTONE_TIME);
            put("last", "young");
            run.endFaults();
            promote();
        }

        private void put(String key, @Nullable String value) {
            owed.add(east.put(east.writable(TOPIC).getFirst(), key, value));
            east.commit();
            table.compute(key, (_, _) -> value);
        }

        private void copy() {
            run.calmly(() -> run.note(copier.round(false).toString()));
        }

        private void barrier() {
            east.configure(TOPIC, TopicConfigs.KEY_PLACEMENT, barriers++ == 0 ? "crc32" : "java");
        }

        private void keepTombstones(Duration time) {
            areTombstonesBrief = time.compareTo(TOMBSTONE_TIME) < 0;
            east.configure(TOPIC, TopicConfigs.DELETE_RETENTION_MS, Long.toString(time.toMillis()));
        }

        private void compact(boolean removesTombstones) {
            Set<SequenceNumber> removed = new HashSet<>(east.contents(TOPIC).keySet());
            latest(east).values().stream()
                    .filter(entry -> !removesTombstones || value(entry.getValue()) != null)
                    .forEach(entry -> removed.remove(entry.getKey()));
            owed.removeAll(removed);
            removing(() -> east.compact(TOPIC, removed));
        }

        private void removing(Runnable removal) {
            Set<SequenceNumber> uncopied = new HashSet<>(east.contents(TOPIC).keySet());
            uncopied.removeAll(west.contents(TOPIC).keySet());
            removal.run();
            hasMissedAny |= !east.contents(TOPIC).keySet().containsAll(uncopied);
        }

        private void promote() {
            try {
                new PlannedPromotion(mirror, true, false).run();
            } catch (MirrorException e) {
                if (!hasMissedAny) {
                    run.violate(Violation.STUCK, "the copy has missed nothing, but: " + e.getMessage());
                }
                return;
            }
            owed.removeAll(west.contents(TOPIC).keySet());
            if (!owed.isEmpty()) {
                run.violate(Violation.LOST, "the promoted copy lacks " + owed);
            }
            Map<String, String> found = new HashMap<>();
            latest(west).forEach((key, entry) -> found.compute(key, (_, _) -> value(entry.getValue())));
            // A copy keeps the records that its source has deleted, so their keys cannot be compared.
            if (!hasDeletedRecords && !found.equals(table)) {
                run.violate(Violation.DAMAGED, "the source had " + table + ", but the promoted copy has " + found);
            }
        }

        /** Returns the last record of each key. */
        private static Map<String, Map.Entry<SequenceNumber, StoredRecord>> latest(SimulatedSite site) {
            Map<String, Map.Entry<SequenceNumber, StoredRecord>> latest = new TreeMap<>();
            site.contents(TOPIC).entrySet().stream()
                    .sorted(Map.Entry.comparingByKey(ORDER))
                    .forEach(entry -> latest.put(entry.getValue().partitionKey(), entry));
            return latest;
        }

        private static @Nullable String value(StoredRecord record) {
            return Objects.requireNonNull(record.original()).value() == null
                    ? null
                    : UTF_8.decode(record.data().duplicate()).toString();
        }
    }
}
