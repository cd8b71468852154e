package io.millrace.client.internal.group;

import io.millrace.client.internal.group.ShardCounters.Result;
import io.millrace.client.internal.group.ShardState.Phase;
import io.millrace.client.internal.read.ShardFeed;
import io.millrace.proto.api.v1.FailedStep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delivers the records of one shard to the application, sequentially within each lane, and applies the failure policy. Thread-safe. */
final class LaneRunner {

    private static final Logger LOG = LoggerFactory.getLogger(LaneRunner.class);
    private static final Duration GATE_PAUSE = Duration.ofMillis(50);

    private final ShardParts parts;
    private final ShardState state;
    private final ShardLanes lanes;
    private final ShardHealth health;
    private final ProcessorCalls processor;
    private final ShardCounters counters;
    private final ShardFailures shard;
    private final LaneSupplier supplier;
    private final FailureRule rule;

    LaneRunner(
            ShardParts parts,
            ShardState state,
            ShardLanes lanes,
            ShardHealth health,
            ProcessorCalls processor,
            ShardCounters counters,
            ShardFailures shard,
            LaneSupplier supplier) {
        this.parts = parts;
        this.state = state;
        this.lanes = lanes;
        this.health = health;
        this.processor = processor;
        this.counters = counters;
        this.shard = shard;
        this.supplier = supplier;
        this.rule = new FailureRule(parts.failures());
    }

    /** Schedules every lane that has work. The caller must hold the lock. */
    void scheduleLanes() {
        lanes.forEach(this::schedule);
    }

    private void schedule(KeyLane lane) {
        if (!lane.running && !lane.pausing && lanes.mayStart(lane)) {
            lane.running = true;
            state.taskBegins();
            parts.pool().execute(() -> work(lane));
        }
    }

    private void work(KeyLane lane) {
        List<LaneRecord> items;
        synchronized (state) {
            items = take(lane);
        }
        if (!items.isEmpty()) {
            try {
                @Nullable Throwable thrown = processor.process(items);
                if (thrown == null) {
                    done(lane, items, Result.PROCESSED);
                } else {
                    failed(lane, items, thrown);
                }
            } catch (RuntimeException | Error e) { // from parking, logging or the application's metrics
                shard.stop(FailedStep.STEP_PROCESS, items, e);
            }
        }
        synchronized (state) {
            lane.running = false;
            schedule(lane);
        }
        state.taskEnds();
    }

    private List<LaneRecord> take(KeyLane lane) {
        if (!state.delivers()) {
            lane.clear();
            return List.of();
        }
        if (!parts.gate().isOpen()) {
            pause(lane, GATE_PAUSE); // an abort is imminent, unless a heartbeat response is being handled
            return List.of();
        }
        return lanes.take(lane);
    }

    private void done(KeyLane lane, List<LaneRecord> items, Result result) {
        counters.done(result, items.size());
        if (result != Result.PROCESSED) {
            processor.givenUp(items.get(0));
        }
        Optional<ShardFeed> resumed;
        synchronized (state) {
            long free = lanes.finish(lane, items);
            scheduleLanes();
            resumed = supplier.free(free);
        }
        resumed.ifPresent(ShardFeed::resume);
        parts.progressed().run();
    }

    /** Applies the failure policy to records that the application failed to process. */
    private void failed(KeyLane lane, List<LaneRecord> items, Throwable thrown) {
        counters.failed();
        int failures;
        synchronized (state) {
            failures = ++lane.failures;
        }
        switch (rule.after(failures, items.size(), thrown)) {
            case STOP -> stall(lane, items, thrown);
            case SKIP -> {
                LOG.warn("Skipping record {} after {} attempts", items.get(0).record(), failures, thrown);
                done(lane, items, Result.SKIPPED);
            }
            case PARK -> park(lane, items, failures, thrown);
            case RETRY -> retry(lane);
            case SPLIT -> {
                synchronized (state) {
                    lane.split();
                }
            }
        }
    }

    /** A restart would give a {@code RecordProcessor} nothing new, and would repeat the records of its other keys. */
    private void stall(KeyLane lane, List<LaneRecord> items, Throwable thrown) {
        if (processor.isPerLease() || !rule.isRetried(thrown)) {
            shard.stop(FailedStep.STEP_PROCESS, items, thrown);
            return;
        }
        Optional<ShardFailure> noted;
        synchronized (state) {
            noted = state.is(Phase.RUNNING) ? Optional.of(health.retried(lane, items, thrown)) : Optional.empty();
        }
        retry(lane);
        noted.ifPresent(it -> shard.report(it, thrown));
    }

    private void retry(KeyLane lane) {
        synchronized (state) {
            if (state.is(Phase.RUNNING)) {
                pause(lane, rule.pauseAfter(lane.failures));
            } else {
                lane.clear(); // the next holder retries the failed record
            }
        }
    }

    private void pause(KeyLane lane, Duration pause) {
        lane.pausing = true;
        parts.timers().after(pause, () -> {
            synchronized (state) {
                lane.pausing = false;
                schedule(lane);
                state.checkIdle();
            }
        });
    }

    private void park(KeyLane lane, List<LaneRecord> items, int failures, Throwable thrown) {
        LaneRecord item = items.get(0);
        try {
            parts.deadLetters().park(item.record(), failures, thrown);
        } catch (RuntimeException e) {
            e.addSuppressed(thrown);
            stall(lane, items, e); // a record is never skipped silently
            return;
        }
        LOG.warn("Parked record {} after {} attempts", item.record(), failures, thrown);
        done(lane, items, Result.PARKED);
    }
}
