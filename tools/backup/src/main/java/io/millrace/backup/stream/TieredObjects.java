package io.millrace.backup.stream;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupManifest;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.tier.Chunk;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.node.tier.Substitutes;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.server.tier.TierConnection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tiered objects of a backup: from its own copies if it has them, and otherwise from the tier, where an erasure may have left
 * a substitute. It writes to neither. Thread-safe, and blocks.
 */
final class TieredObjects implements AutoCloseable {

    private final Backup backup;
    private final Optional<Place> chosen;
    private final Path scratch;
    private final Environment environment;
    /** The copies by the base key of their object. */
    private final Map<String, Backup.TierObject> copies;

    private final AtomicLong fetchedBytes = new AtomicLong();
    private @Nullable TierConnection connection;

    /** @param chosen replaces the place that the backup names */
    TieredObjects(Backup backup, Optional<Place> chosen, Path scratch, Environment environment) {
        this.backup = backup;
        this.chosen = chosen;
        this.scratch = scratch;
        this.environment = environment;
        copies = backup.tierCopies();
    }

    /** Returns whether an object that has records is neither in the backup nor in the tier. It downloads no records. */
    boolean isMissing(ObjectRow object) {
        return !TieredBlocks.isWhollySkipped(object)
                && !copies.containsKey(ObjectNames.baseKey(object))
                && inTier(object).isEmpty();
    }

    /**
     * Passes on the verified blocks of an object, from the chunk with an offset on. Records that an operator has given up become
     * placeholders.
     *
     * @throws MillraceException CORRUPT if the object is missing from the tier, or differs from its row
     */
    void read(ObjectRow object, long offset, Consumer<List<StoredBlock>> receiver) throws IOException {
        Backup.TierObject copy = copies.get(ObjectNames.baseKey(object));
        if (TieredBlocks.isWhollySkipped(object)) {
            receiver.accept(placeholders(object, object.getFromOffset(), object.getToOffset()));
        } else if (copy != null) {
            readCopy(copy, object, offset, receiver);
        } else {
            ObjectRow found = inTier(object)
                    .orElseThrow(() -> new MillraceException(
                            ErrorCode.CORRUPT,
                            "The object " + ObjectNames.key(object) + " is missing from " + place() + "."));
            ObjectReader.readFrom(store(), found, offset, chunks(object, receiver, fetchedBytes));
        }
    }

    private void readCopy(Backup.TierObject copy, ObjectRow object, long offset, Consumer<List<StoredBlock>> receiver)
            throws IOException {
        String key = ObjectNames.key(copy.listed());
        Path directory = scratch.resolve("tier");
        Path file = directory.resolve(key);
        BackupGroups.requireRoom(scratch, copy.file().bytes());
        Files.createDirectories(file.resolveSibling("."));
        try {
            try (OutputStream out = Files.newOutputStream(file)) {
                backup.copy(copy.file(), out);
            }
            fetchedBytes.addAndGet(copy.file().bytes());
            ObjectStore store = new DirectoryObjectStore(directory, "", () -> 0, problem -> "");
            ObjectRow row = key.equals(ObjectNames.key(object)) ? object : ObjectReader.describe(store, copy.listed());
            ObjectReader.readFrom(store, row, offset, chunks(object, receiver, new AtomicLong()));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private static ObjectReader.Receiver chunks(
            ObjectRow object, Consumer<List<StoredBlock>> receiver, AtomicLong bytes) {
        return new ObjectReader.Receiver() {
            @Override
            public void intact(Chunk chunk, List<StoredBlock> blocks) {
                bytes.addAndGet(chunk.bytes());
                receiver.accept(blocks);
            }

            @Override
            public void corrupt(Chunk chunk, MillraceException failure) {
                if (CorruptObjects.skipped(object, chunk.from())
                        .filter(skipped -> skipped.getToOffset() >= chunk.to())
                        .isEmpty()) {
                    throw failure;
                }
                receiver.accept(placeholders(object, chunk.from(), chunk.to()));
            }
        };
    }

    private static List<StoredBlock> placeholders(ObjectRow object, long from, long to) {
        return CorruptObjects.placeholders(from, to, object.getFirstArrivalMillis());
    }

    private Optional<ObjectRow> inTier(ObjectRow object) {
        ObjectStore store = store();
        if (store.exists(ObjectNames.key(object))) {
            return Optional.of(object);
        }
        Substitutes substitutes = new Substitutes(
                store,
                TierOwners.read(store, tier().marker())
                        .withAncestors(List.of(backup.manifest().clusterId())));
        return substitutes.of(object).filter(other -> !substitutes.lacksRecords(other));
    }

    private synchronized ObjectStore store() {
        if (connection == null) {
            connection = new TierConnection(place(), environment.random("tier"));
        }
        return connection.store();
    }

    Place place() {
        return chosen.orElseGet(() -> Place.parse(tier().place()));
    }

    BackupManifest.Tier tier() {
        BackupManifest.Tier tier = backup.manifest().tier();
        if (tier == null) {
            throw CommandFailure.refused(
                    "The backup " + backup.location() + " is corrupt: it has tiered records, but names no tier.");
        }
        return tier;
    }

    long fetchedBytes() {
        return fetchedBytes.get();
    }

    @Override
    public synchronized void close() {
        if (connection != null) {
            connection.close();
        }
    }
}
