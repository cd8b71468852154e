package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.rig.SimulatedDisk;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.PackOutput;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Covers the syncs and flushes that bound the time of other syncs, or the use of the disk, rather than what a crash loses. */
class SyncCostTest {

    @TempDir
    Path directory;

    /** The syncs of the log would wait behind one large write. */
    @Test
    void aLargePackIsSyncedAsItGrows() throws IOException {
        List<Long> syncedAt = new ArrayList<>();
        SimulatedDisk disk = new SimulatedDisk(directory, moment -> {
            if (moment.after()) {
                syncedAt.add(directory.resolve(moment.path()).toFile().length() >> 20);
            }
        });
        PackFiles packs = new PackFiles(
                directory, new StoreDisk(disk, new StoreFaults(directory, new SimulatedEnvironment(1).time())));
        Files.createDirectories(packs.directory());

        try (PackOutput out = new PackOutput(packs, 1, 0)) {
            out.write(new byte[9 << 20]);
        }

        assertThat(syncedAt).containsExactly(8L, 9L);
    }
}
