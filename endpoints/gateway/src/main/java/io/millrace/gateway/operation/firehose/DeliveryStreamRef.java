package io.millrace.gateway.operation.firehose;

import io.millrace.common.delivery.DeliveryArns;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import java.util.concurrent.CompletableFuture;

/**
 * The delivery stream that a call means.
 *
 * @param name its name; whether it exists is not known
 */
record DeliveryStreamRef(String name) {

    static DeliveryStreamRef of(Input input) {
        return new DeliveryStreamRef(input.text("DeliveryStreamName"));
    }

    String arn(RequestContext context) {
        return new DeliveryArns(context.region(), context.accountId()).deliveryStream(name);
    }

    /** The delivery, whatever the caller may do; fails with ResourceNotFoundException when Firehose has none of that name. */
    CompletableFuture<Delivery> find(Backend backend, RequestContext context) {
        return backend.call(
                        context.ofTheGateway(),
                        DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                        DescribeDeliveryRequest.newBuilder().setName(name).build())
                .handle((delivery, failure) -> {
                    if (failure == null && delivery.getSpec().hasDeliveryStream()) {
                        return delivery;
                    }
                    AwsException refusal = failure == null ? notFound(context) : Failures.translate(failure, context);
                    throw refusal.code().equals(notFound(context).code()) ? notFound(context) : refusal;
                });
    }

    private AwsException notFound(RequestContext context) {
        return Failures.notFound("Firehose " + name + " under account " + context.accountId() + " not found.");
    }
}
