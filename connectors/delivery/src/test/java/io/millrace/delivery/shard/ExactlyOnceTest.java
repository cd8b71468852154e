package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Wherever holders of a shard are interrupted, each record is in exactly one object, or counted once by an endpoint that remembers requests. */
class ExactlyOnceTest {

    private static final int RECORDS = 40;
    private static final long MEMORY = 1 << 20;

    /** The process is gone: nothing of it runs on. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    private static void run(TestShard shard, Steps steps, Random random) {
        run(shard, TestShard.target(Compression.NONE), steps, random);
    }

    /** Gives records to a holder while time passes, so that objects end anywhere. */
    private static void run(TestShard shard, Target target, Steps steps, Random random) {
        SimulatedEnvironment environment = new SimulatedEnvironment(random.nextLong());
        ShardDelivery holder = shard.hold(environment, target, steps, MEMORY);
        for (ConsumerRecord record : shard.unread()) {
            environment.runFor(Duration.ofSeconds(random.nextInt(30)));
            if (!holder.take(record)) {
                return; // the shard has another holder
            }
        }
        try {
            holder.finish();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void check(TestShard shard, String how) {
        assertThat(shard.store.lines()).as(how).isEqualTo(shard.payloads());
        assertThat(shard.store.objects).as(how).hasSizeGreaterThan(3);
        assertThat(shard.prepared).as(how).isNull();
    }

    /** Killed at a step, then again at a step of the next life; the third one comes to the end. */
    @Test
    void afterTwoKillsAtAnySteps() {
        int lives = 0;
        for (int first = 1; first < 30; first++) {
            for (int second = 1; second < 14; second++) {
                Random random = new Random(first * 100L + second);
                TestShard shard = new TestShard(RECORDS);
                Target target = TestShard.target(Compression.NONE);
                lives += killed(shard, target, first, random) + killed(shard, target, second, random);
                run(shard, Steps.NONE, random);
                check(shard, "killed at steps " + first + " and " + second);
            }
        }
        assertThat(lives).isGreaterThan(600);
    }

    /** Also between the endpoint's answer and the checkpoint. */
    @Test
    void anEndpointThatRemembersRequestsCountsEachRecordOnce() {
        Target target = TestShard.endpointTarget(Duration.ofSeconds(300));
        int repeated = 0;
        for (int first = 1; first < 30; first++) {
            for (int second = 1; second < 14; second++) {
                Random random = new Random(first * 100L + second);
                TestShard shard = new TestShard(RECORDS);
                int unused = killed(shard, target, first, random) + killed(shard, target, second, random);
                run(shard, target, Steps.NONE, random);
                assertThat(shard.endpoint.payloads())
                        .as("killed at steps " + first + " and " + second)
                        .isEqualTo(shard.payloads());
                assertThat(shard.store.objects).isEmpty();
                assertThat(shard.prepared).isNull();
                repeated += shard.endpoint.tries - shard.endpoint.requests.size();
            }
        }
        assertThat(repeated).as("requests that were made again").isGreaterThan(100);
    }

    /** One when the process was killed, none when it came to the end before. */
    private static int killed(TestShard shard, Target target, int atStep, Random random) {
        int[] steps = {0};
        try {
            run(
                    shard,
                    target,
                    () -> {
                        if (++steps[0] >= atStep) {
                            throw new Killed();
                        }
                    },
                    random);
            return 0;
        } catch (Killed e) {
            return 1;
        }
    }

    /** A holder stands still at a step, loses the shard to another one that does everything, and wakes. */
    @Test
    void whenAHolderWakesAfterAnother() {
        for (int step = 1; step < 30; step++) {
            int sleepsAt = step;
            Random random = new Random(step);
            TestShard shard = new TestShard(RECORDS);
            int[] steps = {0};
            run(
                    shard,
                    () -> {
                        if (++steps[0] == sleepsAt) {
                            run(shard, Steps.NONE, random);
                        }
                    },
                    random);
            check(shard, "stood still at step " + step);
        }
    }

    /** The range that was interrupted keeps its place and form when the delivery has changed meanwhile. */
    @Test
    void whenTheDeliveryChangesBetween() {
        TestShard shard = new TestShard(6);
        int[] steps = {0};
        ShardDelivery before = shard.hold(
                new SimulatedEnvironment(1),
                TestShard.target(Compression.NONE),
                () -> {
                    if (++steps[0] == 5) { // the object is written, the checkpoint is not
                        throw new Killed();
                    }
                },
                MEMORY);
        shard.records.subList(0, 4).forEach(before::take);
        try {
            before.cutEarly();
        } catch (Killed expected) {
            assertThat(shard.store.objects).hasSize(1);
        }
        List<String> first = List.copyOf(shard.store.objects.keySet());

        ShardDelivery after =
                shard.hold(new SimulatedEnvironment(2), TestShard.target(Compression.GZIP), Steps.NONE, MEMORY);
        shard.unread().forEach(after::take);
        after.cutEarly();

        assertThat(shard.store.objects).hasSize(2).containsKeys(first.toArray(String[]::new));
        assertThat(shard.store.lines()).containsExactlyInAnyOrderElementsOf(shard.payloads());
        assertThat(shard.store.objects.keySet()).anyMatch(key -> key.endsWith(".gz"));
    }
}
