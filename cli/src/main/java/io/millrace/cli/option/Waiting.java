package io.millrace.cli.option;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Pause;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.ShardFilter;
import io.millrace.client.StreamDescription;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.StreamStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Waits for the cluster to finish something, with progress. */
public final class Waiting {

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final ConnectionOptions options;
    private final Duration timeout;

    public Waiting(ConnectionOptions options, Duration timeout) {
        this.options = options;
        this.timeout = timeout;
    }

    /**
     * Asks again and again until there is an answer.
     *
     * @param label what is waited for, for the display and the failure
     * @throws CommandFailure when it takes too long; the work goes on in the cluster
     */
    public <T> T until(String label, Supplier<Optional<T>> question) {
        return until(label, unmeasured(question));
    }

    /** As {@link #until(String, Supplier)}, for something whose progress can be seen. */
    public <T> T until(String label, Measured<T> question) {
        Environment environment = options.context().environment();
        long deadline = environment.time().monotonicNanos() + timeout.toNanos();
        try (ProgressDisplay progress = options.progress(label, ProgressDisplay.Unit.ITEMS)) {
            Optional<T> answer = question.get();
            while (answer.isEmpty()) {
                if (environment.time().monotonicNanos() - deadline > 0) {
                    throw late(label);
                }
                question.show(progress);
                Pause.of(PAUSE, environment);
                answer = question.get();
            }
            return answer.get();
        }
    }

    /**
     * Lets the client wait, which knows when the matter is over.
     *
     * @param wait gets the longest time to wait; fails with TIMEOUT after it
     * @throws CommandFailure when it takes too long; the work goes on in the cluster
     */
    public void during(String label, Consumer<Duration> wait) {
        Environment environment = options.context().environment();
        long deadline = environment.time().monotonicNanos() + timeout.toNanos();
        try (ProgressDisplay progress = options.progress(label, ProgressDisplay.Unit.ITEMS)) {
            Timers.Timer redraw = environment.timers().every(PAUSE, () -> progress.update(0, 0, ""));
            try {
                wait.accept(timeout);
            } catch (MillraceException e) {
                boolean isOver = environment.time().monotonicNanos() - deadline >= 0;
                throw e.code() == ErrorCode.TIMEOUT && isOver ? late(label) : e;
            } finally {
                redraw.cancel();
            }
        }
    }

    private CommandFailure late(String label) {
        return CommandFailure.refused(label + ": not finished after " + Human.duration(timeout)
                + "; the operation continues in the cluster. Increase --wait-timeout to wait longer.");
    }

    /** A question that can also tell how far its matter has come. */
    public interface Measured<T> extends Supplier<Optional<T>> {

        /** Shows it; called after {@link #get} gave nothing. */
        void show(ProgressDisplay progress);
    }

    private static <T> Measured<T> unmeasured(Supplier<Optional<T>> question) {
        return new Measured<>() {
            @Override
            public Optional<T> get() {
                return question.get();
            }

            @Override
            public void show(ProgressDisplay progress) {
                progress.update(0, 0, "");
            }
        };
    }

    /** The stream once it is ACTIVE, every one of its open shards with a leader. */
    public static Supplier<Optional<StreamDescription>> active(Cluster cluster, String stream) {
        return () -> {
            StreamDescription description = cluster.admin().describeStream(stream);
            if (description.status() != StreamStatus.ACTIVE) {
                return Optional.empty();
            }
            boolean led = cluster.admin().listShards(stream, ShardFilter.open()).stream()
                    .allMatch(shard -> shard.leaderNode().isPresent());
            return led ? Optional.of(description) : Optional.empty();
        };
    }
}
