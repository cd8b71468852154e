package io.millrace.controller.transaction.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.controller.transaction.state.TransactionResult;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.EndTransactions;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.TransactionAddition;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionEnd;
import io.millrace.proto.storage.v1.TransactionState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A coordinator whose log entries and steps happen when the test says so. A failover goes through a snapshot. */
final class TransactionRig implements CoordinationLog {
    static final String ID = "app";
    static final String GROUP = "readers";
    static final int TIMEOUT_MILLIS = 10_000;

    final World world = World.withGroups().stream("in", 8);
    final int replicaGroup = world.image().groups().keySet().iterator().next().value();

    /** Each runs with true to take effect, or with false to be lost. */
    final Deque<Consumer<Boolean>> entries = new ArrayDeque<>();

    final List<Step> steps = new ArrayList<>();
    final Map<Long, Boolean> ended = new HashMap<>();
    TransactionCoordinator coordinator;
    CoordinationState state = CoordinationState.EMPTY;
    boolean groupsDown;
    int appliedEntries;
    private long wentBackMillis;
    private ClusterTime.Followed followed = ClusterTime.Followed.NONE;
    private final Deque<Runnable> timers = new ArrayDeque<>();

    /** Makes the following entries those of a cluster at another feature level. */
    void setLevel(int level) {
        MetadataImage image = world.image();
        world.resume(MetadataDelta.next(
                image,
                image.version() + 1,
                List.of(MetadataRecords.cluster(image.cluster().withFeatureLevel(level)))));
    }

    record Step(int group, EndTransactions ends, CompletableFuture<Void> response) {}

    TransactionRig() {
        coordinator = start();
    }

    private TransactionCoordinator start() {
        TransactionCoordinator next = new TransactionCoordinator(
                this,
                (group, ends) -> {
                    Step step = new Step(group.value(), ends, new CompletableFuture<>());
                    steps.add(step);
                    return step.response();
                },
                new TransactionCoordinator.Settings(
                        () -> world.nowMillis() + wentBackMillis,
                        () -> new ClusterTime(world.nowMillis(), ClusterTime.Doubt.NONE, followed),
                        (delay, task) -> timers.add(task),
                        () -> CompletableFuture.completedFuture(null),
                        outcome -> {},
                        warning -> {}));
        next.lead();
        return next;
    }

    @Override
    public CoordinationState state() {
        return state;
    }

    @Override
    public MetadataImage image() {
        return world.image();
    }

    @Override
    public void propose(CoordinationEntry command, Decision decision) {
        entries.add(applied -> {
            if (!applied) {
                decision.failed(unknownOutcome());
                return;
            }
            appliedEntries++;
            var outcome =
                    (CoordinationOutcome.Accepted) CoordinationHandlers.decide(state, image(), world.stamp(), command);
            state = state.apply(outcome.records());
            decision.decided(outcome);
        });
    }

    static MillraceException unknownOutcome() {
        return new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "injected");
    }

    void runTimers() {
        while (!timers.isEmpty()) {
            timers.remove().run();
        }
    }

    void settle() {
        do {
            runTimers();
            if (!entries.isEmpty()) {
                entries.remove().accept(true);
            } else if (!steps.isEmpty()) {
                Step step = steps.remove(0);
                if (groupsDown) {
                    step.response().completeExceptionally(unknownOutcome());
                } else {
                    step.ends().getCommittedList().forEach(number -> ended.putIfAbsent(number, true));
                    step.ends().getAbortedList().forEach(number -> ended.putIfAbsent(number, false));
                    step.response().complete(null);
                }
            }
        } while (!entries.isEmpty() || !steps.isEmpty() || !timers.isEmpty());
    }

    /** Replaces the coordinator. An entry that is in flight is applied or lost. */
    void failOver(boolean applyEntry) {
        coordinator.stopLeading(new MillraceException(ErrorCode.NO_LEADER, "deposed"));
        while (!entries.isEmpty()) {
            entries.remove().accept(applyEntry);
        }
        CoordinationState restored = MetadataSnapshot.decode(
                        new MetadataSnapshot(image(), state, new LogPosition(1, 1)).encode())
                .coordination();
        assertThat(restored).isEqualTo(state);
        state = restored;
        coordinator = start();
    }

    void pass(Duration time) {
        world.wait(time);
        coordinator.tick();
        settle();
    }

    void turnTimeBack(Duration time) {
        coordinator.tick();
        wentBackMillis += time.toMillis();
        world.wait(time.negated());
    }

    void turnTimeAhead(Duration time) {
        turnTimeBack(time.negated());
        followed = new ClusterTime.Followed(time.toMillis(), world.nowMillis() + ClockRule.PROBATION.toMillis());
    }

    TransactionState accept(TransactionCommand.Builder command) {
        CompletableFuture<TransactionResult> result = coordinator.submit(command.build());
        settle();
        assertThat(result).isCompleted();
        return result.join().state();
    }

    GroupError errorOf(TransactionCommand.Builder command) {
        CompletableFuture<GroupError> error = errorOf(coordinator.submit(command.build()));
        settle();
        assertThat(error).isCompleted();
        return error.join();
    }

    static CompletableFuture<GroupError> errorOf(CompletableFuture<?> request) {
        return request.handle((result, failure) ->
                failure == null ? GroupError.NONE : ((GroupException) GrpcErrors.unwrap(failure)).error());
    }

    static TransactionCommand.Builder init(String id) {
        return TransactionCommand.newBuilder()
                .setTransactionalId(id)
                .setProducerId(-1)
                .setEpoch(-1)
                .setInit(TIMEOUT_MILLIS);
    }

    static TransactionCommand.Builder by(TransactionState producer) {
        return TransactionCommand.newBuilder()
                .setTransactionalId(producer.getTransactionalId())
                .setProducerId(producer.getProducerId())
                .setEpoch(producer.getEpoch());
    }

    static TransactionCommand.Builder add(TransactionState producer, int group) {
        return by(producer).setAdd(TransactionAddition.newBuilder().addReplicaGroups(group));
    }

    static TransactionCommand.Builder end(TransactionState producer, boolean commit, boolean nextEpoch) {
        return by(producer).setEnd(TransactionEnd.newBuilder().setCommit(commit).setNextEpoch(nextEpoch));
    }

    TransactionCommand.Builder offset(TransactionState producer, int partition, long offset) {
        TransactionCommand.Builder command = by(producer);
        command.getOffsetsBuilder()
                .setGroup(GROUP)
                .getCommitBuilder()
                .setGeneration(-1)
                .addOffsetsBuilder()
                .setStreamUid(world.stream("in").uid())
                .setPartition(partition)
                .setOffset(offset);
        return command;
    }

    /** Returns the group's offset, or 0 if it has none. */
    long committedOffset(int partition) {
        return state.kafkaGroups()
                .group(GROUP)
                .map(group -> group.offsets()
                        .get(new StreamPartition(world.stream("in").uid(), partition)))
                .map(KafkaOffsetState::getOffset)
                .orElse(0L);
    }
}
