package io.millrace.access;

import io.millrace.access.policy.ConditionKeys;
import io.millrace.access.policy.RequestContext;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The condition keys for tags. A consumer also has the tags of its stream, and a delivery's own stream those of the
 * delivery, because both give access to the same records. Thread-safe.
 *
 * @param resource ARN of what the call touches
 * @param request the tags that the call changes
 * @param instead tags that count in place of those that the resource has
 */
public record TagContext(
        MetadataImage image, String resource, RequestTags request, Optional<Map<String, String>> instead)
        implements RequestContext {
    private static final int ARN_PARTS = 6;
    private static final String MAPPING = "event-source-mapping:";

    public TagContext(MetadataImage image, String resource, RequestTags request) {
        this(image, resource, request, Optional.empty());
    }

    /** Returns the context of one permission of a call. To undelete a stream is to create one with its tags. */
    public static TagContext of(MetadataImage image, Permission permission, RequestTags request) {
        RequestTags changed = permission
                .deletedTags()
                .filter(tags -> permission.action().equals("kinesis:CreateStream"))
                .map(tags -> new RequestTags(tags, List.of()))
                .orElse(request);
        return new TagContext(image, permission.resource(), changed, permission.deletedTags());
    }

    /** Returns the context that later calls on a stream will have, once its tags are changed. */
    public static TagContext after(MetadataImage image, String streamArn, RequestTags change) {
        Map<String, String> tags = new HashMap<>();
        image.stream(streamArn.substring(streamArn.indexOf('/') + 1)).ifPresent(stream -> tags.putAll(stream.tags()));
        change.removed().forEach(tags::remove);
        tags.putAll(change.set());
        return new TagContext(image, streamArn, RequestTags.NONE, Optional.of(tags));
    }

    @Override
    public List<String> values(String key) {
        if (key.startsWith(ConditionKeys.RESOURCE_TAG)) {
            return values(resourceTags(), key.substring(ConditionKeys.RESOURCE_TAG.length()));
        }
        if (key.startsWith(ConditionKeys.REQUEST_TAG)) {
            return values(Stream.of(request.set()), key.substring(ConditionKeys.REQUEST_TAG.length()));
        }
        return key.equals(ConditionKeys.TAG_KEYS)
                ? Stream.concat(request.set().keySet().stream(), request.removed().stream())
                        .toList()
                : List.of();
    }

    private static List<String> values(Stream<Map<String, String>> tags, String name) {
        return tags.flatMap(some -> some.entrySet().stream())
                .filter(tag -> tag.getKey().toLowerCase(Locale.ROOT).equals(name))
                .map(Map.Entry::getValue)
                .distinct()
                .toList();
    }

    private Stream<Map<String, String>> resourceTags() {
        if (instead.isPresent()) {
            return instead.stream();
        }
        String[] arn = resource.split(":", ARN_PARTS);
        if (arn.length == ARN_PARTS && arn[ARN_PARTS - 1].startsWith(MAPPING)) {
            return image.definitions().find(Functions.KIND, arn[ARN_PARTS - 1].substring(MAPPING.length())).stream()
                    .map(DefinitionState::getTagsMap);
        }
        String[] path = arn[arn.length - 1].split("/", -1);
        Optional<DefinitionState> queue =
                arn.length < ARN_PARTS ? Optional.empty() : QueueResources.named(image, arn[2], arn[ARN_PARTS - 1]);
        if (queue.isPresent()) {
            return Stream.of(queue.get().getTagsMap());
        }
        if (arn.length < ARN_PARTS || path.length < 2) {
            return Stream.empty();
        }
        return switch (path[0]) {
            case "stream" ->
                Stream.ofNullable(image.streams().get(path[1])).flatMap(stream -> streamTags(stream, path));
            case "deliverystream" ->
                image.definitions().find(Deliveries.KIND, path[1]).stream().map(DefinitionState::getTagsMap);
            case "channel" ->
                image.definitions().of(Deliveries.KIND).stream()
                        .filter(delivery -> delivery.getId().equals(path[1]))
                        .map(DefinitionState::getTagsMap);
            default -> Stream.empty();
        };
    }

    /** @param path {@code stream/NAME} or {@code stream/NAME/consumer/NAME:SECONDS}, split at the slashes */
    private Stream<Map<String, String>> streamTags(StreamInfo stream, String[] path) {
        Optional<Map<String, String>> ofConsumer = path.length < 4
                ? Optional.empty()
                : Optional.ofNullable(stream.consumers().get(path[3].replaceFirst(":.*", "")))
                        .map(consumer -> consumer.tags());
        Optional<Map<String, String>> ofDelivery =
                DeliveryResources.ownerOfStream(image, stream.name()).map(DefinitionState::getTagsMap);
        return Stream.concat(Stream.of(stream.tags()), Stream.concat(ofConsumer.stream(), ofDelivery.stream()));
    }
}
