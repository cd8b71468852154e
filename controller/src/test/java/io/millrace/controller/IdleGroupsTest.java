package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.job.Coordination;
import io.millrace.controller.coordination.job.GroupMeasurements;
import io.millrace.controller.coordination.job.GroupMetrics;
import io.millrace.controller.coordination.job.IdleGroupWatch;
import io.millrace.controller.group.command.IdleGroup;
import io.millrace.controller.group.session.GroupReports;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.controller.memory.RetainedHeap;
import io.millrace.proto.api.v1.DeleteIdleGroupRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.IdleGroupSummary;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.ListIdleGroupsRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.DeleteIdleGroupsCommand;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.proto.storage.v1.ReleaseLeasesCommand;
import io.millrace.proto.storage.v1.ResetGroupCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups that nobody uses cost little, are reported, and are deleted only on request. */
class IdleGroupsTest {

    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    private Path directory;

    private ControllerCluster cluster;
    private Applications apps;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @BeforeEach
    void create() throws IOException {
        cluster = new ControllerCluster(directory, Limits.AWS_2026);
        apps = new Applications(cluster);
    }

    private void start() {
        cluster.ready();
        apps.createStream("s", 2);
    }

    private List<String> idle(Duration time) {
        return apps
                .groups()
                .listIdleGroups(ListIdleGroupsRequest.newBuilder()
                        .setIdleMillis(time.toMillis())
                        .build())
                .getGroupsList()
                .stream()
                .map(IdleGroupSummary::getGroupName)
                .toList();
    }

    private void delete(String group, Duration time, boolean dryRun) {
        var unused = apps.groups()
                .deleteIdleGroup(DeleteIdleGroupRequest.newBuilder()
                        .setGroupName(group)
                        .setIdleMillis(time.toMillis())
                        .setDryRun(dryRun)
                        .build());
    }

    private void letWorkersExpire() {
        for (int i = 0; i < 15; i++) {
            cluster.pass(Duration.ZERO);
        }
    }

    private @Nullable Double gauge(String name, String group) {
        return cluster.registries
                .get(0)
                .getSampleValue("millrace_consumer_group_" + name, new String[] {"group"}, new String[] {group});
    }

    @Test
    void groupsOfEveryKindAreDeletedOnlyAfterTheirIdleTime() {
        start();
        apps.commit("kafka", "s", 2, 5);
        apps.commit("used", "s", 2, 5);
        assertThat(apps.kafka()
                        .shareHeartbeat(Applications.joining("share", "m", "s"))
                        .hasError())
                .isFalse();
        apps.startWorker("sdk", "s");
        letWorkersExpire();
        cluster.pass(DAY.multipliedBy(3));
        apps.commit("used", "s", 1, 6);

        assertThat(idle(DAY.multipliedBy(4))).isEmpty();
        assertThat(idle(DAY)).containsExactly("kafka", "sdk", "share");
        assertThatThrownBy(() -> delete("used", DAY, true)).hasMessageContaining("has not been idle");
        assertThatThrownBy(() -> delete("none", DAY, false)).hasMessageContaining("not found");
        assertThatThrownBy(() -> delete("used", Duration.ZERO, false)).hasMessageContaining("at least 1");
        idle(DAY).forEach(group -> delete(group, DAY, true));
        assertThat(idle(DAY)).hasSize(3).allSatisfy(group -> delete(group, DAY, false));

        assertThat(apps.state().groups()).isEmpty();
        assertThat(apps.state().kafkaGroups().byName()).containsOnlyKeys("used");
    }

    @Test
    void aGroupThatRanWithoutCheckpointsIsIdleOnlySinceItStopped() {
        start();
        apps.startWorker("quiet", "s");
        cluster.pass(DAY.multipliedBy(100));
        assertThat(apps.state().group("quiet").orElseThrow().isHeld()).isTrue();
        letWorkersExpire();

        assertThat(idle(Duration.ofSeconds(1))).containsExactly("quiet");
        assertThat(idle(DAY)).isEmpty();
    }

