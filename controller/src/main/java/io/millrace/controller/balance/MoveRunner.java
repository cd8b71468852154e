package io.millrace.controller.balance;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.removal.Removal;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.MoveShards.Step;
import io.millrace.proto.storage.v1.PartitionMove;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the moves of partitions while this controller leads (ADR 0101). A new leader repeats the current phase of each. Only the
 * serial executor changes its state.
 */
public final class MoveRunner {
    private static final Logger LOG = LoggerFactory.getLogger(MoveRunner.class);
    private static final JobFailures.Policy RETRIES =
            new JobFailures.Policy(ExponentialBackoff.ofMillis(50, 2000), 1, Duration.ofSeconds(30));
    private static final Duration POLL = Duration.ofMillis(100);

    /** Writers wait during a handover, so one that takes longer is canceled. */
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(10);

    private final MovePorts ports;
    private final JobFailures<Job> failures;
    private final Map<Long, Job> jobs = new ConcurrentHashMap<>();

    /** How far a move is. The problem says why its last step has made no progress, and is empty otherwise. */
    public record Progress(long remainingOffsets, String problem, boolean stalled) {}

    public MoveRunner(MovePorts ports) {
        this.ports = ports;
        failures = new JobFailures<>(RETRIES, ports.env().time());
    }

    /** Starts the phases that are new in the metadata. The serial executor calls it. */
    public void tick() {
        jobs.values().removeIf(job -> !job.isCurrent());
        failures.retain(jobs.values());
        MetadataImage image = ports.image().get();
        for (PartitionMove move : image.balance().moves().values()) {
            if (!jobs.containsKey(move.getId())) {
                Job job = new Job(move, image);
                jobs.put(move.getId(), job);
                job.start();
            }
        }
    }

    /** Thread-safe. */
    public Progress progress(long moveId) {
        Job job = jobs.get(moveId);
        return job == null
                ? new Progress(0, "", false)
                : new Progress(job.remaining, job.problem, failures.stalls().containsKey(job));
    }

    /** Returns the subject of a sentence about a move. */
    static String name(MetadataImage image, PartitionMove move) {
        return "The move of partition " + move.getPartition() + " of stream "
                + image.streamNames().get(move.getStreamUid()) + " from group " + move.getFromGroup() + " to group "
                + move.getToGroup();
    }

    private long now() {
        return ports.env().time().monotonicNanos();
    }

    private void after(Duration pause, Runnable task) {
        ports.env().timers().after(pause, () -> ports.serial().execute(task));
    }

    /** One phase of one move. Each step returns the pause before the next, until the metadata shows another phase. */
    private final class Job {
        private final PartitionMove move;
        private final String name;
        private final long version;
        private CopyPace pace = CopyPace.FIRST;
        private @Nullable MoveStepResponse target;
        private @Nullable String cancellation;

        private volatile long remaining;
        private volatile String problem = "";

        Job(PartitionMove move, MetadataImage image) {
            this.move = move;
            name = name(image, move);
            version = image.version();
        }

        boolean isCurrent() {
            return jobs.get(move.getId()) == this
                    && ports.leads().getAsBoolean()
                    && Objects.equals(
                            move, ports.image().get().balance().moves().get(move.getId()));
        }

        void start() {
            if (move.getPhase() == PartitionMove.Phase.CANCELING) {
                LOG.warn(
                        "{} is canceled. {}",
                        SafeText.of(name),
                        SafeText.of(ports.image()
                                .get()
                                .balance()
                                .history(move.getStreamUid(), move.getPartition())
                                .getCancellation()));
            } else {
                LOG.info("{} is in the phase {}", name, move.getPhase());
            }
            if (move.getPhase() == PartitionMove.Phase.HANDING_OVER) {
                after(HANDOVER_TIMEOUT, this::timeOut);
            }
            run();
        }

        /** It does not wait for the step in flight, whose group may be silent. */
        private void timeOut() {
            if (isCurrent() && cancellation == null) {
                cancellation = ("The handover took more than " + HANDOVER_TIMEOUT.toSeconds() + " seconds. " + problem)
                        .strip();
                var unused = handOver();
            }
        }

        private void run() {
            if (!isCurrent()) {
                jobs.remove(move.getId(), this);
                return;
            }
            var unused = CompletableFuture.completedFuture(this)
                    .thenCompose(Job::step)
                    .whenCompleteAsync(
                            (pause, failure) -> after(
                                    failure == null ? succeeded(pause) : failed(GrpcErrors.unwrap(failure)), this::run),
                            ports.serial());
        }

        private Duration succeeded(Duration pause) {
            failures.succeeded(this);
            problem = reasonToWait();
            return pause;
        }

        private String reasonToWait() {
            if (target != null && target.getHeld()) {
                return "It waits for transactions that were open when it began.";
            }
            if (awaitsEarlierMove()) {
                return "It waits for earlier moves to group " + move.getToGroup() + ".";
            }
            boolean copied =
                    move.getPhase() == PartitionMove.Phase.RELEASING || (target != null && target.getComplete());
            return copied && isReleaseHeld() ? "It waits for a backup to end." : "";
        }

        private Duration failed(Throwable failure) {
            pace = CopyPace.FIRST;
            problem = String.valueOf(failure.getMessage());
            return failures.failed(this, name, GrpcErrors.fromStatus(failure));
        }

