package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.Backup;
import io.millrace.backup.salvage.Salvage;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.rig.StorageEvent;
import io.millrace.node.tier.Catalog;
import io.millrace.node.tier.ObjectNames;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.TopicCommand;
import io.millrace.raft.checkpoint.CheckpointCopy;
import io.millrace.server.data.DataDirectory;
import io.millrace.server.tier.MissingObjects;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovers a {@link RemovalWorld} from remains of different ages, while partitions move and records are aborted, erased and deleted. */
class SalvageSimTest {
    private static final int ROUNDS = 8;

    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);
    private Sabotage sabotage = remains -> {};

    private interface Sabotage {
        void on(Path remains) throws IOException;
    }

    private interface Round {
        void run(RemovalWorld world, Random random) throws IOException;
    }

    @Test
    void survivorsKeepEveryRecordWhetherTheMetadataIsOlderOrNewer() throws IOException {
        run(this::fromSurvivors);
        assertThat(events).containsAll(StorageEvent.BASIC);
    }

    @Test
    @Tag("planted-bugs")
    void aGroupThatIsIgnoredIsFound() {
        sabotage = remains -> FileTree.delete(remains.resolve("groups/group-2"));
        assertThatThrownBy(() -> run(this::fromSurvivors)).hasMessageContaining("is lost");
    }

    @Test
    void theTierBringsBackEveryStoredRecordAndNoRemovedOne() throws IOException {
        run(this::fromTier);
        assertThat(events).containsAll(StorageEvent.BASIC);
    }

    @Test
    @Tag("planted-bugs")
    void aCatalogWithoutAbortedRangesIsFound() {
        sabotage = tier -> {
            Catalog catalog = new Catalog(new DirectoryObjectStore(tier, "", () -> 0, problem -> ""), "first");
            List<CatalogObject> entries = new ArrayList<>();
            catalog.streamsWithObjects()
                    .forEach(stream -> catalog.shardsWithObjects(stream)
                            .forEach(shard -> entries.addAll(catalog.objects(stream, shard, key -> {}))));
            FileTree.delete(tier.resolve("first/catalog/objects"));
            entries.forEach(entry -> catalog.add(entry.toBuilder().clearHidden().build()));
        };
        assertThatThrownBy(() -> run(this::fromTier)).hasMessageContaining("was not committed");
    }

    @Test
    void aBackupIsPreferredToTheLongerLogOfADeposedLeader() throws IOException {
        try (RemovalWorld world = new RemovalWorld(1, RemovalRules.STANDARD, directory.resolve("world"))) {
            world.backups.meanwhile = () -> {};
            Path remains = survivor(world);
            for (GroupId group : SimulatedCluster.GROUPS) {
                try (NodeStorage storage = NodeStorage.forTool(world.cluster.env);
                        var replica = storage.replica(group, remains.resolve("groups/group-" + group.value()), null)) {
                    replica.advance(new LogPosition(replica.open().term(), 10_000));
                    var unused = replica.flush();
                }
                world.cluster.group(group).elect(SimulatedCluster.NODES.get(1));
            }
            world.ledger.partitions.forEach(partition -> world.ledger.write(partition, false, "key"));
            SimulatedBackups.Taken base = world.backups.take(false);

            world.backups.recover(
                    new Salvage.Remains(
                            List.of(remains), Optional.of(base.backup()), Optional.empty(), Optional.empty()),
                    true,
                    restored -> world.ledger.check(restored, base.cut(), "the recovery"));

            assertThat(world.backups.results)
                    .anyMatch(line -> line.startsWith("Stream compacted has records from the backup"));
        }
    }

    @Test
    void theTierBringsBackRecordsThatWereEvictedBeforeCompactionBegan() throws IOException {
        try (RemovalWorld world = new RemovalWorld(1, RemovalRules.STANDARD, directory.resolve("world"))) {
            Ledger.Partition partition = world.ledger.partitions.get(0);
            world.ledger.write(partition, false, "first", "second");
            world.cluster.env.runUntil(
                    "the records are evicted",
                    () -> world.ledger.view(partition).offsets().local() == 2);
            TopicCommand.Builder compact = TopicCommand.newBuilder();
            compact.getConfigureBuilder().setName(partition.topic()).putSet("cleanup.policy", "compact");
            world.cluster.commit(TopicCommands.entry(compact));
            world.cluster.env.runFor(Duration.ofSeconds(7));

            world.backups.recover(
                    new Salvage.Remains(
                            List.of(),
                            Optional.empty(),
                            Optional.of(Place.parse(world.cluster.tier.toString())),
                            Optional.of("first")),
                    false,
                    restored -> assertThat(restored.read(partition.topic(), 0)).containsOnlyKeys(0L, 1L));

            assertThat(world.backups.results).anyMatch(line -> line.contains("is compacted, but has records"));
        }
    }

    /** Only the base knows of the object, because its entry in the catalog is lost too. */
    @Test
    void aMissingObjectIsALossUntilAllItsRecordsAreSkipped() throws IOException {
        try (RemovalWorld world = new RemovalWorld(1, RemovalRules.STANDARD, directory.resolve("world"))) {
            ObjectRow object = evictTwoRecords(world);
            skip(world, object, 1);
            Backup partly = world.backups.take(false).backup();
            world.cluster.env.runFor(Duration.ofSeconds(1));
            skip(world, object, 2);
            Backup wholly = world.backups.take(false).backup();
            world.cluster.bucket.delete(ObjectNames.key(object));
            FileTree.delete(world.cluster.tier.resolve("first/catalog/objects"));
            String loss = ObjectNames.key(object) + ", which is missing";

            recoverFromTier(world, wholly);
            assertThat(world.backups.results).noneMatch(line -> line.contains(loss));
            recoverFromTier(world, partly);
            assertThat(world.backups.results).anyMatch(line -> line.contains(loss));
        }
    }

    @Test
    void aServerReportsAnObjectThatARestoreMissedUntilAllItsRecordsAreSkipped() throws IOException {
        try (RemovalWorld world = new RemovalWorld(1, RemovalRules.STANDARD, directory.resolve("world"))) {
            ObjectRow object = evictTwoRecords(world);
            world.cluster.bucket.delete(ObjectNames.key(object));
            MissingObjects.write(directory, List.of(object));
            MissingObjects missing = new MissingObjects(directory);
            SimulatedServer server = world.cluster.server(SimulatedCluster.NODES.get(0));

            skip(world, object, 1);
            missing.check(server, world.cluster.bucket);
            assertThat(missing.problem(server.image())).isPresent();

            skip(world, object, 2);
            missing.check(server, world.cluster.bucket);
            assertThat(missing.problem(server.image())).isEmpty();
        }
    }

    private static ObjectRow evictTwoRecords(RemovalWorld world) {
        world.backups.meanwhile = () -> {};
        Ledger.Partition partition = world.ledger.partitions.get(0);
        world.ledger.write(partition, false, "first", "second");
        world.cluster.env.runUntil(
                "the records are evicted",
                () -> world.ledger.view(partition).offsets().local() == 2);
        ShardInfo shard = world.ledger.shard(partition);
        return world.cluster
                .group(shard.group())
                .replica()
                .tier()
                .objectAt(shard.uid(), 0)
                .orElseThrow();
    }

    private static void skip(RemovalWorld world, ObjectRow object, long toOffset) {
        GroupCommand.Builder command = GroupCommand.newBuilder().setFeatureLevel(FeatureLevels.KNOWN);
        command.getTierBuilder()
                .setNowMillis(world.cluster.now())
                .getSkipBuilder()
                .setShardUid(object.getShardUid())
                .setToOffset(object.getToOffset())
                .setId(object.getId())
                .addRangesBuilder()
                .setToOffset(toOffset);
        world.cluster
                .group(world.ledger.shard(world.ledger.partitions.get(0)).group())
                .commit(command.build());
    }

    private static void recoverFromTier(RemovalWorld world, Backup base) throws IOException {
        try (Salvage salvage = world.backups.salvage()) {
            var unused = salvage.run(
                    new Salvage.Remains(
                            List.of(),
                            Optional.of(base),
                            Optional.of(Place.parse(world.cluster.tier.toString())),
                            Optional.of("first")),
                    true);
        }
    }

    /** A backup may bring back what was removed from the disks after it, but the tier alone may not. */
    private void fromTier(RemovalWorld world, Random random) throws IOException {
        world.cluster.diskFill = 0;
        Optional<SimulatedBackups.Taken> base =
                random.nextBoolean() ? Optional.of(world.backups.take(false)) : Optional.empty();
        work(world, random);
        Ledger.Moment noted = world.ledger.now();
        world.cluster.env.runFor(Duration.ofSeconds(7));
        sabotage.on(world.cluster.tier);
        world.backups.recover(
                new Salvage.Remains(
                        List.of(),
                        base.map(SimulatedBackups.Taken::backup),
                        Optional.of(Place.parse(world.cluster.tier.toString())),
                        Optional.of("first")),
                false,
                restored -> world.ledger.check(
                        restored,
                        base.map(SimulatedBackups.Taken::cut).orElse(noted),
                        world.ledger.now(),
                        partition -> SimulatedCluster.GROUPS.stream()
                                .mapToLong(group -> world.cluster
                                        .group(group)
                                        .replica()
                                        .tier()
                                        .shard(world.ledger.shard(partition).uid())
                                        .getTieredBelow())
                                .max()
                                .orElseThrow(),
                        base.isPresent() ? "a backup with the tier" : "the tier"));
    }

    private void run(Round round) throws IOException {
        for (int seed = Seeds.shifted(1); seed <= Seeds.shifted(Seeds.count("salvage.seeds", 1, 1)); seed++) {
            Random random = new Random(seed);
            try (RemovalWorld world = new RemovalWorld(seed, RemovalRules.STANDARD, directory.resolve("world"))) {
                world.backups.meanwhile = () -> {};
                for (int i = 0; i < ROUNDS; i++) {
                    work(world, random);
                    if (i % 4 == 2) {
                        world.crash(SimulatedCluster.NODES.get(i / 4));
                    }
                    round.run(world, random);
                }
                events.addAll(world.cluster.events());
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("Seed " + seed + ": " + e.getMessage(), e);
            }
            FileTree.delete(directory.resolve("world"));
        }
    }

    private static void work(RemovalWorld world, Random random) {
        IntStream.range(0, 5 + random.nextInt(60)).forEach(second -> world.tick());
    }

    /** One part of the remains is copied again later, or all but one are. If the groups differ in age, any record may be missing. */
    private void fromSurvivors(RemovalWorld world, Random random) throws IOException {
        Path remains = survivor(world);
        Ledger.Moment early = world.ledger.now();
        work(world, random);
        List<Integer> later = List.of(List.of(0), List.of(1, 2), List.of(0, 1, 2), List.of(1), List.of(0, 2))
                .get(random.nextInt(5));
        copy(world, remains, later);
        Ledger.Moment newest = later.equals(List.of(0)) ? early : world.ledger.now();
        boolean even = later.contains(1) == later.contains(2);
        sabotage.on(remains);
        // The remains have no Raft log, which counts as a loss.
        world.backups.recover(
                new Salvage.Remains(List.of(remains), Optional.empty(), Optional.empty(), Optional.empty()),
                true,
                restored -> world.ledger.check(
                        restored,
                        even ? newest : early,
                        newest,
                        partition -> even ? Long.MAX_VALUE : 0,
                        "a recovery with later " + later));
    }

    private Path survivor(RemovalWorld world) throws IOException {
        Path remains = directory.resolve("survivor");
        NodeId node = SimulatedCluster.NODES.get(0);
        try (DataDirectory data = DataDirectory.open(remains, node)) {
            data.joined("first", node);
        }
        copy(world, remains, List.of(0, 1, 2));
        return remains;
    }

    private static void copy(RemovalWorld world, Path remains, List<Integer> groups) throws IOException {
        for (int group : groups) {
            Path target = remains.resolve(group == 0 ? "metadata" : "groups/group-" + group + "/db");
            FileTree.delete(target);
            var unused = group == 0
                    ? world.backups.copyMetadata(target)
                    : world.backups.copyGroup(
                            world.cluster.image(),
                            new GroupId(group),
                            Optional.empty(),
                            (node, checkpoint) -> new CheckpointCopy(
                                            checkpoint, target, CheckpointCopy.Earlier.NONE, bytes -> {})
                                    .run(checkpoint.files()));
        }
    }
}
