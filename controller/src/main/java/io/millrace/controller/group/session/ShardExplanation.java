package io.millrace.controller.group.session;

import io.millrace.common.group.ReportedFailure;
import java.util.Optional;

/**
 * Why a shard is or is not held.
 *
 * @param stream name of the stream
 * @param shardId id of the shard; empty when the stream does not exist
 * @param state where its lease is in its life
 * @param owner holder; empty = nobody
 * @param reason sentence for a person
 * @param failure what its worker reports
 */
public record ShardExplanation(
        String stream, String shardId, State state, String owner, String reason, Optional<ReportedFailure> failure) {

    /** Explains a shard without a failure. */
    public ShardExplanation(String stream, String shardId, State state, String owner, String reason) {
        this(stream, shardId, state, owner, reason, Optional.empty());
    }

    ShardExplanation failingWith(ReportedFailure reported) {
        return new ShardExplanation(
                stream, shardId, state, owner, reported.describe() + "; " + reason, Optional.of(reported));
    }

    /** Where a lease is in its life. */
    public enum State {
        HELD,
        REVOKED,
        HOLDER_SILENT,
        ASSIGNING,
        WAITS_FOR_PARENTS,
        NO_WORKER,
        FINISHED,
        BEFORE_START,
        STREAM_MISSING
    }
}
