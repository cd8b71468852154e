package io.millrace.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.millrace.client.fake.FakeCluster;
import io.millrace.client.fake.Fault;
import io.millrace.client.internal.produce.StreamBatchProducer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Batches that are sent again, by the process that made them or by the next one. */
@Timeout(120)
class BatchProducerTest {

    private final FakeCluster cluster = new FakeCluster("orders", 2, "a:1", "b:1");
    private final MillraceClient client = ClientFixture.client(cluster);
    private final BatchProducer producer = client.batchProducer("orders");

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private static List<UserRecord> records(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(
                        i -> new UserRecord("key-" + i, null, String.valueOf(i).getBytes(UTF_8)))
                .toList();
    }

    private static BatchResult send(BatchProducer to, PreparedBatch batch) throws Exception {
        return to.send(batch.bytes()).get(60, TimeUnit.SECONDS);
    }

    private List<Integer> stored() {
        return cluster.contents().stream()
                .map(record -> Integer.valueOf(record.substring(record.indexOf('=') + 1)))
                .sorted()
                .toList();
    }

    private static List<Integer> numbers(int to) {
        return IntStream.range(0, to).boxed().toList();
    }

    @Test
    void anotherProcessSendsABatchAgainAndStoresItOnce() throws Exception {
        PreparedBatch first = producer.prepare(records(0, 100));
        assertThat(first.records()).isEqualTo(100);
        assertThat(send(producer, first)).isEqualTo(new BatchResult(100, List.of(), List.of()));
        PreparedBatch second = producer.prepare(records(100, 200));
        // The servers store it, and the process ends before it hears of that.
        cluster.failNext(Fault.loseReply());
        send(producer, second);
        producer.close();

        try (BatchProducer next = client.batchProducer("orders")) {
            assertThat(send(next, second).stored()).isEqualTo(100);
            assertThat(send(next, next.prepare(records(200, 300))).stored()).isEqualTo(100);
        }
        assertThat(stored()).isEqualTo(numbers(300));
    }

    @Test
    void aBatchHasNoMoreBlocksOfAShardThanServersRemember() throws Exception {
        List<UserRecord> all = records(0, 12_000);
        List<UserRecord> left = all;
        while (!left.isEmpty()) {
            PreparedBatch batch = producer.prepare(left);
            assertThat(batch.records()).isBetween(Math.min(2500, left.size()), 5200);
            send(producer, batch);
            int before = stored().size();
            assertThat(send(producer, batch).stored())
                    .as("the oldest block is remembered")
                    .isEqualTo(batch.records());
            assertThat(stored()).hasSize(before);
            left = left.subList(batch.records(), left.size());
        }
        assertThat(stored()).isEqualTo(numbers(12_000));
    }

    @Test
    void recordsOfAClosedShardComeBackAndGoToItsChildren() throws Exception {
        PreparedBatch batch = producer.prepare(records(0, 100));
        cluster.splitSecretly(0);
        BatchResult result = send(producer, batch);
        assertThat(result.notStored()).isNotEmpty();
        assertThat(result.stored() + result.notStored().size()).isEqualTo(100);
        assertThat(result.outcomeUnknown()).isEmpty();
        assertThat(producer.prepare(result.notStored()).records())
                .as("nobody has named the children")
                .isZero();
        cluster.announce();

        List<PreparedBatch> again = new ArrayList<>();
        Await.until("the new map", () -> {
            again.add(producer.prepare(result.notStored()));
            return again.get(again.size() - 1).records() > 0;
        });
        PreparedBatch rest = again.get(again.size() - 1);
        assertThat(rest.records()).isEqualTo(result.notStored().size());
        assertThat(send(producer, rest).stored()).isEqualTo(rest.records());
        assertThat(stored()).isEqualTo(numbers(100));
    }

    @Test
    void recordsOfMergedShardsComeBackInTheirOrderAlsoInAnotherProcess() throws Exception {
        PreparedBatch batch = producer.prepare(records(0, 1500));
        cluster.merge(0, 1);
        try (BatchProducer next = client.batchProducer("orders")) {
            assertThat(send(next, batch).notStored())
                    .extracting(record -> Integer.valueOf(new String(record.data(), UTF_8)))
                    .isEqualTo(numbers(1500));
        }
    }

    @Test
    void saysOnceThatLimitsHoldABatchBack() throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(StreamBatchProducer.class);
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
        try {
            for (int i = 0; i < 3; i++) {
                cluster.failNext(Fault.refuseBlocks(ErrorCode.THROUGHPUT_EXCEEDED, Duration.ofMillis(1)));
            }
            assertThat(send(producer, producer.prepare(records(0, 100))).stored())
                    .isEqualTo(100);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
        assertThat(log.list)
                .singleElement()
                .satisfies(line ->
                        assertThat(line.getFormattedMessage()).contains("limits", "'millrace stream scale orders N'"));
    }

