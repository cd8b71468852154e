package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.history.Op;
import io.millrace.common.id.GroupId;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Interrupts each step of a move, by killing or cutting off the leader of the group that is committing it. The two faults take
 * turns, and the next seed exchanges them. Slow disks make a step last long enough to be hit.
 */
final class MoveStepFaults implements Course {
    private static final List<String> STEPS = List.of(
            "CANCEL", "UNDO", "FREEZE", "ADOPT", "SWITCH_GROUP", "ACTIVATE", "BACKFILL", "COPIED", "RELEASE", "END");

    private static final int SYNC_MILLIS = 700;

    /** The three commits of a handover then exceed its timeout, which cancels it. */
    private static final int CANCELING_SYNC_MILLIS = 4000;

    private static final int MAX_ATTEMPTS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final ContainerCluster cluster;
    private final List<Recorder> recorders;
    private final long seed;

    MoveStepFaults(ContainerCluster cluster, List<Recorder> recorders, long seed) {
        this.cluster = cluster;
        this.recorders = List.copyOf(recorders);
        this.seed = seed;
    }

    @Override
    public void run() {
        for (int i = 0; i < STEPS.size(); i++) {
            String step = STEPS.get(i);
            boolean kill = (seed + i) % 2 == 0;
            boolean hit = false;
            for (int attempt = 0; !hit && attempt < MAX_ATTEMPTS; attempt++) {
                hit = interrupt(step, kill);
            }
            assertThat(hit).as("a fault arrived before %s had finished", step).isTrue();
        }
    }

    /** Returns whether the step was still running when the fault had taken effect. */
    private boolean interrupt(String name, boolean kill) {
        cluster.servers().forEach(server -> server.slowDisk(SYNC_MILLIS));
        if (name.equals("CANCEL") || name.equals("UNDO")) {
            stallAHandover();
        }
        boolean hit;
        try (MoveStepWatch watch = new MoveStepWatch(cluster, name)) {
            MoveStepWatch.Step step = watch.awaitBeginning();
            Optional<ChaosServer> leader = leader(step.group(), cluster.servers());
            if (leader.isEmpty()) {
                return false;
            }
            ChaosServer victim = leader.get();
            long began = recorders.get(0).now();
            if (kill) {
                victim.kill();
            } else {
                cluster.router().cut(Fault.around(cluster, victim.spec().zone(), true, true));
            }
            hit = !watch.hasFinished(step);
            record(
                    Op.FAULT,
                    began,
                    "%s %s %s %s of move %d"
                            .formatted(
                                    kill ? "kill" : "cut off",
                                    victim.id(),
                                    hit ? "during" : "after",
                                    name,
                                    step.move()));
            cluster.servers().forEach(ChaosServer::healDevices);
            List<ChaosServer> others = cluster.servers().stream()
                    .filter(server -> !server.equals(victim))
                    .toList();
            await("another server leads", () -> leader(step.group(), others).isPresent());
        }
        long ended = recorders.get(0).now();
        Nemesis.heal(cluster);
        record(Op.HEAL, ended, name);
        await("the cluster is whole", cluster::isWhole);
        return hit;
    }

    /** No move ends on such slow disks, so no handover would begin later if every partition were already moving. */
    private void stallAHandover() {
        try (MoveStepWatch watch = new MoveStepWatch(cluster, "FREEZE")) {
            watch.awaitBeginning();
            cluster.servers().forEach(server -> server.slowDisk(CANCELING_SYNC_MILLIS));
        }
    }

    /** Asks the servers themselves, because the controllers' status waits for the slow disks. */
    private static Optional<ChaosServer> leader(int group, List<ChaosServer> servers) {
        String sample = "millrace_raft_leader{group=\"" + new GroupId(group) + "\",} 1";
        return servers.parallelStream()
                .filter(server -> {
                    try {
                        return server.metrics().contains(sample);
                    } catch (IOException notNow) {
                        return false;
                    }
                })
                .findAny();
    }

    private void await(String what, BooleanSupplier condition) {
        Await.until(what, TIMEOUT, ContainerCluster.POLL, condition, cluster::logs);
    }

    private void record(String function, long from, String note) {
        System.out.println(function + ": " + note);
        recorders.forEach(recorder -> recorder.nemesis(function, from, note));
    }

    @Override
    public void tell() {
        System.out.println("A fault has interrupted each of the steps " + STEPS);
    }
}
