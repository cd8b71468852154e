package io.millrace.chaos.accounting;

import java.util.Collections;
import java.util.List;

/** The medians of the first, middle and last third of a series of measurements, and its peak. */
public record Growth(long early, long middle, long late, long peak) {
    /** The shortest series that has three thirds. */
    public static final int MIN_SAMPLES = 3;

    /** Summarizes at least {@link #MIN_SAMPLES} measurements, oldest first. */
    public static Growth of(List<Long> samples) {
        int third = samples.size() / 3;
        int last = samples.size() - third;
        return new Growth(
                median(samples.subList(0, third)),
                median(samples.subList(third, last)),
                median(samples.subList(last, samples.size())),
                Collections.max(samples));
    }

    /** Returns whether both steps add more than a tenth, which neither a warm-up nor a single peak does. */
    public boolean isSteady() {
        return middle > early * 1.1 && late > middle * 1.1;
    }

    private static long median(List<Long> samples) {
        return samples.stream().sorted().toList().get(samples.size() / 2);
    }
}
