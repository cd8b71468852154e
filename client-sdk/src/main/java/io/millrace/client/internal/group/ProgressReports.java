package io.millrace.client.internal.group;

import io.millrace.client.internal.lease.FencingToken;
import io.millrace.proto.api.v1.LeaseProgress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What a worker says of its shards with a heartbeat: those that moved since the last one. The lag of a failing shard always
 * grows, so a new coordinator learns of its failure too. For the worker's thread.
 */
final class ProgressReports {

    private final Map<FencingToken, LeaseProgress> said = new HashMap<>();

    List<LeaseProgress> since(Collection<ShardConsumer> shards) {
        List<LeaseProgress> news = new ArrayList<>();
        for (ShardConsumer shard : shards) {
            LeaseProgress now = progress(shard);
            if (!now.equals(said.put(shard.token(), now))) {
                news.add(now);
            }
        }
        return news;
    }

    void forget(FencingToken lease) {
        said.remove(lease);
    }

    private static LeaseProgress progress(ShardConsumer shard) {
        ShardCounters counters = shard.counters();
        LeaseProgress.Builder progress = LeaseProgress.newBuilder();
        shard.problem().map(ShardFailure::toProto).ifPresent(progress::setFailure);
        return progress.setLease(GroupMessages.token(shard.token()))
                .setSequenceNumber(counters.lastGiven().map(Object::toString).orElse(""))
                .setMillisBehindLatest(shard.millisBehind())
                .setRecords(counters.records())
                .setProcessingMillis(counters.processingMillis())
                .build();
    }
}
