package io.millrace.controller.stream.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.Uids;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import java.util.ArrayList;
import java.util.List;

/** Gives the shards of a stream a new fence, after which no node serves them with earlier metadata. The stream is UPDATING until then. */
public final class StreamFences {

    private StreamFences() {}

    /** Returns the command that fences a stream. It changes nothing unless the stream is ACTIVE. */
    public static MetadataEntry command(long streamUid) {
        return MetadataEntry.newBuilder().setFenceStream(streamUid).build();
    }

    public static Outcome handle(MetadataImage image, Stamp stamp, long streamUid) {
        return image.stream(streamUid)
                .filter(stream -> stream.status() == StreamStatus.ACTIVE)
                .<Outcome>map(stream -> Outcome.done(
                        begin(image, stamp, stream, stream.mirror().toBuilder(), stream.nextShardNumber())))
                .orElse(Outcome.UNCHANGED);
    }

    /** Returns the changes that begin this for an ACTIVE stream. */
    public static List<MetadataRecord> begin(
            MetadataImage image, Stamp stamp, StreamInfo stream, MirrorStreamState.Builder state, int nextShardNumber) {
        Uids uids = new Uids(image);
        long id = uids.next();
        return new ArrayList<>(List.of(
                uids.record(),
                MirrorStreams.record(state.setStreamUid(stream.uid())
                        .setFenceEpoch(id)
                        .clearPurgedRestores()
                        .addAllPurgedRestores(stream.mirror().getPurgedRestoresList())),
                StreamHeads.updating(stream, nextShardNumber, stream.capacity().shardCountUpdates()),
                MetadataRecords.process(new ProcessInfo.Resharding(
                        id, stream.uid(), stamp.nowMillis(), 0, 0, ProcessInfo.ReshardPhase.SEALING, List.of()))));
    }

    /** Adds a fence if an outcome starts to encrypt a stream, because a leader with late metadata would store plain text. */
    public static Outcome ifEncrypted(MetadataImage image, Stamp stamp, MetadataEntry entry, Outcome outcome) {
        if (entry.getFeatureLevel() < FeatureLevels.FENCED_ENCRYPTION
                || !(outcome instanceof Outcome.Accepted accepted)) {
            return outcome;
        }
        MetadataImage after = MetadataDelta.next(image, image.version(), accepted.records());
        List<MetadataRecord> records = new ArrayList<>(accepted.records());
        accepted.records().stream()
                .filter(MetadataRecord::hasStreamOptions)
                .flatMap(record -> image.stream(record.getStreamOptions().getStreamUid()).stream())
                .filter(before -> before.status() == StreamStatus.ACTIVE
                        && !before.options().isEncrypted())
                .flatMap(before -> after.stream(before.uid()).stream())
                .filter(stream -> stream.options().isEncrypted())
                .findFirst()
                .ifPresent(stream -> records.addAll(
                        begin(after, stamp, stream, stream.mirror().toBuilder(), stream.nextShardNumber())));
        return new Outcome.Accepted(records, accepted.response());
    }
}
