package io.millrace.formats.key;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.millrace.client.ReadRecord;
import io.millrace.formats.key.KeySubject.Encoding;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a pass over a stream finds out about some keys: their records, the bytes that stand for them, and other keys that resemble them. Its
 * memory does not grow with the stream. Not thread-safe.
 */
public final class KeyCensus {

    private static final int MAX_SIMILAR = 20;

    /**
     * A key of the stream that is not selected.
     *
     * @param like the text that it resembles
     * @param differsInCase whether it resembles that text only if letter case is ignored
     */
    public record Similar(TopicKeys.Printed key, String like, boolean differsInCase) {}

    private final TopicKeys keys;
    private final KeyMatcher matcher;
    private final boolean isGuess;
    private final SetMultimap<JsonNode, String> suspects = LinkedHashMultimap.create();
    private final Multiset<String> counts = HashMultiset.create();
    private final SetMultimap<String, ByteBuffer> found = LinkedHashMultimap.create();
    private final Set<Integer> schemaIds = new HashSet<>();
    private final SetMultimap<List<?>, Similar> similar = LinkedHashMultimap.create();
    private final GlueKeys glue;
    private long matches;
    private Optional<Similar> ambiguous = Optional.empty();
    private Optional<TopicKeys.Printed> example = Optional.empty();
    private Optional<String> unchecked = Optional.empty();

    /**
     * @param notation as for {@link TopicKeys#matcher}
     * @param parts texts that select nothing, but may be what was meant, such as the columns of a line
     */
    public KeyCensus(
            TopicKeys keys, Collection<String> typed, Optional<KeyNotation> notation, Collection<String> parts) {
        this.keys = keys;
        matcher = keys.matcher(typed, notation);
        isGuess = notation.isEmpty();
        glue = new GlueKeys(keys, isGuess && typed.stream().allMatch(KeyNotation::isBinary));
        Iterables.concat(typed, parts).forEach(text -> suspects.put(caseless(text), text));
        if (notation.equals(Optional.of(KeyNotation.SCHEMA))
                && !keys.subject().writers().isEmpty()) {
            typed.forEach(key -> keys.require(key, matcher.encodings().get(key)));
        }
    }

    private static JsonNode caseless(String text) {
        return KeySpelling.essence(text.toLowerCase(Locale.ROOT));
    }

    public void add(ReadRecord record) {
        byte[] key = record.key();
        if (key == null || key.length == 0) {
            return;
        }
        try {
            Set<String> selecting = matcher.keysOf(record);
            selecting.forEach(typed -> found.put(typed, ByteBuffer.wrap(key)));
            counts.addAll(selecting);
            if (matcher.comparesValues()) {
                glue.add(key, record.headers());
            }
            if (!selecting.isEmpty()) {
                matches++;
                ambiguous = ambiguous.or(
                        () -> otherKey(record, key, selecting.iterator().next()));
                return;
            }
        } catch (RegistryUnavailableException e) {
            unchecked = Optional.ofNullable(e.getMessage());
        }
        TopicKeys.Printed printed = keys.guess(record).orElseThrow();
        printed.schemaId().ifPresent(schemaIds::add);
        example = example.or(() -> Optional.of(printed).filter(it -> it.notation() != KeyNotation.TEXT));
        compare(printed.text(), printed);
        // Text that is padded with zeros or ends in a line break is not printed as text. An integer begins with its
        // zeros.
        if (printed.notation() != KeyNotation.TEXT && key[0] != 0 && printed.notation() != KeyNotation.SCHEMA) {
            compare(new String(key, StandardCharsets.UTF_8), keys.print(key, List.of(), KeyNotation.HEX));
        }
    }

    /** The bytes of an integer can also be text, or a value of any schema in the registry. */
    private Optional<Similar> otherKey(ReadRecord record, byte[] key, String typed) {
        TopicKeys.Printed number = keys.print(key, List.of(), KeyNotation.numberOf(key));
        if (!isGuess || number.notation() != KeyNotation.numberOf(key)) {
            return Optional.empty();
        }
        TopicKeys.Printed printed = keys.guess(record).orElseThrow();
        if (number.text().equals(typed.strip())) {
            return Optional.of(new Similar(printed, typed, false)).filter(it -> !printed.equals(number));
        }
        boolean hasForeignSchema = !matcher.plainBytes().contains(ByteBuffer.wrap(key))
                && printed.schemaId().stream()
                        .anyMatch(id -> !keys.subject().ids().contains(id));
        return Optional.of(new Similar(number, typed, false)).filter(it -> hasForeignSchema);
    }