    @Test
    void saysWhenNobodyCanKnowWhetherABatchIsStored() throws Exception {
        send(producer, producer.prepare(records(0, 100)));
        PreparedBatch second = producer.prepare(records(100, 200));
        send(producer, second);
        cluster.forgetProducers();
        try (BatchProducer next = client.batchProducer("orders")) {
            BatchResult result = send(next, second);
            assertThat(result.outcomeUnknown()).hasSize(100);
            assertThat(result.notStored()).isEmpty();
        }
    }

    @Test
    void whatWasNeverSentIsNotStoredAlthoughTheProducerIsForgotten() throws Exception {
        send(producer, producer.prepare(records(0, 100)));
        cluster.forgetProducers();
        BatchResult result = send(producer, producer.prepare(records(100, 200)));
        assertThat(result.notStored()).hasSize(100);
        assertThat(send(producer, producer.prepare(result.notStored())).stored())
                .isEqualTo(100);
        assertThat(stored()).isEqualTo(numbers(200));
    }

    @Test
    void anEvictedProducerContinuesButDoesNotGuessAboutAReplay() throws Exception {
        try (ReplayProducer replaying = client.replayProducer("orders")) {
            replaying.commit(replaying.prepare(records(0, 100)).bytes(), false);
            byte[] second = replaying.prepare(records(100, 200)).bytes();
            replaying.commit(second, false);
            cluster.forgetProducers();
            byte[] third = replaying.prepare(records(200, 300)).bytes();
            assertThat(replaying.commit(third, false)).isEmpty();
            assertThat(replaying.commit(third, true)).isEmpty();
            assertThat(replaying.commit(second, true)).hasSize(100);
        }
        assertThat(stored()).isEqualTo(numbers(300));
    }

    @Test
    void aReplayStoresNothingTwiceAfterAClosedShardHasForgottenItsProducer() throws Exception {
        try (ReplayProducer replaying = client.replayProducer("orders")) {
            replaying.commit(replaying.prepare(records(0, 100)).bytes(), false);
            byte[] second = replaying.prepare(records(100, 200)).bytes();
            cluster.split(0);
            assertThat(replaying.commit(second, false)).isEmpty();
            cluster.forgetProducers(0, Duration.ofMinutes(5));

            List<UserRecord> unknown = replaying.commit(second, true);

            assertThat(stored()).isEqualTo(numbers(200));
            assertThat(unknown).isNotEmpty();
        }
    }

    @Test
    void aReplayPassesAClosedShardThatHasForgottenOnlyEarlierProducers() throws Exception {
        try (ReplayProducer replaying = client.replayProducer("orders")) {
            byte[] first = replaying.prepare(records(0, 100)).bytes();
            byte[] second = replaying.prepare(records(100, 200)).bytes();
            cluster.forgetProducers(0, Duration.ofHours(1));
            cluster.split(0);

            for (boolean replayed : List.of(false, true)) {
                assertThat(replaying.commit(first, replayed)).isEmpty();
                assertThat(replaying.commit(second, replayed)).isEmpty();
            }
        }
        assertThat(stored()).isEqualTo(numbers(200));
    }

    @Test
    void storesEachRecordOnceWhateverGoesWrong() throws Exception {
        Random random = new Random(7);
        cluster.failAtRandom(() -> switch (random.nextInt(5)) {
            case 0 -> Optional.of(Fault.loseRequest());
            case 1 -> Optional.of(Fault.loseReply());
            case 2 -> Optional.of(Fault.refuseBlocks(ErrorCode.THROUGHPUT_EXCEEDED, Duration.ofMillis(1)));
            default -> Optional.empty();
        });
        for (int i = 0; i < 2000; i += 100) {
            assertThat(send(producer, producer.prepare(records(i, i + 100))).stored())
                    .isEqualTo(100);
        }
        assertThat(stored()).isEqualTo(numbers(2000));
    }

    @Test
    void aRefusalForGoodFailsTheBatchAndItMayBeSentAgain() throws Exception {
        PreparedBatch batch = producer.prepare(records(0, 10));
        cluster.failNext(Fault.refuseCall(new MillraceException(ErrorCode.ACCESS_DENIED, "no")));
        assertThatThrownBy(() -> send(producer, batch)).rootCause().hasMessageContaining("no");
        assertThat(send(producer, batch).stored()).isEqualTo(10);
        assertThat(stored()).isEqualTo(numbers(10));
    }
}
