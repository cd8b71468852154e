package io.millrace.node.job.clean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.record.KplAggregates;
import io.millrace.node.fake.Samples;
import io.millrace.node.shard.CleanState;
import io.millrace.proto.internal.v1.DropRecordsRequest;
import io.millrace.proto.internal.v1.SweptShard;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SweepTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private SweptWorld world;
    private int parent;
    private int right;

    @BeforeEach
    void open(@TempDir Path directory) {
        world = new SweptWorld(directory);
        parent = world.shard(0);
    }

    @AfterEach
    void close() {
        world.close();
    }

    private void split(String... recordsOfTheParent) {
        if (recordsOfTheParent.length > 0) {
            world.append(parent, recordsOfTheParent);
        }
        world.shard(0, parent);
        right = world.shard(1, parent);
    }

    @Test
    void anAncestorLosesWhatADescendantHasSupersededEvenItsLastRecord() {
        split("kept=1", "revived", "deleted=1", "moved=1");
        world.append(right, "deleted", "revived=2", "moved=2");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("kept=1");
        assertThat(world.texts(right)).containsExactly("revived=2", "moved=2");
    }

    @Test
    void aShardSupersedesOnlyItsOwnAncestors() {
        int other = world.shard(1);
        world.append(other, "a=other", "both=other");
        world.append(parent, "a=1", "both=1", "b=1");
        world.shard(0, parent);
        world.shard(1, other);
        int child = world.shard(2, parent);
        int otherChild = world.shard(3, other);
        world.append(child, "a=2", "both=2");
        world.append(otherChild, "b=other", "both=3");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("b=1");
        assertThat(world.texts(other)).containsExactly("a=other");
    }

    @Test
    void onlyCommittedRecordsSupersede() {
        split("aborted=1", "open=1");
        world.appendIn(1, right, "aborted=2");
        world.abort(1);
        world.appendIn(2, right, "open=2");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("aborted=1", "open=1");
        world.commit(2);
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("aborted=1");
    }

    @Test
    void aTombstoneWaitsForATransactionThatIsOpenInAnAncestor() {
        world.appendIn(1, parent, "a=1");
        split();
        world.append(right, "a", "b=1");
        world.clean(MINUTE);
        assertThat(world.texts(right)).containsExactly("a", "b=1");
        assertThat(world.cleaner.stalls().values()).singleElement().asString().contains("a transaction is open");
        world.commit(1);
        world.clean(MINUTE);
        assertThat(world.texts(parent)).isEmpty();
        assertThat(world.texts(right)).containsExactly("b=1");
    }

    @Test
    void aRecordSupersedesNothingDuringItsMinimumLag() {
        world.configure(Map.of("min.compaction.lag.ms", "300000"), SweptWorld.CHECKED);
        split("a=1", "b=1");
        world.append(right, "a=2");
        world.clean(MINUTE);
        world.append(right, "b=2");
        assertThat(world.texts(parent)).containsExactly("a=1", "b=1");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("b=1");
    }

    @Test
    void partitionsAreIndependentUnlessTheirKeysAreKnownToFollowAHash() {
        split("count=1");
        world.append(right, "count=2");
        PlacementInfo ofRelease = SweptWorld.CHECKED.withInherited(true);
        for (PlacementInfo placement :
                List.of(SweptWorld.CHECKED.withCandidates(Set.of()), PlacementInfo.unused(KeyHash.JAVA), ofRelease)) {
            world.configure(Map.of(), placement);
            world.clean(MINUTE);
            assertThat(world.texts(parent)).as(placement.toString()).containsExactly("count=1");
        }
        world.configure(Map.of("key.placement", "unchecked"), ofRelease.grownFrom(1));
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("count=1");
        world.configure(Map.of(), ofRelease.grownFrom(1));
        world.clean(MINUTE);
        assertThat(world.texts(parent)).isEmpty();
    }

    @Test
    void aFewKeysThatFitAHashRemoveNothingAndKeepTheirTombstones() {
        world.configure(Map.of(), SweptWorld.ONLY_KAFKA.grownFrom(1));
        split("count=1", "deleted=1", "late=1");
        world.append(right, "deleted");
        IntStream.range(0, 30).forEach(i -> world.append(right, "count=2"));
        world.append(right, IntStream.range(0, 17).mapToObj(i -> i + "=").toArray(String[]::new));
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("count=1", "deleted=1", "late=1");
        assertThat(world.texts(right)).hasSize(19).contains("deleted");

        world.append(right, "twentieth=1");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("late=1");
        assertThat(world.texts(right)).doesNotContain("deleted");

        world.restart();
        world.append(right, "late=2");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).isEmpty();
    }

    @Test
    void oneKeySufficesIfTheUserHasNamedTheHash() {
        world.configure(Map.of("key.placement", "java"), SweptWorld.ONLY_KAFKA.grownFrom(1));
        split("a=1");
        world.append(right, "a=2");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).isEmpty();
    }

    @Test
    void tooFewKeysEndAnEarlierFailure() {
        split("a=1");
        world.append(right, "a=2");
        world.unreachable.add(0);
        world.clean(Duration.ofHours(1));
        assertThat(world.cleaner.stalls()).isNotEmpty();
        world.configure(Map.of(), SweptWorld.ONLY_KAFKA.grownFrom(1));
        world.clean(MINUTE);
        assertThat(world.cleaner.stalls()).isEmpty();
    }

    @Test
    void nothingIsSweptBeforeTheUpgradeIsFinalized() {
        world.view.learn(
                MetadataRecords.cluster(new ClusterInfo("cluster", Samples.TOKEN_KEY, 1000, FeatureLevels.FLOOR)));
        split("a=1");
        world.append(right, "a=2");
        world.clean(MINUTE);
        assertThat(world.calls).isZero();
        assertThat(CleanState.NONE).hasToString("CleanState[cleanedBelow=0, cleanBytes=0, marks=[]]");
    }

    @Test
    void anUnreachableLeaderIsReportedKeepsTombstonesAndStopsNothingElse() {
        world.configure(Map.of("delete.retention.ms", "3600000"), SweptWorld.CHECKED);
        int other = world.shard(1);
        world.append(other, "x=1");
        world.append(parent, "a=1");
        int middle = world.shard(0, parent);
        world.shard(0, middle);
        world.shard(1, other);
        int child = world.shard(2, middle);
        world.append(world.shard(3, other), "x=2");
        world.append(child, "a", "b=1", "b=2");
        world.unreachable.add(0);
        world.clean(Duration.ofHours(1));
        assertThat(world.failedCalls)
                .as("one for each sweep, although two shards are silent")
                .isEqualTo(3);
        assertThat(world.texts(other)).isEmpty();
        assertThat(world.texts(child)).containsExactly("a", "b=2");
        assertThat(world.cleaner.stalls().values())
                .singleElement()
                .asString()
                .contains("Partition 2", "shardId-000000000000", "No response.");
        assertThat(world.registry.getSampleValue(
                        "millrace_cleaner_stalled_partitions", new String[] {"stream"}, new String[] {Samples.STREAM}))
                .isEqualTo(1);

        world.unreachable.clear();
        world.clean(MINUTE);
        assertThat(world.texts(parent)).isEmpty();
        assertThat(world.cleaner.stalls()).isEmpty();
        assertThat(world.texts(child)).as("for readers that have just read a=1").containsExactly("a", "b=2");
        world.clean(Duration.ofHours(1));
        assertThat(world.texts(child)).containsExactly("b=2");
    }

    @Test
    void anAggregateInAnAncestorStaysAndKeepsTombstones() {
        byte[] message = {0x0a, 1, 'b'};
        byte[] aggregate = ByteBuffer.allocate(23)
                .putInt(KplAggregates.MAGIC)
                .put(message)
                .put(MessageDigests.md5().digest(message))
                .array();
        String text = "a=" + new String(aggregate, StandardCharsets.ISO_8859_1);
        split(text);
        world.append(right, "b", "a=2");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly(text);
        assertThat(world.texts(right)).containsExactly("b", "a=2");
    }

    @Test
    void aBackupOrAnAuditPostponesTheRemoval() {
        split("a=1");
        world.append(right, "a=2");
        announceBackup(BackupPhase.BACKUP_PHASE_BEGINNING);
        world.clean(MINUTE);
        assertThat(world.calls).isZero();
        assertThatThrownBy(() -> world.api.drop(DropRecordsRequest.newBuilder()
                        .setShard(SweptShard.newBuilder().setStreamUid(Samples.STREAM_UID))
                        .addOffsets(0)
                        .build()))
                .hasMessageContaining("a backup is running");
        announceBackup(BackupPhase.BACKUP_PHASE_ENDED);
        world.audited = true;
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("a=1");
        world.audited = false;
        world.clean(MINUTE);
        assertThat(world.texts(parent)).isEmpty();
    }

    private void announceBackup(BackupPhase phase) {
        ClusterInfo cluster = world.view.image().cluster();
        BackupAnnouncement announcement =
                BackupAnnouncement.newBuilder().setId(7).setPhase(phase).build();
        world.view.learn(MetadataRecords.cluster(cluster.withBackups(
                cluster.backups().after(announcement, world.env.time().wallMillis()))));
    }

    @Test
    void nothingIsSweptUnlessAControllerConfirmsTheSettings() {
        split("a=1");
        world.append(right, "a=2");
        world.news.loseControllers();
        world.clean(MINUTE);
        assertThat(world.texts(parent)).containsExactly("a=1");
    }

    @Test
    void aBarrierCostsEachAncestorOneVisitAndNothingOnceTheyAreEmpty() {
        int count = 40;
        int[] old = IntStream.range(0, count)
                .map(partition -> partition == 0 ? parent : world.shard(partition))
                .toArray();
        IntStream.range(0, count).forEach(i -> world.append(old[i], "k" + i + "=1"));
        int[] open = world.barrier(old);
        IntStream.range(0, count).forEach(i -> world.append(open[(i + 7) % count], "k" + i + "=2"));
        world.clean(MINUTE);
        assertThat(IntStream.of(old).mapToObj(world::texts)).allMatch(List::isEmpty);
        assertThat(world.calls).isLessThan(3 * count);

        world.calls = 0;
        world.restart();
        IntStream.range(0, count).forEach(i -> world.append(open[i], "gone", "new=1"));
        world.clean(MINUTE);
        assertThat(world.calls).isZero();
        assertThat(world.texts(open[1])).doesNotContain("gone");
    }

    @Test
    void aStreamRestsBetweenSweeps() {
        world.configure(Map.of("segment.ms", "600000"), SweptWorld.CHECKED);
        split("kept=1");
        for (int minute = 0; minute < 30; minute += 3) {
            world.append(right, "a=" + minute);
            world.clean(MINUTE);
        }
        assertThat(world.calls).isEqualTo(2);
    }

    @Test
    void aLargeAncestorIsSweptInPages() {
        world.mapBytes = 16 << 20;
        String[] keys = IntStream.range(0, 110_000).mapToObj(i -> i + "=").toArray(String[]::new);
        split(keys);
        world.append(right, "0=2", "99999=2", "100000=2", "109999=2");
        world.clean(MINUTE);
        assertThat(world.texts(parent)).hasSize(keys.length - 4);
    }

    /** Keys move at random, sweeps are cut short, the map has room for seven keys, and leaders come and go. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void theTableIsRightAfterEveryStepAndEndsWithOneRecordForEachKey(long seed) {
        Random random = new Random(seed);
        world.mapBytes = 9 * 24;
        List<Integer> open = new ArrayList<>(List.of(parent));
        List<Integer> idle = new ArrayList<>(List.of(1, 2, 3, 4));
        int[] homes = new int[20];
        Map<String, String> table = new HashMap<>();
        for (int turn = 0; turn < 400; turn++) {
            int action = random.nextInt(100);
            if (action < 6) {
                reshape(random, open, idle, homes);
            } else if (action < 45) {
                int key = random.nextInt(homes.length);
                String value = random.nextInt(3) == 0 ? null : "v" + turn;
                world.append(homes[key], "k" + key + (value == null ? "" : "=" + value));
                table.compute("k" + key, (any, before) -> value);
            } else if (action < 47) {
                world.restart();
            } else if (action < 52) {
                world.unreachable.clear();
                world.unreachable.add(random.nextInt(5));
            } else {
                world.env.advance(MINUTE);
                for (int steps = random.nextInt(40); steps > 0; steps--) {
                    world.cleaner.step();
                }
                assertThat(tableByLineage()).isEqualTo(table);
            }
        }
        assertThat(world.failedCalls).isPositive();
        world.unreachable.clear();
        IntStream.range(0, 4).forEach(round -> world.clean(Duration.ofMinutes(10)));
        assertThat(tableByLineage()).isEqualTo(table);
        List<String> all = IntStream.range(0, world.shards.size())
                .mapToObj(world::texts)
                .flatMap(List::stream)
                .toList();
        assertThat(all.stream().map(text -> text.split("=", 2)[0])).doesNotHaveDuplicates();
        assertThat(all.size() - table.size())
                .as("tombstones, which may end each partition")
                .isLessThanOrEqualTo(5);
    }

    private void reshape(Random random, List<Integer> open, List<Integer> idle, int[] homes) {
        List<Integer> parents = new ArrayList<>(List.of(open.remove(random.nextInt(open.size()))));
        int partition = world.partitionOf(parents.get(0));
        List<Integer> children;
        if (!idle.isEmpty() && (open.isEmpty() || random.nextBoolean())) {
            children = List.of(world.shard(partition, parents.get(0)), world.shard(idle.remove(0), parents.get(0)));
        } else if (random.nextBoolean()) {
            parents.add(open.remove(random.nextInt(open.size())));
            idle.add(0, world.partitionOf(parents.get(1)));
            children = List.of(world.shard(partition, parents.get(0), parents.get(1)));
        } else {
            parents.addAll(open);
            open.clear();
            children = IntStream.of(world.barrier(
                            parents.stream().mapToInt(Integer::intValue).toArray()))
                    .boxed()
                    .toList();
        }
        open.addAll(children);
        for (int key = 0; key < homes.length; key++) {
            if (parents.contains(homes[key])) {
                homes[key] = children.get(random.nextInt(children.size()));
            }
        }
    }

    private Map<String, String> tableByLineage() {
        Map<String, String> table = new HashMap<>();
        for (int shard = 0; shard < world.shards.size(); shard++) {
            for (String text : world.texts(shard)) {
                String[] parts = text.split("=", 2);
                table.compute(parts[0], (any, before) -> parts.length == 1 ? null : parts[1]);
            }
        }
        return table;
    }
}
