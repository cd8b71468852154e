package io.millrace.formats.key;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Joiner;
import com.google.common.collect.Lists;
import io.millrace.client.Header;
import io.millrace.client.ReadRecord;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.formats.key.KeySubject.Encoding;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads, prints and compares the keys of one topic or stream, so that a key that one tool prints is accepted by all. A key that cannot
 * be read causes a {@link MillraceException} with INVALID_ARGUMENT. Methods that deal with schemas may wait for the registry, and throw
 * {@link RegistryUnavailableException}. Not thread-safe.
 */
public final class TopicKeys {

    /** Finding a key's members that have their defaults takes quadratic time. */
    private static final int MAX_JSON_CHARACTERS = 8192;

    private static final int MAX_QUOTED_CHARACTERS = 100;
    private static final int SCHEMA_ID_END = 1 + Integer.BYTES;

    /**
     * A key as text.
     *
     * @param schemaId the ID with which the key begins, if it was decoded with a schema
     */
    public record Printed(String text, KeyNotation notation, OptionalInt schemaId) {}

    /** The version of a subject in which a key is to be written; by its number, or else by its schema's ID. */
    public record Version(OptionalInt number, OptionalInt schemaId) {}

    private final RecordDecoder decoder;
    private final KeySubject subject;

    /** @param subject describes the keys that have a schema, and need not exist */
    public TopicKeys(RecordDecoder decoder, Registry registry, String subject) {
        this.decoder = decoder;
        this.subject = new KeySubject(subject, registry, decoder);
    }

    /** The subject that serializers use for a topic's keys by default. */
    public static String subjectOf(String topic) {
        return topic + "-key";
    }

    /** Prints a key in the wanted notation. If that does not fit, it uses text, or else hexadecimal. */
    public Printed print(byte[] key, List<Header> headers, KeyNotation wanted) {
        Optional<JsonNode> value = wanted == KeyNotation.SCHEMA ? subject.guess(key, headers) : Optional.empty();
        try {
            if (value.isPresent()) {
                return new Printed(
                        new String(PlainJson.bytes(value.get()), StandardCharsets.UTF_8),
                        wanted,
                        schemaId(key, headers));
            }
        } catch (BadRecordException tooLarge) {
            return print(key, headers, KeyNotation.HEX);
        }
        return Stream.of(wanted, KeyNotation.TEXT, KeyNotation.HEX)
                .flatMap(notation ->
                        notation.print(key).map(text -> new Printed(text, notation, OptionalInt.empty())).stream())
                .findFirst()
                .orElseThrow();
    }

    private static OptionalInt schemaId(byte[] key, List<Header> headers) {
        boolean isInHeader = headers.stream().anyMatch(header -> header.name().equals(RecordDecoder.KEY_HEADER));
        return isInHeader || key.length < SCHEMA_ID_END || key[0] != 0
                ? OptionalInt.empty()
                : OptionalInt.of(ByteBuffer.wrap(key).getInt(1));
    }

    /** Prints a record's key in the notation that its bytes suggest. */
    public Optional<Printed> guess(ReadRecord record) {
        byte[] key = record.key();
        if (key == null || key.length == 0) {
            return Optional.empty();
        }
        Printed printed;
        try {
            printed = print(key, record.headers(), KeyNotation.SCHEMA);
        } catch (RegistryUnavailableException e) {
            printed = print(key, record.headers(), KeyNotation.TEXT);
        }
        return Optional.of(
                printed.notation() == KeyNotation.HEX
                        ? print(key, List.of(), key.length == Integer.BYTES ? KeyNotation.INT : KeyNotation.LONG)
                        : printed);
    }

    /** Returns whether {@link #doubt} can have a result for a notation. */
    public static boolean mayBeMistaken(Optional<KeyNotation> chosen) {
        return chosen.isEmpty() || chosen.get() == KeyNotation.INT || chosen.get() == KeyNotation.LONG;
    }

