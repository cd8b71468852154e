package io.millrace.node.throttle;

import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * When writers are slowed down for want of disk space.
 *
 * @param slowAt part of the disk from which on writes are refused now and then, so that writers back off; 0 to 1
 * @param refuseAt part from which on every write is refused; what is left is for the log, for flushes and for retention
 */
public record DiskWatermarks(double slowAt, double refuseAt) {

    /** Slow at 85 %, nothing new at 92 %. */
    public static final DiskWatermarks DEFAULTS = new DiskWatermarks(0.85, 0.92);

    public DiskWatermarks {
        if (!(slowAt > 0 && slowAt < refuseAt && refuseAt <= 1)) {
            throw new IllegalArgumentException("the watermarks " + slowAt + " and " + refuseAt
                    + " must be in ascending order and between 0 and 1");
        }
    }

    /** Share of writes to refuse, 0 to 1, growing evenly between the two marks. */
    public double refusedShare(double fill) {
        return Math.min(1, Math.max(0, (fill - slowAt) / (refuseAt - slowAt)));
    }

    /**
     * Returns a sentence for the cluster's status if a node's disk is above the first mark.
     *
     * @param reclaimableBytes supplies the size of the deleted records that are still on the disk
     */
    public Optional<String> problem(double fill, LongSupplier reclaimableBytes) {
        if (fill <= slowAt) {
            return Optional.empty();
        }
        long megabytes = reclaimableBytes.getAsLong() / 1_000_000;
        return Optional.of("Its disk is " + Math.round(100 * fill) + "% full"
                + (megabytes > 0 ? ", with " + megabytes + " MB of deleted records that are not freed yet" : "")
                + ". Writes that need this node are " + (fill < refuseAt ? "throttled" : "rejected")
                + ", and it stops if the disk fills up. Add disk space.");
    }
}
