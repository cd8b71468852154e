package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.ProducerId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.rig.StorageEvent;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three real replicas take turns at being away, and return through checkpoints that reuse their own log files. Their files begin at
 * different entries, each frees space by itself, and copies break off, or lose the power, and continue from another sender. Packs are allowed
 * only in the last rounds, because until then the log files are what is copied. All must stay equal to a
 * replica that only applies the log.
 */
class ReturningReplicaSimTest {

    private static final long[] SHARDS = {1, 2, 3};

    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);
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
        assertThat(events).containsAll(StorageEvent.BASIC).contains(StorageEvent.CHECKPOINT_INSTALLED);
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
                .hasMessageFindingMatch("corrupt|not in any file");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ownFilesAreVerifiedOnlyIfABlockWasEverRepaired(boolean repaired) throws IOException {
        byte[] own = Commands.random(1, 1, 1000);
        byte[] missed = Commands.random(2, 1, 1000);
        try (PackingReplica sender = replica(directory.resolve("sender"), 1);
                PackingReplica away = replica(directory.resolve("away"), 2)) {
            for (PackingReplica replica : List.of(sender, away)) {
                replica.damageIsInjected = true;
                replica.rig.apply(Commands.open(1));
                replica.rig.append(0, Commands.block(1, own));
                replica.rig.persist();
            }
            sender.rig.append(0, Commands.block(1, missed));
            sender.rig.persist();
            new DamagedFiles(sender.rig.directory).flipIn(missed, 500);
            new DamagedFiles(away.rig.directory).flipIn(own, 500);
            if (repaired) {
                assertThat(away.rig.replica.maintenance().repair(1, 0, 0, own)).isTrue();
            }

            copy(sender, away, Integer.MAX_VALUE, Bug.NONE);

            ReplicaIntegrity integrity =
                    away.rig.replica.maintenance().integrity().orElseThrow();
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
                PackingReplica a = replica(base.resolve("a"), random.nextLong());
                PackingReplica b = replica(base.resolve("b"), random.nextLong());
                PackingReplica c = replica(base.resolve("c"), random.nextLong())) {
            List<PackingReplica> all = new ArrayList<>(List.of(a, b, c));
            apply(Commands.open(SHARDS), model, all, random);
            for (int round = 0; round < 5; round++) {
                for (PackingReplica replica : all) {
                    replica.allowed = round >= 3;
                }
                write(model, all, random);
                Collections.shuffle(all, random);
                PackingReplica away = all.get(0);
                List<PackingReplica> present = all.subList(1, 3);
                write(model, present, random);
                int maxFiles = random.nextInt(3);
                if (random.nextInt(3) == 0) {
                    away.crashDuring(() -> copy(present.get(0), away, maxFiles, bug));
                } else {
                    copy(present.get(0), away, maxFiles, bug);
                }
                write(model, present, random);
                if (random.nextInt(3) == 0) {
                    present.get(0).crash();
                }
                copy(present.get(random.nextInt(2)), away, Integer.MAX_VALUE, bug);
                for (PackingReplica replica : all) {
                    assertThat(replica.rig.digests())
                            .as("seed %d, round %d", seed, round)
                            .isEqualTo(model.digests());
                }
            }
            // A purge empties the files that are left, whichever replica has written them. Final files go with their
            // records.
            a.purge(1, entry -> true);
            assertThat(a.rig.digests()).as("seed %d", seed).isEqualTo(model.digests());
            for (long shard : SHARDS) {
                a.rig.apply(Commands.drop(shard));
            }
            a.purge(1, entry -> true);
            assertThat(a.files("entries")).as("seed %d", seed).isEmpty();
            all.forEach(replica -> events.addAll(replica.events));
        }
        FileTree.delete(base);
    }

    private static PackingReplica replica(Path base, long seed) {
        PackingReplica replica = new PackingReplica(base, seed, 32 << 10, stream -> TopicInfo.FOREVER);
        replica.damageIsInjected = false;
        return replica;
    }

    private static void write(ReplicaRig model, List<PackingReplica> rigs, Random random) {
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

    private static void apply(GroupCommand command, ReplicaRig model, List<PackingReplica> replicas, Random random) {
        model.apply(command);
        for (PackingReplica replica : replicas) {
            replica.apply(1, command);
            if (random.nextInt(12) == 0) {
                replica.log.roll(replica.rig.replica);
            } else if (random.nextInt(20) == 0) {
                replica.work();
            }
        }
    }

    /** Does what a transfer does, and breaks off after a number of files. */
    private void copy(PackingReplica sender, PackingReplica receiver, int maxFiles, Bug bug) {
        Transfer transfer = new Transfer(sender, receiver);
        int share = bug == Bug.KEEPS_HALF_OF_A_DOWNLOAD && maxFiles < Integer.MAX_VALUE ? 2 : 1;
        transfer.maxFiles = maxFiles;
        transfer.downloads = needed -> {
            downloadedBytes += logBytes(needed);
            return needed.stream()
                    .skip(bug == Bug.TAKES_A_PARTLY_COVERED_FILE_FOR_WHOLE && logBytes(needed) > 0 ? 1 : 0)
                    .map(file -> new Checkpoint.File(file.name(), file.size() / share))
                    .toList();
        };
        if (transfer.run()) {
            offeredBytes += logBytes(transfer.offeredFiles);
        }
    }

    private static long logBytes(List<Checkpoint.File> files) {
        return files.stream()
                .filter(file -> file.name().startsWith("entries/"))
                .mapToLong(Checkpoint.File::size)
                .sum();
    }
}
