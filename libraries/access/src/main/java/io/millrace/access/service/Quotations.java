package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.ResourceNames;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DescribeStreamLoadRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ListFunctionsResponse;
import java.util.function.Predicate;

/**
 * Hides the reasons for which a delivery or function has stalled or failed. They repeat what a destination or handler said, which often
 * quotes the record. It also hides the hottest keys of a stream. Pure.
 */
public final class Quotations {

    static final String HIDDEN = "The reason is hidden, because it may quote records of a stream that you are denied.";

    private final ResourceNames names;
    private final Predicate<String> isDenied;

    /** @param isDenied whether the caller is denied reading the stream with a name */
    public Quotations(ResourceNames names, Predicate<String> isDenied) {
        this.names = names;
        this.isDenied = isDenied;
    }

    /** Returns the response of a method that {@link Effect#QUOTES} as the caller may see it. It has the same type. */
    public Message hide(Message request, Message response) {
        if (request instanceof DescribeStreamLoadRequest asked && response instanceof DescribeStreamLoadResponse load) {
            return isDenied.test(asked.getStreamName()) ? withoutKeys(load) : load;
        }
        if (response instanceof Delivery delivery) {
            return delivery(delivery);
        }
        if (response instanceof FunctionInfo function) {
            return function(function);
        }
        if (response instanceof ListDeliveriesResponse list) {
            return list.toBuilder()
                    .clearDeliveries()
                    .addAllDeliveries(list.getDeliveriesList().stream()
                            .map(this::delivery)
                            .toList())
                    .build();
        }
        if (response instanceof ListFunctionsResponse list) {
            return list.toBuilder()
                    .clearFunctions()
                    .addAllFunctions(
                            list.getFunctionsList().stream().map(this::function).toList())
                    .build();
        }
        throw new IllegalArgumentException(
                "the quotations of " + response.getDescriptorForType().getName() + " are unknown");
    }

    private static DescribeStreamLoadResponse withoutKeys(DescribeStreamLoadResponse load) {
        DescribeStreamLoadResponse.Builder shown = load.toBuilder();
        shown.getShardsBuilderList().forEach(shard -> shard.clearHotKeys());
        return shown.build();
    }

    private Delivery delivery(Delivery delivery) {
        boolean hides = !delivery.getStatusReason().isEmpty()
                && !delivery.getSpec().getDeliveryStream().getDirectPut()
                && isDenied.test(delivery.getSpec().getStreamName());
        return hides ? delivery.toBuilder().setStatusReason(HIDDEN).build() : delivery;
    }

    private FunctionInfo function(FunctionInfo function) {
        if ((function.getStatusReason().isEmpty() && function.getBlockedCount() == 0)
                || FunctionActions.sources(function.getSpec(), names).noneMatch(isDenied)) {
            return function;
        }
        FunctionInfo.Builder shown = function.toBuilder();
        shown.getBlockedBuilderList().forEach(source -> source.setReason(HIDDEN));
        return (function.getStatusReason().isEmpty() ? shown : shown.setStatusReason(HIDDEN)).build();
    }
}
