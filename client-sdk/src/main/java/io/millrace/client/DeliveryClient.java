package io.millrace.client;

import io.millrace.common.error.MillraceException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Manages deliveries. In a delivery, the servers read a stream and write its records to a bucket as objects, each
 * record exactly once.
 *
 * <p>Every method blocks until the response arrives or the client's admin timeout expires, and reports failures by
 * throwing {@link io.millrace.common.error.MillraceException}. Instances are thread-safe.
 */
public interface DeliveryClient {

    /**
     * Creates a delivery. Its status is CREATING until a server has checked the bucket.
     *
     * @param delivery the source, destination and settings of the delivery
     * @return the delivery
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if a delivery with that name already
     *     exists
     */
    DeliveryDescription create(NewDelivery delivery);

    /** {@return all deliveries, sorted by name} */
    List<DeliveryDescription> list();

    /**
     * Describes a delivery.
     *
     * @param name the name of the delivery
     * @return the delivery
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if no delivery has that name
     */
    DeliveryDescription describe(String name);

    /**
     * Describes the remote system of a delivery. Its access key is given as {@code ***}.
     *
     * @param name the name of the delivery
     * @return the settings, or empty if the delivery has no {@link RemoteDestination}
     * @throws MillraceException with RESOURCE_NOT_FOUND if no delivery has that name
     */
    Optional<RemoteDestination> describeRemote(String name);

    /**
     * Describes the Iceberg table of a delivery.
     *
     * @param name the name of the delivery
     * @return its state, or empty if the delivery has no such table, or no server has reported on it lately
     * @throws MillraceException with RESOURCE_NOT_FOUND if no delivery has that name
     */
    Optional<TableDescription> describeTable(String name);

    /**
     * Changes where and how a delivery writes. The change takes effect with the next object.
     *
     * @param name the name of the delivery
     * @param change a function that derives the new destination from the current one
     * @return the delivery, whose status is UPDATING until a server has checked the bucket
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if the delivery was modified concurrently
     */
    DeliveryDescription update(String name, UnaryOperator<ObjectDestination> change);

    /**
     * Changes a delivery whose destination is a search index. The change takes effect with the next indexing request.
     *
     * @param name the name of the delivery
     * @param change a function that derives the new destination for records that cannot be indexed from the current one
     * @param searchChange a function that derives the new index settings from the current ones. The current access key
     *     is passed as {@code ***}. Returning that value keeps the key, but the key must be supplied again if the host
     *     changes.
     * @return the delivery, whose status is UPDATING until a server has checked the bucket and the search cluster
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if the destination of the delivery is
     *     not a search index
     */
    DeliveryDescription update(
            String name, UnaryOperator<ObjectDestination> change, UnaryOperator<SearchDestination> searchChange);

    /**
     * Changes a delivery that has a {@link RemoteDestination}. The change takes effect with the next batch.
     *
     * @param name the name of the delivery
     * @param change a function that derives the new destination for rejected records from the current one
     * @param remoteChange a function that derives the new settings, which must be of the same kind, from the current
     *     ones. The current access key is passed as {@code ***}. Returning that value keeps the key, but the key must be
     *     supplied again if the host changes.
     * @return the delivery, whose status is UPDATING until a server has checked the bucket and the remote system
     * @throws MillraceException with INVALID_ARGUMENT if the delivery has no such destination
     */
    DeliveryDescription updateRemote(
            String name, UnaryOperator<ObjectDestination> change, UnaryOperator<RemoteDestination> remoteChange);

    /**
     * Changes whether a delivery converts its records to JSON, and with which registry.
     *
     * @param name the name of the delivery
     * @param change receives the present settings and returns the new ones; empty means no decoding
     * @return the changed delivery
     */
    DeliveryDescription updateDecoding(String name, UnaryOperator<Optional<RecordDecoding>> change);

    /**
     * Changes what a delivery to files or a table takes for the row of a record.
     *
     * @param name the name of the delivery
     * @param envelope what surrounds the row
     * @return the changed delivery
     */
    DeliveryDescription updateEnvelope(String name, RecordEnvelope envelope);

    /**
     * Pauses a delivery. The delivery keeps its position in the stream.
     *
     * @param name the name of the delivery
     * @return the delivery
     */
    DeliveryDescription pause(String name);

    /**
     * Resumes a paused or failed delivery from where it stopped.
     *
     * @param name the name of the delivery
     * @return the delivery
     */
    DeliveryDescription resume(String name);

    /**
     * Deletes a delivery. Its status is DELETING until its workers have stopped, and then it is removed. Delivered
     * objects are kept. Records that were put directly into the delivery are delivered first.
     *
     * @param name the name of the delivery
     * @return the delivery
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if such records wait and the delivery is paused,
     *     failed or stalled
     */
    DeliveryDescription delete(String name);

    /**
     * Deletes a delivery together with the records that were put directly into it, even if they have not been delivered.
     *
     * @param name the name of the delivery
     * @return the delivery
     */
    DeliveryDescription forceDelete(String name);

    /**
     * Retries the records in the next error object of a delivery, using the current definition of the delivery. Records
     * that still cannot be delivered remain in the error output. To retry all errors, call this method repeatedly, passing
     * the object name from the previous result, until the result is empty. A call may take minutes. Prefer {@link #startRetry}, which
     * never overlaps with another retry.
     *
     * @param name the name of the delivery
     * @param after the object name from the previous result, or an empty string to start with the first object
     * @return the outcome for the object, or empty if there are no more objects
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if the bucket cannot be read or such a retry is running,
     *     RESOURCE_IN_USE until an upgrade from 0.2.0 is finalized, or UNSUPPORTED if the server does not have the {@code delivery} role
     */
    Optional<RetriedErrors> retryErrors(String name, String after);

    /**
     * Has a server retry the whole error output of a delivery. The retry goes on if this client closes.
     *
     * @param name the name of the delivery
     * @return the new retry, or the one that is already running
     * @throws MillraceException with RESOURCE_IN_USE until an upgrade from 0.2.0 is finalized
     */
    RetryDescription startRetry(String name);

    /**
     * Describes a retry of a delivery's error output.
     *
     * @param name the name of the delivery
     * @param id the ID of the retry, or an empty string for the running or latest one
     * @return the retry, or empty if no ID is given and the servers remember none
     * @throws MillraceException with UNAVAILABLE while a server that may be running it does not respond
     */
    Optional<RetryDescription> describeRetry(String name, String id);

    /**
     * Makes the running retry of a delivery end after its current object.
     *
     * @param name the name of the delivery
     * @return that retry, or else the latest one that the servers remember
     */
    Optional<RetryDescription> stopRetry(String name);

    /**
     * Counts the undelivered records in the error output of a delivery, which a server reads from the bucket.
     *
     * @param name the name of the delivery
     * @return the count, or empty if the server is too old to count
     * @throws MillraceException with UNAVAILABLE if the bucket cannot be read, or UNSUPPORTED if the server does not have the
     *     {@code delivery} role
     */
    Optional<FailedRecords> countErrors(String name);
}
