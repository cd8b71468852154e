package io.millrace.delivery.shard;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The files that are made of records from the error output.
 *
 * <p>Two attempts can make different files of the same records, for example if a function fails in only one of them. No lease orders the
 * attempts, and one may remove the records from the error output just before the other writes. A file's name therefore depends on its
 * contents, so that no attempt replaces the file of another. To repeat no record after a crash, the files and the remaining error lines are
 * first staged as one object, which the next attempt completes. Only attempts that overlap can repeat a record. Calls block.
 */
final class RetriedFiles {
    /** The last digits of the hash or the UUID that each name has. */
    private static final Pattern UNIQUE_END = Pattern.compile("(?s).*([0-9a-f]{12})");

    private static final int UNIQUE_END_BYTES = 6;

    private final ShardDelivery.Parts parts;
    private final ObjectStore store;
    private final String key;

    private RetriedFiles(ShardDelivery.Parts parts, String stream, String origin) {
        this.parts = parts;
        store = parts.sinks().apply(parts.target().route().bucket());
        // The copy does not say how its files are compressed, but they are stored with that encoding.
        key = parts.target().errorFolder(stream) + Staging.NAME + origin + "-"
                + parts.target().route().compression().name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns empty if the files are not the delivery's destination, or cannot be staged yet.
     *
     * @param origin identifies the records
     */
    static Optional<RetriedFiles> of(ShardDelivery.Parts parts, String stream, String origin) {
        Output output = parts.target().output();
        return output.recipient().isEmpty()
                        && !(output instanceof Output.Staged)
                        && parts.allows().test(FeatureLevels.STAGED_RANGES)
                ? Optional.of(new RetriedFiles(parts, stream, origin))
                : Optional.empty();
    }

    /** Stages and writes the files of a compressed range. */
    void begin(Range range, ObjectBytes left) {
        Map<String, ObjectBytes> files = new LinkedHashMap<>();
        if (range.records().length() > 0) {
            files.put(nameOf(range.key(), range.records()), range.records());
        }
        range.partitions().forEach((planned, contents) -> files.put(nameOf(planned, contents), contents));
        if (!files.isEmpty()) {
            store.write(
                    key,
                    new RangeOutcome(new ObjectBytes(), left, files, 0, 0).toContent(),
                    new ObjectStore.Traits(range.plan().bucketOwner(), ""));
            write(files);
        }
    }

    /** Completes an earlier attempt if there is one, and returns the error lines of the records that it left out. */
    Optional<ObjectBytes> resume() {
        Optional<InputStream> copy = store.exists(key) ? store.read(key) : Optional.empty();
        if (copy.isEmpty()) {
            return Optional.empty();
        }
        RangeOutcome outcome;
        try (InputStream in = copy.get()) {
            outcome = RangeOutcome.read(in);
        } catch (IOException e) {
            throw new ObjectStoreException("The object " + key + " cannot be read: " + e, e);
        }
        outcome.partitions().keySet().forEach(store::discardInterrupted);
        write(outcome.partitions());
        return Optional.of(outcome.deadLetters());
    }

    /** Deletes the staged copy, once the error output no longer has the records of its files. */
    void finish() {
        var unused = store.deleteUnlessLocked(key);
    }

    private void write(Map<String, ObjectBytes> files) {
        ObjectStore.Traits traits = parts.target()
                .route()
                .traits()
                .withEncoding(parts.target().route().compression().contentEncoding());
        files.forEach((name, contents) -> {
            store.write(name, contents, traits);
            parts.series().object(contents.length());
        });
    }

    /** Keeps the form and the length of the planned name. */
    private static String nameOf(String planned, ObjectBytes contents) {
        Matcher end = UNIQUE_END.matcher(planned);
        if (!end.lookingAt()) {
            throw new IllegalStateException("The name " + planned + " has no unique part.");
        }
        byte[] hash = MessageDigests.sha256().digest((planned + contents.hash()).getBytes(StandardCharsets.UTF_8));
        return planned.substring(0, end.start(1))
                + HexFormat.of().formatHex(hash, 0, UNIQUE_END_BYTES)
                + planned.substring(end.end(1));
    }
}
