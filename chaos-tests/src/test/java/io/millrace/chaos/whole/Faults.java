package io.millrace.chaos.whole;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/** Plays the rounds of a history. For one thread. */
final class Faults {
    private static final int OPERATION_SPREAD_MILLIS = 5000;

    private final Services services;
    private final Cluster cluster;
    private final Operations operations;
    private final Journal journal;
    private final Waits waits;
    private final SplittableRandom random;
    /** It is frozen but never restarted, so that a leak has time to show. */
    private final Server survivor;

    Faults(
            Services services,
            Cluster cluster,
            Operations operations,
            Journal journal,
            Waits waits,
            SplittableRandom random) {
        this.services = services;
        this.cluster = cluster;
        this.operations = operations;
        this.journal = journal;
        this.waits = waits;
        this.random = random;
        survivor =
                cluster.controllers().get(random.nextInt(cluster.controllers().size()));
    }

    /** Returns when the faults are over and the operations are done. */
    void play(Round round) throws IOException, InterruptedException, ExecutionException {
        List<Server> candidates = cluster.members().stream()
                .filter(server -> round.fault() == Round.Fault.FREEZE
                        || round.fault() == Round.Fault.SICK_DISK
                        || !server.equals(survivor))
                .toList();
        Server victim = candidates.get(random.nextInt(candidates.size()));
        cluster.awaitDispensable(victim);
        ExecutorService operators =
                Executors.newFixedThreadPool(round.operations().size());
        AtomicBoolean over = new AtomicBoolean();
        try {
            List<Future<?>> running = new ArrayList<>();
            for (Round.Operation operation : round.operations()) {
                SplittableRandom own = random.split();
                running.add(operators.submit(() -> {
                    do {
                        Thread.sleep(own.nextInt(OPERATION_SPREAD_MILLIS));
                        operations.perform(operation, own.nextInt(Integer.MAX_VALUE));
                    } while (operation == Round.Operation.KEEP_MOVING && !over.get());
                    return null;
                }));
            }
            // The fault strikes before some operations, and in the middle of others.
            Thread.sleep(random.nextInt(OPERATION_SPREAD_MILLIS));
            Runnable endOutage = begin(round.outage());
            strike(round.fault(), victim);
            endOutage.run();
            over.set(true);
            for (Future<?> operation : running) {
                operation.get();
            }
        } finally {
            operators.shutdownNow();
        }
    }

    /** Returns what ends the outage, once it has had an effect. */
    private Runnable begin(Round.Outage outage) {
        return switch (outage) {
            case NONE -> () -> {};
            case BUCKET -> {
                journal.count("BUCKET_OUTAGE", "");
                services.bucket().stop();
                yield () -> {
                    waits.until(
                            "the outage of the bucket is reported",
                            () -> !cluster.client()
                                    .operations()
                                    .tier()
                                    .problems()
                                    .isEmpty());
                    services.bucket().goOn();
                    journal.note("The bucket is back.");
                };
            }
            case KEYS -> {
                journal.count("KEY_OUTAGE", "");
                services.vault().sealed = true;
                yield () -> {
                    waits.until(
                            "the missing keys are reported",
                            () -> cluster.client().admin().clusterStatus().problems().stream()
                                    .anyMatch(problem -> problem.contains("lacks data keys")));
                    services.vault().sealed = false;
                    journal.note("The key service is back.");
                };
            }
        };
    }

    private void strike(Round.Fault fault, Server victim) throws IOException, InterruptedException {
        journal.count(fault.name(), fault == Round.Fault.JOIN || fault == Round.Fault.LEAVE ? "" : victim.id());
        switch (fault) {
            case JOIN -> cluster.join();
            case LEAVE -> cluster.leave();
            case FREEZE -> {
                victim.signal("STOP");
                // The freeze outlasts the server's leaderships and leases.
                Thread.sleep(random.nextInt(12_000, 25_000));
                victim.signal("CONT");
            }
            case KILL -> {
                victim.kill();
                Thread.sleep(random.nextInt(20_000));
                victim.launch();
            }
            case LONG_ABSENCE -> {
                victim.kill();
                Thread.sleep(random.nextInt(60_000, 90_000));
                victim.launch();
                waits.until(
                        victim.id() + " has installed a checkpoint", () -> victim.hasLogged("installed a checkpoint"));
            }
            case SICK_DISK -> {
                Disks disks = services.disks().orElseThrow();
                disks.delaySyncs(victim, 3000);
                Thread.sleep(random.nextInt(20_000, 40_000));
                disks.delaySyncs(victim, 0);
            }
            case RESTART -> {
                victim.stop();
                victim.launch();
            }
            case LOSE_DISK -> {
                victim.loseDisk();
                victim.launch();
            }
        }
    }
}
