package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.TierInfo;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.tier.command.TierCommands;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AdoptTierRequest;
import io.millrace.proto.api.v1.FinalizeUpgradeRequest;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader gives each entry the cluster's feature level. A server stops at an entry whose level it does not know. */
class EntryLevelsTest {

    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    private Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void create() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void entriesHaveTheFloorUntilTheUpgradeIsFinalized() {
        cluster.madeAtLevel(FeatureLevels.FLOOR).ready();
        use("before");
        assertLevels(FeatureLevels.FLOOR);
        cluster.logs.entries.clear();
        cluster.nodes.commands.clear();

        cluster.heartbeats();
        var unused = cluster.operations(1).finalizeUpgrade(FinalizeUpgradeRequest.getDefaultInstance());
        use("after");

        assertThat(cluster.logs.entries).anyMatch(MetadataEntry::hasRaiseLevel);
        assertLevels(FeatureLevels.KNOWN);
    }

    @Test
    void aNewClusterHasTheHighestLevelFromItsFirstEntry() {
        cluster.ready();
        use("s");

        assertThat(cluster.logs.entries.get(0).hasCreateCluster()).isTrue();
        assertLevels(FeatureLevels.KNOWN);
    }

    @Test
    void noRequestEntersTheLogBeforeTheClusterExists() {
        Channel leader = cluster.channel(cluster.endpoint("c1"));
        List<Future<?>> responses = new ArrayList<>();

        cluster.logs.stalledDuring(() -> {
            cluster.logs.lead(ControllerCluster.controller(1));
            responses.add(AccessServiceGrpc.newFutureStub(leader)
                    .putIdentity(PutIdentityRequest.newBuilder()
                            .setIdentity(Identity.newBuilder().setName("user/ann"))
                            .build()));
            responses.add(ControllerServiceGrpc.newFutureStub(leader)
                    .announceBackup(BackupAnnouncement.newBuilder().setId(1).build()));
        });

        assertThat(catchThrowable(responses.get(0)::get)).hasMessageContaining("has not loaded");
        assertThat(responses.get(1)).isDone();
        assertThat(cluster.logs.entries).noneMatch(entry -> entry.hasPutIdentity() || entry.hasAnnounceBackup());
    }

    @Test
    void anAdoptionThatIsRejectedDoesNotTakeTheTierOver() {
        cluster.madeAtLevel(FeatureLevels.FLOOR).ready();
        setTier(info().clusterId());

        assertThat(failure(() -> adopt(false)))
                .returns(ErrorCode.INVALID_ARGUMENT, MillraceException::code)
                .hasMessageContaining("was not restored");
        assertThat(cluster.logs.entries).noneMatch(MetadataEntry::hasAdoptTier);

        adopt(true);
        assertThat(info().restore().adoptedMillis()).isPositive();
    }

    @Test
    void aRepeatedAdoptionDoesNotTakeTheTierOverAgain() throws IOException {
        startRestored();
        setTier("lost");
        assertThat(info().awaitsTierAdoption()).isTrue();
        adopt(true);
        ClusterInfo adopted = info();
        assertThat(adopted.awaitsTierAdoption()).isFalse();

        adopt(false);

        assertThat(info()).isEqualTo(adopted);
        assertThat(cluster.logs.entries)
                .extracting(MetadataEntry::getFeatureLevel)
                .containsOnly(FeatureLevels.FLOOR);
    }

    private void startRestored() throws IOException {
        ClusterInfo restored = new ClusterInfo("lost", "00".repeat(32), 1, FeatureLevels.FLOOR)
                .restoredAs("restoring-1", new RestoreInfo("restoring-1", 1, 0));
        MetadataImage image = MetadataDelta.next(MetadataImage.EMPTY, 1, List.of(MetadataRecords.cluster(restored)));
        byte[] file = new MetadataSnapshot(image, CoordinationState.EMPTY, new LogPosition(0, 0)).encode();
        cluster.close();
        for (String controller : List.of("c1", "c2", "c3")) {
            Files.write(
                    Files.createDirectories(directory.resolve("restored").resolve(controller))
                            .resolve(MetadataStateMachine.FILE),
                    file);
        }
        cluster = new ControllerCluster(directory.resolve("restored"), Limits.UNLIMITED).ready();
    }

    private void use(String stream) {
        Applications apps = new Applications(cluster);
        apps.createStream(stream, 2);
        apps.commit("readers", stream, 1, 0);
    }

    private void assertLevels(int level) {
        assertThat(cluster.logs.entries)
                .anyMatch(MetadataEntry::hasCoordination)
                .extracting(MetadataEntry::getFeatureLevel)
                .containsOnly(level);
        assertThat(cluster.nodes.commands)
                .extracting(GroupCommand::getFeatureLevel)
                .containsOnly(level);
    }

    private void setTier(String firstOwner) {
        assertThat(cluster.controllers
                        .get(0)
                        .backend()
                        .propose(TierCommands.set(new TierInfo(true, "/tier", firstOwner + "/marker/1", DAY, DAY))))
                .isCompleted();
    }

    private void adopt(boolean force) {
        var unused = cluster.operations(1)
                .adoptTier(AdoptTierRequest.newBuilder().setForce(force).build());
    }

    private ClusterInfo info() {
        return cluster.controllers.get(0).image().cluster();
    }

    private static MillraceException failure(Runnable call) {
        return GrpcErrors.fromStatus(catchThrowable(call::run));
    }
}
