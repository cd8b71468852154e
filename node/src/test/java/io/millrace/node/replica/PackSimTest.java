package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.Detail;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.rig.StorageEvent;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.index.ForgedPacks;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Three real replicas pack at their own pace, with tiny packs. Commands, crashes, full disks, corruption, erasures and copies fall
 * between any two steps of their packers, and the power also fails within steps and copies. All must stay equal to a replica that only applies the log, and in the end have no other
 * files than those of their rows.
 */
class PackSimTest {

    private static final long PACK_BYTES = 32 << 10;

    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    enum PlantedBug {
        NONE,
        A_COPY_OVERLOOKS_REPLACEMENTS,
        THE_PACKER_DAMAGES_WHAT_IT_HAS_READ_BACK
    }

    @Test
    void replicasStayEqual() throws Exception {
        for (int seed = Seeds.shifted(1); seed <= Seeds.shifted(Integer.getInteger("packs.seeds", 2)); seed++) {
            run(seed, PlantedBug.NONE);
        }
        assertThat(events)
                .containsAll(StorageEvent.BASIC)
                .contains(StorageEvent.LOG_FILE_FINAL, StorageEvent.PACK_RETIRED, StorageEvent.CHECKPOINT_INSTALLED);
    }

    @ParameterizedTest
    @CsvSource({
        "A_COPY_OVERLOOKS_REPLACEMENTS, the blocks of shard",
        "THE_PACKER_DAMAGES_WHAT_IT_HAS_READ_BACK, corrupt"
    })
    @Tag("planted-bugs")
    @Tag("long")
    void aPlantedBugIsFound(PlantedBug bug, String finding) {
        assertThat(IntStream.rangeClosed(1, 20)
                        .anyMatch(seed -> String.valueOf(catchThrowable(() -> run(seed, bug)))
                                .contains(finding)))
                .isTrue();
    }

