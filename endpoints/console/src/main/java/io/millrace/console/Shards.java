package io.millrace.console;

import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.records.SearchedShard;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.ListShardsResponse;
import io.millrace.proto.api.v1.Shard;
import java.util.ArrayList;
import java.util.List;

/** All shards of a stream that still hold records or take them. */
final class Shards {

    private static final int PAGE = 10_000;

    private Shards() {}

    /** In order of their numbers. */
    static List<Shard> all(Visible visible, String stream) {
        List<Shard> shards = new ArrayList<>();
        ListShardsRequest.Builder request = ListShardsRequest.newBuilder().setStreamName(stream);
        ListShardsResponse page;
        do {
            page = visible.look(
                    AdminServiceGrpc.getListShardsMethod(),
                    request.setMaxResults(PAGE).build());
            shards.addAll(page.getShardsList());
            if (page.getShardsCount() > 0) {
                request.setExclusiveStartShardId(
                        page.getShards(page.getShardsCount() - 1).getShardId());
            }
        } while (!page.getNextToken().isEmpty());
        return shards;
    }

    static SearchedShard searched(Shard shard) {
        SequenceNumber first = SequenceNumber.parse(shard.getStartingSequenceNumber());
        return new SearchedShard(
                first.shardNumber(),
                first.epochSeconds(),
                new HashKeyRange(HashKey.parse(shard.getStartingHashKey()), HashKey.parse(shard.getEndingHashKey())));
    }
}
