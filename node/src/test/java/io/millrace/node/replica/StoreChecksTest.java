package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.SectorReader;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.raft.log.EntryFile;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test has a file that is not what it seems, and shows the check that notices it. */
class StoreChecksTest {

    private static final long SHARD = PackingReplica.uid(1, 0);
    private static final int SMALL = 2000;

    @TempDir
    Path directory;

    @Test
    void aPackThatDoesNotReadBackIsNotUsed() throws IOException {
        try (PackingReplica replica = filled("a", 10, SMALL)) {
            replica.rig.persist();
            for (int steps = 0; steps < 100 && replica.files("packs").isEmpty(); steps++) {
                replica.step();
            }
            flipLastByte(replica.files("packs").get(0));
            replica.settle();

            assertThat(replica.rig.payloads(SHARD, 0)).hasSize(10);
        }
    }

    @Test
    void intactBlocksInTheWrongOrderAreCorrupt() throws IOException {
        try (PackingReplica replica = filled("a", 2, SMALL)) {
            replica.settle();
            byte[] first = block(0, SMALL);
            byte[] second = block(1, SMALL);
            int body = first.length - BlockHeader.SIZE;
            Files.write(
                    replica.files("packs").get(0),
                    ByteBuffer.allocate(2 * first.length)
                            .put(second, 0, BlockHeader.SIZE)
                            .put(first, 0, BlockHeader.SIZE)
                            .put(second, BlockHeader.SIZE, body)
                            .put(first, BlockHeader.SIZE, body)
                            .array());

            assertThatThrownBy(() -> replica.rig.payloads(SHARD, 0)).hasMessageContaining("corrupt");
        }
    }

    @Test
    void aPurgeEmptiesACorruptLogFileWhateverItSeemsToContain() throws IOException {
        try (PackingReplica replica = filled("a", 5, SMALL)) {
            replica.allowed = false;
            replica.rig.persist();
            flipLastByte(replica.files("entries").get(0));

            replica.purge(1, entry -> false);

            assertThat(replica.files("entries")).isEmpty();
        }
    }

