package io.millrace.testkit;

/**
 * Chooses the seeds of simulations and fuzz tests. A plain build runs a few fixed seeds, the profile {@code system-tests} runs
 * all fixed seeds, and {@code .ci/long} runs new ones.
 */
public final class Seeds {
    private Seeds() {}

    /**
     * Returns how many seeds or rounds to run.
     *
     * @param property a system property that overrides the number
     * @param few the number in a plain build
     * @param all the number with {@code -Dseeds.all=true}
     */
    public static int count(String property, int few, int all) {
        return Integer.getInteger(property, Boolean.getBoolean("seeds.all") ? all : few);
    }

    /** Adds {@code -Dseeds.offset} to a fixed seed. {@code .ci/long} chooses an even offset, so that even seeds stay even. */
    public static int shifted(long seed) {
        return Math.toIntExact(seed + Integer.getInteger("seeds.offset", 0));
    }
}
