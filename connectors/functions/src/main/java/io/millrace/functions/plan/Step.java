package io.millrace.functions.plan;

import java.util.List;
import java.util.Optional;

/**
 * What a lane does next. A step without records is the final one of a window.
 *
 * @param first the position of the first record
 * @param attempts how many calls with these records have failed
 * @param failure the lane's latest failure, or an empty string
 * @param failureStatus its HTTP status, or 0
 * @param delivered the records of the shard that the handler has accepted. A window that has ended early can open again,
 *     and this tells its final steps apart.
 */
public record Step(
        Kind kind,
        int lane,
        Position first,
        List<EventRecord> records,
        int attempts,
        Optional<Window> window,
        String failure,
        int failureStatus,
        long delivered) {

    /** Where the records go. */
    public enum Kind {
        /** To the handler. */
        CALL,
        /** To the failure destination, because the last retry failed. */
        GIVE_UP,
        /** To the failure destination, because they are too old. */
        EXPIRE
    }
}
