package io.millrace.flink.source;

import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.flink.api.connector.source.ReaderInfo;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.connector.source.SplitsAssignment;
import org.apache.flink.metrics.groups.SplitEnumeratorMetricGroup;

/** One run of a job, from its start or a checkpoint: Flink's protocol between a real enumerator and the tasks. */
final class ModelJob implements SplitEnumeratorContext<ShardSplit>, AutoCloseable {
    private static final StateSerializer<ShardLineage> LINEAGE =
            new StateSerializer<>(ShardLineage::write, ShardLineage::read);

    /** A complete checkpoint. */
    @SuppressWarnings("ArrayRecordComponent") // Checkpoints are never compared.
    record Checkpoint(long id, boolean isListed, byte[] lineage, List<ModelTask.State> tasks) {}

    private record Assignment(int task, List<ShardSplit> splits) {}

    private final SourceWorld world;
    private final Run run;
    private final int parallelism;
    private final Map<Integer, ModelTask> tasks = new TreeMap<>();
    private final Queue<Runnable> listings = new ArrayDeque<>();

    /** The assignments since the enumerator's part of the last complete checkpoint. */
    private final List<Assignment> uncheckpointed = new ArrayList<>();

    private ShardEnumerator enumerator;
    private long checkpoints;

    ModelJob(SourceWorld world, int parallelism) {
        this.world = world;
        this.run = world.run;
        this.parallelism = parallelism;
    }

    void start() throws IOException, InterruptedException {
        Checkpoint from = world.checkpoint;
        checkpoints = from == null ? 0 : from.id();
        ShardLineage lineage =
                from == null ? new ShardLineage() : LINEAGE.deserialize(LINEAGE.getVersion(), from.lineage());
        enumerator = new ShardEnumerator(this, world.options, lineage, world.stream, world::hasCheckpoints);
        enumerator.start();
        for (int index = 0; index < parallelism; index++) {
            startTask(index);
        }
    }

    private void startTask(int index) throws InterruptedException {
        ModelTask task = new ModelTask(world.stream, world.sink, world.options, world.hasCheckpoints());
        tasks.put(index, task);
        task.restore(stateOf(index));
        enumerator.addReader(index);
    }

    /** If the parallelism has changed, Flink deals the splits out anew. */
    private ModelTask.State stateOf(int index) {
        List<ModelTask.State> all = world.checkpoint == null ? List.of() : world.checkpoint.tasks();
        if (all.size() == parallelism) {
            return all.get(index);
        }
        List<ShardSplit> splits =
                all.stream().flatMap(it -> it.splits().stream()).toList();
        return new ModelTask.State(
                IntStream.range(0, splits.size())
                        .filter(i -> i % parallelism == index)
                        .mapToObj(splits::get)
                        .toList(),
                index == 0 ? all.stream().flatMap(it -> it.batches().stream()).toList() : List.of());
    }

    /** Restarts one task from the last checkpoint, while the enumerator and the other tasks go on. */
    private void restartTask(int index) throws InterruptedException {
        tasks.remove(index).close();
        List<ShardSplit> splits = uncheckpointed.stream()
                .filter(it -> it.task() == index)
                .flatMap(it -> it.splits().stream())
                .toList();
        uncheckpointed.removeIf(it -> it.task() == index);
        enumerator.addSplitsBack(splits, index);
        startTask(index);
    }

    boolean isFinished() {
        return tasks.values().stream().allMatch(it -> it.isFinished() && it.uncommitted() == 0);
    }

    /** Gives each task a turn, and then the enumerator. */
    void step() throws InterruptedException {
        world.clock.runFor(Duration.ofMillis(500));
        for (int index = 0; index < parallelism; index++) {
            if (run.flips(Event.CRASH, "task " + index)) {
                restartTask(index);
            }
            ModelTask task = tasks.get(index);
            if (!run.flips(Event.DELAY, "turn of task " + index)) {
                task.receive();
                int before = task.uncommitted();
                task.read(() -> task.uncommitted() == before || !run.flips(Event.CUT, "read"));
            }
        }
        coordinate();
    }

    private void coordinate() {
        tasks.forEach((index, task) -> {
            while (!task.reports.isEmpty()) {
                enumerator.handleSourceEvent(index, task.reports.remove());
            }
        });
        while (!listings.isEmpty() && !run.flips(Event.LATE_METADATA, "listing")) {
            listings.remove().run();
        }
    }

    /** A task gets the events that precede the enumerator's snapshot before its own snapshot, and all others after it. */
    void checkpoint() throws IOException, InterruptedException {
        long id = ++checkpoints;
        ShardLineage state = enumerator.snapshotState(id);
        boolean isListed = state.isListed();
        byte[] lineage = LINEAGE.serialize(state);
        int assignments = uncheckpointed.size();
        tasks.values().forEach(ModelTask::receive);
        if (run.flips(Event.DELAY, "barrier")) {
            world.clock.runFor(Duration.ofMillis(500));
            tasks.values().forEach(task -> task.read(() -> true));
            coordinate();
        }
        List<ModelTask.State> states =
                tasks.values().stream().map(task -> task.snapshot(id)).toList();
        if (run.flips(Event.FAIL, "checkpoint")) {
            return;
        }
        world.checkpoint = new Checkpoint(id, isListed, lineage, states);
        uncheckpointed.subList(0, assignments).clear();
        enumerator.notifyCheckpointComplete(id);
        for (int index = 0; index < parallelism; index++) {
            if (!run.flips(Event.LOSE_RESPONSE, "notification of task " + index)) {
                tasks.get(index).complete(id, states.get(index));
            }
        }
    }

    @Override
    public void assignSplits(SplitsAssignment<ShardSplit> assignment) {
        assignment.assignment().forEach((index, splits) -> {
            run.note("task " + index + " gets "
                    + splits.stream().map(ShardSplit::shardId).toList());
            uncheckpointed.add(new Assignment(index, splits));
            tasks.get(index).mailbox.add(reader -> reader.addSplits(splits));
        });
    }

    @Override
    public void sendEventToSourceReader(int index, SourceEvent event) {
        tasks.get(index).mailbox.add(reader -> reader.handleSourceEvents(event));
    }

    /** The call runs at once, and its result may wait. */
    @Override
    public <T> void callAsync(Callable<T> call, BiConsumer<T, Throwable> handler) {
        try {
            T result = call.call();
            listings.add(() -> handler.accept(result, null));
        } catch (Exception e) {
            listings.add(() -> handler.accept(null, e));
        }
    }

    @Override
    public <T> void callAsync(Callable<T> call, BiConsumer<T, Throwable> handler, long delay, long period) {
        throw new UnsupportedOperationException();
    }

    @Override
    public int currentParallelism() {
        return parallelism;
    }

    @Override
    public Map<Integer, ReaderInfo> registeredReaders() {
        Map<Integer, ReaderInfo> readers = new TreeMap<>();
        tasks.keySet().forEach(index -> readers.put(index, new ReaderInfo(index, "host")));
        return readers;
    }

    @Override
    public SplitEnumeratorMetricGroup metricGroup() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void signalNoMoreSplits(int index) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void runInCoordinatorThread(Runnable task) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
        tasks.values().forEach(ModelTask::close);
    }
}
