package io.millrace.controller.group.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.RandomSource;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Workers that write ranges of records to a store: they prepare a range, write it under a name that follows from it, then checkpoint.
 * Each cuts its ranges elsewhere. Whatever becomes of them between two steps, every record is in exactly one object.
 */
class ExactlyOnceTest {

    private static final int SEEDS = 150;
    private static final int EVENTS = 60;

    /** Where ranges are written to; what has the same name is replaced. */
    private interface Sink {
        void put(String name, List<String> records);
    }

    private enum Step {
        PREPARE,
        WRITE,
        CHECKPOINT
    }

    /** One run: shards with records, the group's real leases, and a store. */
    private static final class Run {

        private final Groups groups = new Groups().reading(Commands.trimHorizon("s"));
        private final Map<Integer, Long> tips = new HashMap<>(Map.of(0, 0L, 1, 0L));
        private final Map<String, List<String>> objects = new TreeMap<>();
        private final Sink sink = objects::put;
        private int names;

        void put(int shard, int records) {
            tips.merge(shard, (long) records, Long::sum);
        }

        void split(int shard) {
            groups.split(shard);
            int first = tips.size();
            tips.put(first, 0L);
            tips.put(first + 1, 0L);
        }

        boolean isOpen(int shard) {
            return groups.shard(shard).isOpen();
        }

        /** A new worker takes the shard, from whoever has it; none when it cannot be leased yet or any more. */
        Optional<Worker> take(int shard, int cut) {
            String name = "w" + ++names;
            groups.assign(name, shard);
            return groups.lease(shard)
                    .filter(lease -> lease.owner().equals(name))
                    .map(lease -> new Worker(this, lease, cut));
        }

        void check() {
            List<String> wanted = new ArrayList<>();
            tips.forEach((shard, tip) -> LongStream.range(0, tip).forEach(offset -> wanted.add(shard + ":" + offset)));
            assertThat(objects.values().stream().flatMap(Collection::stream))
                    .as("records of %s", objects.keySet())
                    .containsExactlyInAnyOrderElementsOf(wanted);
        }

        /** Nobody dies any more. */
        void finish(int cut) {
            for (int shard = 0; shard < tips.size(); shard++) {
                take(shard, cut).ifPresent(Worker::runToTheTip);
            }
        }
    }

    private static final class Worker {

        private final Run run;
        private final int shard;
        private final long epoch;
        private final int cut;
        private long from;
        private long end;
        private Step next = Step.PREPARE;
        private boolean idle;

        Worker(Run run, Lease lease, int cut) {
            this.run = run;
            this.cut = cut;
            shard = lease.shard().number();
            epoch = lease.epoch();
            from = lease.position() instanceof LeasePosition.Processed at
                    ? at.number().offset() + 1
                    : 0;
            lease.prepared().ifPresent(found -> {
                end = ((LeasePosition.Processed) found.end()).number().offset();
                next = Step.WRITE;
            });
        }

        void runToTheTip() {
            while (!idle) {
                step();
            }
        }

        /** Does the next step, whether or not it still has the shard: it may not know. */
        void step() {
            switch (next) {
                case PREPARE -> prepare();
                case WRITE -> {
                    run.sink.put(
                            shard + "/" + from + "-" + end,
                            LongStream.rangeClosed(from, end)
                                    .mapToObj(offset -> shard + ":" + offset)
                                    .toList());
                    next = Step.CHECKPOINT;
                }
                case CHECKPOINT -> {
                    idle = run.groups
                            .checkpoint(shard, epoch, run.groups.at(shard, end))
                            .isPresent();
                    from = end + 1;
                    next = Step.PREPARE;
                }
            }
        }

        private void prepare() {
            long tip = run.tips.get(shard);
            if (from >= tip) {
                idle = true;
                if (!run.isOpen(shard)) {
                    var unused = run.groups.checkpoint(shard, epoch, LeasePosition.SHARD_END);
                }
                return;
            }
            end = Math.min(tip, from + cut) - 1;
            long uid = run.groups.shard(shard).uid();
            idle = ((Answer.Checkpoints) run.groups.accept(Commands.store(
                            Groups.GROUP, Commands.prepare(uid, epoch, run.groups.at(shard, end), "state"))))
                    .refusals()
                    .get(0)
                    .isPresent();
            next = idle ? Step.PREPARE : Step.WRITE;
        }
    }

    /** Two workers die, each after one of the steps; between them records come in and the shard is split. */
    @ParameterizedTest
    @CsvSource({"1,1", "1,2", "1,3", "2,1", "2,2", "2,3", "3,1", "3,2", "3,3"})
    void whoeverDiesAfterWhicheverStep(int stepsOfTheFirst, int stepsOfTheSecond) {
        Run run = new Run();
        run.put(0, 10);
        Worker first = run.take(0, 4).orElseThrow();
        for (int i = 0; i < stepsOfTheFirst; i++) {
            first.step();
        }
        run.put(0, 3);
        run.split(0);
        run.put(2, 5);
        run.put(3, 5);
        assertThat(run.take(2, 1)).as("its parent is not delivered").isEmpty();
        Worker second = run.take(0, 7).orElseThrow();
        for (int i = 0; i < stepsOfTheSecond; i++) {
            second.step();
        }
        run.finish(3);
        run.check();
    }

    /** Workers that have lost their shard go on as if they had it, at any moment and in any order. */
    @Test
    void whateverTheOrderOfTheirSteps() {
        for (int seed = 1; seed <= SEEDS; seed++) {
            RandomSource chance = new SimulatedEnvironment(seed).random("run");
            Run run = new Run();
            List<Worker> workers = new ArrayList<>();
            for (int event = 0; event < EVENTS; event++) {
                int shard = chance.nextInt(run.tips.size());
                switch (chance.nextInt(8)) {
                    case 0 -> {
                        if (run.isOpen(shard)) {
                            run.put(shard, 1 + chance.nextInt(6));
                        }
                    }
                    case 1, 2 -> run.take(shard, 1 + chance.nextInt(6)).ifPresent(workers::add);
                    case 3 -> {
                        if (run.isOpen(shard) && run.tips.size() < 8) {
                            run.split(shard);
                        }
                    }
                    default -> {
                        if (!workers.isEmpty()) {
                            workers.get(chance.nextInt(workers.size())).step();
                        }
                    }
                }
            }
            run.finish(5);
            workers.forEach(Worker::step);
            run.check();
        }
    }
}
