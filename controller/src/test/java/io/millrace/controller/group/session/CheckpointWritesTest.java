package io.millrace.controller.group.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CheckpointWritesTest extends CoordinatorRig {

    @Test
    void checkpointsThatComeWhileOneIsUnderWayShareTheNextEntry() {
        FakeSession ann = join("ann");
        WriteQueue<CheckpointWrites.Write, Optional<Refused>> queue =
                new WriteQueue<>(log, new CheckpointWrites(group -> {}));
        int before = log.applied.size();
        List<Optional<Refused>> answers = new ArrayList<>();
        ann.held
                .values()
                .forEach(token -> queue.offer(
                        new CheckpointWrites.Write(
                                "g",
                                List.of(Commands.checkpoint(
                                        token.shardUid(), token.epoch() + 100, LeasePosition.SHARD_END))),
                        reply(answers)));
        log.settle();
        assertThat(log.applied).hasSize(before + 2);
        assertThat(answers).hasSize(4).allMatch(answer -> answer.orElseThrow().code() == ErrorCode.LEASE_LOST);
    }

    @Test
    void aGroupThatFloodsTheQueueLeavesRoomForOthers() {
        WriteQueue<CheckpointWrites.Write, Optional<Refused>> queue =
                new WriteQueue<>(log, new CheckpointWrites(group -> {}));
        List<Optional<Refused>> answers = new ArrayList<>();
        StoredCheckpoint entry = Commands.checkpoint(1, 1, LeasePosition.SHARD_END);
        List<StoredCheckpoint> many = java.util.Collections.nCopies(1000, entry);
        for (int round = 1; round <= 2; round++) {
            answers.clear();
            for (int i = 0; i < 200; i++) {
                queue.offer(new CheckpointWrites.Write("careless", many), reply(answers));
            }
            // One is in flight, and half of the queue is taken.
            assertThat(answers)
                    .hasSize(149)
                    .allMatch(answer -> answer.orElseThrow().code() == ErrorCode.OVERLOADED);
            assertThat(log.fullQueues).isEqualTo(149 * round);

            List<Optional<Refused>> ofOther = new ArrayList<>();
            queue.offer(new CheckpointWrites.Write("g", many), reply(ofOther));
            log.settle();

            assertThat(ofOther)
                    .hasSize(1000)
                    .noneMatch(answer -> answer.orElseThrow().code() == ErrorCode.OVERLOADED);
        }
    }

    @Test
    void aFailedEntryFailsItsCheckpointsAndTheNextOnesGoOn() {
        join("ann");
        WriteQueue<CheckpointWrites.Write, Optional<Refused>> queue =
                new WriteQueue<>(log, new CheckpointWrites(group -> {}));
        List<Optional<Refused>> answers = new ArrayList<>();
        StoredCheckpoint entry = Commands.checkpoint(1, 1, LeasePosition.SHARD_END);
        log.failing(true);
        queue.offer(new CheckpointWrites.Write("g", List.of(entry)), reply(answers));
        log.failing(false);
        queue.offer(new CheckpointWrites.Write("g", List.of(entry)), reply(answers));
        log.settle();
        assertThat(answers)
                .extracting(answer -> answer.orElseThrow().code())
                .containsExactly(ErrorCode.OVERLOADED, ErrorCode.LEASE_LOST);
    }
}
