package io.millrace.cli.stream;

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
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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
                        all.add(ByteBuffer.wrap(record.key()));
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
        return all.stream().map(ByteBuffer::array).toList();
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
