package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationLimits;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.session.GroupCoordinator;
import io.millrace.controller.group.session.GroupReports;
import io.millrace.controller.group.session.GroupView;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaMembershipChange;
import io.millrace.proto.storage.v1.KafkaOffsetDeletion;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.RetentionChange;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class KafkaOffsetsTest {

    private KafkaRig rig = new KafkaRig();

    @Test
    void commitsThatArriveTogetherShareAnEntryAndMayMoveBackward() {
        for (long offset = 100; offset > 0; offset--) {
            var unused = rig.coordinator.write(KafkaRig.commitOf("", -1, rig.partition("a", 0), offset));
        }
        rig.settle();

        assertThat(rig.entries).isEqualTo(2);
        assertThat(rig.group().offsets().values())
                .extracting(KafkaOffsetState::getOffset)
                .containsExactly(1L);
    }

    @Test
    void aBadOffsetDoesNotStopTheOthers() {
        KafkaGroupCommand.Builder command = KafkaRig.commitOf("", -1, rig.partition("a", 4), 1).toBuilder();
        command.getCommitBuilder()
                .addOffsets(KafkaRig.offsetOf(rig.partition("a", 1)).setMetadata("x".repeat(4097)))
                .addOffsets(KafkaRig.offsetOf(rig.partition("a", 2)).setMetadata("x".repeat(4096)));

        assertThat(rig.answer(rig.coordinator.write(command.build())))
                .containsExactly(
                        GroupError.UNKNOWN_TOPIC_OR_PARTITION, GroupError.OFFSET_METADATA_TOO_LARGE, GroupError.NONE);
        assertThat(rig.group().offsets()).containsOnlyKeys(rig.partition("a", 2));
    }

    @Test
    void offsetsExpireOnlyIfTheirCommitterAsksForIt() {
        rig.commit("", -1, 1);
        KafkaGroupCommand.Builder brief = KafkaRig.commitOf("", -1, rig.partition("b", 0), 1).toBuilder();
        brief.getCommitBuilder().getOffsetsBuilder(0).setRetentionMillis(1000);
        rig.write(brief.build());

        rig.pass(Duration.ofDays(400));

        assertThat(rig.group().offsets()).containsOnlyKeys(rig.partition("a", 0));
    }

    @Test
    void untilTheUpgradeIsFinalizedAnUnusedGroupExpiresAfterAWeekOrTheRetentionOfItsTopic() {
        rig = new KafkaRig(FeatureLevels.FLOOR);
        rig.world.accept(
                MetadataCommands.updateRetention("b", Duration.ofDays(30), RetentionChange.RETENTION_CHANGE_INCREASE));
        rig.commit("", -1, 1);
        rig.write(KafkaRig.commitOf("", -1, rig.partition("b", 0), 1));

        rig.pass(Duration.ofDays(7).minusMinutes(1));
        assertThat(rig.group().offsets()).hasSize(2);
        rig.pass(Duration.ofMinutes(1));
        assertThat(rig.group().offsets()).containsOnlyKeys(rig.partition("b", 0));
        rig.pass(Duration.ofDays(23));
        assertThat(rig.state().kafkaGroups()).isEqualTo(KafkaGroups.EMPTY);
    }

    @Test
    void partitionsWithoutAnOffsetAreUnreadFromTheirOldestRecord() {
        rig.commit("", -1, 5);

        assertThat(view().leases()).hasSize(4);
        assertThat(view().leases().subList(1, 4))
                .extracting(GroupView.LeaseView::position)
                .containsOnly(LeasePosition.TRIM_HORIZON);
    }

    @Test
    void aGroupKeepsTheTopicThatItsLastMemberLeftWithoutCommitting() {
        subscribe("a");
        leave();
        leave();
        rig.failOver();
        assertThat(view().group().streams()).containsOnlyKeys("a");

        subscribe("b");
        assertThat(view().group().streams()).containsOnlyKeys("b");
        leave();
        assertThat(view().group().streams()).containsOnlyKeys("b");

        rig.write(KafkaGroupCommand.newBuilder()
                .setGroup(KafkaRig.GROUP)
                .setDeleteOffsets(KafkaOffsetDeletion.newBuilder().addOffsets(KafkaRig.offsetOf(rig.partition("b", 0))))
                .build());
        assertThat(view().group().streams()).isEmpty();
    }

    @Test
    void oldEntriesStoreNoTopicsWithoutOffsets() {
        rig = new KafkaRig(FeatureLevels.UNCOMMITTED_TOPICS - 1);
        subscribe("a");
        leave();

        assertThat(rig.group().state().getUncommittedStreamUidsList()).isEmpty();
    }

    @Test
    void theFirstCommitInATopicSetsItsStartUntilItsOffsetsAreGone() {
        rig.world.accept(MetadataCommands.raiseLevel(FeatureLevels.TOPIC_STARTS));
        TopicStart first = new TopicStart(5, KafkaStartPosition.KAFKA_START_LATEST);
        TopicStart second = new TopicStart(9, KafkaStartPosition.KAFKA_START_EARLIEST);
        commit(0, first);
        commit(1, second);
        deleteOffset(0);
        rig.failOver();
        assertThat(start()).contains(first);

        deleteOffset(1);
        assertThat(start()).isEmpty();
        commit(2, second);
        assertThat(start()).contains(second);
    }

    @Test
    void aGroupFromBeforeTheUpgradeStartsAtItsCreation() {
        rig = new KafkaRig(FeatureLevels.FLOOR);
        rig.commit("", -1, 1);
        long committed = rig.world.nowMillis();
        rig.pass(Duration.ofHours(1));
        rig.commit("", -1, 1);
        assertThat(rig.group().offsets().values()).allMatch(offset -> offset.getStartMillis() == 0);

        rig.world.accept(MetadataCommands.raiseLevel(FeatureLevels.TOPIC_STARTS));
        rig.pass(Duration.ofHours(1));
        rig.commit("", -1, 2);

        assertThat(start()).contains(new TopicStart(committed, KafkaStartPosition.KAFKA_START_OTHER));
        assertThat(start().orElseThrow().offset(3, 4)).isEqualTo(3);
    }

    @Test
    void onlyLookupsOfTheCommitterThatAgreeShowWhereAGroupBegins() {
        StartSearches searches = rig.coordinator.searches();
        long topic = rig.partition("a", 0).streamUid();
        var consumer = new StartSearches.Client("ann", "host", "consumer");
        var monitor = new StartSearches.Client("ann", "host", "monitor");
        Supplier<Optional<KafkaStartPosition>> position =
                () -> searches.find(KafkaRig.GROUP, topic, consumer::equals).map(TopicStart::position);
        searches.begin(KafkaRig.GROUP, topic, consumer);
        searches.begin(KafkaRig.GROUP, topic, monitor);
        searches.lookedUp(monitor, Map.of(topic, Set.of(KafkaStartPosition.KAFKA_START_EARLIEST)));
        searches.lookedUp(consumer, Map.of(topic, Set.of(KafkaStartPosition.KAFKA_START_LATEST)));
        assertThat(position.get()).contains(KafkaStartPosition.KAFKA_START_LATEST);

        searches.lookedUp(consumer, Map.of(topic, Set.of(KafkaStartPosition.KAFKA_START_EARLIEST)));
        assertThat(position.get()).contains(KafkaStartPosition.KAFKA_START_OTHER);

        rig.commit("", -1, 1);
        rig.write(KafkaGroupCommand.newBuilder()
                .setGroup(KafkaRig.GROUP)
                .setDeleteGroup(true)
                .build());
        assertThat(position.get()).isEmpty();
    }

    private Optional<TopicStart> start() {
        return TopicStart.of(rig.group(), rig.partition("a", 0).streamUid());
    }

    private void commit(int partition, TopicStart start) {
        KafkaGroupCommand.Builder command = KafkaRig.commitOf("", -1, rig.partition("a", partition), 1).toBuilder();
        start.addTo(command.getCommitBuilder().getOffsetsBuilder(0));
        assertThat(rig.write(command.build())).isEqualTo(GroupError.NONE);
    }

    private void deleteOffset(int partition) {
        rig.write(KafkaGroupCommand.newBuilder()
                .setGroup(KafkaRig.GROUP)
                .setDeleteOffsets(
                        KafkaOffsetDeletion.newBuilder().addOffsets(KafkaRig.offsetOf(rig.partition("a", partition))))
                .build());
    }

    private GroupView view() {
        return new KafkaGroupReports(rig.coordinator).view(rig.group(), rig.image());
    }

    private void subscribe(String topic) {
        changeMembers(KafkaMembershipChange.newBuilder()
                .addMembers(KafkaMemberState.newBuilder().setId("ann").addTopics(topic)));
    }

    private void leave() {
        changeMembers(KafkaMembershipChange.newBuilder().addRemoved("ann"));
    }

    private void changeMembers(KafkaMembershipChange.Builder change) {
        assertThat(rig.write(KafkaGroupCommand.newBuilder()
                        .setGroup(KafkaRig.GROUP)
                        .setMembership(change)
                        .build()))
                .isEqualTo(GroupError.NONE);
    }

    @Test
    void offsetsAreRemovedWithTheirTopic() {
        rig.commit("", -1, 1);
        rig.world.accept(MetadataCommands.deleteStream("a", true));
        rig.pass(Duration.ofSeconds(1));

        assertThat(rig.group().offsets()).isEmpty();
    }

    @Test
    void offsetsStayUntilTheirDeletedTopicIsPurged() {
        rig.commit("", -1, 1);
        rig.world.accept(UndeleteCommands.keeping(MetadataCommands.deleteStream("a", true)));
        rig.pass(Duration.ofSeconds(1));
        assertThat(rig.group().offsets()).hasSize(1);

        rig.world.accept(UndeleteCommands.purge("a", 0));
        rig.pass(Duration.ofMinutes(11));
        assertThat(rig.state().kafkaGroups().byName().values())
                .allMatch(group -> group.offsets().isEmpty());
    }

    @Test
    void aRestoredClusterHasTheOffsets() {
        rig.commit("", -1, 42);
        byte[] backup = new MetadataSnapshot(rig.image(), rig.state(), new LogPosition(1, 1)).encode();

        MetadataSnapshot restored = MetadataSnapshot.decode(RestoredMetadata.read(backup, backup)
                .as("new", Map.of(), 1_000, Map.of())
                .file());

        assertThat(restored.coordination().kafkaGroups().group(KafkaRig.GROUP)).contains(rig.group());
    }

    @Test
    void aNameBelongsToOneKindOfGroup() {
        rig.commit("", -1, 1);
        rig.apply(Commands.join("own", GroupSettings.DEFAULT, Commands.trimHorizon("a")));

        assertThat(rig.apply(Commands.join(KafkaRig.GROUP, GroupSettings.DEFAULT, Commands.trimHorizon("a"))))
                .isInstanceOfSatisfying(
                        CoordinationOutcome.Refused.class,
                        it -> assertThat(it.message()).contains("Kafka group"));
        assertThat(rig.write(commitFor("own"))).isEqualTo(GroupError.INVALID_GROUP_ID);
    }

    @Test
    void twentyThousandKafkaGroupsLeaveRoomForOtherGroups() {
        rig.limits = Limits.AWS_2026;
        for (int i = 0; i < 20_000; i++) {
            assertThat(rig.write(commitFor("g" + i))).isEqualTo(GroupError.NONE);
        }

        assertThat(rig.write(commitFor("more"))).isEqualTo(GroupError.POLICY_VIOLATION);
        assertThat(rig.write(commitFor("g0"))).isEqualTo(GroupError.NONE);
        assertThat(join("own")).isInstanceOf(CoordinationOutcome.Accepted.class);
        assertThat(CoordinationLimits.all(rig.state(), rig.image(), rig.quotas(), 0))
                .contains(new LimitUsage("kafka-groups", 20_000, 20_000), new LimitUsage("consumer-groups", 1, 1000));
    }

    @Test
    void deliveriesAndFunctionsStartWhenOtherGroupsHaveReachedTheirLimit() {
        rig.limits = Limits.CLASSIC;
        define("delivery", "archive");
        define("function", "notify");
        define("schema", "orders");
        assertThat(join("delivery.archive")).isInstanceOf(CoordinationOutcome.Accepted.class);
        for (int i = 0; i < Limits.CLASSIC.consumerGroups(); i++) {
            assertThat(join("own" + i)).isInstanceOf(CoordinationOutcome.Accepted.class);
        }

        assertThat(join("function.notify")).isInstanceOf(CoordinationOutcome.Accepted.class);
        assertThat(rig.write(commitFor("g"))).isEqualTo(GroupError.NONE);
        assertThat(List.of(join("more"), join("delivery.unknown"), join("schema.orders")))
                .hasOnlyElementsOfType(CoordinationOutcome.Refused.class);
    }

    @Test
    void onlyTheMostRecentlyUsedGroupsWithoutMembersAreMeasured() {
        assertThat(rig.write(commitFor("old"))).isEqualTo(GroupError.NONE);
        assertThat(rig.write(commitFor("revived"))).isEqualTo(GroupError.NONE);
        rig.pass(Duration.ofSeconds(1));
        for (int i = 1; i < GroupReports.MAX_MEASURED_EMPTY_KAFKA_GROUPS; i++) {
            assertThat(rig.write(commitFor("g" + i))).isEqualTo(GroupError.NONE);
        }
        assertThat(rig.write(commitFor("revived"))).isEqualTo(GroupError.NONE);
        assertThat(join("own")).isInstanceOf(CoordinationOutcome.Accepted.class);

        GroupReports reports = new GroupReports(
                rig,
                new GroupCoordinator(rig, () -> 0, () -> 1),
                new KafkaGroupReports(rig.coordinator),
                () -> 0,
                () -> 0);

        assertThat(reports.measuredNames()).contains("revived", "own", "g1").doesNotContain("old");
    }

    private CoordinationOutcome join(String group) {
        return rig.apply(Commands.join(group, GroupSettings.DEFAULT, Commands.trimHorizon("a")));
    }

    private void define(String kind, String name) {
        var unused = rig.world.accept(MetadataCommands.putDefinition(PutDefinitionCommand.newBuilder()
                .setKind(kind)
                .setName(name)
                .setId("id-" + name)
                .build()));
    }

    @Test
    void allGroupsShareOneLimitInOldEntries() {
        rig.stamped = World::withOneGroupLimit;
        rig.limits = Limits.CLASSIC;
        for (int i = 0; i < Limits.CLASSIC.consumerGroups(); i++) {
            assertThat(rig.write(commitFor("g" + i))).isEqualTo(GroupError.NONE);
        }

        assertThat(rig.write(commitFor("more"))).isEqualTo(GroupError.POLICY_VIOLATION);
        assertThat(rig.write(commitFor("g0"))).isEqualTo(GroupError.NONE);
        assertThat(rig.apply(Commands.join("own", GroupSettings.DEFAULT, Commands.trimHorizon("a"))))
                .isInstanceOf(CoordinationOutcome.Refused.class);
    }

    private KafkaGroupCommand commitFor(String group) {
        return KafkaRig.commitOf("", -1, rig.partition("a", 0), 1).toBuilder()
                .setGroup(group)
                .build();
    }
}
