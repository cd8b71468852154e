package io.millrace.gateway.operation.table;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.proto.api.v1.AttributeList;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Blobs;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.Texts;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Items as DynamoDB writes them in JSON: each value in an object that names its type. */
final class AttributeTrees {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private AttributeTrees() {}

    /** @throws AwsException for what is no item */
    static Attributes attributes(JsonNode tree) {
        if (!tree.isObject()) {
            throw wrong();
        }
        Attributes.Builder attributes = Attributes.newBuilder();
        tree.properties().forEach(entry -> attributes.putValues(entry.getKey(), value(entry.getValue())));
        return attributes.build();
    }

    /** @throws AwsException for what is no value */
    static AttributeValue value(JsonNode tree) {
        if (!tree.isObject() || tree.size() != 1) {
            throw wrong();
        }
        Map.Entry<String, JsonNode> typed = tree.properties().iterator().next();
        JsonNode node = typed.getValue();
        AttributeValue.Builder value = AttributeValue.newBuilder();
        return switch (typed.getKey()) {
            case "S" -> value.setS(text(node)).build();
            case "N" -> value.setN(text(node)).build();
            case "B" -> value.setB(blob(node)).build();
            case "BOOL" -> value.setTruth(flag(node)).build();
            case "NULL" -> value.setNothing(flag(node)).build();
            case "SS" -> value.setSs(texts(node)).build();
            case "NS" -> value.setNs(texts(node)).build();
            case "BS" ->
                value.setBs(Blobs.newBuilder()
                                .addAllValues(elements(node).stream()
                                        .map(AttributeTrees::blob)
                                        .toList()))
                        .build();
            case "L" ->
                value.setL(AttributeList.newBuilder()
                                .addAllValues(elements(node).stream()
                                        .map(AttributeTrees::value)
                                        .toList()))
                        .build();
            case "M" -> value.setM(attributes(node)).build();
            default -> throw wrong();
        };
    }

    private static String text(JsonNode node) {
        if (!node.isTextual()) {
            throw wrong();
        }
        return node.textValue();
    }

    private static boolean flag(JsonNode node) {
        if (!node.isBoolean()) {
            throw wrong();
        }
        return node.booleanValue();
    }

    private static ByteString blob(JsonNode node) {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(text(node)));
        } catch (IllegalArgumentException notBase64) {
            throw wrong();
        }
    }

    private static Texts texts(JsonNode node) {
        return Texts.newBuilder()
                .addAllValues(elements(node).stream().map(AttributeTrees::text).toList())
                .build();
    }

    private static List<JsonNode> elements(JsonNode node) {
        if (!node.isArray()) {
            throw wrong();
        }
        List<JsonNode> elements = new ArrayList<>();
        node.forEach(elements::add);
        return elements;
    }

    /**
     * The key of an item, which has one or two attributes.
     *
     * @throws AwsException for another one
     */
    static ItemKey key(JsonNode tree) {
        if (!tree.isObject()) {
            throw wrong();
        }
        Map<String, AttributeValue> values = attributes(tree).getValuesMap();
        List<String> names = List.copyOf(values.keySet());
        if (names.isEmpty() || names.size() > 2 || !values.values().stream().allMatch(AttributeValue::hasS)) {
            throw Failures.validation("The provided key element does not match the schema");
        }
        List<String> texts = values.values().stream().map(AttributeValue::getS).toList();
        ItemKey.Builder key = ItemKey.newBuilder().setAttribute(names.get(0)).setValue(texts.get(0));
        if (names.size() == 2) {
            key.setSecondAttribute(names.get(1)).setSecondValue(texts.get(1));
        }
        return key.build();
    }

    static ObjectNode tree(Attributes attributes) {
        ObjectNode tree = NODES.objectNode();
        attributes.getValuesMap().forEach((name, value) -> tree.set(name, tree(value)));
        return tree;
    }

    private static ObjectNode tree(AttributeValue value) {
        ObjectNode tree = NODES.objectNode();
        return switch (value.getValueCase()) {
            case S -> tree.put("S", value.getS());
            case N -> tree.put("N", value.getN());
            case B -> tree.put("B", base64(value.getB()));
            case TRUTH -> tree.put("BOOL", value.getTruth());
            case NOTHING -> tree.put("NULL", true);
            case SS -> tree.set("SS", array(value.getSs().getValuesList()));
            case NS -> tree.set("NS", array(value.getNs().getValuesList()));
            case BS ->
                tree.set(
                        "BS",
                        array(value.getBs().getValuesList().stream()
                                .map(AttributeTrees::base64)
                                .toList()));
            case L ->
                tree.set(
                        "L",
                        NODES.arrayNode()
                                .addAll(value.getL().getValuesList().stream()
                                        .map(AttributeTrees::tree)
                                        .toList()));
            case M -> tree.set("M", tree(value.getM()));
            case VALUE_NOT_SET -> tree;
        };
    }

    private static String base64(ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    private static ArrayNode array(List<String> texts) {
        ArrayNode array = NODES.arrayNode();
        texts.forEach(array::add);
        return array;
    }

    private static AwsException wrong() {
        return Failures.validation(
                "Supplied AttributeValue is empty, must contain exactly one of the supported datatypes: S, N, B, BOOL, NULL, SS,"
                        + " NS, BS, L, M");
    }
}
