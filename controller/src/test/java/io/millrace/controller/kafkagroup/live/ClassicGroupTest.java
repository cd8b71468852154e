package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.kafkagroup.state.ConsumerProtocol;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetDeletion;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.RequestPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClassicGroupTest {

    private static final String G = KafkaRig.GROUP;
    private static final Duration SESSION = Duration.ofSeconds(10);
    private static final Duration REBALANCE = Duration.ofSeconds(60);

    private final KafkaRig rig = new KafkaRig();

    private static KafkaMemberState.Builder member(String id, String... protocols) {
        KafkaMemberState.Builder member = KafkaMemberState.newBuilder()
                .setId(id)
                .setSessionTimeoutMillis((int) SESSION.toMillis())
                .setRebalanceTimeoutMillis((int) REBALANCE.toMillis());
        for (String name : protocols.length == 0 ? new String[] {"range"} : protocols) {
            member.addProtocolsBuilder().setName(name).setMetadata(subscription("a"));
        }
        return member;
    }

    private static ByteString subscription(String topic) {
        return ByteString.copyFrom(new byte[] {0, 0, 0, 0, 0, 1, 0, (byte) topic.length()})
                .concat(ByteString.copyFromUtf8(topic));
    }

    private CompletableFuture<Optional<ClassicGroup.Joined>> join(KafkaMemberState.Builder member, String newId) {
        return rig.coordinator.join(G, new ClassicGroup.Join(member.build(), "consumer", false, true), newId, "");
    }

    private CompletableFuture<Optional<ClassicGroup.Joined>> rejoin(String id) {
        return join(member(id), "unused");
    }

    private CompletableFuture<Optional<ClassicGroup.Synced>> sync(String id, int generation) {
        Map<String, ByteString> parts =
                Map.of("ann", ByteString.copyFromUtf8("A"), "bob", ByteString.copyFromUtf8("B"));
        return rig.coordinator.sync(G, new ClassicGroup.Sync(id, "", generation, "", "", parts));
    }

    private String assignment(String id, int generation) {
        return rig.answer(sync(id, generation)).orElseThrow().assignment().toStringUtf8();
    }

    private GroupError heartbeat(String id, String instance, int generation) {
        return rig.errorOf(() -> {
            rig.coordinator.heartbeat(G, id, instance, generation);
            return CompletableFuture.completedFuture(true);
        });
    }

    /** Makes generation 1 with the leader ann and the follower bob. */
    private void start(String annsInstance) {
        var ann = join(member("").setInstanceId(annsInstance), "ann");
        var bob = join(member(""), "bob");
        rig.pass(Duration.ofSeconds(1));
        assertThat(rig.answer(ann).orElseThrow().members()).hasSize(2);
        assertThat(rig.answer(bob).orElseThrow().members()).isEmpty();
        assertThat(assignment("ann", 1)).isEqualTo("A");
    }

    @Test
    void aFollowerGetsItsAssignmentOnlyWhenItIsStored() {
        var ann = join(member(""), "ann");
        var bob = join(member(""), "bob");
        rig.pass(Duration.ofSeconds(1));
        assertThat(rig.answer(ann).orElseThrow().header().getLeader()).isEqualTo("ann");
        assertThat(rig.answer(bob).orElseThrow().header().getGeneration()).isEqualTo(1);
        var waiting = sync("bob", 1);
        assertThat(rig.commit("bob", 1, 5)).isEqualTo(GroupError.REBALANCE_IN_PROGRESS);

        var leaders = sync("ann", 1);
        assertThat(List.of(waiting, leaders)).noneMatch(CompletableFuture::isDone);

        assertThat(rig.answer(waiting).orElseThrow().assignment().toStringUtf8())
                .isEqualTo("B");
        assertThat(rig.group().kafkaState()).isEqualTo("Stable");
    }

    @Test
    void aNewControllerContinuesWithoutARebalance() {
        start("");
        assertThat(rig.commit("bob", 1, 5)).isEqualTo(GroupError.NONE);
        rig.pass(SESSION.minusSeconds(1));
        rig.failOver();
        int entries = rig.entries;
        rig.pass(SESSION.plusSeconds(1));

        assertThat(heartbeat("ann", "", 1)).isEqualTo(GroupError.NONE);
        assertThat(assignment("bob", 1)).isEqualTo("B");
        assertThat(rig.entries).isEqualTo(entries);
        assertThat(rig.group().offsets().values())
                .extracting(KafkaOffsetState::getOffset)
                .containsExactly(5L);
    }

    @Test
    void aMemberWhoseSessionHasExpiredCannotCommit() {
        start("");
        rig.pass(SESSION.minusSeconds(1));
        assertThat(heartbeat("ann", "", 1)).isEqualTo(GroupError.NONE);
        rig.pass(Duration.ofSeconds(1));

        assertThat(heartbeat("ann", "", 1)).isEqualTo(GroupError.REBALANCE_IN_PROGRESS);
        assertThat(rig.commit("bob", 1, 9)).isEqualTo(GroupError.UNKNOWN_MEMBER_ID);
        assertThat(rig.commit("ann", 1, 7))
                .as("a member commits before it joins again")
                .isEqualTo(GroupError.NONE);
        assertThat(rig.answer(rejoin("ann")).orElseThrow().header().getGeneration())
                .isEqualTo(2);
        assertThat(rig.commit("ann", 1, 8)).isEqualTo(GroupError.ILLEGAL_GENERATION);
        assertThat(rig.commit("", -1, 8)).isEqualTo(GroupError.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aCommitIsRejectedIfALaterOneOfItsMemberHasOvertakenIt() {
        start("");
        assertThat(commit("ann", Duration.ofMinutes(-1), 2)).isEqualTo(GroupError.NONE);

        assertThat(commit("ann", Duration.ofMinutes(-1), 1)).isEqualTo(GroupError.STALE_CONNECTION);
        assertThat(commit("ann", Duration.ofMinutes(-2), 3)).isEqualTo(GroupError.STALE_CONNECTION);
        assertThat(commit("bob", Duration.ofMinutes(-2), 1)).isEqualTo(GroupError.NONE);
        assertThat(rig.commit("ann", 1, 5)).as("through an older broker").isEqualTo(GroupError.NONE);
    }

    @Test
    void aBrokerWithAWrongClockDoesNotBlockLaterCommits() {
        start("");
        assertThat(commit("ann", Duration.ofDays(1), 1)).isEqualTo(GroupError.NONE);
        assertThat(commit("ann", Duration.ZERO, 1)).isEqualTo(GroupError.NONE);
    }

    /** @param connected the time of the connection, relative to now */
    private GroupError commit(String id, Duration connected, long sequence) {
        RequestPosition position = RequestPosition.newBuilder()
                .setConnectionMicros(connected.plusMillis(rig.world.nowMillis()).toMillis() * 1000)
                .setSequence(sequence)
                .build();
        return rig.errorOf(() -> rig.coordinator.write(KafkaRig.commitOf(id, 1, rig.partition("a", 0), 5), position));
    }

    @Test
    void aLongJoinIsRepeatedAndEndsWithoutTheMemberThatIsLate() {
        start("");
        var first = join(member(""), "cat");
        rig.pass(Duration.ofMillis(KafkaCoordinator.MAX_WAIT_MILLIS));
        assertThat(rig.answer(first)).isEmpty();
        var cat = rejoin("cat");
        for (int second = 5; second < REBALANCE.toSeconds(); second += 5) {
            assertThat(heartbeat("ann", "", 1)).isEqualTo(GroupError.REBALANCE_IN_PROGRESS);
            assertThat(rig.coordinator.lateMembers(G)).contains("ann");
            cat = rejoin("cat");
            rig.pass(Duration.ofSeconds(5));
        }

        assertThat(rig.answer(cat).orElseThrow().members())
                .extracting(KafkaMemberState::getId)
                .containsExactly("cat");
    }

    @Test
    void aLeaderThatNeverAssignsIsRemoved() {
        var unusedAnn = join(member(""), "ann");
        var unusedBob = join(member(""), "bob");
        rig.pass(Duration.ofSeconds(1));
        CompletableFuture<?> bob = sync("bob", 1);
        for (int second = 0; second < REBALANCE.toSeconds(); second += 5) {
            assertThat(heartbeat("ann", "", 1)).isEqualTo(GroupError.NONE);
            bob = sync("bob", 1);
            rig.pass(Duration.ofSeconds(5));
        }
        CompletableFuture<?> last = bob;

        assertThat(rig.errorOf(() -> last)).isEqualTo(GroupError.REBALANCE_IN_PROGRESS);
        assertThat(rig.group().members()).containsOnlyKeys("bob");
    }

    @Test
    void aStaticMemberRestartsWithoutARebalanceAndFencesItsPredecessor() {
        start("pod-1");
        ClassicGroup.Joined joined =
                rig.answer(join(member("").setInstanceId("pod-1"), "ann2")).orElseThrow();
        rig.failOver();

        assertThat(joined.skipAssignment()).isTrue();
        assertThat(assignment("ann2", 1)).isEqualTo("A");
        assertThat(heartbeat("bob", "", 1)).isEqualTo(GroupError.NONE);
        assertThat(heartbeat("ann", "pod-1", 1)).isEqualTo(GroupError.FENCED_INSTANCE_ID);

        var older = new ClassicGroup.Join(member("").setInstanceId("pod-1").build(), "consumer", true, false);
        assertThat(rig.answer(rig.coordinator.join(G, older, "ann3", ""))
                        .orElseThrow()
                        .header()
                        .getLeader())
                .isEqualTo("ann2");
        assertThat(rig.group().header().getLeader()).isEqualTo("ann3");
    }

    @Test
    void aStaticMemberThatRestartsWithOtherTopicsCausesARebalance() {
        start("pod-1");
        KafkaMemberState.Builder changed = member("").setInstanceId("pod-1");
        changed.getProtocolsBuilder(0).setMetadata(subscription("b"));

        assertThat(join(changed, "ann2")).isNotDone();
        assertThat(heartbeat("bob", "", 1)).isEqualTo(GroupError.REBALANCE_IN_PROGRESS);
    }

    @Test
    void aSubscriptionThatIsMalformedOrNamesNoValidTopicShowsNoTopics() {
        for (ByteString metadata :
                List.of(subscription("\u001b[2J"), subscription("orders").substring(0, 10), ByteString.EMPTY)) {
            KafkaMemberState.Builder member = member("");
            member.getProtocolsBuilder(0).setMetadata(metadata);
            assertThat(ConsumerProtocol.subscribedTopics(member.build())).isEmpty();
        }
        assertThat(ConsumerProtocol.subscribedTopics(member("").build())).containsExactly("a");
    }

    @Test
    void onlyTheLeaderCausesARebalanceByJoiningUnchanged() {
        start("");
        assertThat(rig.answer(rejoin("bob")).orElseThrow().header().getGeneration())
                .isEqualTo(1);
        assertThat(rejoin("ann")).isNotDone();
        assertThat(rig.answer(rejoin("bob")).orElseThrow().header().getGeneration())
                .isEqualTo(2);
    }

    @Test
    void anIdThatNobodyUsesDoesNotDelayTheGroupForAWholeSession() {
        KafkaMemberState.Builder patient = member("").setSessionTimeoutMillis(120_000);
        var confirmed = new ClassicGroup.Join(patient.build(), "consumer", true, true);
        for (String id : List.of("lost", "ann")) {
            assertThat(rig.errorOf(() -> rig.coordinator.join(G, confirmed, id, "")))
                    .isEqualTo(GroupError.MEMBER_ID_REQUIRED);
        }
        var ann = rejoin("ann");
        rig.pass(Duration.ofSeconds(1));
        assertThat(ann).as("waits for the other consumer to join").isNotDone();
        rig.pass(Duration.ofSeconds(3));
        assertThat(rig.answer(ann).orElseThrow().members()).hasSize(1);

        var slow = rejoin("lost");
        assertThat(rig.answer(rejoin("ann")).orElseThrow().members()).hasSize(2);
        assertThat(rig.answer(slow)).isPresent();
    }

    @Test
    void theMembersVoteForAProtocolThatAllSupport() {
        var ann = join(member("", "sticky", "range", "own"), "ann");
        var unusedBob = join(member("", "own", "range", "sticky"), "bob");
        var unusedCat = join(member("", "range", "sticky"), "cat");
        rig.pass(Duration.ofSeconds(1));

        assertThat(rig.answer(ann).orElseThrow().header().getProtocolName()).isEqualTo("range");
        assertThat(rig.errorOf(() -> join(member("", "own"), "dan"))).isEqualTo(GroupError.INCONSISTENT_GROUP_PROTOCOL);
    }

    @Test
    void joinsBeyondTheLimitsAreRejectedAndChangeNothing() {
        start("");
        KafkaMemberState.Builder large = member("");
        large.getProtocolsBuilder(0).setMetadata(ByteString.copyFrom(new byte[KafkaGroupLimits.MAX_GROUP_BYTES]));
        var confirmed = new ClassicGroup.Join(member("").build(), "consumer", true, true);

        assertThat(rig.errorOf(() -> join(large, "x"))).isEqualTo(GroupError.GROUP_MAX_SIZE_REACHED);
        assertThat(rig.errorOf(() -> join(member("").setSessionTimeoutMillis(10), "x")))
                .isEqualTo(GroupError.INVALID_SESSION_TIMEOUT);
        assertThat(rig.errorOf(() -> rejoin("stranger"))).isEqualTo(GroupError.UNKNOWN_MEMBER_ID);
        for (int i = 2; i <= KafkaRig.MAX_MEMBERS; i++) {
            String id = "offered" + i;
            assertThat(rig.errorOf(() -> rig.coordinator.join(G, confirmed, id, "")))
                    .isEqualTo(
                            i < KafkaRig.MAX_MEMBERS
                                    ? GroupError.MEMBER_ID_REQUIRED
                                    : GroupError.GROUP_MAX_SIZE_REACHED);
        }
        assertThat(heartbeat("ann", "", 1)).isEqualTo(GroupError.NONE);
    }

    @Test
    void aChangeThatTheLogDidNotTakeIsWrittenAgain() {
        start("");
        rig.failing = true;
        assertThat(rig.errorOf(
                        () -> rig.coordinator.leave(G, List.of(member("bob").build()))))
                .isEqualTo(GroupError.COORDINATOR_NOT_AVAILABLE);
        rig.failing = false;

        assertThat(rig.commit("bob", 1, 3)).isEqualTo(GroupError.UNKNOWN_MEMBER_ID);
        assertThat(rig.group().members()).containsOnlyKeys("ann");
    }

    @Test
    void aGroupWithMembersKeepsItsOffsetsAndCannotBeDeleted() {
        start("");
        rig.commit("ann", 1, 3);
        KafkaGroupCommand.Builder command = KafkaGroupCommand.newBuilder().setGroup(G);
        KafkaOffsetDeletion.Builder deletion =
                KafkaOffsetDeletion.newBuilder().addOffsets(KafkaRig.offsetOf(rig.partition("a", 0)));

        assertThat(rig.write(command.setDeleteGroup(true).build())).isEqualTo(GroupError.NON_EMPTY_GROUP);
        assertThat(rig.write(command.setDeleteOffsets(deletion).build()))
                .isEqualTo(GroupError.GROUP_SUBSCRIBED_TO_TOPIC);
        assertThat(KafkaGroupHandler.expired(rig.group(), rig.image(), Long.MAX_VALUE))
                .isEmpty();

        rig.pass(SESSION);
        assertThat(rig.group().kafkaState()).isEqualTo("Empty");
        assertThat(rig.write(command.build())).isEqualTo(GroupError.NONE);
        assertThat(rig.group().offsets()).isEmpty();
    }
}
