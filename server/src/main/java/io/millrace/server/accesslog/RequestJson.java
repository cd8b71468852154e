package io.millrace.server.accesslog;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.millrace.common.delivery.EndpointUrls;
import java.util.List;

/** A request as JSON, shortened where it is long. Only {@link SafeFields} have their values in it. */
final class RequestJson {

    private static final int LONGEST_TEXT = 512;
    private static final int MAX_ELEMENTS = 20;

    private static final String PRIVATE = "***";

    private RequestJson() {}

    static ObjectNode of(Message message) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        message.getAllFields().forEach((field, value) -> {
            if (field.getJavaType() == JavaType.BYTE_STRING) {
                return;
            }
            boolean isLeaf = field.getJavaType() != JavaType.MESSAGE || field.isMapField();
            if (isLeaf && !isShown(field)) {
                json.put(
                        field.getJsonName(),
                        SafeFields.isDestinationUrl(field) ? cut(EndpointUrls.hidden((String) value)) : PRIVATE);
            } else if (field.isRepeated()) {
                ArrayNode array = json.putArray(field.getJsonName());
                ((List<?>) value).stream().limit(MAX_ELEMENTS).forEach(element -> array.add(value(field, element)));
            } else {
                json.set(field.getJsonName(), value(field, value));
            }
        });
        return json;
    }

    /** The entries of a map are reached only if the map is safe. */
    private static boolean isShown(FieldDescriptor field) {
        return SafeFields.contains(field)
                || field.getContainingType().getOptions().getMapEntry();
    }

    private static com.fasterxml.jackson.databind.JsonNode value(FieldDescriptor field, Object value) {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        return switch (field.getJavaType()) {
            case MESSAGE -> of((Message) value);
            case BOOLEAN -> nodes.booleanNode((Boolean) value);
            case INT, LONG -> nodes.numberNode(((Number) value).longValue());
            case FLOAT, DOUBLE -> nodes.numberNode(((Number) value).doubleValue());
            default -> nodes.textNode(cut(String.valueOf(value)));
        };
    }

    private static String cut(String text) {
        return text.length() <= LONGEST_TEXT ? text : text.substring(0, LONGEST_TEXT) + "…";
    }
}