    @Test
    void aHeldLeaseAReleaseAndAResetCountAsUse() {
        start();
        apps.startWorker("sdk", "s");
        CoordinationState running = apps.state();
        MetadataImage image = cluster.controllers.get(0).image();
        assertThat(IdleGroup.find("sdk", running, image)).isEmpty();
        ReleaseLeasesCommand.Builder release =
                ReleaseLeasesCommand.newBuilder().setGroup("sdk").setWorker("worker");
        running.group("sdk")
                .orElseThrow()
                .leases()
                .forEach((uid, lease) ->
                        release.addLeasesBuilder().setShardUid(uid).setEpoch(lease.epoch()));
        ResetGroupCommand.Builder reset = ResetGroupCommand.newBuilder().setGroup("sdk");
        reset.addStreamsBuilder().setStream("s").setTrimHorizon(true);

        CoordinationState state = running;
        long now = cluster.env.time().wallMillis();
        for (CoordinationEntry.Builder command : List.of(
                CoordinationEntry.newBuilder().setReleaseLeases(release),
                CoordinationEntry.newBuilder().setResetGroup(reset))) {
            now += DAY.toMillis();
            Stamp stamp = new Stamp(now, Quotas.of(Limits.AWS_2026), Optional.empty());
            state = state.apply(
                    ((CoordinationOutcome.Accepted) CoordinationHandlers.decide(state, image, stamp, command.build()))
                            .records());
            assertThat(IdleGroup.find("sdk", state, image).orElseThrow().lastUsedMillis())
                    .isEqualTo(now);
        }
    }

    @Test
    void aLateDeletionSkipsGroupsThatAreUsedAgainOrBelongToOthers() {
        start();
        List.of("again", "delivery.lake", "plain").forEach(group -> apps.commit(group, "s", 1, 0));
        apps.createStream("copy", 1);
        apps.commit("mirrored", "copy", 1, 0);
        cluster.pass(DAY.multipliedBy(2));
        apps.commit("again", "s", 1, 1);
        MetadataImage stored = cluster.controllers.get(0).image();
        MetadataImage image = MetadataDelta.next(
                stored,
                stored.version() + 1,
                List.of(
                        MetadataRecords.definition(DefinitionState.newBuilder()
                                .setKind("delivery")
                                .setName("lake")
                                .build()),
                        MirrorStreams.record(MirrorStreamState.newBuilder()
                                .setStreamUid(
                                        stored.stream("copy").orElseThrow().uid())
                                .setOwner("source"))));

        CoordinationOutcome outcome = CoordinationHandlers.decide(
                apps.state(),
                image,
                new Stamp(cluster.env.time().wallMillis(), Quotas.of(Limits.AWS_2026), Optional.empty()),
                CoordinationEntry.newBuilder()
                        .setDeleteIdleGroups(DeleteIdleGroupsCommand.newBuilder()
                                .addAllGroups(
                                        apps.state().kafkaGroups().byName().keySet())
                                .setIdleMillis(DAY.toMillis()))
                        .build());

        assertThat(((CoordinationOutcome.Accepted) outcome).records())
                .extracting(change -> change.getKafkaGroup().getGroup())
                .containsExactly("plain");
    }

    @Test
    void theSettingDeletesIdleGroupsButNotRightAfterAnOutage() {
        start();
        apps.commit("g", "s", 2, 5);
        cluster.pass(DAY.multipliedBy(6));
        assertThat(idle(DAY)).as("without the setting").containsExactly("g");

        cluster.idleGroupRetention = Optional.of(DAY);
        cluster.logs.lead(ControllerCluster.controller(1));
        cluster.pass(Coordination.MEASURE);
        assertThat(idle(DAY)).as("after an election").containsExactly("g");

        cluster.pass(IdleGroupWatch.LEADER_GRACE);
        assertThat(apps.state().kafkaGroups().byName()).isEmpty();
    }

