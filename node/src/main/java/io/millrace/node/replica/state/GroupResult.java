package io.millrace.node.replica.state;

import io.millrace.common.error.ErrorCode;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.proto.storage.v1.ShardHandover;
import java.util.List;

/** What a data group's state machine answers to a command. */
public sealed interface GroupResult {

    /** To Append: one result per block and one per step of a queue, in order. */
    record Appended(List<AppendOutcome> blocks, List<StepResult> queueSteps) implements GroupResult {

        public Appended(List<AppendOutcome> blocks) {
            this(blocks, List.of());
        }
    }

    /** To the step that freezes shards: the state with which they continue in another group. */
    record Frozen(List<ShardHandover> shards) implements GroupResult {}

    /** To the writes of share groups: whether each was applied, in order. */
    record SharesWritten(List<Boolean> applied) implements GroupResult {}

    /** To any other command that was carried out. */
    record Done() implements GroupResult {}

    /** To a command that was refused as a whole. */
    record Refused(ErrorCode code, String message) implements GroupResult {}
}
