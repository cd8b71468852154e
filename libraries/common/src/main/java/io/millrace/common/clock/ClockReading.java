package io.millrace.common.clock;

/**
 * What a server's clocks show in one moment.
 *
 * @param machineMillis the machine's wall clock, milliseconds since the epoch
 * @param cluster the cluster's time as the server goes by it; {@link ClusterTime#UNKNOWN} when it has just started
 */
public record ClockReading(long machineMillis, ClusterTime cluster) {

    /** That much later. */
    public ClockReading plus(long passedMillis) {
        return new ClockReading(
                machineMillis + passedMillis, cluster.isKnown() ? cluster.plus(passedMillis) : ClusterTime.UNKNOWN);
    }
}
