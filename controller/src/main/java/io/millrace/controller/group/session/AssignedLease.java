package io.millrace.controller.group.session;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import java.util.Optional;

/**
 * A lease as its new holder needs it.
 *
 * @param stream name of the stream
 * @param streamUid unique number of the stream
 * @param shard the shard
 * @param epoch fencing token
 * @param position where to go on
 * @param prepared what a holder was about to deliver from there on
 */
public record AssignedLease(
        String stream,
        long streamUid,
        ShardInfo shard,
        long epoch,
        LeasePosition position,
        Optional<Prepared> prepared) {}