    @Test
    void aJumpOfTheClocksNeitherDeletesGroupsNorExpiresOffsetsForADay() {
        start();
        apps.commit("g", "s", 2, 5);
        cluster.idleGroupRetention = Optional.of(DAY.multipliedBy(30));
        cluster.pass(IdleGroupWatch.LEADER_GRACE);
        long jump = DAY.multipliedBy(400).toMillis();
        long later = cluster.env.time().wallMillis() + jump;
        cluster.clocks.forEach(clock -> clock.set(new ClusterTime(
                later, ClusterTime.Doubt.NONE, new ClusterTime.Followed(jump, later + DAY.toMillis()))));
        cluster.pass(Duration.ofHours(1));

        assertThat(apps.state().kafkaGroups().byName()).containsOnlyKeys("g");
        assertThat(idle(DAY)).isEmpty();
        assertThatThrownBy(() -> delete("g", DAY, false)).hasMessageContaining("has not been idle");

        cluster.pass(DAY);
        assertThat(apps.state().kafkaGroups().byName()).isEmpty();
    }

    @Test
    void theIdleTimeOfAMirroredGroupBeginsWithThePromotion() {
        start();
        var mirrors = MirrorStreamServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
        var unusedCopy = mirrors.followSource(FollowSourceRequest.newBuilder()
                .setStreamName("copy")
                .setOwner("mirror dr")
                .setLineage(Lineage.newBuilder().setOrigin("east"))
                .setPartitionCount(1)
                .build());
        cluster.pass(Duration.ZERO);
        apps.commit("kafka", "s", 1, 0);
        apps.commit("kafka", "copy", 1, 0);
        apps.startWorker("sdk", "copy");
        apps.commit("other-kafka", "s", 1, 0);
        apps.startWorker("other-sdk", "s");
        letWorkersExpire();
        cluster.pass(DAY.multipliedBy(3));
        assertThat(idle(DAY)).containsExactly("other-kafka", "other-sdk");

        var unused = mirrors.promoteStream(PromoteStreamRequest.newBuilder()
                .setStreamName("copy")
                .setOwner("mirror dr")
                .build());

        assertThat(idle(DAY)).containsExactly("other-kafka", "other-sdk");
        cluster.pass(DAY);
        assertThat(idle(DAY)).contains("kafka", "sdk");
    }

    @Test
    void theIdleTimeBeginsAgainAfterARestore() {
        start();
        apps.commit("kafka", "s", 1, 0);
        apps.startWorker("sdk", "s");
        letWorkersExpire();
        MetadataImage stored = cluster.controllers.get(0).image();
        long started = cluster.env.time().wallMillis() + DAY.toMillis();
        MetadataRecord.Builder restored = MetadataRecords.cluster(stored.cluster()).toBuilder();
        restored.getClusterBuilder()
                .getRestoreBuilder()
                .setProvisionalId("restoring-1")
                .setStartedMillis(started);
        MetadataImage image = MetadataDelta.next(stored, stored.version() + 1, List.of(restored.build()));

        assertThat(IdleGroup.after("", apps.state(), image).map(IdleGroup::lastUsedMillis))
                .containsExactly(started, started);
    }

    @Test
    void aGroupWithAMemberAWaitingWorkerOrAnOpenTransactionIsInUse() {
        start();
        apps.commit("kafka", "s", 1, 0);
        cluster.pass(DAY);
        assertThat(apps.commitInTransaction("kafka", "s").getResultsList()).containsExactly("NONE");
        apps.startWorker("waiting", "missing");
        assertThat(apps.kafka()
                        .consumerHeartbeat(Applications.joining("quiet", "m", "s"))
                        .hasError())
                .isFalse();
        cluster.pass(Duration.ZERO);

        assertThat(apps.state().group("waiting").orElseThrow().isHeld()).isFalse();
        assertThat(idle(Duration.ofMillis(1))).isEmpty();
        assertThat(List.of("kafka", "quiet", "waiting"))
                .allSatisfy(group -> assertThatThrownBy(() -> delete(group, Duration.ofMillis(1), false))
                        .hasMessageContaining("has not been idle"));
    }