    /**
     * Returns an example from the sample if a key is probably meant in another notation. A key without a notation is taken for text, which
     * is doubtful if no sampled key is text, or if it is written like a sampled one that is not. An integer is doubtful if the sample
     * has only integers of the other size.
     */
    public Optional<Printed> doubt(String typed, Optional<KeyNotation> chosen, KeySample sample) {
        if (!mayBeMistaken(chosen)) {
            return Optional.empty();
        }
        Map<KeyNotation, Printed> examples = sample.examples(this);
        if (chosen.isPresent()) {
            return Optional.ofNullable(
                            examples.get(chosen.get() == KeyNotation.INT ? KeyNotation.LONG : KeyNotation.INT))
                    .filter(other -> !examples.containsKey(chosen.get()));
        }
        if (KeyNotation.TEXT.print(typed.getBytes(StandardCharsets.UTF_8)).isEmpty()) {
            return Optional.empty();
        }
        List<Printed> binary = examples.values().stream()
                .filter(example -> example.notation() != KeyNotation.TEXT)
                .toList();
        if (!binary.isEmpty()
                && KeyNotation.hasHexPrefix(typed)
                && KeyNotation.HEX.parse(typed).isPresent()) {
            return sample.keys()
                    .map(key -> print(key, List.of(), KeyNotation.TEXT))
                    .filter(example -> example.notation() == KeyNotation.HEX)
                    .findFirst();
        }
        return binary.stream()
                .filter(example -> isWrittenLike(typed, example))
                .findFirst()
                .or(() -> binary.stream()
                        .filter(example -> !examples.containsKey(KeyNotation.TEXT))
                        .findFirst());
    }

    /** Returns whether a key without a notation is written as binary keys are printed, and unlike the sampled keys that are text. */
    public static boolean looksBinary(String typed, KeySample sample) {
        return otherBytes(typed).containsKey(KeyNotation.HEX)
                && !sample.isEmpty()
                && sample.keys()
                        .flatMap(key -> KeyNotation.TEXT.print(key).stream())
                        .noneMatch(KeyNotation::hasHexPrefix);
    }

    /** Returns the keys other than text that a tool may have printed like this. */
    public static Map<KeyNotation, byte[]> otherBytes(String typed) {
        Map<KeyNotation, byte[]> others = new EnumMap<>(KeyNotation.class);
        for (KeyNotation number : List.of(KeyNotation.INT, KeyNotation.LONG)) {
            number.parse(typed)
                    .filter(key -> number.print(key).equals(Optional.of(typed.strip())))
                    .ifPresent(key -> others.put(number, key));
        }
        // These are printed only for keys that are not text, and many words are valid in both.
        KeyNotation binary = KeyNotation.hasHexPrefix(typed) ? KeyNotation.HEX : KeyNotation.BASE64;
        binary.parse(typed)
                .filter(key -> KeyNotation.TEXT.print(key).isEmpty())
                .ifPresent(key -> others.put(binary, key));
        return others;
    }

    private static boolean isWrittenLike(String typed, Printed example) {
        return switch (example.notation()) {
            case INT, LONG -> example.notation().parse(typed).isPresent();
            case SCHEMA ->
                example.text().startsWith("{") == typed.stripLeading().startsWith("{");
            case TEXT, HEX, BASE64 -> false;
        };
    }

    /**
     * Returns a test for records that have one of the keys.
     *
     * @param notation empty to accept a key in any notation in which a tool may have printed it
     */
    public KeyMatcher matcher(Collection<String> typed, Optional<KeyNotation> notation) {
        List<byte[]> plain = new ArrayList<>();
        List<JsonNode> values = new ArrayList<>();
        for (String key : typed) {
            if (notation.isEmpty()) {
                plain.addAll(anyBytes(key));
                lenientJson(key).ifPresent(values::add);
            } else if (notation.get() == KeyNotation.SCHEMA) {
                values.add(json(key));
            } else {
                plain.add(bytes(key, notation.get()));
            }
        }
        return new KeyMatcher(notation.isEmpty() ? Set.copyOf(typed) : Set.of(), plain, values, subject, decoder);
    }

    private static List<byte[]> anyBytes(String typed) {
        List<byte[]> all = new ArrayList<>(otherBytes(typed).values());
        KeyNotation.TEXT.parse(typed).ifPresent(all::add);
        if (KeyNotation.hasHexPrefix(typed)) {
            KeyNotation.HEX.parse(typed).ifPresent(all::add);
        }
        return all;
    }

    /** Returns the bytes of a key in a notation other than {@link KeyNotation#SCHEMA}. */
    public static byte[] bytes(String typed, KeyNotation notation) {
        return notation.parse(typed).orElseThrow(() -> invalid(typed, "is not " + notation.expectation()));
    }

    /** Returns the bytes of a key in all versions of the subject, including soft-deleted ones; none if there is no subject. */
    public List<byte[]> allEncodings(String typed) {
        return subject.writers().isEmpty()
                ? List.of()
                : encodings(typed).stream().map(Encoding::bytes).toList();
    }

