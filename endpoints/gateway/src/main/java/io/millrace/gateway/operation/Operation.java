package io.millrace.gateway.operation;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.model.ServiceModel;
import java.util.concurrent.CompletionStage;

/**
 * An operation with one answer, such as PutRecord. It is called on an I/O thread and must not block.
 *
 * <p>Trees are the same for JSON and CBOR: blobs are {@code BinaryNode}s, time stamps are {@code LongNode}s with
 * milliseconds since the epoch, and absent members are absent. The input has passed all constraints of the service
 * model.
 */
public interface Operation {

    /** As in the X-Amz-Target header after the dot, for example {@code PutRecord}. */
    String name();

    /** The service that it is an operation of. */
    default ServiceModel service() {
        return ServiceModel.kinesis();
    }

    /** The output members, or {@link AwsException} as the failure of the stage. */
    CompletionStage<ObjectNode> handle(ObjectNode input, RequestContext context);
}
