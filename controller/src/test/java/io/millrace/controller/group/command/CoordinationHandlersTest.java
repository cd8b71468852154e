package io.millrace.controller.group.command;

import static io.millrace.controller.group.command.Commands.at;
import static io.millrace.controller.group.command.Commands.latest;
import static io.millrace.controller.group.command.Commands.trimHorizon;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Forgettable;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.ReadMode;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Every rule and every refusal of the commands about consumer groups. */
class CoordinationHandlersTest {

    private final Groups groups = new Groups();

    private ConsumerGroup group() {
        return groups.state().group(Groups.GROUP).orElseThrow();
    }

    private ShardStanding standing(int number) {
        return ShardStandings.of(group(), groups.world.image()).stream()
                .filter(it -> it.shard().id().number() == number)
                .findFirst()
                .orElseThrow();
    }

    // ---- join ----

    @Test
    void theFirstJoinMakesTheGroup() {
        groups.reading(trimHorizon("s"));
        assertThat(group().createdMillis()).isEqualTo(groups.world.nowMillis());
        assertThat(group().streams()).containsOnly(Map.entry("s", LeasePosition.TRIM_HORIZON));
        assertThat(group().leases()).isEmpty();
    }

    @Test
    void laterJoinsAddStreamsAndSettingsButMoveNoStart() {
        groups.reading(trimHorizon("s"));
        assertThat(groups.apply(Commands.join(Groups.GROUP, GroupSettings.DEFAULT, latest("s"))))
                .isEqualTo(CoordinationOutcome.UNCHANGED);
        GroupSettings other = new GroupSettings(Duration.ofSeconds(3), Duration.ofSeconds(4), ReadMode.FAN_OUT);
        groups.accept(Commands.join(Groups.GROUP, other, latest("s"), at("later", 5)));
        assertThat(group().settings()).isEqualTo(other);
        assertThat(group().streams())
                .containsOnly(
                        Map.entry("s", LeasePosition.TRIM_HORIZON),
                        Map.entry("later", new LeasePosition.AtTimestamp(5)));
    }

    @Test
    void latestIsTheMomentOfTheJoinAndSkipsWhatWasClosedBefore() {
        groups.split(0);
        groups.world.wait(Duration.ofSeconds(1));
        groups.reading(latest("s"));
        assertThat(group().streams()).containsEntry("s", new LeasePosition.AtTimestamp(groups.world.nowMillis()));
        assertThat(standing(0).isFinished()).isTrue();
        assertThat(groups.lease(0).orElseThrow().wasRead()).isFalse();
        assertThat(standing(2).isReadable()).isTrue();
        assertThat(standing(2).start()).isEqualTo(new LeasePosition.AtTimestamp(groups.world.nowMillis()));
    }

    @Test
    void aTimeInTheFutureIsNow() {
        groups.reading(at("s", groups.world.nowMillis() + 1_000_000));
        assertThat(group().streams()).containsEntry("s", new LeasePosition.AtTimestamp(groups.world.nowMillis()));
    }

    @Test
    void groupsAndLeasesAreLimited() {
        groups.limits(limited(1, 100)).reading(trimHorizon("s"));
        groups.refuse(
                Commands.join("h", GroupSettings.DEFAULT, latest("s")),
                ErrorCode.LIMIT_EXCEEDED,
                "There are 1 consumer groups and the limit (consumer-groups) is 1");
        groups.limits(limited(2, 3));
        groups.refuse(
                Commands.join("h", GroupSettings.DEFAULT, latest("s")),
                ErrorCode.LIMIT_EXCEEDED,
                "there would be 4 leases in the cluster; the limit (leases-per-cluster) is 3");
    }

