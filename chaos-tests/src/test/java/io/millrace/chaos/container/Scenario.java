package io.millrace.chaos.container;

import java.util.List;
import java.util.Map;

/** What is done to a cluster while clients work on it. */
interface Scenario {

    /** For names of files and tables. */
    String label();

    /** Whether servers run with the shim that can make clock and disk wrong. */
    boolean needsShim();

    /** Whether the cluster has several replica groups, between which the workloads' partitions move. */
    default boolean movesPartitions() {
        return Boolean.getBoolean("chaos.moves");
    }

    /** Whether it damages files. Otherwise, a server that finds its files corrupt fails the history. */
    default boolean corruptsFiles() {
        return false;
    }

    /** Returns the environment variables that its servers need. */
    default Map<String, String> settings() {
        return Map.of();
    }

    /** The image that servers begin with; built by this call if it is not there. */
    String firstImage();

    /**
     * One course of it, not begun.
     *
     * @param seed where all choices come from
     * @param seconds how long it takes; 0 = as long as there is something to do
     */
    Course course(ContainerCluster cluster, List<Recorder> recorders, long seed, int seconds);
}
