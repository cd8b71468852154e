package io.millrace.common.concurrent;

import io.millrace.common.limits.Lane;
import java.util.HashMap;
import java.util.Map;

/** A budget of which one lane gets about half, and all lanes of one client two thirds. The more is taken, the less each gets. Thread-safe. */
public final class FairBudget {

    private final long max;

    // All guarded by this. The maps have no zeros.
    private final Map<Lane, Long> lanes = new HashMap<>();
    private final Map<String, Long> clients = new HashMap<>();
    private long held;

    /**
     * Creates a budget of which nothing is taken.
     *
     * @param max the whole budget, in any unit
     */
    public FairBudget(long max) {
        this.max = max;
    }

    /**
     * Takes a part, unless it does not fit or the lane has its share already.
     *
     * @param lane who takes it
     * @param amount a positive number
     * @return whether it was taken
     */
    public synchronized boolean tryTake(Lane lane, long amount) {
        long free = max - held;
        if (amount > free || lanes.getOrDefault(lane, 0L) + clients.getOrDefault(lane.client(), 0L) >= 2 * free) {
            return false;
        }
        add(lane, amount);
        return true;
    }

    /**
     * Gives back what a lane has taken.
     *
     * @param lane who took it
     * @param amount a positive number
     */
    public synchronized void release(Lane lane, long amount) {
        add(lane, -amount);
    }

    /** {@return how much all lanes hold} */
    public synchronized long held() {
        return held;
    }

    /**
     * Returns whether other lanes hold a part.
     *
     * @param lane the one that does not count
     * @return false if the lane has the budget to itself
     */
    public synchronized boolean hasOthersThan(Lane lane) {
        return held > lanes.getOrDefault(lane, 0L);
    }

    private void add(Lane lane, long amount) {
        held += amount;
        add(lanes, lane, amount);
        add(clients, lane.client(), amount);
    }

    private static <K> void add(Map<K, Long> sums, K key, long amount) {
        sums.merge(key, amount, Long::sum);
        sums.remove(key, 0L);
    }
}
