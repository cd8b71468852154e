package io.millrace.client;

/**
 * The progress of a retry of a delivery's whole error output.
 *
 * @param id identifies the retry
 * @param server the ID of the server that runs it, or empty if that is gone
 * @param state whether it is running, or how it has ended
 * @param objects the number of error objects that it has finished
 * @param delivered the number of their records that have now been delivered
 * @param left the number of their records that are still undelivered
 * @param reason why the first of those was not delivered, or empty if there are none
 * @param failure why the retry was interrupted, or empty if it was not
 */
public record RetryDescription(
        String id, String server, State state, long objects, long delivered, long left, String reason, String failure) {

    /** The state of a retry. */
    public enum State {
        /** It is sending records. */
        RUNNING,
        /** It was asked to stop, and still works on its current object. */
        STOPPING,
        /** It has tried every object. */
        COMPLETED,
        /** It was stopped before it had tried every object. */
        STOPPED,
        /** It could not go on. If its server is gone, the counts are zero. */
        INTERRUPTED
    }

    /** {@return whether the retry may still send records} */
    public boolean isRunning() {
        return state == State.RUNNING || state == State.STOPPING;
    }
}
