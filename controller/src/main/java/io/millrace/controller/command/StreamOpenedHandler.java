package io.millrace.controller.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;

/** Shards enter the image all at once, and the stream is ACTIVE. */
public final class StreamOpenedHandler {

    private StreamOpenedHandler() {}

    public static Outcome handle(MetadataImage image, long processId) {
        if (!(image.processes().get(processId) instanceof ProcessInfo.Creating creating)) {
            return Outcome.UNCHANGED;
        }
        List<MetadataRecord> records = new ArrayList<>();
        StreamInfo stream = image.stream(creating.streamUid()).orElse(null);
        if (stream != null) {
            records.add(StreamHeads.withStatus(stream, StreamStatus.ACTIVE));
            creating.shards().forEach(shard -> records.add(MetadataRecords.shard(stream.uid(), shard)));
            records.addAll(MirrorPartitions.planned(stream));
        }
        records.add(MetadataRecords.processGone(creating.id()));
        return Outcome.done(records);
    }
}
