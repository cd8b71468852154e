package io.millrace.formats.key;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Suppliers;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.protobuf.Descriptors.Descriptor;
import io.millrace.client.Header;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.Framing;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.record.RecordEncoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.InvalidSchemaException;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The versions of the subject that describes a topic's keys. Not thread-safe; calls may wait for the registry.
 *
 * <p>One key has other bytes in each version, because the bytes begin with the schema's ID. It may have other members too: if version 2
 * adds {@code region} with the default "eu", then {@code {"id":7}} and {@code {"id":7,"region":"eu"}} are one key, whereas
 * {@code {"id":7,"region":"us"}} is another, which version 1 cannot express. So a key is offered to each version as it is, and then
 * without the members that only have their defaults. Encoders convert loosely, as from "007" to 7, so an encoding counts only if it reads
 * back with the same values. A version that has renamed a field has the same bytes behind the ID, so it is offered those.
 */
final class KeySubject {

    /**
     * A key in one version.
     *
     * @param value the key as it reads back, from {@link #comparable}
     */
    @SuppressWarnings("ArrayRecordComponent") // Encodings are never compared.
    record Encoding(Writer writer, byte[] bytes, JsonNode value) {}

    /** @param message the name of a Protobuf message, or else empty */
    record Writer(int version, int schemaId, ParsedSchema schema, String message, RecordEncoder encoder) {}

    private static final Set<Integer> PLAIN_SIZES = Set.of(Long.BYTES, 2 * Long.BYTES);

    private final String name;
    private final Registry registry;
    private final RecordDecoder decoder;
    private final Set<Integer> plainSizes = new HashSet<>();
    private @Nullable List<Writer> writers;
    private @Nullable Set<Integer> ids;

    KeySubject(String name, Registry registry, RecordDecoder decoder) {
        this.name = name;
        this.registry = registry;
        this.decoder = decoder;
    }

    String name() {
        return name;
    }

    /** Returns a writer for each message of each version, with the newest version and its main message first. */
    List<Writer> writers() {
        if (writers == null) {
            List<Writer> loaded = new ArrayList<>();
            for (int version : Lists.reverse(registry.versions(name))) {
                registry.version(name, version).ifPresent(entry -> loaded.addAll(writers(version, entry)));
            }
            writers = loaded;
        }
        return writers;
    }

    private List<Writer> writers(int version, Registry.Entry entry) {
        ParsedSchema schema;
        try {
            schema = SchemaLoader.load(registry, entry).schema();
        } catch (InvalidSchemaException e) {
            throw new RegistryUnavailableException(
                    "version " + version + " of the subject " + name + " cannot be used. " + e.getMessage());
        }
        Stream<String> messages = schema instanceof ProtobufSchema protobuf
                ? Stream.concat(protobuf.mainMessage().stream(), protobuf.file().getMessageTypes().stream())
                        .distinct()
                        .map(Descriptor::getFullName)
                : Stream.of("");
        return messages.map(message -> new Writer(
                        version, entry.id(), schema, message, new RecordEncoder(entry.id(), schema, message)))
                .toList();
    }

    /** Returns the key in every version that can express it, in the order of {@link #writers}. */
    List<Encoding> encodings(JsonNode key) {
        List<Encoding> direct = writers().stream()
                .flatMap(writer -> encode(writer, key).stream())
                .toList();
        if (direct.isEmpty()) {
            return direct;
        }
        JsonNode typed = comparable(key);
        Encoding meant = Stream.of(
                        direct.stream().filter(encoding -> encoding.value().equals(typed)),
                        direct.stream().filter(encoding -> agree(encoding.value(), typed)),
                        direct.stream())
                .flatMap(Function.identity())
                .findFirst()
                .orElseThrow();
        Supplier<JsonNode> shortest = Suppliers.memoize(() -> withoutDefaults(key, meant));
        List<Encoding> all = new ArrayList<>();
        for (Writer writer : writers()) {
            direct.stream()
                    .filter(encoding -> encoding.writer().equals(writer))
                    .findFirst()
                    .or(() -> writer.message().equals(meant.writer().message())
                            ? encode(writer, shortest.get())
                            : Optional.empty())
                    .or(() -> renamed(writer, meant))
                    .filter(encoding -> agree(encoding.value(), meant.value()))
                    .ifPresent(all::add);
        }
        return all;
    }

    /** Returns the same bytes in another version, unless they have a field that it lacks. */
    private Optional<Encoding> renamed(Writer writer, Encoding meant) {
        if (!haveSameFields(writer, meant.writer())) {
            return Optional.empty();
        }
        byte[] bytes = writer.encoder().reframe(meant.bytes(), meant.writer().encoder());
        return decoder.key(bytes, List.of())
                .flatMap(value -> encode(writer, value))
                .filter(encoding -> Arrays.equals(encoding.bytes(), bytes));
    }