    private void compare(String text, TopicKeys.Printed key) {
        JsonNode essence = caseless(text);
        for (String like : suspects.get(essence)) {
            note(new Similar(key, like, !KeySpelling.essence(text).equals(KeySpelling.essence(like))));
        }
        for (JsonNode part : KeySpelling.parts(essence)) {
            // What the subject accepts as a whole key is not meant as a field of another.
            suspects.get(part).stream()
                    .filter(like ->
                            essence.isValueNode() || !matcher.knownEncodings().containsKey(like))
                    .forEach(like -> note(new Similar(key, like, false)));
        }
    }

    /** Many keys of one kind must not hide another kind. */
    private void note(Similar one) {
        Set<Similar> kind = similar.get(List.of(one.key().notation(), one.differsInCase()));
        if (kind.size() < MAX_SIMILAR) {
            kind.add(one);
        }
    }

    /** Returns the number of records that any key selects. */
    public long matches() {
        return matches;
    }

    public int count(String typed) {
        return counts.count(typed);
    }

    /** Returns the bytes that a key has in the records. */
    public Set<ByteBuffer> found(String typed) {
        return found.get(typed);
    }

    public Set<ByteBuffer> foundBytes() {
        return new LinkedHashSet<>(found.values());
    }

    /** Returns some examples of each kind. */
    public List<Similar> similar() {
        return List.copyOf(similar.values());
    }

    /** Returns another key whose bytes a typed key selects, because no notation was chosen. */
    public Optional<Similar> ambiguous() {
        return ambiguous;
    }

    /** Returns a key that is neither selected nor text. */
    public Optional<TopicKeys.Printed> example() {
        return example;
    }

    /** Returns why some keys could not be decoded, and so may be among the typed ones. */
    public Optional<String> unchecked() {
        return unchecked;
    }

    /** Returns what was seen of the keys in Glue's framing. */
    public GlueKeys glue() {
        return glue;
    }

    /** Returns the bytes that follow from the typed keys and the stream's framings. They also reach aborted records, which no reader sees. */
    public Set<ByteBuffer> derivedBytes() {
        Set<ByteBuffer> all = typedBytes();
        matcher.knownEncodings().values().stream()
                .flatMap(glue::framed)
                .map(ByteBuffer::wrap)
                .forEach(all::add);
        return all;
    }

    private Set<ByteBuffer> typedBytes() {
        Set<ByteBuffer> all = new LinkedHashSet<>(matcher.plainBytes());
        matcher.knownEncodings().values().forEach(encoding -> all.add(ByteBuffer.wrap(encoding.bytes())));
        return all;
    }

    /** Returns the bytes in the records that do not follow from the typed keys, as with spaces in JSON or a schema ID in a header. */
    public Set<ByteBuffer> otherBytes() {
        found.asMap().forEach((typed, bytes) -> {
            if (matcher.knownEncodings().containsKey(typed) || glue.hasFormats()) {
                keys.requireOneMessage(
                        typed, bytes.stream().map(ByteBuffer::array).toList());
            }
        });
        return Sets.difference(foundBytes(), typedBytes()).immutableCopy();
    }

    /** Returns whether only reading can find all records, because the keys may have a schema. */
    public boolean needsReading() {
        return matcher.mayHaveSchema();
    }

    /** Returns the versions of the subject in which other records are written, and which cannot express a key that another one can. */
    public SortedSet<Integer> versionsWithout() {
        SortedSet<Integer> versions = new TreeSet<>();
        for (Collection<Encoding> some : matcher.knownEncodings().asMap().values()) {
            keys.subject().writers().stream()
                    .filter(writer -> schemaIds.contains(writer.schemaId())
                            && some.stream().noneMatch(it -> it.writer().schemaId() == writer.schemaId()))
                    .forEach(writer -> versions.add(writer.version()));
        }
        return versions;
    }
}
