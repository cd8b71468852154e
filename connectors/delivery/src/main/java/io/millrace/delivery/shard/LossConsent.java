package io.millrace.delivery.shard;

import io.millrace.delivery.destination.TableException;
import io.millrace.objectstore.ObjectStore;

/**
 * Tells whether a delivery was resumed or updated after it had reported a loss, which is how users accept one. The definition does
 * not show that, so objects in the error output do: {@code .missing-ID} changes with each resumption, and each loss has a copy of it
 * from the time of its first report. A delivery that has never lost anything has none. Calls block.
 */
public record LossConsent(ObjectStore bucket, Target target, String stream) {

    /** Accepts the losses that have been reported so far. */
    public void give(long salt) {
        if (target.keepsPositions() && notes().exists("")) {
            notes().write("", Long.toString(salt));
        }
    }

    /**
     * Throws a {@link TableException}, which the caller must report, unless a loss is accepted.
     *
     * @param loss tells it from all others, as part of a name
     * @param description says what is lost
     */
    void require(String loss, String description) {
        if (!covers(loss)) {
            throw new TableException(description + "; restore a later state of the database or catalog, or go on"
                    + " without them with `millrace delivery pause " + target.name()
                    + "` and `millrace delivery resume " + target.name() + "`");
        }
    }

    private boolean covers(String loss) {
        Notes notes = notes();
        String current = notes.read("").orElseGet(() -> notes.write("", "0"));
        return !notes.read("-" + loss)
                .orElseGet(() -> notes.write("-" + loss, current))
                .equals(current);
    }

    private Notes notes() {
        return new Notes(bucket, target, stream, ".missing");
    }
}