    @Test
    void thePositionsOfAnotherFileWithTheSameEntriesAreNotUsed() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(0, Commands.block(1, Commands.records("a")));
            rig.persist();
        }
        Path file = directory.resolve("db/entries").resolve(EntryFiles.name(0, 1));
        List<ByteBuffer> commands =
                EntryFile.intactCommands(file, 0, 1, SectorReader.SYSTEM).orElseThrow();
        DurableFiles.replace(file, EntryFile.contents(0, 1, index -> index == 0 ? null : commands.get(1)));

        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            assertThat(rig.payloads(1, 0)).containsExactly("a");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"entries", "packs"})
    void aCopyDoesNotReuseAnOwnFileThatHasShrunk(String folder) throws Exception {
        try (PackingReplica sender = filled("sender", 10, SMALL);
                PackingReplica away = filled("away", 10, SMALL)) {
            for (PackingReplica replica : List.of(sender, away)) {
                replica.allowed = folder.equals("packs");
                replica.settle();
            }
            truncate(away.files(folder).get(0), 100);

            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {});

            assertThat(away.rig.payloads(SHARD, 0)).hasSize(10);
        }
    }

    @Test
    void aCopyDoesNotReuseADownloadThatHasShrunk() throws Exception {
        try (PackingReplica sender = filled("sender", 10, SMALL);
                PackingReplica away = filled("away", 0, SMALL)) {
            sender.settle();
            append(sender, 10, SMALL);
            sender.settle();
            assertThat(away.copyFrom(sender, 1, staging -> {})).isFalse();

            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {
                for (File pack : staging.resolve("packs").toFile().listFiles()) {
                    truncate(pack.toPath(), 100);
                }
            });

            assertThat(away.rig.payloads(SHARD, 0)).hasSize(20);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCopyDoesNotBuildPacksFromOwnBlocksThatAreCorruptOrDifferent(boolean corrupt) throws Exception {
        try (PackingReplica sender = filled("sender", 10, SMALL);
                PackingReplica away = filled("away", 9, SMALL)) {
            sender.settle();
            away.allowed = false;
            away.rig.append(0, Commands.block(SHARD, block(corrupt ? 9 : 99, SMALL)));
            away.rig.persist();
            if (corrupt) {
                flip(away.files("entries").get(0), 1000);
            }

            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {});

            assertThat(away.rig.payloads(SHARD, 0).equals(sender.rig.payloads(SHARD, 0)))
                    .isTrue();
        }
    }

    /** The replicas of a restored cluster have packs with the same IDs. */
    @Test
    void aCopyDoesNotLeadBackToABlockThatWasRepaired() throws Exception {
        try (PackingReplica sender = filled("sender", 10, SMALL);
                PackingReplica away = filled("away", 0, SMALL)) {
            sender.settle();
            try (Checkpoint checkpoint = sender.rig.replica.checkpoint()) {
                away.rig.replica.install(checkpoint);
            }
            Path pack = away.files("packs").get(0);
            DurableFiles.rewrite(pack);
            flipLastByte(pack);
            assertThat(away.rig.replica.maintenance().repair(SHARD, 0, 9, block(9, SMALL)))
                    .isTrue();
            away.allowed = false;

            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {});

            assertThat(away.rig.payloads(SHARD, 0)).hasSize(10);
        }
    }

    @Test
    void aStartDeletesALogFileThatALongerOneHasSuperseded() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(0, Commands.block(1, Commands.records("a")));
            rig.append(0, Commands.block(1, Commands.records("b")));
            rig.persist();
        }
        Path longer = directory.resolve("db/entries").resolve(EntryFiles.name(0, 2));
        Path shorter = longer.resolveSibling(EntryFiles.name(0, 1));
        DurableFiles.replace(shorter, EntryFile.contentsUpTo(longer, 1));

        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            assertThat(shorter).doesNotExist();
            assertThat(rig.payloads(1, 0)).containsExactly("a", "b");
        }
    }

    @Test
    void aCopyFromAnotherGenerationRepairsNothingEvenIfItFits() {
        try (PackingReplica replica = filled("a", 2, SMALL)) {
            replica.rig.apply(Commands.gap(SHARD, 0, 0, 1, 0));

            assertThat(replica.rig.replica.maintenance().repair(SHARD, 0, 1, block(1, SMALL)))
                    .isFalse();
            assertThat(replica.rig.replica.maintenance().repair(SHARD, 1, 1, block(1, SMALL)))
                    .isTrue();
        }
    }

    @Test
    void aCheckpointCannotNameAFileOutsideOfTheStore() {
        Checkpoint forged = new Checkpoint() {
            @Override
            public LogPosition position() {
                return LogPosition.NONE;
            }

            @Override
            public List<File> files() {
                return List.of(new File("../outside", 0));
            }

            @Override
            public InputStream read(String name, long offset) {
                return InputStream.nullInputStream();
            }

            @Override
            public void close() {}
        };
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            assertThatThrownBy(() -> rig.replica.install(forged)).hasMessageContaining("invalid checkpoint file name");
        }
    }

    /** Half of a rewrite would fill the disk further, and free nothing. */
    @ParameterizedTest
    @ValueSource(strings = {"entries", "packs"})
    void aFileWhoseLiveBlocksDoNotFitIsLeftAloneAndReported(String folder) {
        long[] shards =
                IntStream.range(0, 6).mapToLong(i -> PackingReplica.uid(1, i)).toArray();
        Duration lifetime = folder.equals("packs") ? TopicInfo.FOREVER : Duration.ofHours(2);
        try (PackingReplica replica = new PackingReplica(directory, 1, 2 << 20, stream -> lifetime)) {
            replica.rig.apply(PackingReplica.open(shards));
            for (int i = 0; i < 30; i++) {
                replica.rig.apply(Commands.append(
                        0,
                        Arrays.stream(shards)
                                .mapToObj(uid -> Commands.block(uid, block(uid, 8000)))
                                .toArray(BlockAppend[]::new)));
            }
            replica.settle();
            List<Path> files = replica.files(folder);
            long written = replica.metric("packed_bytes_total");
            replica.rig.diskBytes = replica.rig.usedBytes() * 100 / 80;

            replica.rig.apply(Commands.drop(shards[0]));
            replica.settle();

            assertThat(replica.files(folder)).hasSize(1).isEqualTo(files);
            assertThat(replica.rig.storage.stalls()).singleElement().asString().endsWith("MB more disk space.");
            assertThat(replica.metric("packed_bytes_total")).isEqualTo(written);
            assertThat(replica.metric("reclaim_stalled")).isOne();
        }
    }

    @Test
    void aFileThatACheckpointSharesIsNotSaidToNeedSpace() {
        try (PackingReplica replica = filled("a", 30, SMALL)) {
            replica.settle();
            replica.rig.apply(Commands.gap(SHARD, 0, 0, 15, 0));
            replica.rig.diskBytes = replica.rig.usedBytes() * 100 / 85;

            try (Checkpoint checkpoint = replica.rig.replica.checkpoint()) {
                replica.finishRound();

                assertThat(checkpoint.files()).isNotEmpty();
                assertThat(replica.rig.storage.stalls())
                        .singleElement()
                        .asString()
                        .contains("a checkpoint gives up");
            }
        }
    }

    @Test
    void nothingIsPackedIntoTheLastFreeBytes() {
        try (PackingReplica replica = filled("a", 30, SMALL)) {
            replica.rig.persist();
            replica.rig.diskBytes = replica.rig.usedBytes() + 10_000;

            replica.settle();

            assertThat(replica.files("packs")).isEmpty();
            assertThat(replica.metric("reclaim_stalled")).isOne();
        }
    }

    private PackingReplica filled(String name, int blocks, int bytes) {
        PackingReplica replica =
                new PackingReplica(directory.resolve(name), name.hashCode(), 1 << 20, stream -> TopicInfo.FOREVER);
        replica.rig.apply(PackingReplica.open(SHARD));
        append(replica, blocks, bytes);
        return replica;
    }

    private static void append(PackingReplica replica, int blocks, int bytes) {
        for (int i = 0; i < blocks; i++) {
            replica.rig.append(0, Commands.block(SHARD, block(i, bytes)));
        }
    }

    private static byte[] block(long seed, int bytes) {
        return Commands.random(seed, 1, bytes);
    }

    private static void flipLastByte(Path file) throws IOException {
        flip(file, (int) Files.size(file) - 1);
    }

    private static void flip(Path file, int position) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[position] ^= 1;
        Files.write(file, bytes);
    }

    private static void truncate(Path file, int lostBytes) {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.setLength(Math.max(0, open.length() - lostBytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
