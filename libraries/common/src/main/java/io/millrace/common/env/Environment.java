package io.millrace.common.env;

/** The clocks, timers and sources of randomness of a process, either real or simulated. */
public interface Environment {

    /** {@return the clocks} */
    TimeSource time();

    /** {@return the scheduler for delayed and periodic tasks} */
    Timers timers();

    /**
     * Returns a separate source of randomness for a component, so that the numbers that one component consumes do not
     * affect those of another.
     *
     * @param component the name of the component
     * @return the source of randomness
     */
    RandomSource random(String component);
}
