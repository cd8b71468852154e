package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Delivery streams as such: create, describe, list, update, delete. */
final class DeliveryStreamOperations {

    private static final int LISTED = 10;

    /** More than there can be. */
    private static final int ALL = 1000;

    private final Backend backend;
    private final boolean amazonCompression;

    DeliveryStreamOperations(Backend backend, boolean amazonCompression) {
        this.backend = backend;
        this.amazonCompression = amazonCompression;
    }

    List<NamedOperation> all() {
        return List.of(
                new NamedOperation("CreateDeliveryStream", this::create),
                new NamedOperation("DescribeDeliveryStream", this::describe),
                new NamedOperation("ListDeliveryStreams", this::list),
                new NamedOperation("UpdateDestination", this::update),
                new NamedOperation("DeleteDeliveryStream", this::delete));
    }

    private CompletionStage<ObjectNode> create(Input input, RequestContext context) {
        DeliveryStreamRef stream = DeliveryStreamRef.of(input);
        DeliverySpec.Builder spec = DeliveryStreamInputs.created(input, context).toBuilder();
        if (amazonCompression) {
            compressAsAmazon(spec);
        }
        CreateDeliveryRequest request = CreateDeliveryRequest.newBuilder()
                .setName(stream.name())
                .setSpec(spec)
                .putAllTags(DeliveryStreamTags.given(input))
                .setEncryptionKeyId(DeliveryStreamEncryption.keyId(input))
                .build();
        return backend.call(context, DeliveryServiceGrpc.getCreateDeliveryMethod(), request)
                .thenApply(made -> NamedOperation.output().put("DeliveryStreamARN", stream.arn(context)));
    }

    private static void compressAsAmazon(DeliverySpec.Builder spec) {
        ObjectDestination.Builder objects =
                spec.hasHttp() ? spec.getHttpBuilder().getFailedBuilder() : spec.getObjectBuilder();
        objects.getNamesBuilder().setAmazonCompression(true);
        if (spec.hasBackup()) {
            spec.getBackupBuilder().getNamesBuilder().setAmazonCompression(true);
        }
    }

    private CompletionStage<ObjectNode> describe(Input input, RequestContext context) {
        DeliveryStreamRef stream = DeliveryStreamRef.of(input);
        return stream.find(backend, context)
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                        DescribeDeliveryRequest.newBuilder()
                                .setName(stream.name())
                                .build()))
                .thenApply(delivery -> DeliveryStreamTrees.described(delivery, context));
    }

    private CompletionStage<ObjectNode> list(Input input, RequestContext context) {
        String type = input.text("DeliveryStreamType");
        int limit = input.number("Limit", LISTED);
        ListDeliveriesRequest request = ListDeliveriesRequest.newBuilder()
                .setLimit(ALL)
                .setKind(DeliveryKind.DELIVERY_KIND_DELIVERY_STREAM)
                .setExclusiveStartName(input.text("ExclusiveStartDeliveryStreamName"))
                .build();
        return backend.call(context, DeliveryServiceGrpc.getListDeliveriesMethod(), request)
                .thenApply(found -> {
                    List<String> names = found.getDeliveriesList().stream()
                            .filter(it -> type.isEmpty() || type.equals(DeliveryStreamTrees.type(it)))
                            .map(Delivery::getName)
                            .toList();
                    ObjectNode output = NamedOperation.output();
                    ArrayNode page = output.putArray("DeliveryStreamNames");
                    names.stream().limit(limit).forEach(page::add);
                    return output.put("HasMoreDeliveryStreams", names.size() > limit);
                });
    }

    private CompletionStage<ObjectNode> update(Input input, RequestContext context) {
        DeliveryStreamRef stream = DeliveryStreamRef.of(input);
        String destination = input.text("DestinationId");
        return stream.find(backend, context)
                .thenCompose(known -> {
                    if (!destination.equals(DeliveryStreamTrees.DESTINATION_ID)) {
                        throw Failures.invalid("Destination Id " + destination + " not found; delivery stream "
                                + stream.name() + " has " + DeliveryStreamTrees.DESTINATION_ID + ".");
                    }
                    String seen = input.text("CurrentDeliveryStreamVersionId");
                    if (!seen.equals(Long.toString(known.getVersion()))) {
                        throw new AwsException(
                                "ConcurrentModificationException",
                                400,
                                "Cannot update firehose: " + stream.name() + " since the current version id: "
                                        + known.getVersion() + " and specified version id: " + seen
                                        + " do not match");
                    }
                    return backend.call(
                            context,
                            DeliveryServiceGrpc.getUpdateDeliveryMethod(),
                            UpdateDeliveryRequest.newBuilder()
                                    .setName(stream.name())
                                    .setVersion(known.getVersion())
                                    .setSpec(DeliveryStreamInputs.updated(known.getSpec(), input))
                                    .build());
                })
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> delete(Input input, RequestContext context) {
        DeliveryStreamRef stream = DeliveryStreamRef.of(input);
        return stream.find(backend, context)
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getDeleteDeliveryMethod(),
                        DeleteDeliveryRequest.newBuilder()
                                .setName(stream.name())
                                .setForce(input.flag("AllowForceDelete"))
                                .build()))
                .thenApply(NamedOperation::nothing);
    }
}
