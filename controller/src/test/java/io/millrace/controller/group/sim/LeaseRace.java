package io.millrace.controller.group.sim;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.table.live.ItemWrites;
import io.millrace.proto.storage.v1.AttributeChangeState;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.ItemUpdateState;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.WrittenItem;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.SimulatedLogCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Writers that race for one item of a lease table, round after round, over three simulated controllers whose leader crashes now and then. Each
 * writes "round r is mine" under the condition that the item is at round r - 1. One that hears nothing certain tries again, and finds its own
 * name if it had won.
 */
final class LeaseRace {

    private static final Duration ARRIVAL = Duration.ofMillis(3);
    private static final Duration TRY_AGAIN = Duration.ofMillis(50);
    private static final int ROUNDS_PER_CRASH = 25;

    private final SimulatedEnvironment env;
    private final int writers;
    private final Map<NodeId, Controller> controllers = new HashMap<>();
    private final SimulatedLogCluster<MetadataResult> logs;
    private final List<Integer> winners = new ArrayList<>();
    private int losers;
    private int uncertain;

    LeaseRace(long seed, int writers) {
        env = new SimulatedEnvironment(seed);
        this.writers = writers;
        byte[] first = new MetadataSnapshot(MetadataImage.EMPTY, tableWithItem(), LogPosition.NONE).encode();
        List<NodeId> ids =
                IntStream.rangeClosed(1, 3).mapToObj(i -> new NodeId("c" + i)).toList();
        Map<NodeId, MemorySnapshot> disks = new HashMap<>();
        ids.forEach(id -> disks.put(id, new MemorySnapshot(first, bytes -> bytes)));
        logs = new SimulatedLogCluster<>(
                env,
                GroupId.METADATA,
                ids,
                id -> {
                    MetadataStateMachine machine = new MetadataStateMachine(
                            disks.get(id), MetadataStateMachine.Rules.REAL, (records, image) -> {});
                    controllers.put(id, new Controller(id, machine));
                    return machine;
                },
                new SimulatedLogCluster.Settings(
                        Duration.ofMillis(2), Duration.ofMillis(500), Duration.ofSeconds(1), 10, 1 << 20, 4L << 20));
    }

    private static CoordinationState tableWithItem() {
        return CoordinationState.EMPTY.apply(List.of(
                CoordinationRecord.newBuilder()
                        .setTable(TableState.newBuilder().setName("race").setKeyAttribute("leaseKey"))
                        .build(),
                CoordinationRecord.newBuilder()
                        .setItem(ItemState.newBuilder()
                                .setTable("race")
                                .setKey("k")
                                .setAttributes(AttributesState.newBuilder()
                                        .putValues(
                                                "leaseKey",
                                                AttributeState.newBuilder()
                                                        .setS("k")
                                                        .build())
                                        .putValues("round", number(0))))
                        .build()));
    }

    private static AttributeState number(int value) {
        return AttributeState.newBuilder().setN(String.valueOf(value)).build();
    }

    /** Answers that were neither a yes nor a no. */
    int uncertain() {
        return uncertain;
    }

    /** Runs a round and returns its winners; all others were told that their condition failed. */
    List<Integer> round(int round) {
        winners.clear();
        losers = 0;
        if (round % ROUNDS_PER_CRASH == 0) {
            leader().ifPresent(leader -> {
                var unused = env.timers().after(ARRIVAL, () -> logs.crash(leader.id));
                var unusedToo = env.timers().after(TRY_AGAIN, () -> logs.restart(leader.id));
            });
        }
        for (int writer = 0; writer < writers; writer++) {
            write(round, writer, Duration.ofNanos((long)
                    (env.random("arrival" + round + "/" + writer).nextDouble() * ARRIVAL.toNanos())));
        }
        env.runUntil("all writers of round " + round + " have their answers", () -> winners.size() + losers == writers);
        return List.copyOf(winners);
    }

    private void write(int round, int writer, Duration later) {
        var unused = env.timers()
                .after(
                        later,
                        () -> leader().ifPresentOrElse(
                                        leader -> leader.writes.offer(
                                                List.of(claim(round, writer)), new WriteQueue.Reply<>() {
                                                    @Override
                                                    public void answered(List<ItemResult> results) {
                                                        decided(round, writer, results.get(0));
                                                    }

                                                    @Override
                                                    public void failed(MillraceException reason) {
                                                        uncertain++;
                                                        write(round, writer, TRY_AGAIN);
                                                    }
                                                }),
                                        () -> write(round, writer, TRY_AGAIN)));
    }

    private void decided(int round, int writer, ItemResult result) {
        AttributesState item = result.after().orElseThrow();
        boolean mine = item.getValuesOrThrow("round").equals(number(round))
                && item.getValuesOrThrow("owner").equals(number(writer));
        if (mine) {
            winners.add(writer);
        } else if (result.kind() == ItemResult.Kind.CONDITION_FAILED) {
            losers++;
        } else {
            throw new AssertionError("writer " + writer + " of round " + round + " was answered " + result);
        }
    }

    private static WrittenItem claim(int round, int writer) {
        return WrittenItem.newBuilder()
                .setTable("race")
                .setCondition(ConditionState.newBuilder()
                        .setTest(AttributeTestState.newBuilder()
                                .setAttribute("round")
                                .setEquals(number(round - 1))))
                .setUpdate(ItemUpdateState.newBuilder()
                        .setKey(ItemKeyState.newBuilder()
                                .setAttribute("leaseKey")
                                .setValue("k"))
                        .addChanges(AttributeChangeState.newBuilder()
                                .setAttribute("round")
                                .setAdd("1"))
                        .addChanges(AttributeChangeState.newBuilder()
                                .setAttribute("owner")
                                .setPut(number(writer))))
                .build();
    }

    private Optional<Controller> leader() {
        return controllers.values().stream()
                .filter(controller -> logs.log(controller.id).leadership().ready())
                .findFirst();
    }

    private final class Controller implements CoordinationLog {

        private final NodeId id;
        private final MetadataStateMachine machine;
        private final WriteQueue<List<WrittenItem>, ItemResult> writes =
                new WriteQueue<>(this, new ItemWrites(this, (delay, task) -> {
                    var unused = env.timers().after(delay, task);
                }));

        Controller(NodeId id, MetadataStateMachine machine) {
            this.id = id;
            this.machine = machine;
        }

        @Override
        public CoordinationState state() {
            return machine.coordination();
        }

        @Override
        public MetadataImage image() {
            return machine.image();
        }

        @Override
        public void propose(CoordinationEntry command, Decision decision) {
            if (!logs.log(id).leadership().ready()) {
                later(() -> decision.failed(new MillraceException(ErrorCode.NOT_LEADER, "deposed")));
                return;
            }
            Stamp stamp = new Stamp(env.time().wallMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty());
            var unused = logs.log(id)
                    .propose(MetadataEntryCodec.encode(stamp, MetadataCommands.coordination(command)))
                    .whenComplete((committed, failure) -> later(() -> {
                        if (failure == null) {
                            decision.decided(committed.result().coordination().orElseThrow());
                        } else {
                            decision.failed(new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "the leader is lost"));
                        }
                    }));
        }

        private void later(Runnable task) {
            var unused = env.timers().after(Duration.ZERO, task);
        }
    }
}