        private CompletableFuture<Duration> step() {
            return switch (move.getPhase()) {
                case HANDING_OVER -> handOver();
                case COPYING -> copy();
                case RELEASING ->
                    isReleaseHeld()
                            ? CompletableFuture.completedFuture(POLL)
                            : end(call(move.getFromGroup(), command(Step.RELEASE), 0));
                case CANCELING ->
                    end(CompletableFuture.allOf(
                            call(move.getFromGroup(), command(Step.UNDO), 0),
                            call(move.getToGroup(), command(Step.UNDO), 0)));
                case UNRECOGNIZED -> throw new IllegalStateException("The phase is from a newer version.");
            };
        }

        private CompletableFuture<Duration> handOver() {
            if (cancellation != null) {
                return commit(BalanceCommands.cancel(move.getId(), cancellation));
            }
            return call(move.getFromGroup(), command(Step.FREEZE).setKeepTiering(true), 0)
                    .thenCompose(frozen -> call(
                                    move.getToGroup(),
                                    command(Step.ADOPT).addAllHandovers(frozen.getHandoversList()),
                                    0)
                            .thenCompose(adopted -> commit(
                                    BalanceCommands.switchGroup(move.getId(), frozen.getTerm(), adopted.getTerm()))));
        }

        private CompletableFuture<Duration> copy() {
            if (target == null) {
                return ask(Step.ACTIVATE, 0).thenApply(done -> Duration.ZERO);
            }
            if (target.getHeld()) {
                return ask(Step.BACKFILL, 0).thenApply(done -> POLL);
            }
            if (target.getComplete()) {
                // A node that still sends readers to the source should find the shards there.
                return isReleaseHeld() || !ports.nodesHave().test(version)
                        ? CompletableFuture.completedFuture(POLL)
                        : commit(BalanceCommands.copied(move.getId()));
            }
            if (awaitsEarlierMove()) {
                return CompletableFuture.completedFuture(POLL);
            }
            long began = now();
            return ask(Step.BACKFILL, pace.bytes()).thenApply(done -> {
                pace = pace.after(Duration.ofNanos(now() - began));
                return pace.pause();
            });
        }

        /** A group copies for its oldest move, so that later ones cannot overtake it forever. */
        private boolean awaitsEarlierMove() {
            return isInLine()
                    && jobs.values().stream()
                            .anyMatch(other -> other.move.getToGroup() == move.getToGroup()
                                    && other.move.getId() < move.getId()
                                    && other.isInLine());
        }

        /** A job that fails holds up no other. It also keeps trying, or its problem would disappear from the reports. */
        private boolean isInLine() {
            return target != null && !target.getHeld() && !target.getComplete() && !failures.isFailing(this);
        }

        private boolean isReleaseHeld() {
            return ports.image()
                    .get()
                    .cluster()
                    .backups()
                    .stop(Removal.RELEASE, ports.env().time().wallMillis());
        }

        private CompletableFuture<MoveStepResponse> ask(Step step, int maxBytes) {
            return call(move.getToGroup(), command(step), maxBytes).thenCompose(response -> {
                target = response;
                remaining = response.getRemainingOffsets();
                long unsettled = response.getUnsettledShardUid();
                return unsettled == 0
                        ? CompletableFuture.completedFuture(response)
                        : call(
                                move.getFromGroup(),
                                command(Step.SETTLE).clearShardUids().addShardUids(unsettled),
                                0);
            });
        }

        private CompletableFuture<Duration> end(CompletableFuture<?> calls) {
            return calls.thenCompose(done -> commit(BalanceCommands.end(move.getId())));
        }

        private MoveShards.Builder command(Step step) {
            return MoveShards.newBuilder()
                    .setMoveId(move.getId())
                    .setSourceGroup(move.getFromGroup())
                    .setStep(step)
                    .addAllShardUids(move.getShardUidsList());
        }

        /** The future succeeds on the serial executor. A group's rejection of the handover is final. */
        private CompletableFuture<MoveStepResponse> call(int group, MoveShards.Builder command, int maxBytes) {
            trace("begins", command.getStep(), group);
            return ports.groups()
                    .apply(MoveStepRequest.newBuilder()
                            .setGroup(group)
                            .setCommand(command)
                            .setMaxBytes(maxBytes)
                            .build())
                    .thenApplyAsync(
                            response -> {
                                trace("has finished", command.getStep(), group);
                                if (!response.getProblem().isEmpty()) {
                                    cancellation = response.getProblem();
                                    throw new MillraceException(ErrorCode.RESOURCE_IN_USE, response.getProblem());
                                }
                                return response;
                            },
                            ports.serial());
        }

        private CompletableFuture<Duration> commit(MetadataEntry command) {
            Enum<?> step = command.getBalance().getCommandCase();
            trace("begins", step, GroupId.METADATA.value());
            return ports.metadata().apply(command).thenApply(done -> {
                trace("has finished", step, GroupId.METADATA.value());
                return POLL;
            });
        }

        private void trace(String event, Enum<?> step, int group) {
            LOG.debug("Move {} {} the step {} in group {}", move.getId(), event, step, group);
        }
    }
}
