package io.millrace.delivery.destination;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RequestRecords;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointCalls;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Sends batches of records to another system. The engine does the buffering, retries, checkpoints and error output.
 * Implementations are thread-safe, may block, and show no secret in {@code toString}.
 */
public interface Recipient {

    /**
     * The records of one range that have not been accepted yet.
     *
     * @param id identical whenever the range is sent again, even by another server, so that duplicates can be detected
     * @param options the result of {@link Recipient#options()} when the range began, or a missing node
     * @param lines one line per record, which must not be modified; {@link RequestRecords#each} or {@link DocumentLines#each} reads them
     * @param attempt the number of this attempt, starting at 1
     * @param sentSince present if the records were restored from a backup: the time, in milliseconds since the epoch, after
     *     which the lost cluster may have sent them in other batches
     */
    record Batch(String id, JsonNode options, ObjectBytes lines, int attempt, OptionalLong sentSince, Source source) {}

    /**
     * Where a batch comes from, for a recipient that remembers which records it has.
     *
     * @param deliveryId never reused, unlike the name
     * @param isRetry whether the records come from the error output, so that they need not be consecutive
     * @param deadLetters the {@linkplain DocumentLines#id IDs} of the range's records and payloads that are not in the batch, because they
     *     could not be processed. Another holder of the shard may be able to process them.
     * @param isClusterRestored whether the records can have been restored although their times do not show it
     * @param authorId in a retry, the ID of the delivery that has written the error file, if that tells. It can be a deleted one of the same name.
     * @param errorFile in a retry, the name of that file; otherwise empty
     * @param advance present if the recipient must keep its {@linkplain #positions positions}
     */
    record Source(
            String deliveryId,
            boolean isRetry,
            List<String> deadLetters,
            boolean isClusterRestored,
            Optional<String> authorId,
            String errorFile,
            Optional<Advance> advance) {

        /** Creates a source in a cluster that was not restored. */
        public Source(String deliveryId, boolean isRetry, List<String> deadLetters) {
            this(deliveryId, isRetry, deadLetters, false, Optional.empty(), "", Optional.empty());
        }

        /** Returns this source, and the same for the author of its errors, if that is another delivery. Either may have delivered them. */
        public List<Source> withAuthor() {
            return authorId.filter(id -> !id.equals(deliveryId))
                    .map(id -> List.of(
                            this,
                            new Source(id, isRetry, deadLetters, isClusterRestored, authorId, errorFile, advance)))
                    .orElseGet(() -> List.of(this));
        }
    }

    /**
     * How a batch moves the position of its shard.
     *
     * @param required the batch fails with {@link TableException.Behind} unless the positions have reached these
     * @param end the last record of the batch's range, which need not be in the batch
     */
    record Advance(List<Mark> required, Mark end) {}

    /** How records are buffered: {@code REQUEST} for any bytes, or {@code DOCUMENT} for JSON objects with an id. */
    RecordFormat format();

    /** Converts payloads as they are read, in place of {@link #format}. A batch's lines are then the results, of any form. */
    default Optional<PayloadFormat> payloads() {
        return Optional.empty();
    }

    /** Returns why records from the error output must not be sent again, or empty if they may. */
    default Optional<String> reasonAgainstRetries() {
        return Optional.empty();
    }

    /** Limit on the bytes of a batch's lines. */
    long maxBytes();

    /** Limit on the records of a batch; at least {@link RequestRecords#MAX}, which one record can be split into. */
    default int maxRecords() {
        return RequestRecords.MAX;
    }

    /** Settings that are stored with each range, so that an update of the delivery does not affect a range that is sent again. */
    default Optional<JsonNode> options() {
        return Optional.empty();
    }

    /** Whether a batch is always accepted or rejected as a whole. */
    boolean isAllOrNothing();

    /**
     * Whether the recipient itself keeps holders from disagreeing about {@linkplain Source#deadLetters dead letters}, with
     * {@link #findAccepted} and {@link #fence}. Otherwise the engine stages a batch whose records can differ between holders.
     */
    default boolean tracksDeadLetters() {
        return false;
    }

    /** Whether the error output must name its delivery's ID, because the recipient needs {@link Source#authorId}. */
    default boolean needsAuthorOfErrors() {
        return false;
    }

    /**
     * Checks, without sending records, that the system may be called.
     *
     * @throws IllegalArgumentException with the cause and the fix, if it cannot be used
     */
    void check(EndpointCaller caller);

    /** Encodes a batch for sending. The result counts against {@code delivery.memory}. */
    ObjectBytes encode(Batch batch, long nowMillis);

    /**
     * Sends a batch once, and returns which records must be retried and which were rejected.
     *
     * @param body the result of {@link #encode}
     * @param clock returns milliseconds since the epoch
     * @throws EndpointException if no record is known to have been accepted
     */
    Receipt send(EndpointCalls calls, Batch batch, ObjectBytes body, LongSupplier clock);

    /**
     * Returns those of a range's dead letters that are known to have been accepted from another holder of the shard.
     *
     * @throws EndpointException if the system does not respond
     */
    default Set<String> findAccepted(EndpointCalls calls, Source source) {
        return Set.of();
    }

    /**
     * Called for a batch of which nothing is left to send. If a former holder's request for it could undo later batches or deliver its dead letters, this
     * prevents that.
     *
     * @throws EndpointException if that is not known to be done
     */
    default void fence(EndpointCalls calls, String batchId, Source source) {}

    /** Whether the system stores how far it has each shard, so that {@link #positions} shows when it has lost commits. */
    default boolean keepsPositions() {
        return false;
    }

    /**
     * Returns how far the system has some shards, which are given by their numbers.
     *
     * @throws EndpointException if it does not respond
     */
    default Positions positions(EndpointCalls calls, String deliveryId, Set<Integer> shards) {
        return new Positions("", Map.of());
    }

    /**
     * Moves the position past a range that has nothing to send.
     *
     * @throws EndpointException if that is not known to be done
     */
    default void pass(EndpointCalls calls, Source source) {}

    /** Returns the lines of the error output for a batch that the engine has given up on. */
    ObjectBytes undelivered(Batch batch, Failure failure);
}
