package io.millrace.gateway.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.model.OperationModel;
import io.millrace.gateway.model.Shape;
import io.millrace.gateway.model.Shape.ListShape;
import io.millrace.gateway.model.Shape.MapShape;
import io.millrace.gateway.model.Shape.Member;
import io.millrace.gateway.model.Shape.StructureShape;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.SqsError;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Writes the responses of SQS: JSON, or XML with flattened lists and maps for a request in the query protocol. */
public final class SqsBodies {

    private static final String DECLARATION = "<?xml version=\"1.0\"?>";
    private static final String NAMESPACE = " xmlns=\"http://queue.amazonaws.com/doc/2012-11-05/\"";
    private static final String TYPE_PREFIX = "com.amazonaws.sqs#";

    private final StringBuilder xml = new StringBuilder(DECLARATION);

    private SqsBodies() {}

    /** Returns the body of a successful response. */
    public static byte[] success(BodyFormat format, OperationModel operation, ObjectNode output, String requestId) {
        if (format != BodyFormat.FORM) {
            return OutputWriter.write(format, output, operation.output());
        }
        SqsBodies body = new SqsBodies();
        body.open(operation.name() + "Response" + NAMESPACE);
        if (!operation.output().members().isEmpty()) {
            body.element(operation.name() + "Result", output, operation.output());
        }
        body.open("ResponseMetadata").text("RequestId", requestId).close("ResponseMetadata");
        return body.close(operation.name() + "Response").bytes();
    }

    /** Returns the body of an error response. */
    public static byte[] error(BodyFormat format, SqsError error, String message, String requestId) {
        if (format != BodyFormat.FORM) {
            return ErrorBody.of(format, new AwsException(TYPE_PREFIX + error.type(), error.httpStatus(), message));
        }
        return new SqsBodies()
                .open("ErrorResponse" + NAMESPACE)
                .open("Error")
                .text("Type", fault(error))
                .text("Code", error.queryCode())
                .text("Message", message)
                .open("Detail/")
                .close("Error")
                .text("RequestId", requestId)
                .close("ErrorResponse")
                .bytes();
    }

    /** Returns the value of the header from which clients of the JSON protocol take an error's older code. */
    public static String queryError(SqsError error) {
        return error.queryCode() + ";" + fault(error);
    }

    private static String fault(SqsError error) {
        return error.isSendersFault() ? "Sender" : "Receiver";
    }

    private void element(String name, JsonNode node, Shape shape) {
        if (shape instanceof ListShape list) {
            node.forEach(element -> element(list.name(), element, list.element()));
        } else if (shape instanceof MapShape map) {
            for (Map.Entry<String, JsonNode> entry : node.properties()) {
                open(map.name()).text(QueryForm.keyName(map), entry.getKey());
                element("Value", entry.getValue(), map.value());
                close(map.name());
            }
        } else if (shape instanceof StructureShape structure) {
            open(name);
            for (Member member : structure.members().values()) {
                if (node.has(member.name())) {
                    element(member.name(), node.get(member.name()), member.shape());
                }
            }
            close(name);
        } else {
            text(name, node.asText());
        }
    }

    private SqsBodies open(String tag) {
        xml.append('<').append(tag).append('>');
        return this;
    }

    private SqsBodies close(String name) {
        xml.append("</").append(name).append('>');
        return this;
    }

    /** Parsers turn an unescaped carriage return into a line feed. Only error messages can have characters that XML forbids. */
    private SqsBodies text(String name, String text) {
        open(name);
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '&' -> xml.append("&amp;");
                case '<' -> xml.append("&lt;");
                case '>' -> xml.append("&gt;");
                case '\r' -> xml.append("&#xD;");
                case '\t', '\n' -> xml.append(c);
                default -> xml.append(c < ' ' || c >= 0xFFFE ? '?' : c);
            }
        }
        return close(name);
    }

    private byte[] bytes() {
        return xml.toString().getBytes(StandardCharsets.UTF_8);
    }
}