    private static Limits limited(int consumerGroups, int leases) {
        Limits base = Limits.AWS_2026;
        return new Limits(
                base.profile(),
                base.shardWriteBytes(),
                base.shardWriteRecords(),
                base.shardReadBytes(),
                base.shardReadCalls(),
                base.getRecordsBytes(),
                base.getRecordsCount(),
                base.putRecordsCount(),
                base.putRecordsBytes(),
                base.maxRecordKib(),
                base.minRetention(),
                base.maxRetention(),
                base.shardsPerStream(),
                base.shardsPerCluster(),
                base.consumersPerStream(),
                base.shardCountUpdatesPerDay(),
                base.scaleFactor(),
                base.tagsPerStream(),
                base.streamsCreating(),
                base.onDemandStreams(),
                base.modeChangesPerDay(),
                base.encryptionChangesPerDay(),
                consumerGroups,
                1,
                base.workersPerGroup(),
                leases,
                base.callRates());
    }

    // ---- move ----

    @Test
    void aFinishedLeaseIsNotMoved() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.split(0);
        groups.stored(0, LeasePosition.SHARD_END);
        groups.assign("bob", 0);
        assertThat(groups.lease(0).orElseThrow().isHeld()).isFalse();
    }

    @Test
    void aChildIsLeasedOnlyWhenAllParentsWereRead() {
        groups.reading(trimHorizon("s")).assign("ann", 0, 1);
        groups.merge(0, 1);
        groups.assign("bob", 2);
        assertThat(groups.lease(2)).isEmpty();
        groups.stored(0, LeasePosition.SHARD_END);
        groups.assign("bob", 2);
        assertThat(groups.lease(2)).isEmpty();
        assertThat(standing(2).waitsFor()).containsExactly(groups.shard(1).id());
        groups.stored(1, LeasePosition.SHARD_END);
        groups.assign("bob", 2);
        assertThat(groups.lease(2).orElseThrow().position()).isEqualTo(LeasePosition.TRIM_HORIZON);
    }

    @Test
    void whatFollowsAShardThatWasReadIsReadWholeWhateverTheClocksSay() {
        groups.reading(latest("s")).assign("ann", 0);
        groups.split(0);
        groups.stored(0, LeasePosition.SHARD_END);
        assertThat(standing(2).start()).isEqualTo(LeasePosition.TRIM_HORIZON);
    }

    @Test
    void anUnknownGroupIsRefused() {
        groups.refuse(
                Commands.move(new LeaseMoves("none")), ErrorCode.RESOURCE_NOT_FOUND, "Consumer group none not found");
        groups.refuse(Commands.release("none", "ann", List.of()), ErrorCode.RESOURCE_NOT_FOUND, "none not found");
        groups.refuse(Commands.forget("none"), ErrorCode.RESOURCE_NOT_FOUND, "none not found");
        groups.refuse(Commands.reset("none"), ErrorCode.RESOURCE_NOT_FOUND, "none not found");
        groups.refuse(Commands.delete("none"), ErrorCode.RESOURCE_NOT_FOUND, "none not found");
    }

    // ---- release ----

    @Test
    void aReleaseStoresTheLastCheckpoint() {
        groups.reading(trimHorizon("s")).assign("ann", 0, 1);
        groups.accept(Commands.release(
                Groups.GROUP,
                "ann",
                List.of(
                        Commands.lease(groups.shard(0).uid(), 1, Optional.of(groups.at(0, 9))),
                        Commands.lease(groups.shard(1).uid(), 2, Optional.empty()))));
        Lease first = groups.lease(0).orElseThrow();
        assertThat(first.isHeld()).isFalse();
        assertThat(first.position()).isEqualTo(groups.at(0, 9));
        assertThat(groups.lease(1).orElseThrow().isHeld()).isFalse();
    }

    @Test
    void aReleaseByAnotherOrWithAnOldTokenIsSkipped() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.accept(Commands.release(
                Groups.GROUP, "bob", List.of(Commands.lease(groups.shard(0).uid(), 1, Optional.empty()))));
        groups.accept(Commands.release(
                Groups.GROUP, "ann", List.of(Commands.lease(groups.shard(0).uid(), 7, Optional.empty()))));
        assertThat(groups.lease(0).orElseThrow().isHeldAt(1)).isTrue();
    }

    @Test
    void aReleaseWithACheckpointThatCannotBeStoredFreesTheLeaseAllTheSame() {
        groups.reading(trimHorizon("s")).assign("ann", 0, 1);
        groups.stored(0, groups.at(0, 5));
        groups.accept(Commands.release(
                Groups.GROUP,
                "ann",
                List.of(
                        Commands.lease(groups.shard(0).uid(), 1, Optional.of(groups.at(0, 4))),
                        Commands.lease(groups.shard(1).uid(), 2, Optional.of(groups.at(0, 4))))));
        assertThat(groups.lease(0).orElseThrow().position()).isEqualTo(groups.at(0, 5));
        assertThat(groups.lease(0).orElseThrow().isHeld()).isFalse();
        assertThat(groups.lease(1).orElseThrow().position()).isEqualTo(LeasePosition.TRIM_HORIZON);
        assertThat(groups.lease(1).orElseThrow().isHeld()).isFalse();
    }

    // ---- checkpoints ----

    private void refused(Optional<CoordinationOutcome.Refused> refusal, ErrorCode code, String words) {
        assertThat(refusal).isPresent();
        assertThat(refusal.get().code()).isEqualTo(code);
        assertThat(refusal.get().message()).contains(words);
    }

    @Test
    void checkpointsGoForwardByRecordAndSubRecord() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.stored(0, groups.within(0, 7, 0));
        groups.stored(0, groups.within(0, 7, 3));
        groups.stored(0, groups.at(0, 7));
        groups.stored(0, groups.at(0, 7));
        refused(
                groups.checkpoint(0, 1, groups.within(0, 7, 4)),
                ErrorCode.INVALID_ARGUMENT,
                "only a reset can move it back");
        refused(groups.checkpoint(0, 1, groups.at(0, 6)), ErrorCode.INVALID_ARGUMENT, "shardId-000000000000");
        assertThat(groups.lease(0).orElseThrow().position()).isEqualTo(groups.at(0, 7));
        assertThat(groups.lease(0).orElseThrow().positionMillis()).isEqualTo(groups.world.nowMillis());
    }

    @Test
    void aStaleTokenIsRefused() {
        groups.reading(trimHorizon("s")).assign("ann", 0).assign("bob", 0);
        refused(groups.checkpoint(0, 1, groups.at(0, 1)), ErrorCode.LEASE_LOST, "bob holds it with epoch 2");
        groups.assign("", 0);
        refused(groups.checkpoint(0, 2, groups.at(0, 1)), ErrorCode.LEASE_LOST, "no worker holds it");
        refused(groups.checkpoint(1, 1, groups.at(1, 1)), ErrorCode.LEASE_LOST, "has no lease");
        assertThat(groups.lease(0).orElseThrow().position()).isEqualTo(LeasePosition.TRIM_HORIZON);
    }

    @Test
    void aCheckpointMustBeInItsShard() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        refused(groups.checkpoint(0, 1, groups.at(1, 1)), ErrorCode.VALIDATION, "does not belong to shard");
        refused(groups.checkpoint(0, 1, LeasePosition.TRIM_HORIZON), ErrorCode.VALIDATION, "not a start position");
        refused(groups.checkpoint(0, 1, LeasePosition.SHARD_END), ErrorCode.RESOURCE_IN_USE, "is still open");
    }

    @Test
    void aGroupThatIsGoneIsRefused() {
        Answer.Checkpoints answer =
                (Answer.Checkpoints) groups.accept(Commands.store("none", Commands.checkpoint(1, 1, groups.at(0, 1))));
        refused(answer.refusals().get(0), ErrorCode.RESOURCE_NOT_FOUND, "none not found");
    }

    @Test
    void theEndOfAClosedShardFreesTheLeaseAndMayBeSaidTwice() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.split(0);
        groups.stored(0, LeasePosition.SHARD_END);
        assertThat(groups.lease(0).orElseThrow().isHeld()).isFalse();
        assertThat(groups.checkpoint(0, 1, LeasePosition.SHARD_END)).isEmpty();
        refused(groups.checkpoint(0, 1, groups.at(0, 1)), ErrorCode.LEASE_LOST, "no worker holds it");
    }

    @Test
    void aShardThatIsBeingSealedMayBeEndedBeforeTheMetadataSaysSo() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.world.accept(MetadataCommands.splitShard(
                "s", groups.shard(0).id(), groups.shard(0).range().middle()));
        groups.stored(0, LeasePosition.SHARD_END);
    }

    @Test
    void aShardWhoseRecordsHaveExpiredCanOnlyBeEnded() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.split(0);
        LeasePosition late = groups.at(0, 3);
        groups.expire(0);
        refused(groups.checkpoint(0, 1, late), ErrorCode.RESOURCE_NOT_FOUND, "have expired");
        groups.stored(0, LeasePosition.SHARD_END);
    }

    @Test
    void entriesOfOneCommandSeeEachOther() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        long uid = groups.shard(0).uid();
        Answer.Checkpoints answer = (Answer.Checkpoints) groups.accept(Commands.store(
                Groups.GROUP,
                Commands.checkpoint(uid, 1, groups.at(0, 5)),
                Commands.checkpoint(uid, 1, groups.at(0, 4))));
        assertThat(answer.refusals().get(0)).isEmpty();
        refused(answer.refusals().get(1), ErrorCode.INVALID_ARGUMENT, "reset");
    }

    // ---- forget ----

    @Test
    void aLeaseIsForgottenWhenItsShardIsGoneAndItsChildrenAreLeased() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.split(0);
        long uid = groups.shard(0).uid();
        groups.stored(0, LeasePosition.SHARD_END);
        groups.accept(Commands.forget(Groups.GROUP, uid));
        assertThat(groups.lease(0)).as("the shard is still there").isPresent();
        groups.expire(0);
        assertThat(Forgettable.of(group(), groups.world.image())).isEmpty();
        groups.assign("ann", 2, 3);
        assertThat(groups.lease(2).orElseThrow().position())
                .as("the parent tells where the children start")
                .isEqualTo(LeasePosition.TRIM_HORIZON);
        assertThat(Forgettable.of(group(), groups.world.image())).containsExactly(uid);
        groups.accept(Commands.forget(Groups.GROUP, uid));
        assertThat(groups.lease(0)).isEmpty();
    }

    @Test
    void aChildWaitsForAParentThatIsGoneOnlyWhileSomebodyHoldsIt() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.split(0);
        LeaseMove.Builder held = groups.move(0);
        groups.expire(0);
        assertThat(standing(2).isReadable()).isFalse();
        groups.accept(Commands.move(new LeaseMoves(Groups.GROUP).add(held, "")));
        assertThat(standing(2).isReadable()).isTrue();
    }

    // ---- reset, delete ----

    @Test
    void aRunningGroupIsNeitherResetNorDeleted() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.refuse(
                Commands.reset(Groups.GROUP, latest("s")),
                ErrorCode.RESOURCE_IN_USE,
                "has leases held by ann; stop its workers and wait 10 s, then reset it");
        groups.refuse(Commands.delete(Groups.GROUP), ErrorCode.RESOURCE_IN_USE, "then delete it");
    }

    @Test
    void aResetForgetsTheCheckpointsOfTheStream() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.stored(0, groups.at(0, 5));
        groups.assign("", 0);
        groups.refuse(
                Commands.reset(Groups.GROUP, latest("t")), ErrorCode.RESOURCE_NOT_FOUND, "does not read stream t");
        assertThat(groups.accept(Commands.reset(Groups.GROUP, trimHorizon("s"))))
                .isEqualTo(new Answer.Forgotten(1));
        assertThat(group().leases()).isEmpty();
        groups.assign("bob", 0);
        assertThat(groups.lease(0).orElseThrow().position()).isEqualTo(LeasePosition.TRIM_HORIZON);
        assertThat(groups.epoch(0)).as("tokens are never used again").isEqualTo(2);
    }

    @Test
    void aGroupMadeAgainGivesOutNewTokens() {
        groups.reading(trimHorizon("s")).assign("ann", 0).assign("", 0);
        groups.accept(Commands.delete(Groups.GROUP));
        assertThat(groups.state().groups()).isEmpty();
        groups.reading(trimHorizon("s")).assign("ann", 0);
        assertThat(groups.epoch(0)).isEqualTo(2);
    }

    // ---- prepared ranges ----

    private Optional<CoordinationOutcome.Refused> prepare(int number, long epoch, LeasePosition end, String state) {
        long uid = groups.lease(number).map(Lease::shardUid).orElseThrow();
        return ((Answer.Checkpoints)
                        groups.accept(Commands.store(Groups.GROUP, Commands.prepare(uid, epoch, end, state))))
                .refusals()
                .get(0);
    }

    private Optional<String> prepared(int number) {
        return groups.lease(number)
                .orElseThrow()
                .prepared()
                .map(it -> it.state().toStringUtf8());
    }

    @Test
    void aPreparedRangeMovesWithTheLeaseUntilACheckpointGetsPastIt() {
        groups.reading(trimHorizon("s")).assign("ann", 0);
        groups.stored(0, groups.at(0, 3));
        assertThat(prepare(0, 1, groups.within(0, 7, 2), "first")).isEmpty();
        assertThat(prepare(0, 1, groups.within(0, 7, 2), "again")).isEmpty();
        assertThat(prepared(0)).contains("again");
        groups.stored(0, groups.at(0, 5));
        groups.assign("bob", 0);
        assertThat(prepared(0)).contains("again");
        groups.accept(Commands.move(new LeaseMoves(Groups.GROUP).add(groups.move(0, groups.within(0, 7, 1)), "cid")));
        assertThat(prepared(0)).contains("again");
        groups.accept(Commands.move(new LeaseMoves(Groups.GROUP).add(groups.move(0, groups.within(0, 7, 2)), "dan")));
        assertThat(prepared(0)).isEmpty();
        assertThat(prepare(0, 4, groups.at(0, 6), "late")).isEmpty();
        assertThat(prepared(0)).as("the group is past it").isEmpty();
    }

    @Test
    void onlyTheHolderPreparesAndOnlyRecordsOfTheShard() {
        groups.reading(trimHorizon("s")).assign("ann", 0, 1).assign("bob", 0);
        refused(prepare(0, 1, groups.at(0, 1), ""), ErrorCode.LEASE_LOST, "bob holds it");
        refused(prepare(0, 3, groups.at(1, 1), ""), ErrorCode.VALIDATION, "does not belong to shard");
        assertThat(prepared(0)).isEmpty();
    }

    @Test
    void theIdleTimeOfAGroupFromOldEntriesBeginsWithTheRaise() {
        Groups old = new Groups(FeatureLevels.IDLE_GROUPS - 1).reading(trimHorizon("s"));
        CoordinationEntry.Builder reset = CoordinationEntry.newBuilder();
        reset.getResetGroupBuilder().setGroup(Groups.GROUP).addStreams(trimHorizon("s"));
        old.accept(reset.build());
        MetadataImage before = old.world.image();
        assertThat(old.state().group(Groups.GROUP).orElseThrow().usedMillis()).isZero();
        assertThat(IdleGroup.find(Groups.GROUP, old.state(), before)).isEmpty();

        MetadataEntry raise = MetadataCommands.raiseLevel(FeatureLevels.FLOOR);
        old.world.wait(World.DAY).accept(raise);
        CoordinationState raised =
                IdleGroupHandler.restartIdleTimes(old.state(), raise, before, old.world.image(), old.world.nowMillis());

        assertThat(IdleGroup.find(Groups.GROUP, raised, old.world.image())
                        .orElseThrow()
                        .lastUsedMillis())
                .isEqualTo(old.world.nowMillis());
    }
}
