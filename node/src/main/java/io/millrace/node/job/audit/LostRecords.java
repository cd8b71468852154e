package io.millrace.node.job.audit;

import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.proto.internal.v1.LostRange;
import io.millrace.proto.internal.v1.SkipLostRecordsRequest;
import io.millrace.proto.internal.v1.SkipLostRecordsResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.SkipRecords;
import io.millrace.proto.storage.v1.SkippedRange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the records of a stream that no replica has intact, and lets readers skip them when an operator asks for it. */
final class LostRecords {
    private static final Logger LOG = LoggerFactory.getLogger(LostRecords.class);

    private LostRecords() {}

    /** Runs on the group's leader. */
    static CompletableFuture<SkipLostRecordsResponse> skip(
            ClusterView view, StreamCatalog catalog, GroupReplica replica, SkipLostRecordsRequest request) {
        if (!replica.log().leadership().ready()) {
            throw Refusals.notLeader(view, replica.group());
        }
        StreamInfo stream = catalog.stream(request.getStreamName());
        SkipRecords.Builder command = SkipRecords.newBuilder();
        SkipLostRecordsResponse.Builder response = SkipLostRecordsResponse.newBuilder();
        for (CorruptBlocks.Extent lost : replica.maintenance()
                .integrity()
                .map(ReplicaIntegrity::stillLost)
                .orElse(List.of())) {
            catalog.shard(stream, lost.shardUid()).ifPresent(shard -> {
                command.addRanges(SkippedRange.newBuilder()
                        .setShardUid(lost.shardUid())
                        .setFromOffset(lost.from())
                        .setToOffset(lost.to())
                        .setGeneration(lost.generation())
                        .setArrivalMillis(lost.arrivalMillis()));
                response.addRanges(LostRange.newBuilder()
                        .setShardId(shard.id().toString())
                        .setFirstSequenceNumber(
                                shard.sequenceNumber(lost.from()).toString())
                        .setRecords(lost.to() - lost.from())
                        .setArrivalMillis(lost.arrivalMillis()));
            });
        }
        if (request.getDryRun() || command.getRangesCount() == 0) {
            return CompletableFuture.completedFuture(response.build());
        }
        GroupCommand entry = GroupCommand.newBuilder().setSkipRecords(command).build();
        return replica.propose(entry).thenApply(committed -> {
            response.getRangesList()
                    .forEach(range -> LOG.warn(
                            "Stream {}, {}: an operator skipped {} lost records from sequence number {}",
                            SafeText.of(stream.name()),
                            range.getShardId(),
                            range.getRecords(),
                            range.getFirstSequenceNumber()));
            return response.build();
        });
    }
}
