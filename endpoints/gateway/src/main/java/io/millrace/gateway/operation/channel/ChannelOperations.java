package io.millrace.gateway.operation.channel;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.registry.GlueNames;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.resource.ListPosition;
import io.millrace.gateway.operation.resource.StreamRef;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryKind;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.DescribeLimitsRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** CreateChannel, DescribeChannel, UpdateChannel, DeleteChannel, ListChannels. */
public final class ChannelOperations {

    private static final int PAGE = 100;
    private static final String LIST = "channels";

    /** Amazon's; a profile without limits has none. */
    private static final int MIN_FRESHNESS = 300;

    private static final int MAX_FRESHNESS = 900;
    private static final long MILLIS = 1000;

    private final Backend backend;
    private final TimeSource time;

    public ChannelOperations(Backend backend, TimeSource time) {
        this.backend = backend;
        this.time = time;
    }

    public List<Operation> all() {
        return List.of(
                new NamedOperation("CreateChannel", this::create),
                new NamedOperation("DescribeChannel", this::describe),
                new NamedOperation("UpdateChannel", this::update),
                new NamedOperation("DeleteChannel", this::delete),
                new NamedOperation("ListChannels", this::list));
    }

    private CompletionStage<ObjectNode> create(Input input, RequestContext context) {
        CreateDeliveryRequest request = CreateDeliveryRequest.newBuilder()
                .setName(input.text("ChannelName"))
                .setSpec(ChannelInputs.spec(input, context))
                .putAllTags(input.map("Tags"))
                .build();
        return checkFreshness(input, context)
                .thenCompose(fits -> create(request, context))
                .thenApply(delivery -> ChannelTrees.described(delivery, context));
    }

    private CompletionStage<Delivery> create(CreateDeliveryRequest request, RequestContext context) {
        return withSubject(request.getSpec(), context)
                .thenCompose(spec -> backend.call(
                        context,
                        DeliveryServiceGrpc.getCreateDeliveryMethod(),
                        request.toBuilder().setSpec(spec).build()));
    }

    /**
     * An ARN names the subject of Glue's serializers if that exists, and otherwise the subject or column list with its last part. A subject
     * implies decoding.
     */
    private CompletableFuture<DeliverySpec> withSubject(DeliverySpec spec, RequestContext context) {
        CompletableFuture<DeliverySpec> result = CompletableFuture.completedFuture(spec);
        List<String> subjects = GlueNames.ofArn(spec.getHttp().getIceberg().getSchemaArn()).stream()
                .flatMap(name -> Stream.of(GlueNames.subject(name.registry(), name.schema()), name.schema()))
                .distinct()
                .toList();
        for (String subject : subjects) {
            result = result.thenCompose(known -> known.hasDecoding()
                    ? CompletableFuture.completedFuture(known)
                    : decodingIfExists(subject, known, context));
        }
        return result;
    }

    /** The gateway asks, so that a caller who may not read the subject is rejected later, instead of getting another schema. */
    private CompletableFuture<DeliverySpec> decodingIfExists(
            String subject, DeliverySpec spec, RequestContext context) {
        return backend.call(
                        context.ofTheGateway(),
                        RegistryServiceGrpc.getGetSchemaVersionMethod(),
                        GetSchemaVersionRequest.newBuilder().setSubject(subject).build())
                .thenApply(version -> spec.toBuilder()
                        .setSchemaName(subject)
                        .setDecoding(Decoding.getDefaultInstance())
                        .build())
                .exceptionally(failure -> {
                    AwsException error = Failures.translate(failure, context);
                    if (!error.code().equals(ErrorCode.RESOURCE_NOT_FOUND.kinesisException())) {
                        throw error;
                    }
                    return spec;
                });
    }

    private CompletionStage<?> checkFreshness(Input input, RequestContext context) {
        Input s3 = input.structure(input.has(ChannelInputs.S3_TABLES) ? ChannelInputs.S3_TABLES : ChannelInputs.S3);
        int seconds = s3.number(ChannelInputs.FRESHNESS, MIN_FRESHNESS);
        if (seconds >= MIN_FRESHNESS && seconds <= MAX_FRESHNESS) {
            return CompletableFuture.completedFuture(seconds);
        }
        return backend.call(
                        context.ofTheGateway(),
                        AdminServiceGrpc.getDescribeLimitsMethod(),
                        DescribeLimitsRequest.getDefaultInstance())
                .thenApply(limits -> {
                    int least = limits.getProfile().equals("unlimited") ? 1 : MIN_FRESHNESS;
                    if (seconds < least || seconds > MAX_FRESHNESS) {
                        throw Failures.invalid(ChannelInputs.FRESHNESS + " is " + seconds + "; the limit profile "
                                + limits.getProfile() + " allows " + least + " to " + MAX_FRESHNESS + ".");
                    }
                    return seconds;
                });
    }

