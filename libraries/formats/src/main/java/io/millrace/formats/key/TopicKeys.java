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
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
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
    private static final Set<KeyNotation> NUMBERS = Set.of(KeyNotation.INT, KeyNotation.LONG);

    /**
     * A key as text.
     *
     * @param schemaId the ID of the schema that the key's first bytes name, if it was decoded with that
     */
    public record Printed(String text, KeyNotation notation, OptionalInt schemaId) {}

    /** The version of a subject in which a key is to be written; by its number, or else by its schema's ID. */
    public record Version(OptionalInt number, OptionalInt schemaId) {}

    /** The notation in which a key is probably meant, and a clause that says why. */
    public record Doubt(KeyNotation notation, String reason) {}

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
                        glueFormat(key, headers)
                                .map(it -> OptionalInt.of(it.schemaId()))
                                .orElseGet(() -> KeySubject.leadingId(key, headers)));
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

    /** As {@link #print}, but a key whose schema cannot be fetched is printed without it. Returns empty if there is no key. */
    public Optional<Printed> printAnyway(ReadRecord record, KeyNotation wanted) {
        try {
            return Optional.ofNullable(record.key()).map(key -> print(key, record.headers(), wanted));
        } catch (RegistryUnavailableException e) {
            return printAnyway(record, KeyNotation.TEXT);
        }
    }

    /** Prints a record's key in the notation that its bytes suggest. */
    public Optional<Printed> guess(ReadRecord record) {
        byte[] key = record.key();
        return key == null || key.length == 0
                ? Optional.empty()
                : printAnyway(record, KeyNotation.SCHEMA)
                        .map(printed -> printed.notation() == KeyNotation.HEX
                                ? print(key, List.of(), KeyNotation.numberOf(key))
                                : printed);
    }

    /**
     * Checks a key that is to be written. One without a notation is taken for text, which is doubtful if no sampled key is text, or if it
     * is written like a key that is not. An integer is doubtful if the sample has only integers of the other size.
     *
     * @param sample is not asked for if the notation leaves no doubt
     */
    public Optional<Doubt> doubt(String typed, Optional<KeyNotation> chosen, Supplier<KeySample> sample) {
        KeyNotation taken = chosen.orElse(KeyNotation.TEXT);
        boolean isNumber = NUMBERS.contains(taken);
        if (!isNumber && (chosen.isPresent() || typed.chars().anyMatch(Character::isISOControl))) {
            return Optional.empty();
        }
        Map<KeyNotation, Printed> examples = sample.get().examples(this);
        List<Printed> others = examples.values().stream()
                .filter(example -> example.notation() != taken)
                .toList();
        Optional<byte[]> hex = KeyNotation.HEX.parse(typed).filter(key -> !isNumber && KeyNotation.hasHexPrefix(typed));
        if (hex.isPresent()
                && (!others.isEmpty()
                        || (!examples.isEmpty()
                                && KeyNotation.TEXT.print(hex.get()).isEmpty()
                                && sample.get()
                                        .keys()
                                        .flatMap(key -> KeyNotation.TEXT.print(key).stream())
                                        .noneMatch(KeyNotation::hasHexPrefix)))) {
            return Optional.of(new Doubt(KeyNotation.HEX, "a key with 0x is taken for text"));
        }
        return Stream.concat(
                        others.stream().filter(example -> !isNumber && isWrittenLike(typed, example)),
                        others.stream()
                                .filter(example -> !examples.containsKey(taken)
                                        && (!isNumber || NUMBERS.contains(example.notation()))))
                .findFirst()
                .map(example -> new Doubt(
                        example.notation(),
                        "the topic has keys such as " + QuotedText.shortened(example.text(), MAX_QUOTED_CHARACTERS)
                                + ", which are not " + taken.label()));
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
        return new KeyMatcher(typed, notation, subject, decoder);
    }

    Optional<RecordDecoder.GlueFormat> glueFormat(byte[] key, List<Header> headers) {
        return decoder.glueFormat(key, headers);
    }

    KeySubject subject() {
        return subject;
    }

    /** Fails if text cannot be a key in a notation. */
    public static void check(String typed, Optional<KeyNotation> notation) {
        var unused = notation.equals(Optional.of(KeyNotation.SCHEMA))
                ? json(typed)
                : bytes(typed, notation.orElse(KeyNotation.TEXT));
    }

    /** Returns the bytes of a key in a notation other than {@link KeyNotation#SCHEMA}. */
    public static byte[] bytes(String typed, KeyNotation notation) {
        return notation.parse(typed).orElseThrow(() -> invalid(typed, "is not " + notation.expectation));
    }

    /**
     * Returns the bytes to write for a key with a schema. Compaction and partitioners compare bytes, so this fails unless they are those
     * that the topic's producers write, as far as the sample shows.
     */
    public byte[] encode(String typed, Version version, KeySample sample) {
        if (subject.writers().isEmpty()) {
            throw invalid(typed, "cannot be encoded, because there is no subject " + subject.name());
        }
        List<Encoding> all = require(typed, subject.encodings(json(typed)));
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
    void requireOneMessage(String printed, Collection<byte[]> keys) {
        Map<String, String> examples = new TreeMap<>();
        for (KeySubject.Writer writer : subject.writers()) {
            keys.stream()
                    .filter(writer.encoder()::isFormatOf)
                    .forEach(key -> examples.putIfAbsent(
                            writer.message(), KeyNotation.HEX.print(key).orElseThrow()));
        }
        for (byte[] key : keys) {
            glueFormat(key, List.of())
                    .ifPresent(format -> examples.putIfAbsent(
                            format.message(), KeyNotation.HEX.print(key).orElseThrow()));
        }
        if (examples.size() > 1) {
            throw invalid(
                    printed,
                    "fits several messages of this topic, so give the bytes of one in the key format hex: "
                            + Joiner.on(", ").withKeyValueSeparator(" is ").join(examples));
        }
    }

    /** Returns whether encoding a record's key as it is printed gives the same bytes, or empty if it has no schema. */
    Optional<Boolean> reproduces(ReadRecord record) {
        byte[] key = Objects.requireNonNull(record.key());
        return subject.guess(key, record.headers())
                .map(value ->
                        subject.encodings(value).stream().anyMatch(encoding -> Arrays.equals(encoding.bytes(), key)));
    }

    /** Returns a key's encodings, and fails if it has none. */
    List<Encoding> require(String typed, List<Encoding> encodings) {
        if (encodings.isEmpty()) {
            throw invalid(typed, "does not match the subject " + subject.name() + ": " + subject.problem(json(typed)));
        }
        return encodings;
    }

    static JsonNode json(String typed) {
        return lenientJson(typed)
                .orElseThrow(() -> invalid(typed, "is not JSON of at most " + MAX_JSON_CHARACTERS + " characters"));
    }

    /** A shell removes the quotes of a string, so text that does not begin like JSON is taken for one. */
    static Optional<JsonNode> lenientJson(String typed) {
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
