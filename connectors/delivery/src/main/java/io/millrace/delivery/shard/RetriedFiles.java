package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.ObjectStore;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The files that are made of one object of the error output.
 *
 * <p>Two attempts can make different files of the same records, for example if a function fails in only one of them. Nothing is therefore
 * written until the attempts have {@linkplain RetryBallot agreed} on the files and the remaining error lines. A frozen server can still
 * put the error object back after the agreement has been deleted. A file's name depends on its contents, so that even then no attempt
 * replaces the file of another. One thread; calls block.
 */
final class RetriedFiles {
    /** A folder of their own keeps the listings of the claims short in a directory. */
    private static final String FOLDER = Staging.NAME + "retries/";

    private final ShardDelivery.Parts parts;
    private final ObjectStore store;
    private final RetryBallot ballot;
    private final Map<String, ObjectBytes> proposed = new LinkedHashMap<>();

    private RetriedFiles(ShardDelivery.Parts parts, String stream, String version) {
        this.parts = parts;
        store = parts.sinks().apply(parts.target().route().bucket());
        // The copy does not say how its files are compressed, but they are stored with that encoding.
        String compression = parts.target().route().compression().name().toLowerCase(Locale.ROOT);
        ballot = new RetryBallot(
                store,
                new ObjectStore.Traits(parts.target().route().traits().bucketOwner(), ""),
                parts.target().errorFolder(stream) + FOLDER + version + "-" + compression + "-",
                parts.environment().random("delivery-retries"));
    }

    /**
     * Returns empty if the files are not the delivery's destination.
     *
     * @param version identifies the error object and its contents
     */
    static Optional<RetriedFiles> of(ShardDelivery.Parts parts, String stream, String version) {
        Output output = parts.target().output();
        return output.recipient().isEmpty() && !(output instanceof Output.Staged)
                ? Optional.of(new RetriedFiles(parts, stream, version))
                : Optional.empty();
    }

    /** Adds the files of a compressed range to those that this attempt proposes. */
    void propose(Range range) {
        if (range.records().length() > 0) {
            propose(range.key(), range.records());
        }
        range.partitions().forEach(this::propose);
    }

    private void propose(String planned, ObjectBytes contents) {
        proposed.put(PartitionNames.varied(planned, planned + contents.hash()), contents);
    }

    /**
     * Writes the agreed files, and returns the error lines of the other records, or empty if another attempt has taken over.
     *
     * @param process calls {@link #propose} for the records that can be delivered, and returns the error lines of the rest
     * @param isCurrent whether the error object still has this version; an attempt that has replaced it deletes the agreement
     * @param isUnchanged whether error lines are those that the error object has
     */
    Optional<ObjectBytes> write(
            Supplier<ObjectBytes> process, BooleanSupplier isCurrent, Predicate<ObjectBytes> isUnchanged) {
        Optional<RangeOutcome> agreed = ballot.agree(
                        () -> new RangeOutcome(new ObjectBytes(), process.get(), proposed, 0, 0),
                        outcome -> outcome.partitions().isEmpty() && isUnchanged.test(outcome.deadLetters()))
                .filter(outcome -> isCurrent.getAsBoolean());
        agreed.ifPresentOrElse(outcome -> write(outcome.partitions()), ballot::withdraw);
        return agreed.map(RangeOutcome::deadLetters);
    }

    /** Deletes the agreement, once the error output no longer has the records of its files. */
    void finish() {
        ballot.finish();
    }

    private void write(Map<String, ObjectBytes> files) {
        ObjectStore.Traits traits = parts.target()
                .route()
                .traits()
                .withEncoding(parts.target().route().compression().contentEncoding());
        long allocated =
                files.values().stream().mapToLong(ObjectBytes::allocated).sum();
        parts.memory().resize(0, allocated);
        try {
            if (ballot.followsAnother()) {
                files.keySet().forEach(store::discardInterrupted);
            }
            files.forEach((name, contents) -> {
                store.write(name, contents, traits);
                parts.series().object(contents.length());
            });
        } finally {
            parts.memory().resize(allocated, 0);
        }
    }
}
