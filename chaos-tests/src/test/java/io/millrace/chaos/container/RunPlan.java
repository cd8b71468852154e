package io.millrace.chaos.container;

import io.millrace.chaos.check.StorageEvent;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What to run.
 *
 * @param layout how roles are spread
 * @param scenario what is done to the cluster
 * @param workloads what clients do, at the same time
 * @param seed where all choices come from
 * @param seconds how long clients work; 0 = as long as there is something to do
 */
record RunPlan(Layout layout, Scenario scenario, List<WorkloadKind> workloads, long seed, int seconds) {

    RunPlan {
        workloads = List.copyOf(workloads);
    }

    /**
     * Returns what the history must cover. Truncations, installations and torn tails depend on the moment of a fault, and these
     * workloads have no blocks that are large enough for final log files, so those are only counted.
     */
    Set<StorageEvent> mustCover() {
        if (workloads.stream().allMatch(WorkloadKind.CONTROL::equals)) {
            return Set.of();
        }
        // A purge takes 2 MiB of log in one group, which a short, slow or divided load would have to wait for.
        boolean purges = seconds >= 60 && !scenario.movesPartitions() && !workloads.contains(WorkloadKind.TRANSACTIONS);
        return purges
                ? Set.of(StorageEvent.ROLL, StorageEvent.PACK, StorageEvent.PURGE)
                : Set.of(StorageEvent.ROLL, StorageEvent.PACK);
    }

    /** Also the name of its directory. */
    String name() {
        return scenario.label() + "-"
                + workloads.stream().map(WorkloadKind::label).collect(Collectors.joining("+")) + "-"
                + layout.name().charAt(0) + seed;
    }
}
