package io.millrace.node.replica.state;

import io.millrace.node.shard.CleanState;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MarkCleaned;

/**
 * The result of a pass of the cleaner.
 *
 * @param shardUid the last shard of the partition, which stores the state
 */
public record CleanedPartition(long shardUid, CleanState state) {

    /** Returns the command that stores the result. */
    public GroupCommand command() {
        return GroupCommand.newBuilder()
                .setMarkCleaned(MarkCleaned.newBuilder().setShardUid(shardUid).setState(RowCodec.cleanState(state)))
                .build();
    }
}
