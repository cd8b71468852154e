package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.fake.FakeCluster;
import io.millrace.client.fake.Fault;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No call waits forever, whatever a callback does, and whatever is still open when the client is closed. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class EndingWaitsTest {

    private static final byte[] DATA = {1};
    private static final Duration FOREVER = Duration.ofHours(1);

    private final FakeCluster cluster = new FakeCluster("orders", 1, "a:1");
    private final MillraceClient client = ClientFixture.client(cluster);
    private final Producer producer = client.producer(
            "orders",
            ProducerOptions.builder().timeouts(FOREVER, Duration.ofSeconds(30)).build());

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private void throttle() {
        cluster.failAtRandom(() -> Optional.of(Fault.refuseBlocks(ErrorCode.THROUGHPUT_EXCEEDED, FOREVER)));
    }

    /** The record is held back until its callback is attached, which therefore runs on the callback thread. */
    private CompletableFuture<Void> inCallback(Runnable callback) {
        CompletableFuture<Void> attached = new CompletableFuture<>();
        cluster.beforeNext(attached::join);
        CompletableFuture<CompletableFuture<Void>> done =
                CompletableFuture.supplyAsync(() -> producer.send("k", DATA).thenRun(callback));
        CompletableFuture<Void> result = done.join();
        attached.complete(null);
        return result;
    }

    @Test
    void aCallbackMayPut() {
        inCallback(() -> {
                    assertThat(Thread.currentThread().getName()).contains("callbacks");
                    producer.put("k", DATA);
                })
                .join();

        assertThat(cluster.contents()).hasSize(2);
    }

    @Test
    void aBlockedCallbackHoldsUpNeitherPutsNorTheEndOfFutures() throws Exception {
        CountDownLatch isBlocked = new CountDownLatch(1);
        CompletableFuture<Void> never = new CompletableFuture<>();
        var unused = inCallback(() -> {
            isBlocked.countDown();
            never.join();
        });
        isBlocked.await();
        CompletableFuture<PutResult> stored = producer.send("k", DATA);

        producer.put("k", DATA);
        assertThat(stored).isNotDone();
        client.close();

        assertThat(stored).isCompleted();
        never.complete(null);
    }

    @Test
    void closingTheClientFailsEveryRecord() {
        throttle();
        List<CompletableFuture<PutResult>> results = IntStream.range(0, 5_000)
                .mapToObj(i -> producer.send("k", DATA))
                .toList();

        client.close();

        assertThat(results).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThatThrownBy(() -> producer.put("k", DATA)).hasMessageContaining("the client is closed");
        assertThat(producer.close(Duration.ZERO).records()).isEqualTo(5_000);
    }

    @Test
    void closingTheClientFailsABatchThatWaitsForItsRetry() {
        throttle();
        BatchProducer batches = client.batchProducer("orders");
        CompletableFuture<BatchResult> result = batches.send(
                batches.prepare(List.of(new UserRecord("k", null, DATA))).bytes());
        Await.until("it is rejected", () -> cluster.appendCalls.get() > 0);

        client.close();

        assertThatThrownBy(result::join).hasMessageContaining("was closed before the batch was stored");
    }

    @Test
    void closingTheClientEndsTheWaitOfABlockingCall() throws Exception {
        cluster.kill("a:1");
        FutureTask<Object> call = new FutureTask<>(() -> client.admin().listStreams());
        Thread caller = new Thread(call);
        caller.start();
        Await.until("it pauses", () -> Arrays.toString(caller.getStackTrace()).contains(".pause("));

        client.close();

        assertThatThrownBy(call::get).hasMessageContaining("the client is closed");
    }

    @Test
    void closingTheClientFailsItsReaders() {
        StreamReader reader = client.reader("orders", ReaderOptions.polling());
        ShardSetReader shards = client.shardSetReader("orders", 1);
        CompletableFuture<Void> available = shards.available();

        client.close();

        assertThatThrownBy(() -> reader.forEach(record -> {})).hasMessageContaining("the client is closed");
        assertThat(available).isDone();
        assertThatThrownBy(shards::poll).hasMessageContaining("the client is closed");
    }

    @Test
    void closingTheClientHandsOverTheShardsOfItsGroups() throws Exception {
        producer.put("k", DATA);
        CountDownLatch processed = new CountDownLatch(1);
        ConsumerGroup group = client.consumerGroup("billing").stream("orders")
                .checkpointEvery(FOREVER)
                .start(record -> processed.countDown());
        processed.await();

        client.close();

        group.awaitEnd();
        try (MillraceClient next = ClientFixture.client(cluster);
                ConsumerGroup again =
                        next.consumerGroup("billing").stream("orders").start(record -> {})) {
            Await.until("it has caught up", () -> again.shards().stream().anyMatch(it -> it.millisBehindLatest() == 0));
            assertThat(again.shards().get(0).processedRecords()).isZero();
        }
    }

    @Test
    void aProcessorMayCloseTheClient() {
        producer.put("k", DATA);
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Boolean> wasInterrupted = new CompletableFuture<>();

        ConsumerGroup group = client.consumerGroup("billing").stream("orders")
                .closeTimeout(FOREVER)
                .start(record -> {
                    started.join();
                    client.close();
                    wasInterrupted.complete(Thread.currentThread().isInterrupted());
                });
        started.complete(null);

        assertThat(wasInterrupted.join()).isFalse();
        group.awaitEnd();
    }

    @Test
    void aCloseReportKeepsRecordsWhole() {
        throttle();
        byte[] binary = {0, -1};
        List<Header> headers = List.of(new Header("h", binary), new Header("h", null));
        var unused = List.of(
                producer.send("plain", DATA),
                producer.send("explicit", HashKey.MAX, DATA),
                producer.send(NewRecord.of("tombstone", null)),
                producer.send(new NewRecord(binary, new byte[0], headers)),
                producer.sendTo(HashKey.MIN, null, DATA, List.of()),
                producer.sendTo(HashKey.MIN, new byte[0], null, headers));
        List<String> expected = List.of(
                "plain [1] []",
                "explicit [1] [] hash key",
                "tombstone null []",
                "AP8= [] " + headers,
                "null [1] [] partition",
                " null " + headers + " partition");

        List<SentRecord> left = unfinished(producer);

        assertThat(left).map(EndingWaitsTest::text).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(left).map(SentRecord::key).contains(binary);
        Producer next = client.producer("orders");
        var unusedResults = left.stream().map(next::resend).toList();
        assertThat(unfinished(next)).map(EndingWaitsTest::text).containsExactlyInAnyOrderElementsOf(expected);
    }

    private static List<SentRecord> unfinished(Producer producer) {
        CloseReport report = producer.close(Duration.ZERO);
        return Stream.concat(report.notStoredRecords().stream(), report.outcomeUnknownRecords().stream())
                .toList();
    }

    private static String text(SentRecord record) {
        return (record.key() == null ? null : record.partitionKey()) + " " + Arrays.toString(record.value()) + " "
                + record.headers()
                + (record.explicitHashKey().isPresent() ? " hash key" : "")
                + (record.partition().isPresent() ? " partition" : "");
    }
}
