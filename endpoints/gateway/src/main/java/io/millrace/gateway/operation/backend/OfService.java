package io.millrace.gateway.operation.backend;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import java.util.concurrent.CompletionStage;

/** An operation of another service than Kinesis. */
public record OfService(ServiceModel service, Operation operation) implements Operation {

    @Override
    public String name() {
        return operation.name();
    }

    @Override
    public CompletionStage<ObjectNode> handle(ObjectNode input, RequestContext context) {
        return operation.handle(input, context);
    }
}
