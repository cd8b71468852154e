package io.millrace.gateway.operation.channel;

import io.millrace.common.delivery.DeliveryArns;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.resource.ForeignArns;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The channel that a call means.
 *
 * @param id its id; whether it exists is not known
 */
record ChannelRef(String id) {

    private static final Pattern ARN =
            Pattern.compile("arn:aws[^:]*:kinesis:([^:]*):(\\d{12}):channel/([a-zA-Z0-9-]{1,64})");

    /**
     * By ChannelARN.
     *
     * @throws AwsException ResourceNotFoundException when there can be no such channel here
     */
    static ChannelRef of(Input input, RequestContext context) {
        String arn = input.text("ChannelARN");
        Matcher matcher = ARN.matcher(arn);
        boolean here = matcher.matches()
                && context.hasRegion(matcher.group(1))
                && matcher.group(2).equals(context.accountId());
        if (!here) {
            throw notFound(arn, context);
        }
        return new ChannelRef(matcher.group(3));
    }

    static String arn(String id, RequestContext context) {
        return new DeliveryArns(context.region(), context.accountId()).channel(id);
    }

    /** The delivery; callers of the cluster's own API know it by its name. */
    CompletableFuture<Delivery> find(Backend backend, RequestContext context) {
        return backend.call(
                        context.ofTheGateway(),
                        DeliveryServiceGrpc.getListDeliveriesMethod(),
                        ListDeliveriesRequest.newBuilder()
                                .setId(id)
                                .setKind(DeliveryKind.DELIVERY_KIND_CHANNEL)
                                .build())
                .thenApply(found -> found.getDeliveriesList().stream()
                        .findFirst()
                        .orElseThrow(() -> notFound(arn(id, context), context)));
    }

    private static AwsException notFound(String arn, RequestContext context) {
        return Failures.notFound("Channel " + arn + ", account " + context.accountId() + " not found."
                + ForeignArns.regionHint(arn, context));
    }
}
