package io.millrace.agent.flow;

import java.util.function.LongSupplier;

/** Numbers for partition keys, quickly made and evenly spread: SplitMix64 (Steele, Lea, Flood 2014). Confined to one thread. */
final class SpreadNumbers implements LongSupplier {

    private long state;

    SpreadNumbers(long seed) {
        state = seed;
    }

    @Override
    public long getAsLong() {
        state += 0x9E3779B97F4A7C15L;
        long mixed = (state ^ (state >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return mixed ^ (mixed >>> 31);
    }
}
