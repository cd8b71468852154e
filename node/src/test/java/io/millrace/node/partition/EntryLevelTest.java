package io.millrace.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.ClusterClock;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.fake.Samples;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.Nothing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The feature level of the entries that a node proposes. */
class EntryLevelTest {
    private static final DataPlaneSettings SETTINGS = PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher());

    @TempDir
    Path directory;

    /** The previous release stops at an entry above its level, and decides one of a lower level by older rules. */
    @ParameterizedTest
    @ValueSource(ints = {FeatureLevels.FLOOR, FeatureLevels.KNOWN})
    void importsAppendsAndTrimsHaveTheLevelOfTheCluster(int level) throws IOException {
        try (PartitionRig rig = new PartitionRig(directory, SETTINGS)) {
            learn(rig, new ClusterInfo("cluster", Samples.TOKEN_KEY, 1000, level));

            rig.promoteWith(PartitionRig.batch(1, 5));
            assertThat(rig.append(PartitionRig.batch(1, 6)).getBaseOffset()).isOne();
            assertThat(rig.trim(1).getOffset()).isOne();

            assertThat(entries(rig)).map(GroupCommand::getFeatureLevel).containsExactly(level, level, level);
        }
    }

    @Test
    void aCommandIsAtTheFloorBeforeTheMetadataHasLoadedUnlessItsSenderKnowsAHigherLevel() throws IOException {
        try (PartitionRig rig = new PartitionRig(directory, SETTINGS)) {
            learn(rig, ClusterInfo.NONE);

            for (int level : new int[] {0, FeatureLevels.FLOOR - 1, FeatureLevels.KNOWN}) {
                GroupCommand command = GroupCommand.newBuilder()
                        .setNothing(Nothing.getDefaultInstance())
                        .setFeatureLevel(level)
                        .build();
                rig.node
                        .cluster
                        .replica(ReplicaRig.GROUP)
                        .orElseThrow()
                        .propose(command)
                        .join();
            }

            assertThat(entries(rig))
                    .map(GroupCommand::getFeatureLevel)
                    .containsExactly(FeatureLevels.FLOOR, FeatureLevels.FLOOR, FeatureLevels.KNOWN);
        }
    }

    /** From the floor on, every import may sweep its group's producers, by its arrival time less its probation. */
    @Test
    void anImportLetsNoProducerExpireWhileTheClusterTimeIsUnknown() throws IOException {
        try (PartitionRig rig = new PartitionRig(
                directory, SETTINGS, env -> new ClusterEnvironment(env, new ClusterClock(env.time())))) {
            rig.promoteWith(PartitionRig.batch(1, 5));

            Append entry = entries(rig).get(0).getAppend();
            assertThat(entry.getProbationMillis()).isPositive().isEqualTo(entry.getArrivalMillis());
        }
    }

    private static void learn(PartitionRig rig, ClusterInfo cluster) {
        rig.node.cluster.learn(MetadataRecords.cluster(cluster));
    }

    private static List<GroupCommand> entries(PartitionRig rig) {
        return rig.log.proposed().stream()
                .map(bytes -> PartitionRig.parse(ByteBuffer.wrap(bytes)))
                .toList();
    }
}
