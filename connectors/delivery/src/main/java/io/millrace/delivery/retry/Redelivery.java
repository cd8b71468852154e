package io.millrace.delivery.retry;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.RetriedRange;
import java.util.Optional;

/**
 * An attempt to deliver the records of one error object. It resumes what an interrupted attempt has begun, so that no record arrives
 * twice. The kinds of destination differ only in where they find out about that attempt. One thread; calls block.
 */
interface Redelivery {

    /** Returns the attempt for the delivery's destination, which must not be a table. */
    static Redelivery of(DeliveryParts parts, ErrorObject object) {
        Output output = parts.target().output();
        if (output instanceof Output.Staged staged) {
            return new RetriedLoad(parts, staged, object);
        }
        if (output.recipient().isEmpty()) {
            return new RetriedFiles(parts, object);
        }
        // Every attempt sends the same IDs, so only the recipient has to remember.
        return () -> Optional.of(object.deliver(range -> range.process(RetriedRange.Result::store)));
    }

    /** Returns the error lines of the records that remain, or empty if another attempt has taken over. */
    Optional<ObjectBytes> deliver();

    /** Deletes what only a later attempt would have needed, once the error output no longer has the delivered records. */
    default void finish() {}
}
