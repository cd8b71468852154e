package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.crash.Promises.Written;
import io.millrace.client.MillraceClient;
import io.millrace.client.RecordsPage;
import io.millrace.client.ShardDescription;
import io.millrace.client.StartPosition;
import io.millrace.common.record.SequenceNumber;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Checks that a recovered server keeps its promises. A recovery may look right and yet delete the wrong file later, so
 * everything is read twice: at once, and after every log file that the crash left has been purged and packed.
 */
final class RecoveryCheck {
    private static final int MAX_PAGES = 10_000;

    /** Three such records close the open log file, and put more than {@code raft.keep-log} behind it. */
    private static final int FILLER_BYTES = Site.LOG_FILE_BYTES * 3 / 5;

    private RecoveryCheck() {}

    /**
     * A check after its first half.
     *
     * @param recovered a log index after all entries of the crashed server
     */
    record Halfway(Promises promises, long recovered) {}

    static void run(RunningServer server, Promises promises) {
        finish(server, begin(server, promises));
    }

    /** Reads everything, and then writes enough for the recovered log files to be purged. */
    static Halfway begin(RunningServer server, Promises promises) {
        server.awaitReady();
        verify(server, promises, "after the start");

        Ledger ledger = Ledger.untraced(promises);
        Load load = new Load(server, ledger, new Random(0));
        if (!promises.records().containsKey(Load.KEPT)) {
            load.create(Load.KEPT);
        }
        load.put(Load.KEPT, 100);
        long recovered = server.metric("millrace_raft_applied_index");
        for (int i = 0; i < 3; i++) {
            load.put(Load.KEPT, FILLER_BYTES);
        }
        return new Halfway(ledger.latest(), recovered);
    }

    /** Waits until the recovered log files are packed or final, and reads everything again. */
    static void finish(RunningServer server, Halfway begun) {
        server.await(
                "the log is purged and packed through index " + begun.recovered(),
                () -> server.files().firstInRaftLog() > begun.recovered()
                        && server.metric("millrace_store_unpacked_bytes") == 0);
        verify(server, begun.promises(), "after packing");
    }

    static void verify(RunningServer server, Promises promises, String when) {
        MillraceClient client = server.client();
        promises.records()
                .forEach((topic, promised) -> assertThat(lost(topic, promised, read(client, topic)))
                        .as("acknowledged records that %s lacks %s", topic, when)
                        .isEmpty());
        if (!promises.deletedTopics().isEmpty()) {
            server.await(
                    "the deleted topics are gone " + when,
                    () -> client.admin().listStreams().stream()
                            .noneMatch(stream -> promises.deletedTopics().contains(stream.name())));
        }
        server.assertSound();
    }

    /** A record of the compacted topic, which has one partition, may only yield to a later one with its key. */
    static List<Written> lost(String topic, List<Written> promised, List<Written> found) {
        Map<String, Written> byNumber = new HashMap<>();
        Map<String, SequenceNumber> latest = new HashMap<>();
        for (Written record : found) {
            byNumber.put(record.sequenceNumber(), record);
            if (topic.equals(Load.COMPACTED)) {
                latest.put(record.key(), SequenceNumber.parse(record.sequenceNumber()));
            }
        }
        return promised.stream()
                .filter(record -> byNumber.containsKey(record.sequenceNumber())
                        ? !byNumber.get(record.sequenceNumber()).equals(record)
                        : !latest.containsKey(record.key())
                                || latest.get(record.key()).compareTo(SequenceNumber.parse(record.sequenceNumber()))
                                        < 0)
                .toList();
    }

    /** Waits out an election, but not an error that reports corruption. */
    static List<Written> read(MillraceClient client, String topic) {
        AtomicReference<List<Written>> records = new AtomicReference<>();
        Await.until(topic + " can be read", () -> {
            records.set(new ArrayList<>());
            for (ShardDescription shard : client.admin().listShards(topic)) {
                read(
                        client,
                        client.getShardIterator(topic, shard.shardId(), StartPosition.trimHorizon()),
                        records.get());
            }
            return true;
        });
        return records.get();
    }

    private static void read(MillraceClient client, String start, List<Written> records) {
        Optional<String> iterator = Optional.of(start);
        for (int pages = 0; iterator.isPresent(); pages++) {
            assertThat(pages).as("pages of one shard").isLessThan(MAX_PAGES);
            RecordsPage page = client.getRecords(iterator.get(), 10_000, Duration.ZERO);
            page.records()
                    .forEach(record ->
                            records.add(Written.of(record.sequenceNumber(), record.partitionKey(), record.data())));
            iterator = page.records().isEmpty() && page.millisBehindLatest() == 0
                    ? Optional.empty()
                    : page.nextShardIterator();
        }
    }
}
