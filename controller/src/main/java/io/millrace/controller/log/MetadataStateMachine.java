package io.millrace.controller.log;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.command.GroupStartTimes;
import io.millrace.controller.group.command.IdleGroupHandler;
import io.millrace.controller.log.command.CommandDecider;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.log.command.CoordinationDecider;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.RegistryCommand;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Holds the replicated metadata and, separately, the consumer groups and the schema registry, which nodes do not need. The log's apply thread
 * decides and applies commands; other threads read the latest state through a volatile field. The state is kept in
 * memory. {@link #flush} writes all of it to one file, after which the log can be truncated up to that point.
 */
public final class MetadataStateMachine implements ReplicatedStateMachine<MetadataResult> {

    /** The name of the snapshot file, both in a server's data directory and in a checkpoint. */
    public static final String FILE = "metadata.snapshot";

    private final SnapshotStore store;
    private final Rules rules;
    private final ImageListener listener;
    private final Object fileLock = new Object();
    private volatile MetadataSnapshot applied = MetadataSnapshot.EMPTY;

    /**
     * The rules by which commands are decided.
     *
     * @param metadata decides commands about metadata
     * @param coordination decides commands about consumer groups
     */
    public record Rules(CommandDecider metadata, CoordinationDecider coordination) {

        /** The production rules. Tests may substitute others. */
        public static final Rules REAL = new Rules(CommandHandlers::decide, CoordinationHandlers::decide);
    }

    /** Is notified of each change on the apply thread, and must not block. */
    public interface ImageListener {

        /**
         * Called when the image has changed.
         *
         * @param records the changes since the previous version; empty if the whole image was replaced
         * @param image the new image
         */
        void imageChanged(List<MetadataRecord> records, MetadataImage image);
    }

    /**
     * Creates a state machine that is not yet open.
     *
     * @param directory contains the snapshot file; created if missing
     */
    public MetadataStateMachine(Path directory, ImageListener listener) {
        this(new SnapshotFile(directory), Rules.REAL, listener);
    }

    /**
     * Creates a state machine that is not yet open.
     *
     * @param rules the rules by which commands are decided
     */
    public MetadataStateMachine(SnapshotStore store, Rules rules, ImageListener listener) {
        this.store = store;
        this.rules = rules;
        this.listener = listener;
    }

    /** Returns the whole state. Thread-safe. */
    public MetadataSnapshot snapshot() {
        return applied;
    }

    /** Returns the latest metadata. Thread-safe. */
    public MetadataImage image() {
        return applied.image();
    }

    /** Returns the latest state of the consumer groups. Thread-safe. */
    public CoordinationState coordination() {
        return applied.coordination();
    }

    /** Returns the latest state of the schema registry. Thread-safe. */
    public RegistryState registry() {
        return applied.registry();
    }

    @Override
    public LogPosition open() {
        store.read().ifPresent(snapshot -> {
            applied = snapshot;
            listener.imageChanged(List.of(), snapshot.image());
        });
        return applied.position();
    }

    /** Never discards the state automatically, because the remains of a snapshot may be the only copy. */
    @Override
    public LogPosition open(OnDamage onDamage) {
        try {
            return open();
        } catch (MetadataSnapshot.Damaged e) {
            throw new MillraceException(ErrorCode.CORRUPT, String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public MetadataResult apply(LogPosition position, ByteBuffer command) {
        MetadataEntry entry = MetadataEntryCodec.parse(command);
        Stamp stamp = MetadataEntryCodec.stamp(entry);
        if (entry.hasCoordination()) {
            return coordinate(position, stamp, entry);
        }
        if (entry.hasRegistry()) {
            return changeRegistry(position, entry.getRegistry());
        }
        MetadataImage before = applied.image();
        Outcome outcome = rules.metadata().decide(before, stamp, entry);
        List<MetadataRecord> records = outcome instanceof Outcome.Accepted accepted ? accepted.records() : List.of();
        if (records.isEmpty()) {
            advance(position);
            return MetadataResult.of(outcome, before);
        }
        MetadataImage after = MetadataDelta.next(before, before.version() + 1, records);
        CoordinationState coordination = entry.hasFinishRestore()
                ? applied.coordination()
                        .withEpochsFrom(after.cluster().restore().firstSequence())
                        .withRestoredShareStarts()
                : applied.coordination();
        coordination = IdleGroupHandler.restartIdleTimes(coordination, entry, before, after, stamp.nowMillis());
        coordination = GroupStartTimes.correct(coordination, before, after);
        RegistryState registry = entry.hasFinishRestore()
                ? applied.registry().skipIds(after.cluster().restore().skippedSchemaIds())
                : applied.registry();
        applied = new MetadataSnapshot(after, coordination, registry, position);
        listener.imageChanged(records, after);
        return MetadataResult.of(outcome, after);
    }

    /** The image does not change, so the listener is not notified. */
    private MetadataResult coordinate(LogPosition position, Stamp stamp, MetadataEntry entry) {
        MetadataImage image = applied.image();
        CoordinationState before = applied.coordination();
        CoordinationOutcome outcome = rules.coordination().decide(before, image, stamp, entry.getCoordination());
        CoordinationState after =
                outcome instanceof CoordinationOutcome.Accepted accepted ? before.apply(accepted.records()) : before;
        applied = new MetadataSnapshot(image, after, applied.registry(), position);
        return MetadataResult.of(outcome, image);
    }

    /** The leader has made the decision. It holds unless the registry has changed since, or must still skip IDs. */
    private MetadataResult changeRegistry(LogPosition position, RegistryCommand command) {
        MetadataImage image = applied.image();
        RegistryState before = applied.registry();
        if (command.getSeenRevision() != before.revision()
                || image.cluster().restore().isPending()) {
            advance(position);
            return MetadataResult.of(
                    new Outcome.Refused(
                            ErrorCode.NO_LEADER, "The leading controller is starting or has changed. Try again."),
                    image);
        }
        applied = new MetadataSnapshot(image, applied.coordination(), before.apply(command.getRecordsList()), position);
        return MetadataResult.of(Outcome.UNCHANGED, image);
    }

    @Override
    public void advance(LogPosition position) {
        applied = new MetadataSnapshot(applied.image(), applied.coordination(), applied.registry(), position);
    }

    @Override
    public LogPosition flush() {
        synchronized (fileLock) {
            MetadataSnapshot snapshot = applied;
            if (snapshot.position().index() >= 0) {
                store.write(snapshot);
            }
            return snapshot.position();
        }
    }

    @Override
    public Checkpoint checkpoint() {
        return store.checkpoint(applied);
    }

    @Override
    public LogPosition install(Checkpoint checkpoint) {
        MetadataSnapshot snapshot;
        try {
            long size = checkpoint
                    .file(FILE)
                    .orElseThrow(() -> new FileNotFoundException(FILE))
                    .size();
            snapshot = MetadataSnapshot.readFrom(() -> checkpoint.read(FILE, 0), size);
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "cannot read the metadata checkpoint", e);
        }
        synchronized (fileLock) {
            store.write(snapshot);
            // A flush that waits for the lock must not write the old state over this one.
            applied = snapshot;
        }
        listener.imageChanged(List.of(), snapshot.image());
        return snapshot.position();
    }

    @Override
    public void leadershipChanged(Leadership leadership) {
        // The controller receives leadership changes from its CommandLog.
    }

    @Override
    public void close() {
        // No resources are held, and flush() has persisted whatever the log may have purged.
    }
}
