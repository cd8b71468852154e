package io.millrace.chaos.crash;

import io.millrace.chaos.crash.Promises.Written;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.SequenceNumber;
import io.millrace.testkit.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Writes to a server, and notes its acknowledgments in a ledger. For one thread. */
final class Load {
    /** Keeps its records, most of which are small. */
    static final String KEPT = "kept";

    /** Is compacted, so its blocks are replaced. */
    static final String COMPACTED = "compacted";

    /** Its records expire at once, so none is promised. */
    static final String BRIEF = "brief";

    private static final Map<String, Map<String, String>> CONFIGS = Map.of(
            COMPACTED,
            Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0.1"),
            BRIEF,
            Map.of("retention.ms", "1000"));

    private static final int WRITERS = 3;
    private static final int KEYS = 30;
    private static final int MAX_ATTEMPTS = 3;

    private final RunningServer server;
    private final MillraceClient client;
    private final Ledger ledger;
    private final Random random;

    Load(RunningServer server, Ledger ledger, Random random) {
        this.server = server;
        this.ledger = ledger;
        this.random = random;
        client = server.client();
    }

    /** Creates the topics that do not exist yet. */
    void create(String... topics) {
        for (String topic : topics) {
            try {
                client.topics().create(topic, topic.equals(KEPT) ? 3 : 1, CONFIGS.getOrDefault(topic, Map.of()));
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.RESOURCE_IN_USE) {
                    throw e;
                }
            }
        }
        for (String topic : topics) {
            client.admin().awaitActive(topic, Await.LIMIT);
            ledger.note(promises -> promises.of(topic));
        }
    }

    void delete(String topic) {
        ledger.note(promises -> promises.records().remove(topic));
        client.admin().deleteStream(topic);
        ledger.milestone(promises -> promises.deletedTopics().add(topic));
    }

    /** Mixes small blocks of {@link #KEPT} and other topics in the log, so that the packer has to rewrite them. */
    void smallBlocks(double logFiles, String... others) {
        List<Runnable> puts = new ArrayList<>();
        for (int bytes = 0; bytes < logFiles * Site.LOG_FILE_BYTES; ) {
            boolean kept = random.nextInt(3) == 0;
            int size = kept ? random.nextInt(20, 1_500) : random.nextInt(1_000, 14_000);
            puts.add(prepare(kept ? KEPT : others[random.nextInt(others.length)], size));
            bytes += size;
        }
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (int writer = 0; writer < WRITERS; writer++) {
            List<Runnable> share = puts.subList(writer * puts.size() / WRITERS, (writer + 1) * puts.size() / WRITERS);
            writers.add(
                    CompletableFuture.runAsync(() -> share.forEach(Runnable::run), task -> new Thread(task).start()));
        }
        CompletableFuture.allOf(writers.toArray(CompletableFuture[]::new)).join();
    }

    /** Fills log files with the blocks of one topic, so that they become final. */
    void largeBlocks(double logFiles, String topic) {
        int size = 60_000;
        for (int bytes = 0; bytes < logFiles * Site.LOG_FILE_BYTES; bytes += size) {
            put(topic, size);
        }
    }

    /** Writes a small record now and then, so that background work overlaps with acknowledgments. */
    void trickleUntil(String what, BooleanSupplier condition) {
        server.await(what, () -> {
            put(KEPT, random.nextInt(20, 1_500));
            return condition.getAsBoolean();
        });
    }

    void put(String topic, int size) {
        prepare(topic, size).run();
    }

    private Runnable prepare(String topic, int size) {
        String key = "key-" + random.nextInt(KEYS);
        byte[] data = new byte[size];
        new SplittableRandom(random.nextLong()).nextBytes(data);
        return () -> put(topic, key, data);
    }

    void put(String topic, String key, byte[] data) {
        Written written = Written.of(acknowledged(topic, key, data), key, data);
        if (!topic.equals(BRIEF)) {
            ledger.note(promises -> promises.of(topic).add(written));
        }
    }

    /** Even a single server gives up its leadership after a long pause of its JVM. Only the write that succeeds is a promise. */
    private SequenceNumber acknowledged(String topic, String key, byte[] data) {
        for (int attempt = 1; ; attempt++) {
            try {
                return client.put(topic, key, data).sequenceNumber();
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.OUTCOME_UNKNOWN || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
