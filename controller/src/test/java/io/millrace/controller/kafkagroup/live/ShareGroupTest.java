package io.millrace.controller.kafkagroup.live;

import static io.millrace.controller.kafkagroup.live.KafkaRig.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup.Heartbeat;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup.Reply;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareGroupTest {
    private KafkaRig rig = new KafkaRig();

    @Test
    void everyPartitionHasAMemberAndEveryMemberAPartition() {
        for (int count = 1; count <= KafkaRig.MAX_MEMBERS; count++) {
            rig.answer(heartbeat("m" + count, 0, "a"));
            var held = rig.group().members().values().stream()
                    .map(ServerAssignedGroup::held)
                    .toList();
            assertThat(held).hasSize(count).noneMatch(own -> own.isEmpty());
            assertThat(held.stream().flatMap(own -> own.stream()).distinct()).hasSize(4);
        }
        assertThat(rig.errorOf(() -> heartbeat("extra", 0, "a"))).isEqualTo(GroupError.GROUP_MAX_SIZE_REACHED);
    }

    @Test
    void aTopicThatAppearsLaterIsAssignedWithItsStarts() {
        int epoch = rig.answer(heartbeat("m", 0, "later")).epoch();
        rig.world.stream("later", 2);

        assertThat(partitions(rig.answer(heartbeat("m", epoch)))).containsExactly(0, 1);
        assertThat(rig.group().offsets()).containsOnlyKeys(rig.partition("later", 0), rig.partition("later", 1));
        // The member may have missed that response.
        assertThat(partitions(rig.answer(heartbeat("m", epoch)))).containsExactly(0, 1);
        assertThat(rig.errorOf(() -> heartbeat("m", epoch + 5))).isEqualTo(GroupError.FENCED_MEMBER_EPOCH);
    }

    @Test
    void membersAndConfigsSurviveAFailoverAndASilentMemberExpires() {
        KafkaGroupCommand.Builder configure = KafkaGroupCommand.newBuilder().setGroup(GROUP);
        configure
                .getConfigureBuilder()
                .putSet("share.heartbeat.interval.ms", "500")
                .putSet("share.session.timeout.ms", "3000");
        assertThat(rig.write(configure.build())).isEqualTo(GroupError.NONE);
        rig.failOver();
        int silent = rig.answer(heartbeat("silent", 0, "a")).epoch();
        int epoch = rig.answer(heartbeat("alive", 0, "a")).epoch();
        rig.failOver();
        rig.pass(Duration.ofMillis(KafkaGroupLimits.FAILOVER_GRACE_MILLIS));

        rig.pass(Duration.ofSeconds(2));
        assertThat(rig.answer(heartbeat("alive", epoch)))
                .isEqualTo(new Reply("alive", epoch, 500, Optional.empty(), Optional.empty()));
        rig.pass(Duration.ofSeconds(2));

        assertThat(partitions(rig.answer(heartbeat("alive", epoch)))).containsExactly(0, 1, 2, 3);
        assertThat(rig.errorOf(() -> heartbeat("silent", silent))).isEqualTo(GroupError.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aConfigKeepsItsAuthorInASnapshotUntilItIsSetAgain() {
        Caller alice = Caller.newBuilder().setPrincipal("user/alice").build();
        KafkaGroupCommand.Builder first = KafkaGroupCommand.newBuilder().setGroup(GROUP);
        first.getConfigureBuilder()
                .putSet(GroupConfigs.DEAD_LETTER_TOPIC, "letters")
                .putSet(GroupConfigs.DEAD_LETTER_COPIES, "true")
                .putAuthors(GroupConfigs.DEAD_LETTER_TOPIC, alice)
                .putAuthors(GroupConfigs.DEAD_LETTER_COPIES, alice);
        KafkaGroupCommand.Builder second = KafkaGroupCommand.newBuilder().setGroup(GROUP);
        second.getConfigureBuilder().putSet(GroupConfigs.DEAD_LETTER_COPIES, "false");
        assertThat(rig.write(first.build())).isEqualTo(GroupError.NONE);
        assertThat(rig.write(second.build())).isEqualTo(GroupError.NONE);

        List<CoordinationRecord> records = new ArrayList<>();
        rig.groups().forEachRecord(records::add);
        KafkaGroups restored = KafkaGroups.EMPTY;
        for (CoordinationRecord stored : records) {
            restored = restored.with(stored.getKafkaGroup());
        }

        assertThat(restored.configsOf(GROUP).authors()).isEqualTo(Map.of(GroupConfigs.DEAD_LETTER_TOPIC, alice));
    }

    @Test
    void theConfigsDoNotChooseAStartAgainAfterARestore() {
        KafkaGroupCommand.Builder reset = KafkaRig.commitOf("", -1, rig.partition("b", 1), 7).toBuilder();
        reset.getCommitBuilder().setShare(true);
        assertThat(rig.write(reset.build())).isEqualTo(GroupError.NONE);
        var before = List.copyOf(rig.group().offsets().values());
        assertThat(before).map(KafkaOffsetState::getOffset).containsExactly(-1L, 7L, -1L);

        KafkaGroup restored =
                rig.state().withRestoredShareStarts().kafkaGroups().group(GROUP).orElseThrow();

        assertThat(restored.offsets().values())
                .allMatch(start -> start.getShareEpoch() == before.get(0).getShareEpoch())
                .map(KafkaOffsetState::getOffset)
                .containsExactly(0L, 7L, 0L);
    }

    @ParameterizedTest
    @CsvSource({"9, 6", "10, 1"})
    void theChildrenOfARunningReshardAreLaterThanAStart(int level, int firstLaterShard) {
        rig = new KafkaRig(level);
        ShardInfo parent = rig.world.shard("a", 0);
        rig.world.accept(
                MetadataCommands.splitShard("a", parent.id(), parent.range().middle()));

        rig.answer(heartbeat("m", 0, "a"));

        assertThat(rig.group().offsets().get(rig.partition("a", 0)))
                .returns(firstLaterShard, KafkaOffsetState::getNextShardNumber);
    }

    private static List<Integer> partitions(Reply reply) {
        return reply.assignment().orElseThrow().get(0).getPartitionsList();
    }

    private CompletableFuture<Reply> heartbeat(String member, int epoch, String... topics) {
        return rig.coordinator.shareHeartbeat(
                GROUP,
                new Heartbeat(
                        KafkaMemberState.newBuilder().setId(member).build(),
                        epoch,
                        Optional.empty(),
                        OptionalInt.empty(),
                        Optional.of(List.of(topics)).filter(names -> !names.isEmpty()),
                        Optional.empty(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty()),
                "");
    }
}
