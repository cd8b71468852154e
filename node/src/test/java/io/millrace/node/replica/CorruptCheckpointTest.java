package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A corrupt table must not reach a second replica. */
class CorruptCheckpointTest {

    @TempDir
    private Path root;

    @Test
    void aFlippedBitInAnyTableIsFoundBeforeTheInstallation() throws IOException {
        Path staging = root.resolve("staging");
        try (ReplicaRig sender = new ReplicaRig(root.resolve("sender"));
                ReplicaRig receiver = new ReplicaRig(root.resolve("receiver"))) {
            sender.apply(Commands.open(1));
            sender.persist();
            sender.apply(Commands.open(2));
            List<Path> tables = download(sender, staging);
            FileReuse reuse = receiver.replica.reuse();
            assertThat(tables).isNotEmpty();

            for (Path table : tables) {
                reuse.verify(staging);
                byte[] intact = Files.readAllBytes(table);
                byte[] flipped = intact.clone();
                flipped[10] ^= 1; // The first block has data, which opening the table does not read.
                Files.write(table, flipped);

                assertThatThrownBy(() -> reuse.verify(staging))
                        .isInstanceOfSatisfying(
                                MillraceException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT))
                        .hasMessageContaining(table.getFileName().toString());
                Files.write(table, intact);
            }
        }
    }

    /** Returns the tables. */
    private static List<Path> download(ReplicaRig sender, Path staging) throws IOException {
        List<Path> tables = new ArrayList<>();
        try (Checkpoint checkpoint = sender.replica.checkpoint()) {
            for (Checkpoint.File file : checkpoint.files()) {
                Path copy = staging.resolve(file.name());
                Files.createDirectories(copy.getParent());
                try (InputStream in = checkpoint.read(file.name(), 0)) {
                    Files.copy(in, copy);
                }
                if (file.name().endsWith(".sst")) {
                    tables.add(copy);
                }
            }
        }
        return tables;
    }
}