    @Test
    void aFloodOfTemporaryGroupsDoesNotHideAnApplicationThatHasStopped() {
        start();
        apps.commit("billing", "s", 1, 0);
        cluster.pass(DAY);
        apps.commit("billing", "s", 1, 0);
        cluster.pass(Duration.ZERO);
        IntStream.range(0, GroupReports.MAX_MEASURED_EMPTY_KAFKA_GROUPS)
                .forEach(i -> apps.commit("random-" + i, "s", 1, 0));

        cluster.pass(IdleGroup.RESTART_TIME);

        assertThat(gauge("abandoned", "billing")).isZero();
        assertThat(Collections.list(cluster.registries.get(0).metricFamilySamples()))
                .filteredOn(family -> family.name.equals("millrace_consumer_group_retention_used_ratio"))
                .flatExtracting(family -> family.samples)
                .hasSize(1 + GroupMetrics.MAX_ABANDONED_SHOWN);
    }

    @Test
    void anAbandonedGroupWarnsButOneThatRanForLongPages() {
        start();
        apps.commit("test-4711", "s", 2, 0);
        apps.commit("billing", "s", 2, 0);
        cluster.pass(DAY);
        apps.commit("billing", "s", 2, 0);
        assertThat(cluster.findings(1)).doesNotContainKey("warning idle-groups");
        cluster.nodes.unreadSinceMillis = cluster.env.time().wallMillis();
        cluster.pass(Duration.ofHours(20));

        assertThat(gauge("retention_used_ratio", "billing")).isGreaterThan(0.75);
        assertThat(gauge("abandoned", "billing")).isZero();
        assertThat(gauge("abandoned", "test-4711")).isOne();
        assertThat(cluster.status(1).getImbalancesList()).anyMatch(text -> text.contains("seem abandoned: test-4711."));
    }

    @Test
    void manyIdleGroupsTakeTurnsAndKeepNoViews() {
        start();
        apps.createStream("wide", 1000);
        cluster.pass(Coordination.MEASURE);
        long before = RetainedHeap.bytes(cluster.controllers.get(0));
        IntStream.range(0, 110).forEach(i -> apps.commit("random-" + i, "wide", 1, 0));
        cluster.env.skip(IdleGroup.RESTART_TIME);
        apps.commit("used", "wide", 1, 0);

        for (int round = 0; round < 3; round++) {
            cluster.nodes.measuredShards = 0;
            cluster.pass(Coordination.MEASURE);
            assertThat(cluster.nodes.measuredShards).isEqualTo(GroupMeasurements.MAX_IDLE_SHARDS_PER_ROUND + 1000);
        }

        assertThat(apps.state().kafkaGroups().byName().keySet()).allMatch(group -> gauge("lag_records", group) != null);
        assertThat(RetainedHeap.bytes(cluster.controllers.get(0)) - before).isLessThan(111 * 3000);
        ListGroupsResponse page = apps.groups()
                .listGroups(ListGroupsRequest.newBuilder().setLimit(1000).build());
        assertThat(page.getGroupsCount()).isEqualTo(100);
        assertThat(page.getHasMoreGroups()).isTrue();

        cluster.nodes.withholdsMeasures = true;
        cluster.nodes.measuredShards = 0;
        cluster.pass(Coordination.MEASURE);
        assertThat(cluster.nodes.measuredShards).isEqualTo(GroupMeasurements.MAX_SHARDS_IN_PROGRESS);
    }

    @Test
    void theStatusWarnsWhenIdleGroupsTakeAQuarterOfALimit() {
        start();
        IntStream.range(0, 250).forEach(i -> apps.startWorker("random-" + i, "s"));
        letWorkersExpire();
        assertThat(cluster.findings(1)).doesNotContainKey("warning idle-groups");

        cluster.pass(DAY);

        assertThat(cluster.status(1).getImbalancesList())
                .anyMatch(text -> text.contains("25% of the limit consumer-groups"));
    }
}