    private void run(int seed, PlantedBug bug) throws Exception {
        Path base = directory.resolve("seed-" + seed);
        try (World world = new World(base, seed, bug)) {
            world.run();
            world.all.forEach(replica -> events.addAll(replica.events));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
        FileTree.delete(base);
    }

    private static final class World implements AutoCloseable {
        private final Random random;
        private final PlantedBug bug;
        private final ReplicaRig model;
        private final PackWorkload workload;
        private final List<PackingReplica> all = new ArrayList<>();
        private final List<GroupCommand> log = new ArrayList<>();

        World(Path base, int seed, PlantedBug bug) {
            this.bug = bug;
            random = new Random(seed);
            model = new ReplicaRig(base.resolve("model"), 0, 16 << 20, Duration.ofDays(1));
            workload = new PackWorkload(random, model.replica);
            for (String name : List.of("a", "b", "c")) {
                all.add(new PackingReplica(base.resolve(name), random.nextLong(), PACK_BYTES, PackWorkload::lifetime));
            }
            all.forEach(replica -> replica.damageIsInjected = false);
        }

        void run() throws Exception {
            apply(PackingReplica.open(PackWorkload.SHARDS), all);
            // This replica gets the metadata late.
            all.get(0).allowed = false;
            for (int round = 0; round < 4; round++) {
                work(all);
                Collections.shuffle(all, random);
                PackingReplica away = all.get(0);
                List<PackingReplica> present = all.subList(1, 3);

                work(present);
                int maxCalls = random.nextInt(4);
                if (random.nextBoolean()) {
                    copy(present.get(0), away, maxCalls);
                } else {
                    away.crashDuring(() -> copy(present.get(0), away, maxCalls));
                }
                if (random.nextBoolean()) {
                    Transfer bulk = new Transfer(present.get(random.nextInt(2)), away);
                    bulk.isBulk = true;
                    bulk.maxPacks = 1 + random.nextInt(4);
                    bulk.run();
                }
                if (random.nextBoolean()) {
                    work(present);
                }
                PackingReplica sender = present.get(random.nextInt(2));
                boolean corrupt = random.nextInt(4) == 0 && damage(sender);
                away.damageIsInjected = corrupt;
                copy(sender, away, Integer.MAX_VALUE);
                if (random.nextInt(3) == 0) {
                    away.crash();
                }
                int repaired = away.repairFrom(model);
                away.damageIsInjected = false;
                if (corrupt) {
                    repair(sender);
                } else {
                    assertThat(repaired).as("corrupt blocks of a copy").isZero();
                }
                all.forEach(this::compare);
                all.forEach(replica -> replica.allowed = true);
            }
            BackupCheck.run(all.get(0).rig);
            erase();
            apply(Commands.drop(PackWorkload.SHARDS), all);
            for (PackingReplica replica : all) {
                replica.settle();
                assertThat(replica.files(""))
                        .noneMatch(file -> file.toString().matches(".*/(packs|packing|entries)/.*"));
                assertThat(List.of(
                                replica.metric("packs"),
                                replica.metric("pack_bytes"),
                                replica.metric("pack_live_bytes")))
                        .containsOnly(0L);
            }
        }

        private void work(List<PackingReplica> replicas) throws IOException {
            for (int left = 10 + random.nextInt(70); left > 0; left--) {
                for (GroupCommand command : workload.next()) {
                    apply(command, replicas);
                }
                PackingReplica replica = replicas.get(random.nextInt(replicas.size()));
                for (int steps = random.nextInt(4); steps > 0; steps--) {
                    step(replica);
                }
                switch (random.nextInt(60)) {
                    case 0, 1 -> replica.crash();
                    case 2 -> replica.rig.diskBytes = replica.rig.usedBytes() + random.nextInt(20_000);
                    case 3, 4, 5, 6, 7, 8 -> replica.rig.diskBytes = ReplicaRig.ROOMY;
                    case 9 -> {
                        if (damage(replica)) {
                            // The packer may come upon the corrupt blocks first.
                            replica.finishRound();
                            repair(replica);
                        }
                    }
                    case 10, 11, 12 -> compare(replica);
                    default -> {}
                }
            }
        }

        private void step(PackingReplica replica) throws IOException {
            List<Path> written = replica.files("packing").stream()
                    .map(marker -> marker.resolveSibling("../packs/" + marker.getFileName() + ".pack"))
                    .toList();
            if (!written.isEmpty() && random.nextInt(10) == 0) {
                // The packer has written something wrong, which must not get past its own check.
                flip(written.get(0));
            }
            replica.step();
            if (bug == PlantedBug.THE_PACKER_DAMAGES_WHAT_IT_HAS_READ_BACK
                    && !written.isEmpty()
                    && Files.exists(written.get(0))) {
                flip(written.get(0));
            }
        }

        private void apply(GroupCommand unleveled, List<PackingReplica> replicas) {
            GroupCommand command =
                    unleveled.toBuilder().setFeatureLevel(FeatureLevels.KNOWN).build();
            log.add(command);
            model.applyAt(log.size() - 1, command);
            for (PackingReplica replica : replicas) {
                replica.apply(1, command);
                if (random.nextInt(8) == 0) {
                    replica.log.roll(replica.rig.replica);
                }
                if (random.nextInt(20) == 0) {
                    replica.log.purge(replica.rig.replica);
                }
            }
        }

        private void copy(PackingReplica sender, PackingReplica receiver, int maxCalls) {
            Transfer transfer = new Transfer(sender, receiver);
            transfer.maxCalls = maxCalls;
            transfer.beforePacks = staging -> {
                for (long uid : bug == PlantedBug.A_COPY_OVERLOOKS_REPLACEMENTS ? PackWorkload.SHARDS : new long[0]) {
                    NavigableMap<Long, byte[]> before = new TreeMap<>();
                    PackWorkload.blocks(receiver.rig.replica, uid)
                            .forEach(block -> before.put(block.baseOffset(), block.bytes()));
                    ForgedPacks.hideReplacements(staging, uid, before);
                }
            };
            transfer.run();
        }

        private boolean damage(PackingReplica replica) throws IOException {
            List<Path> packs = replica.files("packs");
            if (packs.isEmpty()) {
                return false;
            }
            replica.damageIsInjected = true;
            Path pack = packs.get(random.nextInt(packs.size()));
            byte[] bytes = Files.readAllBytes(pack);
            int from = random.nextInt(bytes.length + 1);
            switch (random.nextInt(4)) {
                case 0 -> Files.delete(pack);
                case 1 -> Files.write(pack, Arrays.copyOf(bytes, from));
                case 2 -> flip(pack);
                default -> {
                    Arrays.fill(bytes, from / 8, Math.min(bytes.length, from / 8 + 100), (byte) 0);
                    Files.write(pack, bytes);
                }
            }
            return true;
        }

        private void flip(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            if (bytes.length > 0) {
                bytes[random.nextInt(bytes.length)] ^= 4;
                Files.write(file, bytes);
            }
        }

        private void repair(PackingReplica replica) {
            replica.rig.replica.maintenance().integrity().orElseThrow().requestVerification();
            replica.repairFrom(model);
            replica.damageIsInjected = false;
        }

        /** After a purge, no file has the body of any block that the first stream once had and no longer has. */
        private void erase() throws IOException {
            Set<String> gone = new HashSet<>();
            log.stream()
                    .flatMap(command -> command.getAppend().getBlocksList().stream())
                    .filter(block -> block.getShardUid() <= PackWorkload.SHARDS[1] && block.getProducerHigh() == 0)
                    .forEach(block -> gone.add(body(block.getBlock().toByteArray())));
            for (long uid : PackWorkload.SHARDS) {
                PackWorkload.blocks(model.replica, uid).forEach(block -> gone.remove(body(block.bytes())));
            }
            for (PackingReplica replica : all) {
                replica.rig.diskBytes = ReplicaRig.ROOMY;
                PurgedStore purged = replica.purge(1, entry -> true);
                Await.until("the old files are gone", () -> purged.remaining().isEmpty());
                for (Path file : replica.files("packs")) {
                    String contents = Files.readString(file, StandardCharsets.ISO_8859_1);
                    assertThat(gone.stream().filter(contents::contains).count())
                            .as("erased blocks in %s", file)
                            .isZero();
                }
                compare(replica);
            }
        }

        private static String body(byte[] block) {
            return new String(block, BlockHeader.SIZE, block.length - BlockHeader.SIZE, StandardCharsets.ISO_8859_1);
        }

        private void compare(PackingReplica replica) {
            for (long uid : PackWorkload.SHARDS) {
                assertThat(describe(replica.rig.replica, uid))
                        .as("the blocks of shard %d", uid)
                        .containsExactlyElementsOf(describe(model.replica, uid));
            }
            assertThat(replica.rig.damaged)
                    .as("blocks that were reported as corrupt")
                    .isEmpty();
        }

        /** Lists what readers, the retention and audits find. */
        private static List<Object> describe(RocksGroupReplica replica, long uid) {
            ShardView shard = replica.shard(uid).orElseThrow();
            ShardOffsets offsets = shard.offsets();
            List<Object> found = new ArrayList<>(List.of(
                    shard, replica.records().hidden(uid, new OffsetRange(0, Long.MAX_VALUE), 1000)));
            for (StoredBlock block : PackWorkload.blocks(replica, uid)) {
                found.add(List.of(block.baseOffset(), block.header()));
                if (block.baseOffset() % 7 == 0) {
                    found.add(replica.records()
                            .peek(uid, block.endOffset() - 1)
                            .first()
                            .orElseThrow()
                            .header());
                    found.add(replica.records().offsetAt(uid, block.header().arrivalMillis()));
                }
            }
            if (offsets.local() < offsets.end()) {
                found.add(replica.maintenance().space().sizes(uid, offsets.local(), 10_000).stream()
                        .mapToLong(ReplicaSpace.BlockSize::bytes)
                        .sum());
                found.add(replica.maintenance()
                        .ranges()
                        .read(new AuditRange(uid, offsets.local(), offsets.end()), Detail.DIGEST));
            }
            return found;
        }

        @Override
        public void close() {
            all.forEach(PackingReplica::close);
            model.close();
        }
    }
}
