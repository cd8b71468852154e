package io.millrace.controller.stream.command;

import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.StreamState;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Stream records that differ from a stream in one respect. */
public final class StreamHeads {

    private StreamHeads() {}

    public static MetadataRecord withStatus(StreamInfo stream, StreamStatus status) {
        return MetadataRecords.stream(MetadataRecords.state(stream).setStage(MetadataRecords.stage(status)));
    }

    /** UPDATING, with shard numbers drawn. */
    public static MetadataRecord updating(StreamInfo stream, int nextShardNumber, List<Long> shardCountUpdates) {
        return MetadataRecords.stream(counted(stream, shardCountUpdates)
                .setStage(MetadataRecords.stage(StreamStatus.UPDATING))
                .setNextShardNumber(nextShardNumber));
    }

    static MetadataRecord withShardCountUpdates(StreamInfo stream, List<Long> updates) {
        return MetadataRecords.stream(counted(stream, updates));
    }

    private static StreamState.Builder counted(StreamInfo stream, List<Long> shardCountUpdates) {
        return MetadataRecords.state(stream)
                .clearShardCountUpdateMillis()
                .addAllShardCountUpdateMillis(shardCountUpdates);
    }

    static MetadataRecord withMode(StreamInfo stream, StreamMode mode, List<Long> modeChanges) {
        return MetadataRecords.stream(MetadataRecords.state(stream)
                .setOnDemand(mode == StreamMode.ON_DEMAND)
                .clearModeChangeMillis()
                .addAllModeChangeMillis(modeChanges));
    }

    static MetadataRecord withTags(StreamInfo stream, Map<String, String> tags) {
        return MetadataRecords.stream(MetadataRecords.state(stream).clearTags().putAllTags(tags));
    }

    static MetadataRecord withRetention(StreamInfo stream, Duration retention) {
        return MetadataRecords.stream(MetadataRecords.state(stream).setRetentionMillis(retention.toMillis()));
    }

    static MetadataRecord withMaxRecordKib(StreamInfo stream, int kib) {
        return MetadataRecords.stream(MetadataRecords.state(stream).setMaxRecordKib(kib));
    }

    public static MetadataRecord withName(StreamInfo stream, String name) {
        return MetadataRecords.stream(MetadataRecords.state(stream).setName(name));
    }
}
