package io.millrace.bench.storage;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.Compression;
import io.millrace.client.EncryptionClient;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.ReadRecord;
import io.millrace.client.RecordsPage;
import io.millrace.client.ShardDescription;
import io.millrace.client.StartPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Three topics of one kind, which are written together so that they share the files of the log. Of their records, 30% are going to be
 * deleted, 40% expire, and 30% stay. Each record follows from its key, so a reader can check it. For one thread.
 */
final class StorageTopics {
    static final int PARTITIONS = 32;

    /** The bytes of a record's key and data. */
    static final int RECORD_BYTES = 2048;

    private static final int RECORDS_PER_BLOCK = 4;
    private static final long FIRST_KEY = 100_000_000_000L;
    private static final int DATA_BYTES =
            RECORD_BYTES - Long.toString(FIRST_KEY).length();

    /** In a compacted topic, the last of this many records supersedes the one before it. */
    private static final int SUPERSEDING = 10;

    /** The topic of each of ten consecutive records. */
    private static final List<Fate> TURNS = List.of(
            Fate.DELETED,
            Fate.EXPIRING,
            Fate.KEPT,
            Fate.DELETED,
            Fate.EXPIRING,
            Fate.KEPT,
            Fate.DELETED,
            Fate.EXPIRING,
            Fate.KEPT,
            Fate.EXPIRING);

    enum Kind {
        PLAIN,
        COMPACTED,
        ENCRYPTED
    }

    enum Fate {
        DELETED(30),
        EXPIRING(1),
        KEPT(30);

        private final int retentionDays;

        Fate(int retentionDays) {
            this.retentionDays = retentionDays;
        }
    }

    private final MillraceClient client;
    private final Kind kind;
    private final StorageProgress progress;

    /** The numbers of records, by the ordinal of their fate. */
    private final long[] written = new long[Fate.values().length];

    private final long[] removed = new long[Fate.values().length];

    private boolean superseding;

    StorageTopics(MillraceClient client, Kind kind, StorageProgress progress) {
        this.client = client;
        this.kind = kind;
        this.progress = progress;
        superseding = isCompacted();
    }

