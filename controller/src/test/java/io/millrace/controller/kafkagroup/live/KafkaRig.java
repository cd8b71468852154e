package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** A coordinator over a log that applies entries when the test says so. A failover goes through a snapshot. */
public final class KafkaRig implements CoordinationLog {

    static final String GROUP = "g";
    static final int MAX_MEMBERS = 6;

    final World world;
    final Deque<Runnable> proposed = new ArrayDeque<>();
    KafkaCoordinator coordinator;
    Limits limits = Limits.UNLIMITED;
    /** Makes the stamp of an entry that is being applied. */
    Function<Limits, Quotas> stamped = Quotas::of;

    int maxMembers = MAX_MEMBERS;
    SessionTimeouts sessions = SessionTimeouts.DEFAULT;
    boolean failing;
    int entries;
    private CoordinationState state = CoordinationState.EMPTY;
    private long millis;

    KafkaRig() {
        this(FeatureLevels.KNOWN);
    }

    KafkaRig(int featureLevel) {
        world = World.withGroups(featureLevel).stream("a", 4).stream("b", 3);
        coordinator = start();
    }

    /** Returns a coordinator for tests that have no Kafka groups. */
    public static KafkaCoordinator idleCoordinator(CoordinationLog log) {
        return new KafkaCoordinator(
                log,
                new KafkaCoordinator.Settings(
                        () -> 0,
                        () -> ClusterTime.UNKNOWN,
                        () -> Quotas.of(Limits.UNLIMITED),
                        () -> 0,
                        SessionTimeouts.DEFAULT,
                        (group, event) -> {},
                        (delay, task) -> task.run()));
    }

    Quotas quotas() {
        return Quotas.of(limits);
    }

    private KafkaCoordinator start() {
        KafkaCoordinator next = new KafkaCoordinator(
                this,
                new KafkaCoordinator.Settings(
                        () -> millis,
                        () -> ClusterTime.of(world.nowMillis()),
                        this::quotas,
                        () -> maxMembers,
                        sessions,
                        (group, event) -> {},
                        (delay, task) -> task.run()));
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
        proposed.add(() -> {
            if (failing) {
                decision.failed(new MillraceException(ErrorCode.OVERLOADED, "no room"));
            } else {
                decision.decided(apply(command));
            }
        });
    }

    CoordinationOutcome apply(CoordinationEntry command) {
        entries++;
        CoordinationOutcome outcome = CoordinationHandlers.decide(
                state, image(), new Stamp(world.nowMillis(), stamped.apply(limits), Optional.empty()), command);
        if (outcome instanceof CoordinationOutcome.Accepted accepted) {
            state = state.apply(accepted.records());
        }
        return outcome;
    }

    void settle() {
        while (!proposed.isEmpty()) {
            proposed.remove().run();
        }
    }

    /** Replaces the coordinator. Entries that are in flight are lost. */
    void failOver() {
        coordinator.stopLeading(new MillraceException(ErrorCode.NO_LEADER, "deposed"));
        failing = true;
        settle();
        failing = false;
        CoordinationState restored = MetadataSnapshot.decode(
                        new MetadataSnapshot(image(), state, new LogPosition(1, 1)).encode())
                .coordination();
        assertThat(restored).isEqualTo(state);
        state = restored;
        coordinator = start();
    }

    void pass(Duration time) {
        millis += time.toMillis();
        world.wait(time);
        coordinator.tick();
        settle();
    }

    KafkaGroups groups() {
        return state.kafkaGroups();
    }

    KafkaGroup group() {
        return state.kafkaGroups().group(GROUP).orElseThrow();
    }

    StreamPartition partition(String topic, int number) {
        return new StreamPartition(world.stream(topic).uid(), number);
    }

    static KafkaGroupCommand commitOf(String member, int generation, StreamPartition partition, long offset) {
        return KafkaGroupCommand.newBuilder()
                .setGroup(GROUP)
                .setCommit(KafkaOffsetCommit.newBuilder()
                        .setMemberId(member)
                        .setGeneration(generation)
                        .addOffsets(offsetOf(partition).setOffset(offset)))
                .build();
    }

    static KafkaOffsetState.Builder offsetOf(StreamPartition partition) {
        return KafkaOffsetState.newBuilder().setStreamUid(partition.streamUid()).setPartition(partition.number());
    }

    /** Commits an offset in the first partition of the topic a. */
    GroupError commit(String member, int generation, long offset) {
        return write(commitOf(member, generation, partition("a", 0), offset));
    }

    /** Returns the error of the command, or else that of its first offset. */
    GroupError write(KafkaGroupCommand command) {
        CompletableFuture<List<GroupError>> result = coordinator.write(command);
        GroupError error = errorOf(() -> result);
        return error != GroupError.NONE || result.join().isEmpty()
                ? error
                : result.join().get(0);
    }

    /** Returns the answer to a request that needs only the log. */
    <A> A answer(CompletableFuture<A> request) {
        settle();
        assertThat(request).isCompleted();
        return request.join();
    }

    GroupError errorOf(Supplier<CompletableFuture<?>> request) {
        try {
            CompletableFuture<?> answer = request.get();
            settle();
            assertThat(answer).isDone();
            answer.join();
            return GroupError.NONE;
        } catch (GroupException | CompletionException e) {
            return GrpcErrors.unwrap(e) instanceof GroupException rejection
                    ? rejection.error()
                    : GroupError.COORDINATOR_NOT_AVAILABLE;
        }
    }
}
