package io.millrace.gateway.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/** Answers in XML, to those who send forms. */
final class XmlAnswers {

    private static final String NAMESPACE = " xmlns=\"http://monitoring.amazonaws.com/doc/2010-08-01/\"";

    private static final String STS_NAMESPACE = " xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\"";

    private XmlAnswers() {}

    /** Of an operation that answers nothing. */
    static byte[] done(String operation) {
        return bytes("<" + operation + "Response" + NAMESPACE + "><ResponseMetadata/></" + operation + "Response>");
    }

    /** Of an operation of STS whose members are texts, or structures of them. */
    static byte[] result(String operation, ObjectNode members) {
        String xml = elements(members);
        return bytes("<" + operation + "Response" + STS_NAMESPACE + "><" + operation + "Result>" + xml + "</"
                + operation + "Result><ResponseMetadata/></" + operation + "Response>");
    }

    private static String elements(JsonNode node) {
        return node.isObject()
                ? node.properties().stream()
                        .map(it -> "<" + it.getKey() + ">" + elements(it.getValue()) + "</" + it.getKey() + ">")
                        .collect(Collectors.joining())
                : escaped(node.asText());
    }

    static byte[] error(String code, String message) {
        return bytes("<ErrorResponse" + NAMESPACE + "><Error><Type>Sender</Type><Code>" + escaped(code)
                + "</Code><Message>" + escaped(message) + "</Message></Error></ErrorResponse>");
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
