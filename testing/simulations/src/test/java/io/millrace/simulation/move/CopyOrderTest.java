package io.millrace.simulation.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.balance.MovePorts;
import io.millrace.controller.balance.MoveRunner;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.log.SnapshotStore;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Several partitions move to one group, which takes far longer for a copy than it takes to request them all. */
class CopyOrderTest implements SnapshotStore {

    private static final int PARTITIONS = 8;
    private static final int PARTS = 100;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final MetadataStateMachine metadata =
            new MetadataStateMachine(this, MetadataStateMachine.Rules.REAL, (records, image) -> {});
    private final MoveRunner runner = new MoveRunner(new MovePorts(
            env,
            Runnable::run,
            metadata::image,
            () -> true,
            this::step,
            command -> CompletableFuture.completedFuture(commit(command)),
            version -> true));
    private final List<Long> moves = new ArrayList<>();
    private final Set<Long> failing = new HashSet<>();
    /** The move of each part that was copied. */
    private final List<Long> parts = new ArrayList<>();

    private long index;

    @BeforeEach
    void requestMoves() {
        NodeId node = new NodeId("n1");
        commit(MetadataCommands.createCluster("cluster", "00".repeat(32), FeatureLevels.KNOWN));
        commit(MetadataCommands.registerNode(new NodeInfo(node, "a", "", "", 1, "")));
        commit(MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(1), List.of(node), 0))));
        commit(MetadataCommands.createStream(
                "s", PARTITIONS, Duration.ofDays(1), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        commit(ProcessSteps.step(metadata.image().processes().firstEntry().getValue(), metadata.image())
                .whenDone());
        commit(MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(2), List.of(node), 0))));
        env.timers().every(Duration.ofMillis(7), runner::tick);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            commit(BalanceCommands.move(
                    metadata.image().stream("s").orElseThrow().uid(), partition, 2));
            moves.add(Collections.max(metadata.image().balance().moves().keySet()));
            env.runFor(Duration.ofMillis(270));
        }
    }

    @Test
    void theOldestMoveCopiesFirst() {
        env.runUntil("all moves end", () -> metadata.image().balance().moves().isEmpty());

        assertThat(parts.stream().distinct()).containsExactlyElementsOf(moves);
        assertThat(parts).isSorted();
    }

    @Test
    void aWaitingMoveSaysWhy() {
        assertThat(runner.progress(moves.get(0)).problem()).isEmpty();
        assertThat(runner.progress(moves.get(1)).problem()).isEqualTo("It waits for earlier moves to group 2.");
    }

    @Test
    void aFailingMoveDoesNotStopLaterOnes() {
        failing.add(moves.get(0));

        env.runUntil(
                "the other moves end",
                () -> metadata.image().balance().moves().keySet().equals(failing));

        assertThat(runner.progress(moves.get(0)).problem()).isEqualTo("The source is down.");
    }

    private CompletableFuture<MoveStepResponse> step(MoveStepRequest request) {
        long move = request.getCommand().getMoveId();
        MoveStepResponse.Builder response = MoveStepResponse.newBuilder();
        if (failing.contains(move)) {
            response.setProblem("The source is down.");
        } else if (request.getMaxBytes() > 0) {
            parts.add(move);
            response.setComplete(Collections.frequency(parts, move) == PARTS);
        }
        CompletableFuture<MoveStepResponse> reply = new CompletableFuture<>();
        env.timers().after(Duration.ofMillis(17), () -> reply.complete(response.build()));
        return reply;
    }

    private MetadataResult commit(MetadataEntry command) {
        Stamp stamp = new Stamp(env.time().wallMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty());
        return metadata.apply(new LogPosition(1, ++index), MetadataEntryCodec.encode(stamp, command));
    }

    @Override
    public Optional<MetadataSnapshot> read() {
        return Optional.empty();
    }

    @Override
    public void write(MetadataSnapshot snapshot) {}
}
