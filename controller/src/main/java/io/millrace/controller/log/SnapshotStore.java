package io.millrace.controller.log;

import io.millrace.common.log.Checkpoint;
import io.millrace.controller.codec.MetadataSnapshot;
import java.util.Optional;

/** Where a controller keeps the one snapshot of its metadata. Calls come one after the other, except for {@link #checkpoint}. */
public interface SnapshotStore {

    /** What was written last; empty before. */
    Optional<MetadataSnapshot> read();

    /** Replaces the snapshot; durable when it returns, and never half replaced. */
    void write(MetadataSnapshot snapshot);

    /** Offers the bytes of a snapshot to another replica or a backup, without changing what is stored. Thread-safe. */
    default Checkpoint checkpoint(MetadataSnapshot snapshot) {
        return new MetadataCheckpoint(MetadataStateMachine.FILE, snapshot.position(), snapshot.encode());
    }
}
