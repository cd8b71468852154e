package io.millrace.controller.stream.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.process.DataGroupCommand;
import io.millrace.controller.process.PhaseWork;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The shards of a deleted stream get a fence that no earlier image knows, before its name is in use again. */
class NameFencesTest {
    private final World world = World.withGroups(FeatureLevels.FENCED_DELETIONS - 1).stream("s", 3);
    private final List<Long> shards =
            world.stream("s").allShards().stream().map(ShardInfo::uid).toList();
    private final MetadataImage late = world.image();

    @Test
    void aDeletionFencesTheShards() {
        delete(FeatureLevels.FENCED_DELETIONS);

        PhaseWork work = onlyWork();
        assertFenced(work);
        world.accept(work.whenDone());
        assertThat(world.image().processes()).isEmpty();
    }

    @Test
    void afterAnOldDeletionTheNextStreamOfTheNameFencesThem() {
        delete(FeatureLevels.FENCED_DELETIONS - 1);
        assertThat(world.image().processes()).isEmpty();

        world.accept(World.create("s", 1));

        assertFenced(onlyWork());
    }

    @Test
    void aNewStreamDoesNotRelyOnAPurgeThatIsUnfinished() {
        delete(FeatureLevels.FENCED_DELETIONS - 1);
        world.accept(UndeleteCommands.purge("s", 0));

        world.accept(World.create("s", 1));

        assertFenced(ProcessSteps.step(world.process("s"), world.image()));
    }

    @Test
    void aNewStreamFencesItsPredecessorEvenIfTheClocksWentBack() {
        delete(FeatureLevels.FENCED_DELETIONS);
        world.accept(onlyWork().whenDone());
        world.wait(Duration.ofHours(-1)).stream("s", 1);
        long unfenced = world.shard("s", 0).uid();
        world.accept(UndeleteCommands.keeping(MetadataCommands.deleteStream("s", false)));

        world.accept(World.create("s", 1));

        assertThat(fences(ProcessSteps.step(world.process("s"), world.image())))
                .anySatisfy(fence -> assertThat(fence.shardUids()).contains(unfenced));
    }

    @Test
    void noStreamIsUndeletedIntoOrOutOfANameThatIsNotFencedYet() {
        world.stream("other", 1);
        world.accept(UndeleteCommands.keeping(MetadataCommands.deleteStream("other", false)));
        delete(FeatureLevels.FENCED_DELETIONS);

        world.refuse(UndeleteCommands.undelete("other", 0, "s"), ErrorCode.RESOURCE_IN_USE, "deletion of stream s");
        world.refuse(UndeleteCommands.undelete("s", 0, "saved"), ErrorCode.RESOURCE_IN_USE, "deletion of stream s");

        world.accept(onlyWork().whenDone());
        world.accept(UndeleteCommands.undelete("other", 0, "s"));
    }

    @Test
    void aLateDeletionSparesTheNextStreamOfTheName() {
        MetadataEntry.Builder repeated = MetadataCommands.deleteStream("s", false).toBuilder();
        repeated.getDeleteStreamBuilder().setStreamUid(world.stream("s").uid());
        delete(FeatureLevels.FENCED_DELETIONS);
        world.stream("s", 1);

        world.refuse(repeated.build(), ErrorCode.RESOURCE_NOT_FOUND, "not found");
    }

    @Test
    void aMoveWhoseTargetHasCopiedTheUnfencedShardIsCanceled() {
        world.accept(MetadataCommands.raiseLevel(FeatureLevels.FENCED_DELETIONS));
        ShardInfo first = world.shard("s", 0);
        world.accept(
                BalanceCommands.move(world.stream("s").uid(), 0, first.group().value() % 3 + 1));
        world.accept(UndeleteCommands.keeping(MetadataCommands.deleteStream("s", false)));

        world.accept(BalanceCommands.switchGroup(world.image().balance().moves().lastKey(), 1, 1));

        assertThat(DeletedStreams.named(world.image(), "s").get(0).allShards()).contains(first);
    }

    @Test
    void aMoveIsCanceledEvenIfTheClocksWentBackBeforeTheDeletion() {
        ShardInfo first = beginMove(world.stream("s").uid());
        world.wait(Duration.ofSeconds(-1));
        delete(FeatureLevels.FENCED_DELETIONS);

        assertThat(afterTheSwitch(
                        DeletedStreams.named(world.image(), "s").get(0).uid()))
                .isEqualTo(first);
    }

    @Test
    void aMoveIsCanceledEvenIfTheStreamIsUndeletedUnderAnotherName() {
        long uid = world.stream("s").uid();
        ShardInfo first = beginMove(uid);
        delete(FeatureLevels.FENCED_DELETIONS);
        world.accept(onlyWork().whenDone());
        world.accept(UndeleteCommands.undelete("s", 0, "saved"));

        assertThat(afterTheSwitch(uid)).isEqualTo(first);
    }

    @Test
    void aFencedStreamCanMoveEvenIfTheClocksWentBack() {
        long uid = world.stream("s").uid();
        delete(FeatureLevels.FENCED_DELETIONS);
        world.accept(onlyWork().whenDone());
        world.wait(Duration.ofHours(-1));
        ShardInfo first = beginMove(uid);

        assertThat(afterTheSwitch(uid).group()).isNotEqualTo(first.group());
    }

    private ShardInfo beginMove(long streamUid) {
        world.accept(MetadataCommands.raiseLevel(FeatureLevels.FENCED_DELETIONS));
        ShardInfo first = firstShard(streamUid);
        world.accept(BalanceCommands.move(streamUid, 0, first.group().value() % 3 + 1));
        return first;
    }

    private ShardInfo afterTheSwitch(long streamUid) {
        world.accept(BalanceCommands.switchGroup(world.image().balance().moves().lastKey(), 1, 1));
        return firstShard(streamUid);
    }

    private ShardInfo firstShard(long streamUid) {
        return world.image().stream(streamUid)
                .orElseThrow()
                .shard(new ShardId(0))
                .orElseThrow();
    }

    private void delete(int level) {
        world.accept(MetadataCommands.raiseLevel(level));
        world.accept(UndeleteCommands.keeping(MetadataCommands.deleteStream("s", false)));
    }

    private PhaseWork onlyWork() {
        assertThat(world.image().processes()).hasSize(1);
        return ProcessSteps.step(world.image().processes().values().iterator().next(), world.image());
    }

    private static List<DataGroupCommand.Fence> fences(PhaseWork work) {
        return work.calls().stream()
                .map(PhaseWork.Call::command)
                .filter(DataGroupCommand.Fence.class::isInstance)
                .map(DataGroupCommand.Fence.class::cast)
                .toList();
    }

    private void assertFenced(PhaseWork work) {
        List<DataGroupCommand.Fence> fences = fences(work);
        assertThat(fences.stream().flatMap(fence -> fence.shardUids().stream()))
                .containsExactlyInAnyOrderElementsOf(shards);
        assertThat(fences).allSatisfy(it -> {
            assertThat(it.fence().getMirror()).isFalse();
            assertThat(it.fence().getDeleted()).isTrue();
            assertThat(it.fence().getEpoch())
                    .isBetween(late.cluster().nextUid(), world.image().cluster().nextUid() - 1);
        });
    }
}
