package io.millrace.delivery.retry;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.RangeOutcome;
import io.millrace.delivery.shard.Staging;
import io.millrace.objectstore.ObjectStore;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The files that are made of one object of the error output.
 *
 * <p>Two attempts can make different files of the same records, for example if a function fails in only one of them. Nothing is therefore
 * written until the attempts have {@linkplain RetryBallot agreed} on the files and the remaining error lines. A frozen server can still
 * put the error object back after the agreement has been deleted. A file's name depends on its contents, so that even then no attempt
 * replaces the file of another. One thread; calls block.
 */
final class RetriedFiles implements Redelivery {
    /** A folder of their own keeps the listings of the claims short in a directory. */
    private static final String FOLDER = Staging.NAME + "retries/";

    private final DeliveryParts parts;
    private final ObjectStore store;
    private final RetryBallot ballot;
    private final ErrorObject object;

    RetriedFiles(DeliveryParts parts, ErrorObject object) {
        this.object = object;
        this.parts = parts;
        store = parts.store();
        // The copy does not say how its files are compressed, but they are stored with that encoding.
        String compression = parts.target().route().compression().name().toLowerCase(Locale.ROOT);
        ballot = new RetryBallot(
                store,
                new ObjectStore.Traits(parts.target().route().traits().bucketOwner(), ""),
                parts.target().errorFolder(object.stream()) + FOLDER + object.version() + "-" + compression + "-",
                parts.environment().random("delivery-retries"));
    }

    @Override
    public Optional<ObjectBytes> deliver() {
        // An attempt that has replaced the error object deletes the agreement, so a new one about this version would be
        // void.
        Optional<RangeOutcome> agreed = ballot.agree(
                        this::propose,
                        outcome -> outcome.partitions().isEmpty() && object.hasLines(outcome.deadLetters()))
                .filter(outcome -> object.isCurrent());
        agreed.ifPresentOrElse(outcome -> write(outcome.partitions()), ballot::withdraw);
        return agreed.map(RangeOutcome::deadLetters);
    }

    private RangeOutcome propose() {
        Map<String, ObjectBytes> files = new LinkedHashMap<>();
        ObjectBytes left = object.deliver(range -> range.process(result -> files.putAll(result.files())));
        return new RangeOutcome(new ObjectBytes(), left, files, 0, 0);
    }

    @Override
    public void finish() {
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