    private CompletionStage<ObjectNode> describe(Input input, RequestContext context) {
        return ChannelRef.of(input, context)
                .find(backend, context)
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                        DescribeDeliveryRequest.newBuilder()
                                .setName(known.getName())
                                .build()))
                .thenApply(delivery -> ChannelTrees.described(delivery, context));
    }

    private CompletionStage<ObjectNode> update(Input input, RequestContext context) {
        ChannelRef channel = ChannelRef.of(input, context);
        if (!input.has(ChannelInputs.S3) && !input.has(ChannelInputs.S3_TABLES) && !input.has(ChannelInputs.LOGGING)) {
            throw Failures.invalid("There is nothing to update: provide " + ChannelInputs.S3 + ", "
                    + ChannelInputs.S3_TABLES + " or " + ChannelInputs.LOGGING + ".");
        }
        return checkFreshness(input, context)
                .thenCompose(fits -> channel.find(backend, context))
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getUpdateDeliveryMethod(),
                        UpdateDeliveryRequest.newBuilder()
                                .setName(known.getName())
                                .setId(known.getId())
                                .setVersion(known.getVersion())
                                .setSpec(updated(known, input))
                                .build()))
                .thenApply(delivery -> ChannelTrees.described(delivery, context));
    }

    private static DeliverySpec updated(Delivery known, Input input) {
        DeliverySpec.Builder spec = known.getSpec().toBuilder();
        String own = ChannelInputs.destinationMember(known.getSpec());
        if (input.has(own.equals(ChannelInputs.S3) ? ChannelInputs.S3_TABLES : ChannelInputs.S3)) {
            throw Failures.invalid("The kind of a channel's destination cannot be changed: provide " + own + ".");
        }
        if (input.has(ChannelInputs.S3_TABLES)) {
            spec.getHttpBuilder().setFreshnessSeconds(input.structure(own).number(ChannelInputs.FRESHNESS, 0));
        }
        if (input.has(ChannelInputs.S3)) {
            int before = spec.getObject().getFreshnessSeconds();
            spec.getObjectBuilder()
                    .setFreshnessSeconds(input.structure(ChannelInputs.S3).number(ChannelInputs.FRESHNESS, before));
        }
        if (input.has(ChannelInputs.LOGGING)) {
            spec.setLoggingConfiguration(ChannelInputs.logging(input));
        }
        return spec.build();
    }

    private CompletionStage<ObjectNode> delete(Input input, RequestContext context) {
        return ChannelRef.of(input, context)
                .find(backend, context)
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getDeleteDeliveryMethod(),
                        DeleteDeliveryRequest.newBuilder()
                                .setName(known.getName())
                                .setId(known.getId())
                                .build()))
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> list(Input input, RequestContext context) {
        int most = input.number("MaxResults", PAGE);
        if (most < 1) {
            throw Failures.invalid("MaxResults is " + most + "; it must be at least 1.");
        }
        List<Input> filters = input.structures("StreamFilter");
        ListDeliveriesRequest request = ListDeliveriesRequest.newBuilder()
                .setLimit(Math.min(PAGE, most))
                .setKind(DeliveryKind.DELIVERY_KIND_CHANNEL)
                .setExclusiveStartName(
                        input.has("NextToken")
                                ? ListPosition.read(input.text("NextToken"), LIST, time.wallMillis())
                                : "")
                .addAllStreamNames(filters.stream()
                        .map(filter -> StreamRef.parse(filter.text("StreamARN"), context)
                                .name())
                        .toList())
                .build();
        return backend.call(context, DeliveryServiceGrpc.getListDeliveriesMethod(), request)
                .thenApply(found -> page(found, filters, context));
    }

    private ObjectNode page(ListDeliveriesResponse found, List<Input> filters, RequestContext context) {
        ObjectNode output = NamedOperation.output();
        ArrayNode channels = output.putArray("ChannelSummaries");
        found.getDeliveriesList().stream()
                .filter(delivery ->
                        filters.isEmpty() || filters.stream().anyMatch(filter -> isOf(delivery, filter, context)))
                .forEach(delivery -> channels.add(ChannelTrees.summary(delivery, context)));
        if (found.getHasMore()) {
            String last = found.getDeliveries(found.getDeliveriesCount() - 1).getName();
            output.put("NextToken", new ListPosition(LIST, last, time.wallMillis()).token());
        }
        return output;
    }

    /** A stream that was made again has another creation time. */
    private static boolean isOf(Delivery delivery, Input filter, RequestContext context) {
        boolean sameStream = StreamRef.parse(filter.text("StreamARN"), context)
                .name()
                .equals(delivery.getSpec().getStreamName());
        return sameStream
                && (!filter.has("StreamCreationTimestamp")
                        || filter.millis("StreamCreationTimestamp") / MILLIS
                                == delivery.getStreamCreatedMillis() / MILLIS);
    }
}