    /**
     * Returns the bytes to write for a key with a schema. Compaction and partitioners compare bytes, so this fails unless they are those
     * that the topic's producers write, as far as the sample shows.
     */
    public byte[] encode(String typed, Version version, KeySample sample) {
        if (subject.writers().isEmpty()) {
            throw invalid(typed, "cannot be encoded, because there is no subject " + subject.name());
        }
        List<Encoding> all = encodings(typed);
        List<Encoding> named = all.stream()
                .filter(encoding -> version.number().isPresent()
                        ? version.number().getAsInt() == encoding.writer().version()
                        : version.schemaId().orElse(encoding.writer().schemaId())
                                == encoding.writer().schemaId())
                .toList();
        if (named.stream()
                        .map(encoding -> encoding.writer().schemaId())
                        .distinct()
                        .count()
                != 1) {
            String versions = Lists.reverse(all).stream()
                    .map(encoding -> encoding.writer().version() + " (schema ID "
                            + encoding.writer().schemaId() + ")")
                    .distinct()
                    .collect(Collectors.joining(", "));
            throw invalid(
                    typed,
                    "has other bytes in each version of " + subject.name()
                            + ", so choose the key version that its producer uses: " + versions);
        }
        if (!sample.isReproducedBy(this)) {
            throw invalid(
                    typed,
                    "would not replace its records, because the topic's producers encode keys differently;"
                            + " give its bytes in the key format hex");
        }
        List<Encoding> used = named.stream()
                .filter(encoding -> sample.keys().anyMatch(encoding.writer().encoder()::isFormatOf))
                .toList();
        requireOneMessage(typed, used.stream().map(Encoding::bytes).toList());
        return (used.isEmpty() ? named : used).get(0).bytes();
    }

    /**
     * Fails if some keys that are printed alike are different Protobuf messages, such as those of customer 7 and of order 7.
     *
     * @param keys that occur in the topic
     */
    public void requireOneMessage(String printed, Collection<byte[]> keys) {
        Map<String, String> examples = new TreeMap<>();
        for (KeySubject.Writer writer : subject.writers()) {
            keys.stream()
                    .filter(writer.encoder()::isFormatOf)
                    .forEach(key -> examples.putIfAbsent(
                            writer.message(), KeyNotation.HEX.print(key).orElseThrow()));
        }
        if (examples.size() > 1) {
            throw invalid(
                    printed,
                    "fits several messages of this topic, so give the bytes of one in the key format hex: "
                            + Joiner.on(", ").withKeyValueSeparator(" is ").join(examples));
        }
    }

    /** Returns the versions of the subject that have no bytes for a key, in ascending order. */
    public List<Integer> versionsWithout(String typed) {
        Set<Integer> versions = new TreeSet<>();
        subject.writers().forEach(writer -> versions.add(writer.version()));
        subject.encodings(json(typed))
                .forEach(encoding -> versions.remove(encoding.writer().version()));
        return List.copyOf(versions);
    }

    /** Returns whether encoding a record's key as it is printed gives the same bytes, or empty if it has no schema. */
    Optional<Boolean> reproduces(ReadRecord record) {
        byte[] key = Objects.requireNonNull(record.key());
        return subject.guess(key, record.headers())
                .map(value ->
                        subject.encodings(value).stream().anyMatch(encoding -> Arrays.equals(encoding.bytes(), key)));
    }

    private List<Encoding> encodings(String typed) {
        JsonNode value = json(typed);
        List<Encoding> encodings = subject.encodings(value);
        if (encodings.isEmpty()) {
            throw invalid(typed, "does not match the subject " + subject.name() + ": " + subject.problem(value));
        }
        return encodings;
    }

    private static JsonNode json(String typed) {
        return lenientJson(typed)
                .orElseThrow(() -> invalid(typed, "is not JSON of at most " + MAX_JSON_CHARACTERS + " characters"));
    }

    /** A shell removes the quotes of a string, so text that does not begin like JSON is taken for one. */
    private static Optional<JsonNode> lenientJson(String typed) {
        if (typed.length() > MAX_JSON_CHARACTERS) {
            return Optional.empty();
        }
        try {
            return Optional.of(PlainJson.parse(typed.getBytes(StandardCharsets.UTF_8)));
        } catch (BadRecordException notJson) {
            return typed.matches("(?s)\\s*[{\\[\"].*") ? Optional.empty() : Optional.of(TextNode.valueOf(typed));
        }
    }

    private static MillraceException invalid(String typed, String predicate) {
        return new MillraceException(
                ErrorCode.INVALID_ARGUMENT,
                "The key '" + QuotedText.shortened(typed, MAX_QUOTED_CHARACTERS) + "' " + predicate + ".");
    }
}
