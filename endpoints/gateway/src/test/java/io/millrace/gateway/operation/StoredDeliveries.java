package io.millrace.gateway.operation;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryServiceGrpc.DeliveryServiceImplBase;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import java.util.TreeMap;

/** Stores what it is told, with ids that follow from the names. */
final class StoredDeliveries extends DeliveryServiceImplBase {

    final TreeMap<String, Delivery> byName = new TreeMap<>();

    @Override
    public void createDelivery(CreateDeliveryRequest request, StreamObserver<Delivery> caller) {
        put(
                caller,
                Delivery.newBuilder()
                        .setName(request.getName())
                        .setId("id-" + request.getName())
                        .setVersion(1)
                        .setCreatedMillis(5000)
                        .setSpec(request.getSpec())
                        .setStatus(DeliveryStatus.DELIVERY_CREATING)
                        .putAllTags(request.getTagsMap())
                        .setStreamCreatedMillis(3000));
    }

    private void put(StreamObserver<Delivery> caller, Delivery.Builder delivery) {
        byName.put(delivery.getName(), delivery.build());
        answer(caller, delivery.build());
    }

    @Override
    public void updateDelivery(UpdateDeliveryRequest request, StreamObserver<Delivery> caller) {
        put(
                caller,
                byName.get(request.getName()).toBuilder()
                        .setVersion(request.getVersion() + 1)
                        .setSpec(request.getSpec())
                        .setStatus(DeliveryStatus.DELIVERY_UPDATING));
    }

    @Override
    public void describeDelivery(DescribeDeliveryRequest request, StreamObserver<Delivery> caller) {
        Delivery found = byName.get(request.getName());
        if (found == null) {
            caller.onError(GrpcErrors.toStatus(
                    new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery " + request.getName())));
            return;
        }
        answer(caller, found);
    }

    @Override
    public void deleteDelivery(DeleteDeliveryRequest request, StreamObserver<Delivery> caller) {
        answer(caller, byName.remove(request.getName()));
    }

    @Override
    public void listDeliveries(ListDeliveriesRequest request, StreamObserver<ListDeliveriesResponse> caller) {
        var found = byName.tailMap(request.getExclusiveStartName(), false).values().stream()
                .filter(it -> request.getId().isEmpty() || request.getId().equals(it.getId()))
                .filter(it -> request.getKind() != DeliveryKind.DELIVERY_KIND_DELIVERY_STREAM
                        || it.getSpec().hasDeliveryStream())
                .filter(it -> request.getKind() != DeliveryKind.DELIVERY_KIND_CHANNEL
                        || !it.getSpec().hasDeliveryStream())
                .filter(it -> request.getStreamNamesCount() == 0
                        || request.getStreamNamesList().contains(it.getSpec().getStreamName()))
                .toList();
        int limit = request.getLimit() == 0 ? 100 : request.getLimit();
        answer(
                caller,
                ListDeliveriesResponse.newBuilder()
                        .addAllDeliveries(found.stream().limit(limit).toList())
                        .setHasMore(found.size() > limit)
                        .build());
    }

    @Override
    public void tagDelivery(TagDeliveryRequest request, StreamObserver<Delivery> caller) {
        Delivery.Builder delivery = byName.get(request.getName()).toBuilder().putAllTags(request.getTagsMap());
        request.getRemovedKeysList().forEach(delivery::removeTags);
        put(caller, delivery);
    }

    private static <A> void answer(StreamObserver<A> caller, A answer) {
        caller.onNext(answer);
        caller.onCompleted();
    }
}
