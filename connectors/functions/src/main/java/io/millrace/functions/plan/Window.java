package io.millrace.functions.plan;

import io.millrace.common.function.Functions;
import java.nio.charset.StandardCharsets;

/**
 * A tumbling window of arrival times, in milliseconds since the epoch.
 *
 * @param state the JSON that the handler last returned
 */
public record Window(long startMillis, long endMillis, String state) {

    static Window containing(long arrivalMillis, long lengthMillis) {
        long start = arrivalMillis - Math.floorMod(arrivalMillis, lengthMillis);
        return new Window(start, start + lengthMillis, "{}");
    }

    /** Returns whether the state is too large to be stored, which ends the window early. */
    public boolean isTooLarge() {
        return state.getBytes(StandardCharsets.UTF_8).length > Functions.MAX_WINDOW_STATE;
    }

    /** A later record has an earlier time if the cluster's time has gone back. */
    boolean contains(long millis) {
        return startMillis <= millis && millis < endMillis;
    }
}
