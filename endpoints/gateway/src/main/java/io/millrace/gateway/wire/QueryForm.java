package io.millrace.gateway.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.gateway.model.Shape;
import io.millrace.gateway.model.Shape.BlobShape;
import io.millrace.gateway.model.Shape.IntegerShape;
import io.millrace.gateway.model.Shape.ListShape;
import io.millrace.gateway.model.Shape.MapShape;
import io.millrace.gateway.model.Shape.Member;
import io.millrace.gateway.model.Shape.StructureShape;
import io.millrace.gateway.operation.SqsError;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a request in the query protocol of SQS. Lists and maps are flattened: {@code Attribute.2.Name} is the key
 * of a map's second entry. The names of the model's lists and maps are those of their elements.
 */
public final class QueryForm {

    /** A batch of ten messages with all their attributes has about 400. */
    private static final int MAX_PARAMETERS = 10_000;

    private static final int MAX_NAME_LENGTH = 256;
    private static final Pattern INDEX = Pattern.compile("(\\d{1,9})(?:\\.|$)");

    private final NavigableMap<String, String> parameters = new TreeMap<>();

    private QueryForm() {}

    /**
     * Parses URL-encoded parameters; a later one replaces an earlier one of the same name.
     *
     * @throws AwsException if an escape is malformed or the bytes are not UTF-8
     */
    public static QueryForm parse(byte[]... encoded) {
        QueryForm form = new QueryForm();
        for (byte[] bytes : encoded) {
            fields(bytes, form::add);
        }
        return form;
    }

    /**
     * Passes on the name and value of each URL-encoded field. The JDK's decoder would replace bytes that are not UTF-8.
     *
     * @throws AwsException if an escape is malformed or the bytes are not UTF-8
     */
    static void fields(byte[] bytes, BiConsumer<String, String> field) {
        int start = 0;
        while (start < bytes.length) {
            int end = find(bytes, '&', start, bytes.length);
            int equals = find(bytes, '=', start, end);
            if (equals > start) {
                field.accept(decode(bytes, start, equals), decode(bytes, Math.min(equals + 1, end), end));
            }
            start = end + 1;
        }
    }

    private void add(String name, String value) {
        if (parameters.size() == MAX_PARAMETERS || name.length() > MAX_NAME_LENGTH) {
            throw SqsError.MALFORMED.exception("A request can have " + MAX_PARAMETERS
                    + " parameters, with names of up to " + MAX_NAME_LENGTH + " characters.");
        }
        parameters.put(name, value);
    }

    private static int find(byte[] bytes, char wanted, int from, int to) {
        int at = from;
        while (at < to && bytes[at] != wanted) {
            at++;
        }
        return at;
    }

    private static String decode(byte[] bytes, int from, int to) {
        ByteBuffer plain = ByteBuffer.allocate(to - from);
        int at = from;
        while (at < to) {
            byte next = bytes[at++];
            if (next != '%') {
                plain.put(next == '+' ? (byte) ' ' : next);
            } else if (at + 1 < to && HexFormat.isHexDigit(bytes[at]) && HexFormat.isHexDigit(bytes[at + 1])) {
                plain.put((byte) ((HexFormat.fromHexDigit(bytes[at]) << 4) | HexFormat.fromHexDigit(bytes[at + 1])));
                at += 2;
            } else {
                throw SqsError.MALFORMED.exception(
                        "A percent sign must be followed by two hexadecimal digits; write %25 for the sign itself.");
            }
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(plain.flip()).toString();
        } catch (CharacterCodingException e) {
            throw SqsError.MALFORMED.exception(
                    "A parameter is not valid UTF-8. Encode binary data, for example with Base64.");
        }
    }

    /** Returns the name of the operation, or an empty string. */
    public String action() {
        return parameters.getOrDefault("Action", "");
    }

    /**
     * Returns the same tree as the JSON protocol has for this request. Unknown parameters are ignored.
     *
     * @throws AwsException if a value is not of its member's type
     */
    public ObjectNode read(StructureShape shape) {
        return structure("", shape);
    }

    private ObjectNode structure(String prefix, StructureShape shape) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        for (Member member : shape.members().values()) {
            JsonNode value;
            if (member.shape() instanceof ListShape list) {
                value = list(prefix + list.name(), list);
            } else if (member.shape() instanceof MapShape map) {
                value = map(prefix + map.name(), map);
            } else {
                value = value(prefix + member.name(), member.shape());
            }
            if (value != null) {
                node.set(member.name(), value);
            }
        }
        return node;
    }

    private @Nullable JsonNode list(String name, ListShape shape) {
        ArrayNode node = JsonNodeFactory.instance.arrayNode();
        for (String element : elements(name)) {
            JsonNode value = value(element, shape.element());
            if (value != null) {
                node.add(value);
            }
        }
        return node.isEmpty() ? null : node;
    }

    private @Nullable JsonNode map(String name, MapShape shape) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        for (String entry : elements(name)) {
            String key = parameters.get(entry + "." + keyName(shape));
            JsonNode value = value(entry + ".Value", shape.value());
            if (key == null || value == null) {
                throw SqsError.missing(entry + "." + (key == null ? keyName(shape) : "Value"));
            }
            node.set(key, value);
        }
        return node.isEmpty() ? null : node;
    }

    /** Returns what the keys of a map are called. */
    static String keyName(MapShape shape) {
        return shape.name().equals("Tag") ? "Key" : "Name";
    }

    /** Returns the names of the elements in the order of their numbers. A single element may have no number. */
    private List<String> elements(String name) {
        SortedMap<Integer, String> elements = new TreeMap<>();
        if (parameters.containsKey(name)) {
            elements.put(-1, name);
        }
        // A slash is the character after the dot.
        for (String parameter : parameters.subMap(name + ".", name + "/").keySet()) {
            Matcher index = INDEX.matcher(parameter).region(name.length() + 1, parameter.length());
            if (index.lookingAt()) {
                elements.put(Integer.parseInt(index.group(1)), name + "." + index.group(1));
            } else {
                elements.put(-1, name);
            }
        }
        return List.copyOf(elements.values());
    }

    private @Nullable JsonNode value(String name, Shape shape) {
        if (shape instanceof StructureShape structure) {
            return structure(name + ".", structure);
        }
        String text = parameters.get(name);
        if (text == null) {
            return null;
        }
        try {
            if (shape instanceof IntegerShape) {
                return IntNode.valueOf(Integer.parseInt(text));
            }
            return shape instanceof BlobShape
                    ? BinaryNode.valueOf(Base64.getDecoder().decode(text))
                    : TextNode.valueOf(text);
        } catch (IllegalArgumentException e) {
            throw SqsError.invalid(name, text, shape instanceof BlobShape ? "Must be Base64." : "Must be an integer.");
        }
    }
}
