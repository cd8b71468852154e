package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/** Tags of delivery streams. */
final class DeliveryStreamTags {

    private static final int PAGE = 50;

    private final Backend backend;

    DeliveryStreamTags(Backend backend) {
        this.backend = backend;
    }

    List<NamedOperation> all() {
        return List.of(
                new NamedOperation("TagDeliveryStream", this::tag),
                new NamedOperation("UntagDeliveryStream", this::untag),
                new NamedOperation("ListTagsForDeliveryStream", this::list));
    }

    /** Tags as this API writes them. One without a value has an empty one. */
    static Map<String, String> given(Input input) {
        Map<String, String> tags = new LinkedHashMap<>();
        input.structures("Tags").forEach(tag -> tags.put(tag.text("Key"), tag.text("Value")));
        return tags;
    }

    private CompletionStage<ObjectNode> tag(Input input, RequestContext context) {
        return change(input, TagDeliveryRequest.newBuilder().putAllTags(given(input)), context);
    }

    private CompletionStage<ObjectNode> untag(Input input, RequestContext context) {
        return change(input, TagDeliveryRequest.newBuilder().addAllRemovedKeys(input.texts("TagKeys")), context);
    }

    private CompletionStage<ObjectNode> change(Input input, TagDeliveryRequest.Builder change, RequestContext context) {
        DeliveryStreamRef stream = DeliveryStreamRef.of(input);
        return stream.find(backend, context)
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getTagDeliveryMethod(),
                        change.setName(stream.name()).build()))
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> list(Input input, RequestContext context) {
        DeliveryStreamRef stream = DeliveryStreamRef.of(input);
        return stream.find(backend, context)
                .thenCompose(known -> backend.call(
                        context,
                        DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                        DescribeDeliveryRequest.newBuilder()
                                .setName(stream.name())
                                .setOnlyTags(true)
                                .build()))
                .thenApply(delivery -> {
                    TreeMap<String, String> rest = new TreeMap<>(
                            new TreeMap<>(delivery.getTagsMap()).tailMap(input.text("ExclusiveStartTagKey"), false));
                    int limit = input.number("Limit", PAGE);
                    ObjectNode output = NamedOperation.output();
                    ArrayNode tags = output.putArray("Tags");
                    rest.entrySet().stream()
                            .limit(limit)
                            .forEach(tag ->
                                    tags.addObject().put("Key", tag.getKey()).put("Value", tag.getValue()));
                    return output.put("HasMoreTags", rest.size() > limit);
                });
    }
}
