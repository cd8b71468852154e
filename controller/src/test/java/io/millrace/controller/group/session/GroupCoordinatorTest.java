package io.millrace.controller.group.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.group.ReportedFailure;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.session.ShardExplanation.State;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.ReadMode;
import io.millrace.proto.api.v1.LeaseFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupCoordinatorTest extends CoordinatorRig {

    @Test
    void oneWorkerGetsAllAndASecondOneHalf() {
        FakeSession ann = join("ann");
        assertThat(ann.kept).contains(List.of());
        assertThat(ann.held).hasSize(4);
        FakeSession bob = joinAndWait("bob", ann);
        assertThat(bob.held).isEmpty();
        assertThat(ann.revoked).hasSize(2);
        assertThat(explain()).extracting(ShardExplanation::state).contains(State.REVOKED, State.HELD);
        giveBack(ann);
        assertThat(ann.held).hasSize(2);
        assertThat(bob.held).hasSize(2);
        assertThat(explain()).extracting(ShardExplanation::state).containsOnly(State.HELD);
    }

    @Test
    void aWaveOfWorkersMovesShardsOnceAndWhenItIsOver() {
        FakeSession ann = join("ann");
        pass(Duration.ofSeconds(5), ann);
        FakeSession bob = join("bob");
        pass(Arrivals.QUIET.minus(TICK), ann, bob);
        FakeSession cid = join("cid");
        pass(Arrivals.QUIET.minus(TICK), ann, bob, cid);
        assertThat(ann.revoked).isEmpty();
        pass(TICK, ann, bob, cid);
        assertThat(ann.revoked).hasSize(2);
        giveBack(ann);
        assertThat(bob.held).hasSize(1);
        assertThat(cid.held).hasSize(1);
    }

    @Test
    void aFailureOutlivesItsLeaseUntilTheNextHolderReports() {
        FakeSession ann = join("ann");
        LeaseEpoch first = ann.held.values().iterator().next();
        Optional<ReportedFailure> failure = Optional.of(new ReportedFailure(
                LeaseFailure.newBuilder().setExceptionClass("Away").build()));
        coordinator.heartbeat(ann, 1, List.of(new Progress(first, "", 1, 0, 0, failure)));

        ann.revoked.add(first);
        giveBack(ann);
        pass(TICK, ann);
        LeaseEpoch second = Objects.requireNonNull(ann.held.get(first.shardUid()));
        assertThat(second.epoch()).isGreaterThan(first.epoch());
        assertThat(explain()).map(ShardExplanation::failure).containsOnlyOnce(failure);

        coordinator.heartbeat(ann, 2, List.of(new Progress(second, "", 0, 0, 0, Optional.empty())));
        coordinator.heartbeat(ann, 3, List.of(new Progress(first, "", 1, 0, 0, failure)));
        assertThat(explain()).map(ShardExplanation::failure).containsOnly(Optional.empty());
    }

    @Test
    void aWaveWithoutEndIsNotWaitedFor() {
        FakeSession ann = join("ann");
        pass(Duration.ofSeconds(5), ann);
        FakeSession bob = join("bob");
        for (long second = 0; second < Arrivals.LONGEST.toSeconds(); second++) {
            assertThat(ann.revoked).as("after %d s", second).isEmpty();
            FakeSession restless = join("cid");
            pass(Duration.ofSeconds(1), ann, bob, restless);
            coordinator.leave(restless, List.of());
            log.settle();
        }
        assertThat(ann.revoked).isNotEmpty();
    }

    @Test
    void whatNobodyHoldsIsGivenOutAtOnceInAWave() {
        FakeSession ann = join("ann");
        FakeSession bob = join("bob");
        coordinator.leave(ann, List.of());
        log.settle();
        assertThat(bob.held).hasSize(4);
    }

    @Test
    void anIdleGroupPutsNothingInTheLog() {
        FakeSession ann = join("ann");
        int before = log.applied.size();
        pass(Duration.ofMinutes(1), ann);
        assertThat(log.applied).hasSize(before);
        assertThat(ann.acknowledged).isNotEmpty();
    }

    @Test
    void aSilentWorkerIsReplacedAfterTheFailoverTime() {
        FakeSession ann = join("ann");
        FakeSession bob = joinAndWait("bob", ann);
        giveBack(ann);
        pass(Duration.ofSeconds(9), bob);
        assertThat(ann.end).isEmpty();
        assertThat(bob.held).hasSize(2);
        pass(Duration.ofSeconds(2), bob);
        assertThat(ann.end).contains(ErrorCode.SESSION_EXPIRED);
        assertThat(bob.held).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"no election", "election before", "election after"})
    void aShorterFailoverTimeTakesNothingFromAWorkerThatCountsOnTheLongerOne(String schedule) {
        join("ann");
        if (schedule.equals("election before")) {
            coordinator.lead();
        }
        FakeSession bob = beginJoin("bob", 1);
        log.settle();
        if (schedule.equals("election after")) {
            coordinator.lead();
            bob = beginJoin("bob", 1);
            log.settle();
        }

        pass(Duration.ofSeconds(9), bob);
        assertThat(bob.held).isEmpty();
        pass(Duration.ofSeconds(3), bob);
        assertThat(bob.held).hasSize(4);
        pass(Duration.ofSeconds(2));
        assertThat(bob.end).contains(ErrorCode.SESSION_EXPIRED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLogHasTheLongestFailoverTimeOfWorkersThatJoinTogether(boolean longerFirst) {
        coordinator.leave(join("ann"), List.of());
        log.settle();

        FakeSession first = beginJoin("bob", longerFirst ? 60 : 1);
        FakeSession second = beginJoin("cid", longerFirst ? 1 : 10);
        log.settle();

        assertThat(first.failover).hasSeconds(longerFirst ? 60 : 1);
        assertThat(second.failover).hasSeconds(longerFirst ? 1 : 10);
        assertThat(storedFailover()).hasSeconds(longerFirst ? 60 : 10);
    }

    @Test
    void theLogForgetsAFailoverTimeOnWhichNobodyCounts() {
        log.failing(true);
        beginJoin("bob", 60);
        log.failing(false);
        log.settle();
        join("ann");
        assertThat(storedFailover()).hasSeconds(10);

        beginJoin("ann", 2);
        log.settle();
        assertThat(storedFailover()).hasSeconds(2);
    }

    @Test
    void aWorkerThatMayHaveMissedARevocationKeepsItsFailoverTime() {
        FakeSession ann = beginJoin("ann", 60);
        log.settle();
        FakeSession bob = joinAndWait("bob", ann);
        assertThat(ann.revoked).hasSize(2);

        pass(Duration.ofSeconds(59), bob);
        assertThat(bob.held).isEmpty();
        pass(Duration.ofSeconds(2), bob);
        assertThat(bob.held).hasSize(4);
    }

    private FakeSession beginJoin(String worker, int failoverSeconds) {
        GroupSettings settings = new GroupSettings(
                Duration.ofSeconds(failoverSeconds), GroupSettings.DEFAULT.drain(), ReadMode.NOT_SAID);
        FakeSession session = new FakeSession();
        coordinator.join(
                session,
                new JoinRequest(
                        Commands.join("g", settings, Commands.trimHorizon("s")).getJoinGroup(),
                        worker,
                        "host",
                        0,
                        List.of()));
        return session;
    }

    private Duration storedFailover() {
        return log.state().group("g").orElseThrow().settings().failover();
    }

    @Test
    void whenTheControllerStoodStillNobodyIsToBlame() {
        FakeSession ann = join("ann");
        nanos += Duration.ofSeconds(30).toNanos();
        coordinator.tick();
        log.settle();
        assertThat(ann.end).isEmpty();
        pass(Duration.ofSeconds(11));
        assertThat(ann.end).contains(ErrorCode.SESSION_EXPIRED);
    }

    @Test
    void whatIsGivenBackWhileTheControllerStandsStillIsInTime() {
        FakeSession ann = join("ann");
        FakeSession bob = joinAndWait("bob", ann);
        nanos += Duration.ofSeconds(40).toNanos();
        coordinator.tick();
        log.settle();
        giveBack(ann);
        assertThat(ann.lost).isEmpty();
        assertThat(bob.held).hasSize(2);
    }

    @Test
    void aBrokenSessionTakesNothingFromAWorkerThatComesBack() {
        FakeSession ann = join("ann");
        coordinator.disconnected(ann);
        pass(Duration.ofSeconds(8));
        assertThat(explain()).extracting(ShardExplanation::state).containsOnly(State.HOLDER_SILENT);
        FakeSession again = join("ann", ann.held.values());
        assertThat(again.kept.orElseThrow()).containsExactlyInAnyOrderElementsOf(ann.held.values());
        pass(Duration.ofSeconds(8), again);
        assertThat(again.lost).isEmpty();
        assertThat(again.held).isEqualTo(ann.held);
    }

    @Test
    void aProcessThatComesWithoutItsLeasesGetsNewEpochs() {
        FakeSession ann = join("ann");
        FakeSession again = join("ann");
        assertThat(ann.end).contains(ErrorCode.RESOURCE_IN_USE);
        assertThat(again.kept).contains(List.of());
        assertThat(again.held.keySet()).isEqualTo(ann.held.keySet());
        again.held.forEach((shard, token) ->
                assertThat(token.epoch()).isGreaterThan(ann.held.get(shard).epoch()));
    }

    @Test
    void aNewLeaderGivesHoldersTheFailoverTime() {
        FakeSession ann = join("ann");
        coordinator.stopLeading(new MillraceException(ErrorCode.NOT_LEADER, "deposed"));
        assertThat(ann.end).contains(ErrorCode.NOT_LEADER);
        coordinator = new GroupCoordinator(log, () -> nanos, () -> MAX_WORKERS);
        coordinator.lead();
        FakeSession bob = join("bob");
        pass(Duration.ofSeconds(10), bob);
        assertThat(bob.held).isEmpty();
        FakeSession again = join("ann", ann.held.values());
        assertThat(again.held).isEqualTo(ann.held);
    }

    @Test
    void aNewLeaderTakesOverFromThoseThatDoNotComeBack() {
        join("ann");
        coordinator = new GroupCoordinator(log, () -> nanos, () -> MAX_WORKERS);
        coordinator.lead();
        FakeSession bob = join("bob");
        pass(Duration.ofMillis(11_400), bob);
        assertThat(bob.held).hasSize(4);
    }

    @Test
    void aRevocationThatIsNotHeededTimesOut() {
        FakeSession ann = join("ann");
        FakeSession bob = joinAndWait("bob", ann);
        pass(Duration.ofSeconds(29), ann, bob);
        assertThat(bob.held).isEmpty();
        pass(Duration.ofSeconds(2), ann, bob);
        assertThat(bob.held).hasSize(2);
        assertThat(ann.lost).hasSize(2).allMatch(lost -> lost.reason().contains("assigned to bob"));
    }

    @Test
    void whoComesBackIsRemindedOfWhatItWasAskedFor() {
        FakeSession ann = join("ann");
        joinAndWait("bob", ann);
        coordinator.disconnected(ann);
        FakeSession again = join("ann", ann.held.values());
        assertThat(again.revoked).containsExactlyInAnyOrderElementsOf(ann.revoked);
    }

    @Test
    void whoLeavesIsReplacedAtOnce() {
        FakeSession ann = join("ann");
        FakeSession bob = joinAndWait("bob", ann);
        giveBack(ann);
        coordinator.leave(ann, List.of());
        log.settle();
        assertThat(ann.completed).isTrue();
        assertThat(bob.held).hasSize(4);
        coordinator.leave(bob, List.of());
        log.settle();
        assertThat(log.state().group("g").orElseThrow().isHeld()).isFalse();
    }

    @Test
    void workersAreLimited() {
        join("a");
        join("b");
        join("c");
        assertThat(join("d").end).contains(ErrorCode.LIMIT_EXCEEDED);
        assertThat(join("c").end).as("a known worker may come back").isEmpty();
    }

    @Test
    void aJoinThatTheLogDoesNotTakeEndsTheSession() {
        log.failing(true);
        assertThat(join("ann").end).contains(ErrorCode.OVERLOADED);
    }

    @Test
    void whatADeletedGroupHadIsLostAndItsWorkersJoinAgain() {
        FakeSession ann = join("ann");
        log.propose(
                Commands.release(
                        "g",
                        "ann",
                        ann.held.values().stream()
                                .map(token -> Commands.lease(token.shardUid(), token.epoch(), Optional.empty()))
                                .toList()),
                new Ignored());
        log.propose(Commands.delete("g"), new Ignored());
        log.settle();
        pass(Duration.ofSeconds(2), ann);
        assertThat(ann.end).contains(ErrorCode.SESSION_EXPIRED);
    }

    private record Ignored() implements CoordinationLog.Decision {
        @Override
        public void decided(io.millrace.controller.coordination.CoordinationOutcome outcome) {
            assertThat(outcome).isNotNull();
        }

        @Override
        public void failed(MillraceException reason) {
            throw reason;
        }
    }

    @Test
    void childrenAreGivenOutWhenTheirParentWasRead() {
        FakeSession ann = join("ann");
        ShardId parent = new ShardId(0);
        var shard = log.world.stream("s").shard(parent).orElseThrow();
        log.world.accept(MetadataCommands.splitShard("s", parent, shard.range().middle()));
        ProcessInfo.Resharding process = (ProcessInfo.Resharding) log.world.process("s");
        log.world.accept(MetadataCommands.childrenOpened(process.id(), process.round()));
        pass(TICK, ann);
        assertThat(ann.held).hasSize(4);
        assertThat(explain())
                .filteredOn(it -> it.state() == State.WAITS_FOR_PARENTS)
                .hasSize(2)
                .allMatch(it -> it.reason().contains("shardId-000000000000 to be read to its end")
                        && it.reason().contains("at worker ann"));
        WriteQueue<CheckpointWrites.Write, Optional<Refused>> queue =
                new WriteQueue<>(log, new CheckpointWrites(coordinator::changed));
        List<Optional<Refused>> answers = new ArrayList<>();
        queue.offer(
                new CheckpointWrites.Write(
                        "g",
                        List.of(Commands.checkpoint(
                                shard.uid(), ann.held.get(shard.uid()).epoch(), LeasePosition.SHARD_END))),
                reply(answers));
        log.settle();
        assertThat(answers).containsExactly(Optional.empty());
        assertThat(ann.lost).isEmpty();
        assertThat(ann.held).hasSize(6);
    }

    @Test
    void aDeletedStreamIsLost() {
        FakeSession ann = join("ann");
        log.world.accept(MetadataCommands.deleteStream("s", false));
        log.world.accept(MetadataCommands.streamDropped(log.world.process("s").id()));
        pass(TICK, ann);
        assertThat(ann.held).isEmpty();
        assertThat(ann.lost).hasSize(4).allMatch(lost -> lost.reason().contains("no longer exists"));
        assertThat(explain()).extracting(ShardExplanation::state).containsExactly(State.STREAM_MISSING);
        assertThat(log.state().group("g").orElseThrow().leases()).isEmpty();
    }

    @Test
    void aShardThatNobodyTakesIsExplained() {
        FakeSession small = new FakeSession();
        coordinator.join(small, new JoinRequest(request("ann", List.of()).command(), "ann", "", 3, List.of()));
        log.settle();
        assertThat(small.held).hasSize(3);
        assertThat(explain())
                .filteredOn(it -> it.state() == State.NO_WORKER)
                .singleElement()
                .satisfies(it -> assertThat(it.reason()).contains("hold their maximum number of leases"));
        coordinator.leave(small, List.of());
        log.settle();
        assertThat(explain())
                .allMatch(it -> it.state() == State.NO_WORKER && it.reason().equals("the group has no workers"));
    }
}
