package io.millrace.delivery.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.MemorySink;
import io.millrace.delivery.shard.RangeOutcome;
import io.millrace.delivery.shard.Staging;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.objectstore.ObjectStore;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Attempts run one at a time, and a seed decides which one makes the next call to the store or is killed. */
class RetryBallotTest {

    private static final int ATTEMPTS = 5;

    /** The attempts before this one deliver nothing, so the error object stays the same, and a new round follows. The first stages nothing. */
    private static final int FIRST_WITH_FILES = 2;

    @Test
    void allAttemptsActOnTheSameOutcome() {
        int shared = 0;
        for (int seed = 0; seed < 1000; seed++) {
            Race race = new Race(seed);
            race.run();
            shared += race.actedOn.size() > 1 ? 1 : 0;
            race.attempt(ATTEMPTS, Steps.NONE);
            race.attempt(ATTEMPTS + 1, Steps.NONE);
            assertThat(new HashSet<>(race.actedOn)).as("seed %d", seed).hasSize(1);
        }
        assertThat(shared).as("races in which several attempts have acted").isPositive();
    }

    @Test
    void aClaimThatALaterAttemptHasDeletedIsVoid() {
        MemorySink store = new MemorySink();

        Optional<RangeOutcome> agreed = ballot(store, 1)
                .agree(
                        () -> {
                            RetryBallot later = ballot(store, 2);
                            assertThat(later.agree(() -> outcome(2), it -> false))
                                    .isPresent();
                            later.finish();
                            return outcome(1);
                        },
                        it -> false);

        assertThat(agreed).isEmpty();
    }

    private static RetryBallot ballot(ObjectStore store, long id) {
        return new RetryBallot(
                store, ObjectStore.Traits.NONE, Staging.NAME + "object/", new SimulatedEnvironment(id).random("claim"));
    }

    /** The number of dead letters tells whose outcome it is. */
    private static RangeOutcome outcome(long id) {
        return new RangeOutcome(new ObjectBytes(), new ObjectBytes(), Map.of(), id, 0);
    }

    private static final class Race {
        private final MemorySink store = new MemorySink();
        private final List<Long> actedOn = new ArrayList<>();
        private final Semaphore paused = new Semaphore(0);
        private final Set<Semaphore> killed = new HashSet<>();
        private final Random random;

        /** Whether the error object has been replaced. */
        private boolean isReplaced;

        Race(int seed) {
            random = new Random(seed * 7919L);
        }

        void run() {
            List<Semaphore> running = new ArrayList<>();
            List<CompletableFuture<Void>> ends = new ArrayList<>();
            for (long id = 0; id < ATTEMPTS; id++) {
                ends.add(start(id, running));
            }
            while (!running.isEmpty()) {
                Semaphore next = running.get(random.nextInt(running.size()));
                for (int steps = 1 + random.nextInt(14); steps > 0 && running.contains(next); steps--) {
                    if (random.nextInt(40) == 0) {
                        killed.add(next);
                    }
                    next.release();
                    paused.acquireUninterruptibly();
                }
            }
            ends.forEach(CompletableFuture::join);
        }

        private CompletableFuture<Void> start(long id, List<Semaphore> running) {
            Semaphore turn = new Semaphore(0);
            running.add(turn);
            Steps pause = () -> {
                paused.release();
                turn.acquireUninterruptibly();
                if (killed.contains(turn)) {
                    throw new CancellationException();
                }
            };
            Runnable task = () -> {
                turn.acquireUninterruptibly();
                try {
                    attempt(id, pause);
                } catch (CancellationException e) {
                    // The attempt was killed.
                } finally {
                    running.remove(turn);
                    paused.release();
                }
            };
            return CompletableFuture.runAsync(task, it -> new Thread(it).start());
        }

        void attempt(long id, Steps steps) {
            RetryBallot ballot = ballot(steps.around(store), id);
            Optional<RangeOutcome> agreed = ballot.agree(() -> outcome(id), it -> id == 0);
            steps.step();
            if (agreed.isEmpty() || isReplaced) {
                ballot.withdraw();
                return;
            }
            if (agreed.get().deadLetterCount() >= FIRST_WITH_FILES) {
                actedOn.add(agreed.get().deadLetterCount());
                steps.step();
                isReplaced = true;
            }
            ballot.finish();
        }
    }
}
