package io.millrace.server.accesslog;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.millrace.access.service.PublicServices;
import io.millrace.common.delivery.EndpointUrls;
import java.util.List;
import java.util.Set;

/** A request as JSON, shortened where it is long. Only the fields that their calls declare loggable have their values in it. */
final class RequestJson {

    private static final int LONGEST_TEXT = 512;
    private static final int MAX_ELEMENTS = 20;

    private static final String PRIVATE = "***";

    /** An audit needs to know their hosts. */
    private static final Set<String> DESTINATION_URLS =
            Set.of("millrace.api.v1.HttpDestination.url", "millrace.api.v1.FunctionSpec.url");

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
                        DESTINATION_URLS.contains(field.getFullName())
                                ? cut(EndpointUrls.hidden((String) value))
                                : PRIVATE);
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
        return PublicServices.isLoggable(field)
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
