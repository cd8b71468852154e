package io.millrace.gateway.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.SqsError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * A form as AWS' query protocol writes inputs, as a tree: {@code MetricData.member.2.MetricName=x} is the member of the second element of a
 * list. All values are texts.
 */
final class FormBody {

    private static final int MAX_PARTS = 16;
    private static final String MEMBER = "member";

    private final Map<String, FormBody> parts =
            new TreeMap<>(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));
    private String text = "";

    private FormBody() {}

    static ObjectNode parse(byte[] body) throws IOException {
        FormBody root = new FormBody();
        // A form that is posted from a file may end with a line feed.
        byte[] trimmed = new String(body, StandardCharsets.ISO_8859_1).trim().getBytes(StandardCharsets.ISO_8859_1);
        try {
            QueryForm.fields(trimmed, (name, value) -> root.at(name).text = value);
        } catch (AwsException malformed) {
            throw new IOException("not a form", malformed);
        }
        return root.structure();
    }

    private FormBody at(String path) {
        String[] names = path.split("\\.", MAX_PARTS + 1);
        if (names.length > MAX_PARTS) {
            throw SqsError.MALFORMED.exception("A form is nested too deeply.");
        }
        FormBody part = this;
        for (String name : names) {
            part = part.parts.computeIfAbsent(name, absent -> new FormBody());
        }
        return part;
    }

    private JsonNode tree() {
        FormBody list = parts.get(MEMBER);
        if (list != null) {
            return JsonNodeFactory.instance
                    .arrayNode()
                    .addAll(list.parts.values().stream().map(FormBody::tree).toList());
        }
        return parts.isEmpty() ? TextNode.valueOf(text) : structure();
    }

    private ObjectNode structure() {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        parts.forEach((name, part) -> node.set(name, part.tree()));
        return node;
    }
}