    String label() {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    boolean isCompacted() {
        return kind == Kind.COMPACTED;
    }

    long liveBytes() {
        return Stream.of(Fate.values()).mapToLong(this::liveBytes).sum();
    }

    long liveBytes(Fate fate) {
        return (written[fate.ordinal()] - removed[fate.ordinal()]) * RECORD_BYTES;
    }

    void create() {
        for (Fate fate : Fate.values()) {
            client.topics()
                    .create(
                            name(fate),
                            PARTITIONS,
                            Map.of(
                                    "cleanup.policy",
                                    isCompacted() ? "compact" : "delete",
                                    "retention.ms",
                                    String.valueOf(
                                            Duration.ofDays(fate.retentionDays).toMillis())));
            client.admin().awaitActive(name(fate), Duration.ofMinutes(1));
            if (kind == Kind.ENCRYPTED) {
                client.encryption().start(name(fate), EncryptionClient.DEFAULT_KEY_ID);
            }
        }
        pauseCleaner();
    }

    /** Writes to all topics in their proportions. */
    void write(long bytes) {
        write(bytes, TURNS);
    }

    void write(long bytes, List<Fate> turns) {
        ProducerOptions options = ProducerOptions.builder()
                .blocks(16 * 1024, RECORDS_PER_BLOCK)
                .compression(Compression.NONE)
                .buffer(4 << 20, ProducerOptions.WhenFull.BLOCK)
                .build();
        Map<Fate, Producer> producers = new EnumMap<>(Fate.class);
        CompletableFuture<Throwable> failed = new CompletableFuture<>();
        try {
            for (long i = 0; i < bytes / RECORD_BYTES && !failed.isDone(); i++) {
                Fate fate = turns.get((int) (i % turns.size()));
                long number = ++written[fate.ordinal()];
                long key = FIRST_KEY + (superseding && number % SUPERSEDING == 0 ? number - 1 : number);
                var unused = producers
                        .computeIfAbsent(fate, it -> client.producer(name(it), options))
                        .send(Long.toString(key), data(fate, key))
                        .handle((result, failure) -> failure != null && failed.complete(failure));
                progress.left("writing", bytes - i * RECORD_BYTES);
            }
            producers.values().forEach(Producer::flush);
        } finally {
            producers.values().forEach(Producer::close);
        }
        if (failed.isDone()) {
            throw CommandFailure.refused(
                    "a record could not be written: " + failed.join().getMessage(), failed.join());
        }
    }

    /** Lets the cleaner run, and returns the number of records that it must remove. Later records have unique keys. */
    long startCleaner() {
        superseding = false;
        for (Fate fate : Fate.values()) {
            removed[fate.ordinal()] = written[fate.ordinal()] / SUPERSEDING;
            configure(
                    fate, Map.of("min.compaction.lag.ms", "0", "segment.ms", "1000", "min.cleanable.dirty.ratio", "0"));
        }
        return LongStream.of(removed).sum();
    }

    /** Keeps the work of the cleaner out of the counts of other jobs. */
    void pauseCleaner() {
        for (Fate fate : Fate.values()) {
            configure(
                    fate,
                    Map.of(
                            "min.compaction.lag.ms",
                            String.valueOf(Duration.ofDays(30).toMillis())));
        }
    }

    void delete() {
        client.admin().deleteStreamAndConsumers(name(Fate.DELETED));
        removed[Fate.DELETED.ordinal()] = written[Fate.DELETED.ordinal()];
    }

    void expire() {
        configure(Fate.EXPIRING, Map.of("cleanup.policy", expiringPolicy(), "retention.ms", "1000"));
        removed[Fate.EXPIRING.ordinal()] = written[Fate.EXPIRING.ordinal()];
    }

    /** Lets the older half of each remaining partition expire. */
    void halve() throws IOException, InterruptedException {
        long half = liveBytes(Fate.KEPT) / PARTITIONS / 2;
        configure(Fate.KEPT, Map.of("cleanup.policy", expiringPolicy(), "retention.bytes", String.valueOf(half)));
        List<Integer> partitions = IntStream.range(0, PARTITIONS).boxed().toList();
        progress.await(
                "expiry",
                Duration.ZERO,
                Duration.ofSeconds(1),
                () -> half
                        * client.topics().offsets(name(Fate.KEPT), partitions).values().stream()
                                .filter(offsets -> offsets.first() == 0)
                                .count());
    }

    /** Finds out how much has survived {@link #halve}. */
    void recount() {
        removed[Fate.KEPT.ordinal()] = written[Fate.KEPT.ordinal()] - read(0, PARTITIONS) / RECORD_BYTES;
    }

    /** Reads and checks some partitions of the topic that stays, one after the other, and returns their bytes. */
    long read(int fromPartition, int toPartition) {
        String topic = name(Fate.KEPT);
        long records = 0;
        for (ShardDescription shard : client.admin().listShards(topic).subList(fromPartition, toPartition)) {
            String iterator = client.getShardIterator(topic, shard.shardId(), StartPosition.trimHorizon());
            RecordsPage page;
            do {
                page = client.getRecords(iterator, 10_000, Duration.ZERO);
                for (ReadRecord record : page.records()) {
                    if (!Arrays.equals(record.data(), data(Fate.KEPT, Long.parseLong(record.partitionKey())))) {
                        throw CommandFailure.refused(
                                "record " + record.partitionKey() + " of " + topic + " has changed");
                    }
                }
                records += page.records().size();
                iterator = page.nextShardIterator().orElseThrow();
            } while (!page.records().isEmpty());
        }
        return records * RECORD_BYTES;
    }

    private byte[] data(Fate fate, long key) {
        byte[] data = new byte[DATA_BYTES];
        new SplittableRandom(key ^ ((long) name(fate).hashCode() << 40)).nextBytes(data);
        return data;
    }

    private String expiringPolicy() {
        return isCompacted() ? "compact,delete" : "delete";
    }

    private void configure(Fate fate, Map<String, String> configs) {
        client.topics().configure(name(fate), configs, List.of());
    }

    private String name(Fate fate) {
        return label() + "-" + fate.name().toLowerCase(Locale.ROOT);
    }
}
