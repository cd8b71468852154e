package io.millrace.delivery.destination;

import io.millrace.common.delivery.DestinationRules;
import io.millrace.proto.api.v1.Delivery;

/**
 * A kind of place that deliveries write to. To add one:
 *
 * <ol>
 *   <li>Add its message to {@code delivery.proto}, as a field of {@code HttpDestination} like {@code index}. That message
 *       holds what all remote systems share: the URL, the access key, buffering, retries and the error bucket. Sealing,
 *       redaction, the console and {@code delivery describe} work on those fields and need no change.
 *   <li>Implement this interface and {@link Recipient} or {@link TableSink} in a new subpackage.
 *   <li>List the class in {@code META-INF/services/io.millrace.common.delivery.DestinationRules}.
 *   <li>Require the next feature level for it in the controller's {@code DeliveryRequests}.
 * </ol>
 *
 * <p>Implementations are stateless and have a public constructor without parameters.
 */
public interface Destination extends DestinationRules {

    /**
     * Returns where the records of a delivery go. It performs no I/O.
     *
     * @param delivery its specification has passed {@link #checked}
     * @param arn the name of the delivery in the AWS APIs
     * @param accessKey the decrypted access key, or an empty string if there is none
     * @throws IllegalArgumentException with the cause and the fix, if the delivery cannot run
     */
    Route route(Delivery delivery, String arn, String accessKey);
}
