package io.millrace.kafkaclients.deny;

import java.util.List;
import java.util.function.Consumer;

/**
 * The steps of an owner and an intruder that lead to a protected stream's records. A step does not depend on the success of the
 * intruder's earlier ones.
 *
 * @param works whether the marker leaks or a stream is harmed if there is no Deny
 */
record Route(String name, boolean works, List<Consumer<Scene>> steps) {

    // The steps are only copied.
    @SafeVarargs
    @SuppressWarnings("varargs")
    static Route of(String name, Consumer<Scene>... steps) {
        return new Route(name, true, List.of(steps));
    }

    /** Returns the same steps as a route that need not lead anywhere, because it is malformed or shows no record here. */
    Route mayFail() {
        return new Route(name, false, steps);
    }

    @Override
    public String toString() {
        return name;
    }
}
