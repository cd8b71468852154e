package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.index.StoreBatch;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SalvagedGroupTest {
    private static final long UID = 7;

    @Test
    void corruptAndUnusableBlocksCostOnlyTheirOwnRecords(@TempDir Path directory) {
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.apply(Commands.open(UID));
            for (String name : List.of("a", "b", "c", "d", "e")) {
                rig.append(1, Commands.block(UID, Commands.records(name + 1, name + 2)));
            }
            rig.persist();
            rig.replica.close();
            byte[] corrupt = Commands.records("b1", "b2");
            corrupt[corrupt.length - 1] ^= 1;
            try (GroupStore store = new GroupStore(directory, rig.storage.rocks())) {
                store.open();
                try (StoreBatch batch = store.batch(64)) {
                    batch.putBlock(UID, 2, corrupt);
                    store.write(batch);
                }
                store.flush();
            }
            try (SalvagedGroup group = new SalvagedGroup(ReplicaRig.GROUP, directory, rig.storage)) {
                assertThat(group.skipUnreadable(UID, block -> block.baseOffset() != 6))
                        .isEqualTo(4);
                group.checkpoint().close();
            }
        }
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            assertThat(rig.replica.records().read(UID, 0, 100, 1 << 20).blocks())
                    .filteredOn(block -> block.header().hasRecords())
                    .extracting(StoredBlock::baseOffset)
                    .containsExactly(0L, 4L, 8L);
        }
    }
}
