package io.millrace.common.env;

/**
 * The environment of one server of a cluster: time is the cluster's.
 *
 * @param machine timers and randomness, and the clocks that the cluster's time is made of
 * @param time the cluster's time on this server
 */
public record ClusterEnvironment(Environment machine, ClusterClock time) implements Environment {

    public static ClusterEnvironment of(Environment machine) {
        return new ClusterEnvironment(machine, new ClusterClock(machine.time()));
    }

    @Override
    public Timers timers() {
        return machine.timers();
    }

    @Override
    public RandomSource random(String component) {
        return machine.random(component);
    }
}
