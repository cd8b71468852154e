package io.millrace.gateway.operation;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.model.ServiceModel;
import java.util.concurrent.CompletionStage;

/**
 * An operation with a single response, such as PutRecord. It is called on an I/O thread and must not block.
 *
 * <p>JSON and CBOR produce the same trees: blobs are {@code BinaryNode}s, timestamps are {@code LongNode}s in
 * milliseconds since the epoch, and absent members are omitted. The input already satisfies all constraints of the
 * service model.
 */
public interface Operation {

    /** Returns the name that follows the dot in the X-Amz-Target header, such as {@code PutRecord}. */
    String name();

    /** Returns the service to which the operation belongs. */
    default ServiceModel service() {
        return ServiceModel.kinesis();
    }

    /** Returns a stage that completes with the output members or fails with an {@link AwsException}. */
    CompletionStage<ObjectNode> handle(ObjectNode input, RequestContext context);
}
