package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.fake.FakeCluster;
import io.millrace.client.fake.Fault;
import io.millrace.common.error.ErrorCode;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The test's own thread acts as the callback executor, and so decides when an application learns of a result. */
@Timeout(60)
class ProducerCallbacksTest {

    /** The calls that wait for results. */
    enum Barrier {
        FLUSH,
        CLOSE;

        void call(Producer producer) {
            switch (this) {
                case FLUSH -> producer.flush();
                case CLOSE -> producer.close();
            }
        }
    }

    private static final byte[] DATA = {1};

    /** Longer than a test may take. */
    private static final Duration FOREVER = Duration.ofHours(1);

    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final AtomicBoolean isRejecting = new AtomicBoolean();
    private final FakeCluster cluster = new FakeCluster("orders", 2, "a:1");
    private final MillraceClient client = MillraceClient.builder()
            .endpoints(cluster.endpoints())
            .channels(cluster::connect)
            .callbackExecutor(task -> {
                if (isRejecting.get()) {
                    throw new RejectedExecutionException();
                }
                tasks.add(task);
            })
            .build();
    private final Producer producer = client.producer("orders", deliveringWithin(FOREVER));

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void waitsForAFailureThatIsNotReportedYet(Barrier barrier) throws Exception {
        cluster.failNext(Fault.refuseBlocks(ErrorCode.ACCESS_DENIED, Duration.ZERO));
        CompletableFuture<PutResult> result = producer.send("k", DATA);
        Runnable report = tasks.take();

        FutureTask<Boolean> sawFailure = observeAfter(() -> barrier.call(producer), result::isCompletedExceptionally);
        report.run();

        assertThat(sawFailure.get()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void waitsForACallbackThatIsRunning(Barrier barrier) throws Exception {
        AtomicBoolean isCounted = new AtomicBoolean();
        CompletableFuture<FutureTask<Boolean>> sawCount = producer.send("k", DATA)
                .thenApply(result -> {
                    FutureTask<Boolean> observed = observeAfter(() -> barrier.call(producer), isCounted::get);
                    isCounted.set(true);
                    return observed;
                });
        tasks.take().run();

        assertThat(sawCount.get().get()).isTrue();
    }

    @Test
    void waitsForARecordThatExpired() throws Exception {
        Producer hurried = client.producer("orders", deliveringWithin(Duration.ofMillis(1)));
        throttleEverything();
        CompletableFuture<PutResult> result = hurried.send("k", DATA);
        Runnable report = tasks.take();

        FutureTask<Boolean> sawFailure = observeAfter(() -> hurried.close(FOREVER), result::isCompletedExceptionally);
        report.run();

        assertThat(sawFailure.get()).isTrue();
    }

    @Test
    void waitsForARecordWhoseStreamWasDeleted() throws Exception {
        throttleEverything();
        CompletableFuture<PutResult> result = producer.send("k", DATA);
        cluster.delete();
        Runnable report = tasks.take();

        FutureTask<Boolean> sawFailure = observeAfter(producer::flush, result::isCompletedExceptionally);
        report.run();

        assertThat(sawFailure.get()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aCallbackWaitsNeitherForItselfNorForThoseBehindIt(Barrier barrier) throws Exception {
        Producer other = client.producer("orders", deliveringWithin(FOREVER));
        CompletableFuture<Void> callback = producer.send("k", DATA).thenRun(() -> {
            barrier.call(producer);
            barrier.call(other);
        });
        Runnable first = tasks.take();
        CompletableFuture<PutResult> behind = other.send("k", DATA);
        Runnable second = tasks.take();

        first.run();
        assertThat(callback).isCompleted();
        second.run();
        assertThat(behind).isCompleted();
    }

    @Test
    void aStalledExecutorDoesNotExtendTheDeadline() throws Exception {
        CompletableFuture<PutResult> result = producer.send("k", DATA);
        Runnable report = tasks.take();

        assertThat(producer.close(Duration.ofMillis(1)).isClean()).isTrue();
        assertThat(result).isNotDone();
        report.run();
        assertThat(result).isCompleted();
    }

    @Test
    void closeWaitsForTheFailuresThatItCauses() throws Exception {
        Producer hurried = client.producer("orders", deliveringWithin(Duration.ofMillis(1)));
        CompletableFuture<Void> response = new CompletableFuture<>();
        cluster.beforeNext(response::join);
        try {
            CompletableFuture<PutResult> result = hurried.send("k", DATA);
            Observer closing = new Observer(hurried::close, result::isCompletedExceptionally);
            Runnable report = tasks.take();

            FutureTask<Boolean> sawFailure = closing.awaitPause();
            report.run();

            assertThat(sawFailure.get()).isTrue();
        } finally {
            response.complete(null);
        }
    }

    @Test
    void aResultIsReportedEvenIfTheExecutorRejectsIt() {
        isRejecting.set(true);
        CompletableFuture<PutResult> result = producer.send("k", DATA);
        producer.flush();

        assertThat(result).isCompleted();
    }

    private void throttleEverything() {
        cluster.failAtRandom(() -> Optional.of(Fault.refuseBlocks(ErrorCode.THROUGHPUT_EXCEEDED, FOREVER)));
    }

    private static ProducerOptions deliveringWithin(Duration timeout) {
        return ProducerOptions.builder().timeouts(timeout, FOREVER).build();
    }

    private static FutureTask<Boolean> observeAfter(Runnable call, BooleanSupplier observation) {
        return new Observer(call, observation).awaitPause();
    }

    /** Makes a call and then an observation on another thread. */
    private static final class Observer {
        private final FutureTask<Boolean> observed;
        private final Thread thread;

        Observer(Runnable call, BooleanSupplier observation) {
            observed = new FutureTask<>(() -> {
                call.run();
                return observation.getAsBoolean();
            });
            thread = new Thread(observed, "application");
            thread.start();
        }

        FutureTask<Boolean> awaitPause() {
            Await.until(
                    "the call waits or has returned",
                    () -> observed.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
            return observed;
        }
    }
}
