package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.log.Checkpoint;
import io.millrace.node.replica.offline.CheckpointIndex;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.RecordFiles;
import io.millrace.node.store.GroupStore;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Checks that a backup, which sees one record file at a time, verifies each and gets the hashes that a restore gets. */
final class BackupCheck {

    private BackupCheck() {}

    static void run(ReplicaRig rig) throws IOException {
        Path scratch = rig.directory.resolveSibling("backup");
        try (DirectoryCheckpoint checkpoint = (DirectoryCheckpoint) rig.replica.checkpoint()) {
            OfflineReplica copy = new OfflineReplica(ReplicaRig.GROUP, scratch, rig.storage);
            copy.adopt(checkpoint.dir());
            List<String> restored = hashes(copy.index(new RecordFiles(List.of())));
            List<String> all =
                    checkpoint.files().stream().map(Checkpoint.File::name).toList();
            RecordFiles files = new RecordFiles(all);
            List<String> names = all.stream().filter(files::contains).toList();
            assertThat(names)
                    .containsAll(all.stream().filter(GroupStore::isPack).toList());
            for (String name : names) {
                Files.delete(copy.files().resolve(name));
            }
            CheckpointIndex index = copy.index(files);
            assertThat(hashes(index)).isEqualTo(restored);
            for (String name : names) {
                index.verify(checkpoint.dir(), List.of(name));
            }
            Optional<String> largest = names.stream()
                    .filter(name -> files.offsetsIn(name) > 0)
                    .max(Comparator.comparingLong(
                            name -> checkpoint.file(name).orElseThrow().size()));
            if (largest.isPresent()) {
                Path emptied = scratch.resolve(largest.get());
                Files.createDirectories(emptied.getParent());
                Files.createFile(emptied);
                assertThatThrownBy(() -> index.verify(scratch, List.of(largest.get())))
                        .isInstanceOfSatisfying(
                                MillraceException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT));
            }
        } finally {
            FileTree.delete(scratch);
        }
    }

    private static List<String> hashes(CheckpointIndex index) {
        return index.digests().stream()
                .map(digest -> HexFormat.of().formatHex(digest.sha256()))
                .toList();
    }
}
