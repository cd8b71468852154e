package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.input.ShardIds;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.record.SequenceNumber;
import org.jspecify.annotations.Nullable;

/** What {@code get} and {@code tail} read. */
final class ReaderChoice {

    private ReaderChoice() {}

    /** The whole stream, or the shard that is named or that a sequence number belongs to. */
    static ReaderOptions of(Cluster cluster, String stream, @Nullable String shard, StartPosition start) {
        if (shard != null) {
            String id = ShardIds.find(cluster.admin().listShards(stream), stream, shard)
                    .shardId();
            return ReaderOptions.subscribed().withShard(id, start);
        }
        String sequence = start.sequenceNumber();
        if (sequence != null) {
            return of(
                    cluster,
                    stream,
                    String.valueOf(SequenceNumber.parse(sequence).shardNumber()),
                    start);
        }
        return ReaderOptions.subscribed().from(start);
    }
}