    /** Protobuf identifies a field by its number, and Avro by its name or an alias. */
    private static boolean haveSameFields(Writer one, Writer other) {
        if (one.schema() instanceof AvroSchema first && other.schema() instanceof AvroSchema second) {
            List<Set<String>> some = fieldNames(first);
            List<Set<String>> others = fieldNames(second);
            return !some.isEmpty()
                    && some.size() == others.size()
                    && IntStream.range(0, some.size()).noneMatch(i -> Collections.disjoint(some.get(i), others.get(i)));
        }
        return !one.message().isEmpty() && one.message().equals(other.message());
    }

    private static List<Set<String>> fieldNames(AvroSchema avro) {
        return avro.schema().getType() != Schema.Type.RECORD
                ? List.of()
                : avro.schema().getFields().stream()
                        .<Set<String>>map(field -> Sets.union(Set.of(field.name()), field.aliases()))
                        .toList();
    }

    /**
     * Decodes a key that may have no schema. Most longs, and some UUIDs, begin like the ID of a schema, and each would cost a request to
     * the registry. Once such a key has turned out to have none, others of its size are decoded only with this subject.
     */
    Optional<JsonNode> guess(byte[] key, List<Header> headers) {
        OptionalInt id = leadingId(key, headers);
        boolean mayBePlain = PLAIN_SIZES.contains(key.length) && id.isPresent();
        if (mayBePlain && plainSizes.contains(key.length) && !ids().contains(id.getAsInt())) {
            return Optional.empty();
        }
        Optional<JsonNode> value = decoder.key(key, headers);
        if (mayBePlain && value.isEmpty()) {
            plainSizes.add(key.length);
        }
        return value;
    }

    /** Returns the schema ID with which a key seems to begin, unless a header names its schema. */
    static OptionalInt leadingId(byte[] key, List<Header> headers) {
        return framing(key, headers).map(Framing::id).orElse(OptionalInt.empty());
    }

    /** Returns how a key seems to begin, unless a header names its schema. */
    static Optional<Framing> framing(byte[] key, List<Header> headers) {
        return Framing.of(key).filter(it -> !RecordDecoder.namesKeySchema(headers));
    }

    /** Returns the IDs of the versions, or none if they cannot be read. */
    Set<Integer> ids() {
        if (ids == null) {
            try {
                ids = writers().stream().map(Writer::schemaId).collect(Collectors.toSet());
            } catch (RegistryUnavailableException mayNotRead) {
                ids = Set.of();
            }
        }
        return ids;
    }

    /** Returns why the newest version cannot express a key that has no {@link #encodings}. */
    String problem(JsonNode key) {
        try {
            writers().get(0).encoder().encode(PlainJson.bytes(key));
            return "it cannot be read back";
        } catch (BadRecordException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private Optional<Encoding> encode(Writer writer, JsonNode key) {
        try {
            byte[] bytes = writer.encoder().encode(PlainJson.bytes(key));
            return decoder.key(bytes, List.of()).map(value -> new Encoding(writer, bytes, comparable(value)));
        } catch (BadRecordException otherVersion) {
            return Optional.empty();
        }
    }

    private JsonNode withoutDefaults(JsonNode key, Encoding encoding) {
        JsonNode copy = key.deepCopy();
        removeWhile(
                copy,
                () -> encode(encoding.writer(), copy)
                        .filter(shorter -> shorter.value().equals(encoding.value()))
                        .isPresent());
        return copy;
    }

    private static void removeWhile(JsonNode value, BooleanSupplier isUnchanged) {
        if (value instanceof ObjectNode object) {
            for (String member : Lists.newArrayList(object.fieldNames())) {
                JsonNode removed = object.remove(member);
                if (!isUnchanged.getAsBoolean()) {
                    object.set(member, removed);
                    removeWhile(removed, isUnchanged);
                }
            }
        }
    }

    /** Returns whether two values are equal in the members that both have. */
    private static boolean agree(JsonNode one, JsonNode other) {
        if (!one.isObject() || !other.isObject()) {
            return one.equals(other);
        }
        return one.properties().stream()
                .allMatch(
                        member -> !other.has(member.getKey()) || agree(member.getValue(), other.path(member.getKey())));
    }

    /** Returns a tree that equals those of all values with the same meaning in JSON, whatever their members' order or numbers' notation. */
    static JsonNode comparable(JsonNode value) {
        if (value.isObject()) {
            ObjectNode object = JsonNodeFactory.instance.objectNode();
            value.properties().forEach(member -> object.set(member.getKey(), comparable(member.getValue())));
            return object;
        }
        if (value.isArray()) {
            ArrayNode array = JsonNodeFactory.instance.arrayNode();
            value.forEach(element -> array.add(comparable(element)));
            return array;
        }
        if (value.isTextual() || value.isBoolean() || value.isNull()) {
            return value.isTextual() ? TextNode.valueOf(value.asText()) : value;
        }
        try {
            // Times, binary data and floating-point numbers are compared as they are printed.
            JsonNode printed =
                    value.isIntegralNumber() || value.isBigDecimal() ? value : PlainJson.parse(PlainJson.bytes(value));
            return printed.isNumber() ? DecimalNode.valueOf(printed.decimalValue()) : comparable(printed);
        } catch (BadRecordException tooLarge) {
            return value;
        }
    }
}
