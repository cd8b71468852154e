package io.millrace.raft.checkpoint;

import com.google.protobuf.ByteString;
import io.millrace.common.log.Checkpoint;

/**
 * A checkpoint from another member.
 *
 * @param configuration the group's members at the checkpoint or later, as Ratis encodes them
 */
public record FetchedCheckpoint(Checkpoint checkpoint, ByteString configuration) {}
