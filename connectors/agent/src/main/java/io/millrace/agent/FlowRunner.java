package io.millrace.agent;

import io.millrace.agent.config.Route;
import io.millrace.agent.flow.FlowStats;
import io.millrace.agent.flow.SteppedFlow;
import io.millrace.agent.record.BoundedPattern;
import io.millrace.common.env.TimeSource;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread of one flow. */
final class FlowRunner {

    private static final Logger LOG = LoggerFactory.getLogger(FlowRunner.class);

    private final Route route;
    private final SteppedFlow flow;
    private final FlowStats stats;
    private final TimeSource time;
    private final long shutdownNanos;
    private final Semaphore news = new Semaphore(0);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean stopping;

    /** @param shutdownMillis how long a shutdown waits for the batch in flight */
    FlowRunner(Route route, SteppedFlow flow, FlowStats stats, TimeSource time, long shutdownMillis) {
        this.route = route;
        this.flow = flow;
        this.stats = stats;
        this.time = time;
        shutdownNanos = TimeUnit.MILLISECONDS.toNanos(shutdownMillis);
    }

    Route route() {
        return route;
    }

    FlowStats stats() {
        return stats;
    }

    void start(int number) {
        Thread thread = new Thread(null, this::run, "millrace-agent-" + number, BoundedPattern.STACK_BYTES);
        thread.setDaemon(true);
        thread.start();
    }

    /** Completes when the flow has been stopped, and fails if it ends for another reason. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    /** Makes the thread stop reading, wait for the batch in flight, and exit. */
    void stop() {
        stopping = true;
        news.release();
    }

    private void run() {
        try (flow) {
            flow.wakeWith(news::release);
            CompletableFuture<?> heard = CompletableFuture.completedFuture(null);
            while (!stopping) {
                long wait = flow.step();
                CompletableFuture<?> answer = flow.inFlight();
                if (!answer.equals(heard)) {
                    heard = answer;
                    var unused = answer.whenComplete((result, failure) -> news.release());
                }
                if (wait > 0 && news.tryAcquire(wait, TimeUnit.NANOSECONDS)) {
                    news.drainPermits();
                }
            }
            awaitAnswer();
            flow.end();
            ended.complete(null);
        } catch (IOException | RuntimeException | Error e) {
            // An Error ends the agent too: a flow must never die while the process looks healthy.
            LOG.error("The flow from {} to {} has ended: {}", route.source(), route.stream(), e.toString(), e);
            ended.completeExceptionally(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            ended.completeExceptionally(e);
        }
    }

    private void awaitAnswer() throws InterruptedException {
        long start = time.monotonicNanos();
        while (!flow.inFlight().isDone()) {
            long left = shutdownNanos - (time.monotonicNanos() - start);
            if (left <= 0) {
                return; // the next process sends it again
            }
            var unused = news.tryAcquire(left, TimeUnit.NANOSECONDS);
        }
    }
}
