package io.millrace.formats.compatibility;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The records are those among many small values that the old schema allows. */
final class JsonEvolution implements Evolution<JsonNode> {

    private static final String[] LEAVES = {
        "{}",
        "{'type':'integer'}",
        "{'type':'number'}",
        "{'type':'string'}",
        "{'type':['string','null']}",
        "{'const':1}",
        "{'const':'x'}",
        "{'enum':[1,'x']}",
        "{'minimum':2}",
        "{'maxLength':1}",
        "{'required':['a']}"
    };

    private final List<JsonNode> values = new ArrayList<>();

    JsonEvolution() {
        List<String> small =
                List.of("1", "'x'", "2.5", "1.0", "null", "'yy'", "{}", "{'a':1}", "{'b':'x'}", "[]", "[1]");
        small.forEach(this::add);
        for (String one : small) {
            Stream.of("{'a':%s}", "{'b':%s}", "{'c':%s}", "{'a':1,'b':%s}", "{'a':%s,'b':'x'}", "{'a':'x','c':%s}")
                    .forEach(text -> add(text.formatted(one)));
            Stream.of("{'b':1,'c':%s}", "{'dd':%s}", "[%s]", "[1,%s]", "['x',%1$s,%1$s]")
                    .forEach(text -> add(text.formatted(one)));
        }
    }

    private void add(String text) {
        try {
            values.add(new ObjectMapper().readTree(text.replace('\'', '"')));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(text, e);
        }
    }

    @Override
    public SchemaType type() {
        return SchemaType.JSON;
    }

    @Override
    public String schema(Choices choices) {
        String draft = choices.pick(
                "draft",
                "https://json-schema.org/draft/2020-12/schema",
                "https://json-schema.org/draft/2020-12/schema",
                "https://json-schema.org/draft/2019-09/schema",
                "http://json-schema.org/draft-07/schema#",
                "http://json-schema.org/draft-04/schema#");
        return "{'$schema':'%s','allOf':[%s]}".formatted(draft, schema(choices, "", 2));
    }

    private static String schema(Choices choices, String key, int depth) {
        List<String> keywords = new ArrayList<>();
        switch (depth == 0 ? 0 : choices.number(key + "kind", 8) + depth - 1) {
            case 0 -> {
                return choices.pick(key + "leaf", LEAVES);
            }
            case 1 -> array(choices, key, keywords);
            case 2, 3, 4 -> object(choices, key, keywords);
            default -> {
                combine(choices, key, depth - 1, keywords);
                if (choices.number(key + "mixed", 3) == 0) {
                    object(choices, key, keywords);
                }
            }
        }
        return "{" + String.join(",", keywords) + "}";
    }

    private static void combine(Choices choices, String key, int depth, List<String> keywords) {
        String keyword = choices.pick(key + "how", "oneOf", "oneOf", "anyOf", "allOf", "not", "if", "dependent");
        switch (keyword) {
            case "not" -> keywords.add("'not':" + schema(choices, key + "0", depth));
            case "if" -> {
                keywords.add("'if':" + schema(choices, key + "0", depth));
                keywords.add("'%s':%s"
                        .formatted(choices.pick(key + "arm", "then", "else"), schema(choices, key + "1", depth)));
            }
            case "dependent" ->
                keywords.add("'%s':{'%s':%s}"
                        .formatted(
                                choices.pick(key + "form", "dependentSchemas", "dependencies"),
                                choices.pick(key + "on", "a", "b"),
                                schema(choices, key + "0", depth)));
            default ->
                keywords.add(IntStream.range(0, 1 + choices.number(key + "count", 3))
                        .mapToObj(i -> schema(choices, key + i, depth))
                        .collect(Collectors.joining(",", "'" + keyword + "':[", "]")));
        }
    }

    private static void object(Choices choices, String key, List<String> keywords) {
        keywords.add(Stream.of("a", "b", "c")
                .filter(name -> choices.number(key + name + "present", 2) == 0)
                .map(name -> "'%s':%s".formatted(name, member(choices, key + name)))
                .collect(Collectors.joining(",", "'properties':{", "}")));
        maybe(choices, key + "type", keywords, "'type':'object'", "'type':'object'", "");
        maybe(choices, key + "required", keywords, "'required':['a']", "'required':['b']", "", "", "");
        maybe(
                choices,
                key + "rest",
                keywords,
                "'additionalProperties':false",
                "'additionalProperties':false",
                "'unevaluatedProperties':false",
                "'unevaluatedProperties':false",
                "'additionalProperties':{'type':'integer'}",
                "'unevaluatedProperties':{'type':'string'}",
                "");
        if (choices.number(key + "more", 3) == 0) {
            maybe(
                    choices,
                    key + "extra",
                    keywords,
                    "'patternProperties':{'^[bd]':{'type':'string'}}",
                    "'patternProperties':{'^[bd]':{}}",
                    "'propertyNames':{'maxLength':1}",
                    "'propertyNames':{'enum':['a','b']}",
                    "'dependentRequired':{'a':['b']}",
                    "'dependentRequired':{'a':['b'],'c':['a']}",
                    "'maxProperties':1");
        }
    }

    private static void array(Choices choices, String key, List<String> keywords) {
        keywords.add("'%s':%s"
                .formatted(
                        choices.pick(key + "items", "items", "contains", "contains", "unevaluatedItems"),
                        member(choices, key + "i")));
        maybe(choices, key + "least", keywords, "'minContains':0", "'minContains':2", "'minItems':1", "");
        maybe(choices, key + "most", keywords, "'maxContains':2", "'maxContains':3", "'maxItems':1", "");
        // Without the type, the validator would also apply uniqueItems to objects.
        String unique = "'type':'array','uniqueItems':true";
        maybe(choices, key + "first", keywords, "'prefixItems':[{'type':'string'}]", unique, "", "");
    }

    private static String member(Choices choices, String key) {
        return choices.number(key + "recursive", 8) == 0 ? "{'$ref':'#'}" : schema(choices, key, 0);
    }

    private static void maybe(Choices choices, String key, List<String> keywords, String... options) {
        Optional.of(choices.pick(key, options)).filter(it -> !it.isEmpty()).ifPresent(keywords::add);
    }

    @Override
    public List<JsonNode> records(ParsedSchema writer, Random random) {
        return values.stream()
                .filter(value -> harm(value, writer, writer).isEmpty())
                .toList();
    }

    @Override
    public Optional<String> harm(JsonNode record, ParsedSchema writer, ParsedSchema reader) {
        return ((JsonSchema) reader).validate(record).stream().findFirst().map(problem -> record + ": " + problem);
    }
}
