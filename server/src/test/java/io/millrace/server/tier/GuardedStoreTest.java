package io.millrace.server.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.env.RandomSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.TierInfo;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TierStanding;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.ObjectStore;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GuardedStoreTest {
    private static final ClusterInfo NEW = new ClusterInfo("old", "", 1, FeatureLevels.KNOWN);

    @TempDir
    Path shared;

    @TempDir
    Path unmounted;

    @TempDir
    Path disk;

    @TempDir
    Path otherDisk;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final RandomSource random = env.random("test");

    @Test
    void aPlaceWithoutTheMarkerIsUnavailableAndNotEmpty() {
        ClusterInfo cluster = agreed();
        assertThat(new PlaceProbe(store(shared), random).probe(NEW, 0).marker())
                .isEqualTo(cluster.tier().marker());
        assertThat(guarded(shared, cluster).read("old/1")).isEmpty();

        ObjectStore wrong = guarded(unmounted, cluster);
        assertThatThrownBy(() -> wrong.read("old/1")).hasMessageContaining("mount its directory");
        assertThatThrownBy(() -> write(wrong, "old/1")).hasMessageContaining("mount its directory");
        assertThat(new PlaceProbe(store(unmounted), random).probe(cluster, 0).problem())
                .contains("mount its directory");
        assertThat(unmounted).isEmptyDirectory();
    }

    @Test
    void oneNodeKeepsTheSignAndAnotherTakesOverInTime() {
        ClusterInfo cluster = agreed();
        ObjectStore store = store(shared);
        List<PlaceProbe> nodes = new ArrayList<>(
                Stream.generate(() -> new PlaceProbe(store, random)).limit(6).toList());
        List<PlaceProbe> writers = new ArrayList<>();
        for (long second = 0; second < 3600; second++) {
            // Each node probes every ten seconds. The writer stops every ten minutes.
            if (second > 0 && second % 600 == 0) {
                nodes.remove(writers.get(writers.size() - 1));
            }
            long before = TierOwners.lastSeen(store, cluster.tier().marker()).get("old");
            assertThat(second * 1000 - before).isLessThan(135_000);
            if (second % 10 < nodes.size()) {
                PlaceProbe node = nodes.get((int) (second % 10));
                assertThat(node.probe(cluster, second * 1000).problem()).isEmpty();
                if (TierOwners.lastSeen(store, cluster.tier().marker()).get("old") != before) {
                    writers.add(node);
                }
            }
        }

        assertThat(writers).hasSizeBetween(45, 66);
    }

    @Test
    void aRestoredClusterDeletesOldObjectsOnlyAfterTheirAdoption() {
        RestoreInfo restore = new RestoreInfo("restoring-1", 1, 2);
        ClusterInfo restored = agreed().restoredAs("new", restore);
        write(store(shared), "old/1");

        ObjectStore rehearsal = guarded(shared, restored);
        assertThatThrownBy(() -> rehearsal.delete("old/1")).hasMessageContaining("another cluster");
        assertThatThrownBy(() -> write(rehearsal, "old/1")).hasMessageContaining("another cluster");
        PlaceProbe probe = new PlaceProbe(store(shared), random);
        assertThat(probe.probe(restored, 299_000).otherClusters()).contains(List.of("old"));
        assertThat(probe.probe(restored, 301_000).otherClusters()).contains(List.of());

        guarded(shared, restored.restoredAs("new", restore.withTierAdopted())).delete("old/1");
        assertThat(rehearsal.exists("old/1")).isFalse();
    }

    @Test
    void aClusterThatComesBackAfterAnAdoptionChangesNothingUntilItAdoptsTheTierAgain() {
        ClusterInfo lost = agreed();
        ObjectStore old = guarded(shared, lost);
        write(old, "old/1");
        ClusterInfo restored = lost.restoredAs("new", new RestoreInfo("restoring-1", 1, 2).withTierAdoptedAt(10));
        TierOwnership adopter = ownership(shared, restored, otherDisk);
        assertThat(adopter.refresh()).isEqualTo(TierStanding.SOLE);

        assertThatThrownBy(() -> old.delete("old/1")).hasMessageContaining("Cluster new has adopted");
        assertThatThrownBy(() -> write(old, "old/2")).hasMessageContaining("Cluster new has adopted");
        assertThat(old.exists("old/1")).isTrue();

        guarded(shared, lost.restoredAs("old", RestoreInfo.NONE.withTierAdoptedAt(20)))
                .delete("old/1");
        assertThat(old.exists("old/1")).isFalse();
        assertThat(adopter.refresh()).isEqualTo(new TierStanding(TierStanding.State.SUPERSEDED, "old"));
    }

    @Test
    void aCloneAndItsOriginalBothStopDeleting() throws IOException {
        ClusterInfo cluster = agreed();
        TierOwnership original = ownership(shared, cluster, disk);
        assertThat(original.refresh()).isEqualTo(TierStanding.SOLE);
        write(store(shared), "old/1");
        Files.copy(disk.resolve("tier-tokens"), otherDisk.resolve("tier-tokens"));
        ObjectStore clone = new GuardedStore(store(shared), () -> cluster, ownership(shared, cluster, otherDisk));

        assertThatThrownBy(() -> clone.delete("old/1")).hasMessageContaining("has just started");
        assertThat(original.refresh().state()).isEqualTo(TierStanding.State.DISPUTED);
        env.runFor(TierOwnership.TIME_TO_OBJECT);
        assertThatThrownBy(() -> clone.delete("old/1")).hasMessageContaining("a copy or an old snapshot");
        assertThatThrownBy(() -> write(clone, "old/1")).hasMessageContaining("a copy or an old snapshot");
    }

    @Test
    void anOldSnapshotIsRecognizedWhileItsOriginalIsStopped() throws IOException {
        ClusterInfo cluster = agreed();
        TierOwnership original = ownership(shared, cluster, disk);
        original.refresh();
        Files.copy(disk.resolve("tier-tokens"), otherDisk.resolve("tier-tokens"));
        env.runFor(Duration.ofMinutes(1));
        original.refresh();

        assertThat(ownership(shared, cluster, otherDisk).refresh().state()).isEqualTo(TierStanding.State.DISPUTED);
    }

    @Test
    void aRestartAndANewDiskOnlyDelayDeletions() {
        ClusterInfo cluster = agreed();
        ownership(shared, cluster, disk).refresh();
        for (Path directory : List.of(disk, otherDisk)) {
            TierOwnership started = ownership(shared, cluster, directory);
            assertThat(started.refresh()).isEqualTo(TierStanding.UNCONFIRMED);
            env.runFor(TierOwnership.TIME_TO_OBJECT);
            assertThat(started.refresh()).isEqualTo(TierStanding.SOLE);
        }
    }

    private ObjectStore guarded(Path place, ClusterInfo cluster) {
        return new GuardedStore(store(place), () -> cluster, ownership(place, cluster, disk));
    }

    private TierOwnership ownership(Path place, ClusterInfo cluster, Path data) {
        return new TierOwnership(store(place), () -> cluster, new NodeId("n1"), data, env.time(), random);
    }

    private ClusterInfo agreed() {
        String marker = new PlaceProbe(store(shared), random).probe(NEW, 0).marker();
        return NEW.withTier(new TierInfo(true, "place", marker, Duration.ofDays(1), Duration.ZERO));
    }

    private ObjectStore store(Path directory) {
        return new DirectoryObjectStore(directory, "", random::nextLong, problem -> "");
    }

    private static void write(ObjectStore store, String key) {
        store.write(key, Content.of(new byte[1]), ObjectStore.Traits.NONE);
    }
}
