package io.millrace.cli.stream;

import com.google.common.base.Joiner;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.formats.key.KeyCensus;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.TopicKeys;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges what the search before an erasure has found. Pure.
 *
 * @param notation the one that the user has chosen
 */
record ErasureFindings(KeyCensus census, List<KeyList.Entry> entries, Optional<KeyNotation> notation) {

    /** Text with control characters is printed in hexadecimal. */
    private static final Set<KeyNotation> TEXTS = Set.of(KeyNotation.TEXT, KeyNotation.HEX);

    /**
     * Returns the number of records of each key, in the order in which the keys were given.
     *
     * @throws CommandFailure if some of the records may belong to another key
     */
    Map<String, Integer> counts() {
        census.ambiguous().ifPresent(it -> {
            throw CommandFailure.refused("The key " + quoted(it.like()) + " selects the same bytes as "
                    + quoted(it.key().text()) + " in the format "
                    + it.key().notation().label()
                    + ", so nothing was erased. Add --key-format to say which format your keys have.");
        });
        Map<String, Integer> counts = new LinkedHashMap<>();
        entries.stream().map(this::meant).forEach(key -> counts.put(key, census.count(key)));
        return counts;
    }

    /** @throws CommandFailure if the stream has different keys for two readings of a line */
    private String meant(KeyList.Entry entry) {
        String meant = Collections.max(entry.readings(), Comparator.comparingInt(census::count));
        for (String other : entry.readings()) {
            if (!census.found(meant).containsAll(census.found(other))) {
                throw CommandFailure.refused("A line of the file can mean " + quoted(meant) + " or " + quoted(other)
                        + ", and the stream has both keys, so nothing was erased. Add --exact to take each line as it"
                        + " is, or --key-field 1 to remove its quotes and spaces.");
            }
        }
        return meant;
    }

    /** Returns the bytes that only a search could tell from those of other keys. */
    Set<ByteBuffer> uncertainBytes() {
        List<String> written =
                entries.stream().map(entry -> entry.readings().get(0)).toList();
        Set<ByteBuffer> uncertain = bytes(
                entries.stream().flatMap(entry -> Stream.concat(entry.readings().stream(), entry.columns().stream())));
        uncertain.removeAll(bytes(written.stream()));
        if (notation.isEmpty()) {
            written.stream().flatMap(KeyNotation::textsOf).map(ByteBuffer::wrap).forEach(uncertain::add);
        }
        return uncertain;
    }

    private Set<ByteBuffer> bytes(Stream<String> keys) {
        return keys.flatMap(key -> KeyNotation.meanings(key, notation).stream())
                .map(ByteBuffer::wrap)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Returns a sentence for each similar key, with the options that select it. If nothing was found, it shows how keys look. */
    List<String> warnings() {
        if (census.similar().isEmpty()) {
            return census.example().filter(key -> census.matches() == 0).stream()
                    .map(key -> "No record has such a key. The stream has keys such as " + quoted(key.text())
                            + ", in the format " + key.notation().label() + ".")
                    .toList();
        }
        Set<String> readings =
                entries.stream().flatMap(entry -> entry.readings().stream()).collect(Collectors.toSet());
        Map<TopicKeys.Printed, String> sentences = new LinkedHashMap<>();
        census.similar()
                .forEach(it -> sentences.putIfAbsent(
                        it.key(),
                        "The stream has a key like " + quoted(it.like())
                                + (readings.contains(it.like())
                                        ? ""
                                        : ", which is one column of a line. For a table, add --key-field N")
                                + ". It is not erased; select it with --key="
                                + quoted(it.key().text()) + " --key-format "
                                + it.key().notation().label()));
        return List.copyOf(sentences.values());
    }

    /**
     * Returns why the keys may remain in another spelling. This does not depend on the erased records, so that a repeated erasure has the
     * same outcome. Keys in another letter case are commonly other keys, and so are those that the chosen notation rules out.
     */
    Optional<String> doubt() {
        KeyNotation chosen = notation.orElse(null);
        if (chosen == KeyNotation.HEX || chosen == KeyNotation.BASE64) {
            return Optional.empty();
        }
        if (census.similar().stream()
                .anyMatch(it -> !it.differsInCase()
                        && (chosen != KeyNotation.TEXT
                                || TEXTS.contains(it.key().notation())))) {
            return Optional.of("The stream has similar keys, which are listed above. Erase them too, or add --exact if"
                    + " they are other keys.");
        }
        if (!census.glue().foreignSchemas().isEmpty()) {
            return Optional.of("The stream has keys in Glue's framing whose schemas are not in the subject "
                    + census.glue().subject()
                    + ", so your keys may remain with other fields. Name the subject of these schema IDs"
                    + " with --key-schema: "
                    + Joiner.on(", ").join(census.glue().foreignSchemas())
                    + ". If they have several subjects, erase with each, and add --exact.");
        }
        return Optional.of(census.versionsWithout())
                .filter(versions -> !versions.isEmpty())
                .map(versions -> "The stream has keys in these versions of their subject, which cannot express a key as"
                        + " it is written: " + Joiner.on(", ").join(versions) + ". If it has other fields there, erase"
                        + " it in that form too. Then add --exact.");
    }

    /** Returns why the keys may remain among those in Glue's framing. No option about spellings overrules this. */
    Optional<String> undecoded() {
        return census.glue()
                .undecoded()
                .map(id -> "Some keys of the stream have Glue's framing, but cannot be decoded with its schema version "
                        + id
                        + ", so they may be among yours. Import that schema, and repeat the command. If you mean only"
                        + " keys without a schema, add --key-format.");
    }

    /** Quotes text for a shell. A line of a file may have characters that a terminal must not get. */
    static String quoted(String text) {
        return "'" + text.replace("'", "'\\''").replaceAll("\\p{Cc}", "·") + "'";
    }
}
