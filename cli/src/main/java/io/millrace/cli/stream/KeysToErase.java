package io.millrace.cli.stream;

import com.google.common.base.Joiner;
import com.google.common.collect.Lists;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.format.KeyFormatOptions;
import io.millrace.cli.record.KeySamples;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StreamReader;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.key.KeyMatcher;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.key.KeySample;
import io.millrace.formats.key.TopicKeys;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Turns the keys that a user has typed into all the bytes that stand for them in a stream. Not thread-safe. */
final class KeysToErase {

    private static final Duration POLL = Duration.ofMillis(500);

    private final ConnectionOptions connection;
    private final Cluster cluster;
    private final String stream;
    private final TopicKeys keys;

    KeysToErase(ConnectionOptions connection, Cluster cluster, String stream, TopicKeys keys) {
        this.connection = connection;
        this.cluster = cluster;
        this.stream = stream;
        this.keys = keys;
    }

    /**
     * Returns the bytes of keys with a schema. Their encodings in the subject's versions also reach aborted and uncommitted records. A
     * search adds those that a producer has encoded differently, as with spaces in JSON or a schema ID in a header.
     */
    List<byte[]> withSchema(Collection<String> typed) {
        KeyMatcher matcher = keys.matcher(typed, Optional.of(KeyNotation.SCHEMA));
        Set<ByteBuffer> all = new LinkedHashSet<>();
        typed.forEach(key -> keys.allEncodings(key).forEach(bytes -> all.add(ByteBuffer.wrap(bytes))));
        Set<ByteBuffer> found = new LinkedHashSet<>();
        long searched = 0;
        try (StreamReader reader =
                        cluster.reader(stream, ReaderOptions.subscribed().untilTip());
                ProgressDisplay progress = connection
                        .terminal()
                        .progress(
                                "searching",
                                ProgressDisplay.Unit.ITEMS,
                                connection.verbosity(),
                                connection.context().environment().time())) {
            while (!reader.isFinished()) {
                for (ReadRecord record : reader.poll(POLL)) {
                    searched++;
                    if (matcher.matches(record)) {
                        found.add(ByteBuffer.wrap(record.key()));
                    }
                }
                progress.update(searched, 0, Human.count(searched, "record"));
            }
        } catch (MillraceException e) {
            throw e.code() == ErrorCode.ACCESS_DENIED
                    ? CommandFailure.refused(
                            "Keys with a schema are found by reading the stream, so nothing was erased: "
                                    + e.getMessage()
                                    + " Without that permission, give their bytes with --key-format hex.")
                    : e;
        }
        Set<Integer> uncovered = new TreeSet<>();
        for (String key : typed) {
            keys.requireOneMessage(
                    key,
                    keys.allEncodings(key).stream()
                            .filter(bytes -> found.contains(ByteBuffer.wrap(bytes)))
                            .toList());
            uncovered.addAll(keys.versionsWithout(key));
        }
        if (!uncovered.isEmpty()) {
            connection.warn("These versions of the keys' subject cannot express a key as it is written: "
                    + Joiner.on(", ").join(uncovered) + ". If it has other fields there, erase it in that form too.");
        }
        all.addAll(found);
        return all.stream().map(ByteBuffer::array).toList();
    }

    /**
     * Returns a clause with advice if keys that were taken for text have records in another notation, however old or rare those are. Text
     * is often a number, so a number is suspected only if no record was found.
     *
     * @param counter counts the records of some keys
     */
    Optional<String> missed(Collection<String> typed, boolean hasFound, ToLongFunction<List<byte[]>> counter) {
        Set<KeyNotation> notations = EnumSet.noneOf(KeyNotation.class);
        List<byte[]> others = new ArrayList<>();
        typed.forEach(key -> TopicKeys.otherBytes(key).forEach((notation, bytes) -> {
            if (!hasFound || notation == KeyNotation.HEX) {
                notations.add(notation);
                others.add(bytes);
            }
        }));
        long count = 0;
        // A key has up to three other meanings, which may be more than one call accepts.
        for (List<byte[]> some : Lists.partition(others, typed.size())) {
            count += counter.applyAsLong(some);
        }
        return count == 0
                ? Optional.empty()
                : Optional.of("'" + stream + "' has " + Human.count(count, "record")
                        + " whose keys are printed like that and are not text; use --key-format "
                        + notations.stream().map(KeyNotation::label).collect(Collectors.joining(" or "))
                        + " for those, or --key-format text if you mean only text");
    }

    /** Returns a clause with advice if keys that matched nothing were probably meant in another notation. */
    Optional<String> doubt(Collection<String> typed, Optional<KeyNotation> notation) {
        if (!TopicKeys.mayBeMistaken(notation)) {
            return Optional.empty();
        }
        KeySample sample;
        try {
            sample = KeySamples.read(cluster, cluster.topics().describe(stream));
        } catch (MillraceException e) {
            connection.remark("Whether the stream's keys have another format could not be checked: " + e.getMessage());
            return Optional.empty();
        }
        return typed.stream()
                .flatMap(key -> keys.doubt(key, notation, sample).stream())
                .findFirst()
                .map(example -> KeyFormatOptions.advice(stream, notation, example));
    }
}
