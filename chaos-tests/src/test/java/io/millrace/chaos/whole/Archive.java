package io.millrace.chaos.whole;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.PutResult;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StreamReader;
import io.millrace.common.clock.ClockRule;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The old records that fill the disks before a history begins. Two topics share the log files: one stays, and the other expires during
 * the history. They are not encrypted, so that a search of the disks can show that erased keys are gone. A record's contents follow from
 * its number, so no ledger is needed. Thread-safe after {@link #fill}.
 */
final class Archive {

    private static final String KEPT = "archive";
    private static final String EXPIRING = "scratch";
    private static final Duration SHORT_RETENTION = Duration.ofMinutes(5);
    private static final double FILL = 0.6;
    private static final int PARTITIONS = 16;
    private static final int RECORD_BYTES = 4000;
    private static final int RECORDS_PER_KEY = 4;
    private static final int RECORDS_PER_FLUSH = 200;

    private final Cluster cluster;
    private final Journal journal;
    private final Waits waits;
    /** The keys whose erasure has begun. */
    private final Set<String> erasing = ConcurrentHashMap.newKeySet();
    /** The keys whose erasure has succeeded. */
    private final Set<String> erased = ConcurrentHashMap.newKeySet();

    private int records;

    Archive(Cluster cluster, Journal journal, Waits waits) {
        this.cluster = cluster;
        this.journal = journal;
        this.waits = waits;
    }

    void fill(Disks disks) {
        try (Producer kept = create(KEPT, Duration.ofDays(30));
                Producer expiring = create(EXPIRING, SHORT_RETENTION)) {
            while (disks.leastUsed() < FILL) {
                List<CompletableFuture<PutResult>> puts = new ArrayList<>();
                for (int i = 0; i < RECORDS_PER_FLUSH; i++, records++) {
                    puts.add(kept.send(key(records), data(records)));
                    if (i % 4 == 0) {
                        puts.add(expiring.send("scratch-" + records, data(records)));
                    }
                }
                puts.forEach(CompletableFuture::join);
            }
        }
        assertThat(FileSearch.filesWith(cluster.controllers().get(0).data(), key(1)))
                .as("files with a key that was not erased")
                .isNotEmpty();
        journal.note("The archive has " + records + " records.");
    }

    private Producer create(String topic, Duration retention) {
        MillraceClient client = cluster.client();
        String millis = Long.toString(retention.toMillis());
        waits.create(
                topic,
                () -> client.topics()
                        .create(topic, PARTITIONS, Map.of("retention.ms", millis, "local.retention.ms", millis)));
        client.admin().awaitActive(topic, Waits.LIMIT);
        waits.accepted(topic + " is not encrypted", () -> client.encryption().stop(topic));
        return client.producer(topic);
    }

    private static String key(int number) {
        return "person-" + number / RECORDS_PER_KEY + ".";
    }

    private static byte[] data(int number) {
        byte[] data = new byte[RECORD_BYTES];
        new SplittableRandom(number).nextBytes(data);
        return ByteBuffer.wrap(data).putInt(number).array();
    }

    /** Makes one attempt to erase the key that a number selects. */
    boolean erase(int choice, Consumer<String> savesLedger) {
        String key = key(choice % records);
        erasing.add(key);
        long deadline = journal.now() + Waits.LIMIT.toMillis();
        cluster.client().erasure().erase(KEPT, List.of(key.getBytes(UTF_8)), Set.of(), progress -> {
            assertThat(journal.now())
                    .as("the timeout of an erasure: %s", progress)
                    .isLessThan(deadline);
            progress.unsavedPlaces().forEach(savesLedger);
        });
        erased.add(key);
        for (Server server : cluster.members()) {
            assertThat(FileSearch.filesWith(server.data(), key))
                    .as("files with the erased key %s", key)
                    .isEmpty();
        }
        return true;
    }

    /** Deletes the topic that stays, and brings it back. */
    boolean deleteAndUndelete() {
        waits.accepted(KEPT + " is deleted", () -> {
            if (!isDeleted()) {
                cluster.client().admin().deleteStream(KEPT);
            }
        });
        waits.until(KEPT + " is listed as deleted", this::isDeleted);
        undelete();
        return true;
    }

    private void undelete() {
        waits.accepted(KEPT + " is back", () -> {
            if (isDeleted()) {
                cluster.client().operations().undeleteStream(KEPT, 0, KEPT);
            }
            cluster.client().admin().awaitActive(KEPT, Await.LIMIT);
        });
    }

    private boolean isDeleted() {
        return cluster.client().operations().deletedStreams().stream()
                .anyMatch(stream -> stream.name().equals(KEPT));
    }

    /** Reads both topics. */
    void check() {
        // The backup may have been taken while the topic was deleted.
        undelete();
        BitSet seen = new BitSet();
        Map<String, Integer> newest = new HashMap<>();
        read(KEPT, record -> {
            int number = ByteBuffer.wrap(record.data()).getInt();
            if (!Arrays.equals(record.data(), data(number)) || newest.getOrDefault(key(number), -1) >= number) {
                throw new AssertionError("Record " + number + " of the archive is corrupt, repeated or out of order.");
            }
            newest.put(key(number), number);
            seen.set(number);
        });
        assertThat(IntStream.range(0, records)
                        .filter(number -> !seen.get(number))
                        .filter(number -> !erasing.contains(key(number))))
                .as("lost records of the archive")
                .isEmpty();
        assertThat(erased).as("erased keys that are back").noneMatch(newest::containsKey);
        // In a restored cluster, expiry continues from the last time that was stored before the backup.
        Duration limit = Waits.LIMIT.plus(SHORT_RETENTION).plus(ClockRule.KEPT_EVERY);
        waits.until(EXPIRING + " has expired", limit, () -> {
            AtomicBoolean empty = new AtomicBoolean(true);
            read(EXPIRING, record -> empty.set(false));
            return empty.get();
        });
        journal.note("The archive has " + seen.cardinality() + " records after " + erased.size() + " erasures.");
    }

    private void read(String topic, Consumer<ReadRecord> consumer) {
        try (StreamReader reader =
                cluster.client().reader(topic, ReaderOptions.polling().untilTip())) {
            reader.forEach(consumer);
        }
    }
}
