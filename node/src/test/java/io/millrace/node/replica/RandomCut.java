package io.millrace.node.replica;

import io.millrace.node.rig.PowerCut;
import io.millrace.node.rig.SimulatedDisk;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Chooses the moment of a power failure from those of some work, each with the same probability, without knowing how many will come. */
final class RandomCut {

    private static final String AT_THE_END = "between two steps";

    private final Random random;
    private final Supplier<PowerCut> disk;
    private final LongSupplier acknowledged;
    private int moments;
    private Choice chosen;

    /** @param acknowledged the last entry that the replica had promised to keep */
    record Choice(String when, PowerCut cut, long acknowledged) {
        boolean isWithinTheWork() {
            return !when.equals(AT_THE_END);
        }
    }

    RandomCut(long seed, Supplier<PowerCut> disk, LongSupplier acknowledged) {
        random = new Random(seed);
        this.disk = disk;
        this.acknowledged = acknowledged;
    }

    void offer(SimulatedDisk.Moment moment) {
        offer(moment.toString());
    }

    private void offer(String when) {
        if (random.nextInt(++moments) == 0) {
            chosen = new Choice(when, disk.get(), acknowledged.getAsLong());
        }
    }

    /** Ends the work. */
    Choice choose() {
        offer(AT_THE_END);
        return chosen;
    }
}
