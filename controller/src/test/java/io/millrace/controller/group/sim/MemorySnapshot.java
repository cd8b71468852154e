package io.millrace.controller.group.sim;

import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.SnapshotStore;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A snapshot that survives the process. */
final class MemorySnapshot implements SnapshotStore {

    private final UnaryOperator<byte[]> disk;
    private byte[] stored;

    /** @param disk what becomes of the bytes on their way to the disk */
    MemorySnapshot(byte[] first, UnaryOperator<byte[]> disk) {
        stored = first;
        this.disk = disk;
    }

    @Override
    public Optional<MetadataSnapshot> read() {
        return Optional.of(stored).map(MetadataSnapshot::decode);
    }

    @Override
    public void write(MetadataSnapshot state) {
        stored = disk.apply(state.encode());
    }
}
