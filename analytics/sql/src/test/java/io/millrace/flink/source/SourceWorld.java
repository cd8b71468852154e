package io.millrace.flink.source;

import io.millrace.common.error.MillraceException;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.sink.ModelSink;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exemption;
import io.millrace.testkit.explore.Oracle;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.execution.SuppressRestartsException;

/**
 * A job copies a stream that has been split, and that is merged while it runs. It must store each record once, or fail and name a
 * cause that has really happened.
 */
public final class SourceWorld {
    private static final int ROUNDS = 6;
    private static final int RECOVERY_ROUNDS = 30;

    /** How the job and its stream are configured. */
    public enum Kind {
        CONTINUOUS,
        BOUNDED,
        LATEST,
        /** No waiting child reports an expiry that its parent has missed. */
        UNSPLIT,
        WITHOUT_CHECKPOINTS
    }

    final Run run;
    final SimulatedEnvironment clock = new SimulatedEnvironment(1);
    final ModelStream stream;
    final ModelSink sink;
    final Configuration options = Configuration.fromMap(Map.of("stream", "in"));
    ModelJob.Checkpoint checkpoint;

    private final Kind kind;
    private final Oracle<String> oracle;
    private final List<String> owed = new ArrayList<>();

    /** Words of the errors with which the job may end. */
    private final List<String> causes = new ArrayList<>();

    private ModelJob job;
    private int parallelism = 2;
    private boolean hasEnded;
    private boolean hasLateRecords;

    public SourceWorld(Run run, Kind kind) {
        this.run = run;
        this.kind = kind;
        oracle = new Oracle<>(run);
        stream = new ModelStream(run, clock);
        sink = new ModelSink(run, clock.timers());
        options.set(MillraceOptions.BOUNDED, kind == Kind.BOUNDED);
        options.set(MillraceOptions.START, kind == Kind.LATEST ? "latest" : "earliest");
    }

    boolean hasCheckpoints() {
        return kind != Kind.WITHOUT_CHECKPOINTS;
    }

    public void play() {
        // Flink fences the tasks of an earlier attempt.
        run.forbidFreezes();
        run.closeAtEnd(this::stopJob);
        if (!hasCheckpoints()) {
            run.allow(Exemption.REPEATS_AFTER_INTERRUPTION);
        }
        offerEvents();
        write("a1");
        write("b2");
        if (hasCheckpoints() && kind != Kind.UNSPLIT) {
            stream.reshard();
        }
        write("a3");
        write("b4");
        for (int round = 0; round < ROUNDS && !hasEnded; round++) {
            if (kind == Kind.CONTINUOUS && round == 2) {
                stream.reshard();
            }
            if (kind == Kind.LATEST ? hasPosition() && !hasLateRecords : kind != Kind.BOUNDED && round == 2) {
                hasLateRecords = true;
                write("b5");
                write("a6");
            }
            round();
        }
        run.endFaults();
        for (int round = 0; round < RECOVERY_ROUNDS && !hasEnded && (round < 3 || isWorking()); round++) {
            round();
        }
        if (!hasEnded && isWorking()) {
            run.violate(Violation.STUCK, "the job makes no progress, and has stored " + sink.stored());
        }
        oracle.judge(sink.stored(), List.of(), List.of());
    }

    private boolean isWorking() {
        return kind == Kind.BOUNDED || !sink.stored().containsAll(owed);
    }

    /** Until a checkpoint has the shards, the job starts at whatever the stream has. */
    private boolean hasPosition() {
        return checkpoint != null && checkpoint.isListed();
    }

    private void offerEvents() {
        run.offer(Event.RESHARD, 2, () -> true, stream::reshard);
        if (hasCheckpoints()) {
            BooleanSupplier hasPosition = this::hasPosition;
            run.offer(Event.EXPIRE, 1, hasPosition, () -> cause("expired", stream::expireRecords));
            run.offer(Event.EXPIRE, "shards", 1, hasPosition, () -> cause("expired", stream::expireClosedShards));
            run.offer(Event.EXPIRE, "producers", 1, () -> true, () -> cause("can no longer tell", sink::forget));
            run.offer(Event.RECREATE, 1, hasPosition, () -> cause("was deleted", stream::recreate));
        }
    }

    private void cause(String words, Runnable change) {
        causes.add(words);
        change.run();
    }

    private void write(String record) {
        stream.write(record);
        if (kind == Kind.LATEST && !hasLateRecords) {
            return;
        }
        owed.add(record.toUpperCase(Locale.ROOT));
        oracle.acknowledged(record.toUpperCase(Locale.ROOT), record.charAt(0));
    }

    private void round() {
        if (job != null && hasCheckpoints() && run.flips(Event.UPDATE, "parallelism")) {
            parallelism = parallelism % 3 + 1;
            stopJob();
        }
        if (!hasEnded && run.start("job", this::work).isDead()) {
            stopJob();
        }
    }

    private void work() throws IOException, InterruptedException {
        try {
            if (job == null) {
                job = new ModelJob(this, parallelism);
                job.start();
            }
            run.call("after a checkpoint", Call.SAFE, () -> true, IllegalStateException::new);
            job.step();
            job.step();
            run.call("between checkpoints", Call.SAFE, () -> true, IllegalStateException::new);
            if (hasCheckpoints()) {
                job.checkpoint();
            }
            hasEnded = job.isFinished();
        } catch (MillraceException retried) {
            stopJob();
        } catch (SuppressRestartsException | IllegalStateException e) {
            String message = String.valueOf(e.getCause() == null ? e : e.getCause());
            if (causes.stream().noneMatch(message::contains)) {
                throw e;
            }
            run.note("the job fails: " + message);
            owed.forEach(oracle::removed);
            hasEnded = true;
        }
    }

    private void stopJob() {
        if (job != null) {
            job.close();
            job = null;
        }
    }
}
