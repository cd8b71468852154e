package io.millrace.agent.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Parses one configuration file. Unlike an ordinary JSON parser, it does not silently drop a repeated member. */
final class ConfigJson {

    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(
                    JsonReadFeature.ALLOW_JAVA_COMMENTS,
                    JsonReadFeature.ALLOW_YAML_COMMENTS,
                    JsonReadFeature.ALLOW_TRAILING_COMMA)
            .build();

    private final String name;
    private final List<String> remarks;

    /**
     * @param name what messages call the file
     * @param remarks receives a sentence for each part of the file that has no effect
     */
    ConfigJson(String name, List<String> remarks) {
        this.name = name;
        this.remarks = remarks;
    }

    /** Returns the top-level object, in which repeated {@code flows} members are concatenated. */
    JsonNode parse(String text) {
        try (JsonParser parser = JSON.createParser(text)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new AgentConfigException(name + " must contain an object: { \"flows\": [ … ] }");
            }
            JsonNode root = value(parser);
            int lastLine = parser.currentLocation().getLineNr();
            if (hasMore(parser)) {
                remarks.add(name + ": the text after the closing brace in line " + lastLine + " has no effect");
            }
            return root;
        } catch (JsonProcessingException e) {
            String where = e.getLocation() == null
                    ? ""
                    : " in line " + e.getLocation().getLineNr() + ", column "
                            + e.getLocation().getColumnNr();
            throw new AgentConfigException(name + " is not valid JSON: " + problem(e, text) + where);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The parser quotes the text that it did not expect, which may be a password that lacks its quotes. */
    private static String problem(JsonProcessingException e, String text) {
        String problem = String.valueOf(e.getOriginalMessage());
        return Members.mayHoldSecret(text)
                ? problem.replaceFirst("^(Unrecognized|Non-standard) token '[^']*'", "$1 token")
                : problem;
    }

    private static boolean hasMore(JsonParser parser) throws IOException {
        try {
            return parser.nextToken() != null;
        } catch (JsonProcessingException e) {
            return true;
        }
    }

    private JsonNode value(JsonParser parser) throws IOException {
        if (parser.currentToken() == JsonToken.START_ARRAY) {
            ArrayNode array = JSON.createArrayNode();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                array.add(value(parser));
            }
            return array;
        }
        if (parser.currentToken() != JsonToken.START_OBJECT) {
            return JSON.readTree(parser);
        }
        ObjectNode object = JSON.createObjectNode();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String member = parser.currentName();
            int line = parser.currentLocation().getLineNr();
            parser.nextToken();
            JsonNode value = value(parser);
            JsonNode earlier = object.replace(member, value);
            if (member.equals("flows") && earlier instanceof ArrayNode first && value instanceof ArrayNode second) {
                object.set(member, first.addAll(second));
            } else if (earlier != null && !earlier.equals(value)) {
                remarks.add(
                        name + ": " + member + " is repeated in line " + line + "; the earlier value has no effect");
            }
        }
        return object;
    }
}
