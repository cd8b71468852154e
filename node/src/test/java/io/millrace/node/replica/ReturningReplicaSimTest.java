package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.ProducerId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three real replicas take turns at being away, and return through checkpoints that reuse their own log files. Their files begin at
 * different entries, each frees space by itself, and copies break off and continue from another sender. All must stay equal to a
 * replica that only applies the log.
 */
class ReturningReplicaSimTest {

    private static final long[] SHARDS = {1, 2, 3};

    @TempDir
    Path directory;

    private long offeredBytes;
    private long downloadedBytes;

    enum Bug {
        NONE,
        TAKES_A_PARTLY_COVERED_FILE_FOR_WHOLE,
        KEEPS_HALF_OF_A_DOWNLOAD
    }

    @Test
    void replicasStayEqual() throws IOException {
        for (int seed = Seeds.shifted(1); seed <= Seeds.shifted(Integer.getInteger("returning.seeds", 3)); seed++) {
            run(seed, Bug.NONE);
        }
        assertThat(downloadedBytes).isLessThan(offeredBytes * 2 / 3);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("planted-bugs")
    void aPlantedBugIsFound(Bug bug) {
        assertThatThrownBy(() -> {
                    for (int seed = 1; seed <= 10; seed++) {
                        run(seed, bug);
                    }
                })
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ownFilesAreVerifiedOnlyIfABlockWasEverRepaired(boolean repaired) throws IOException {
        byte[] own = Commands.random(1, 1, 1000);
        byte[] missed = Commands.random(2, 1, 1000);
        try (ReplicaRig sender = new ReplicaRig(directory.resolve("sender"), 0);
                ReplicaRig away = new ReplicaRig(directory.resolve("away"), 0)) {
            for (ReplicaRig rig : List.of(sender, away)) {
                rig.apply(Commands.open(1));
                rig.append(0, Commands.block(1, own));
                rig.persist();
            }
            sender.append(0, Commands.block(1, missed));
            sender.persist();
            new DamagedFiles(sender.directory).flipIn(missed, 500);
            new DamagedFiles(away.directory).flipIn(own, 500);
            if (repaired) {
                assertThat(away.replica.maintenance().repair(1, 0, 0, own)).isTrue();
            }

            copy(sender, away, Integer.MAX_VALUE, Bug.NONE);

            ReplicaIntegrity integrity = away.replica.maintenance().integrity().orElseThrow();
            while (integrity.verifySome()) {}
            assertThat(integrity.corrupt().due(1, 10))
                    .extracting(CorruptBlocks.Id::offset)
                    .containsExactlyInAnyOrderElementsOf(repaired ? List.of(0L, 1L) : List.of(1L));
        }
    }

    private void run(int seed, Bug bug) throws IOException {
        Random random = new Random(seed);
        Path base = directory.resolve("seed-" + seed);
        try (ReplicaRig model = new ReplicaRig(base.resolve("model"), 0, 16 << 20, Duration.ofDays(1));
                ReplicaRig a = new ReplicaRig(base.resolve("a"), 0);
                ReplicaRig b = new ReplicaRig(base.resolve("b"), 0);
                ReplicaRig c = new ReplicaRig(base.resolve("c"), 0)) {
            List<ReplicaRig> all = new ArrayList<>(List.of(a, b, c));
            // PackSimTest covers the copies of replicas that have packs.
            all.forEach(rig -> rig.packsAllowed = false);
            apply(Commands.open(SHARDS), model, all, random);
            for (int round = 0; round < 5; round++) {
                write(model, all, random);
                Collections.shuffle(all, random);
                List<ReplicaRig> present = all.subList(1, 3);
                write(model, present, random);
                copy(present.get(0), all.get(0), random.nextInt(3), bug);
                write(model, present, random);
                copy(present.get(random.nextInt(2)), all.get(0), Integer.MAX_VALUE, bug);
                for (ReplicaRig rig : all) {
                    for (long uid : SHARDS) {
                        assertThat(rig.replica.maintenance().digest(uid).sha256())
                                .as("seed %d, round %d, shard %d", seed, round, uid)
                                .isEqualTo(
                                        model.replica.maintenance().digest(uid).sha256());
                    }
                }
            }
            // A purge empties every file that is left, whichever replica has written it.
            a.replica
                    .maintenance()
                    .space()
                    .purge(1, entry -> true, activity -> {})
                    .join();
            assertThat(a.directory.resolve("db/entries")).as("seed %d", seed).isEmptyDirectory();
            for (long uid : SHARDS) {
                assertThat(a.replica.maintenance().digest(uid).sha256())
                        .as("seed %d", seed)
                        .isEqualTo(model.replica.maintenance().digest(uid).sha256());
            }
        }
        FileTree.delete(base);
    }

    private static void write(ReplicaRig model, List<ReplicaRig> rigs, Random random) {
        for (int left = 5 + random.nextInt(30); left > 0; left--) {
            long uid = SHARDS[random.nextInt(SHARDS.length)];
            ShardView shard = model.replica.shard(uid).orElseThrow();
            long block = 2L * random.nextInt(1 + (int) shard.offsets().end() / 2);
            GroupCommand command = switch (random.nextInt(25)) {
                case 0 -> Commands.trim(uid, uid == 1 ? 0 : block + random.nextInt(2));
                case 1 -> Commands.gap(uid, shard.generation(), block, block + 2, 0);
                // All but the first of these are duplicates, which are in a file but in no shard.
                case 2 -> Commands.append(0, Commands.block(uid, new ProducerId(1, 1), 0, Commands.random(0, 2, 500)));
                default -> Commands.append(0, Commands.block(uid, Commands.random(random.nextLong(), 2, 500)));
            };
            apply(command, model, rigs, random);
        }
    }

    private static void apply(GroupCommand command, ReplicaRig model, List<ReplicaRig> rigs, Random random) {
        model.apply(command);
        for (ReplicaRig rig : rigs) {
            rig.applyAt(model.index(), command);
            if (random.nextInt(12) == 0) {
                rig.log.close(rig.replica);
            }
        }
    }

    /** Does what a transfer does, and breaks off after a number of files. */
    private void copy(ReplicaRig sender, ReplicaRig receiver, int maxFiles, Bug bug) throws IOException {
        Path staging = Files.createDirectories(receiver.directory.resolve("incoming"));
        try (Checkpoint offered = sender.replica.checkpoint()) {
            FileReuse.Plan plan = receiver.replica.reuse().prepare(offered.files(), staging);
            for (Path file : FileTree.childrenFirst(staging)) {
                if (Files.isRegularFile(file)
                        && !plan.reused().contains(staging.relativize(file).toString())) {
                    Files.delete(file);
                }
            }
            boolean complete = maxFiles >= plan.needed().size();
            for (Checkpoint.File file : plan.needed().stream()
                    .skip(bug == Bug.TAKES_A_PARTLY_COVERED_FILE_FOR_WHOLE ? 1 : 0)
                    .limit(maxFiles)
                    .toList()) {
                try (InputStream in = offered.read(file.name(), 0)) {
                    Files.write(
                            staging.resolve(file.name()),
                            in.readNBytes(
                                    (int) file.size() / (bug == Bug.KEEPS_HALF_OF_A_DOWNLOAD && !complete ? 2 : 1)));
                }
                downloadedBytes += logBytes(file);
            }
            if (complete) {
                offeredBytes += offered.files().stream()
                        .mapToLong(ReturningReplicaSimTest::logBytes)
                        .sum();
                FileTree.delete(receiver.directory.resolve("log"));
                receiver.replica.install(new DirectoryCheckpoint(staging, offered.position(), () -> {}));
                FileTree.delete(staging);
            }
        }
    }

    private static long logBytes(Checkpoint.File file) {
        return file.name().startsWith("entries/") ? file.size() : 0;
    }
}
