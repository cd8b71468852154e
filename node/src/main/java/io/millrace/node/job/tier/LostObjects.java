package io.millrace.node.job.tier;

import io.millrace.common.error.SafeText;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectNames;
import io.millrace.proto.internal.v1.LostRange;
import io.millrace.proto.internal.v1.SkipLostRecordsRequest;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.SkipObjectRanges;
import io.millrace.proto.storage.v1.TierCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the records that the bucket has lost, and lets readers skip them when an operator asks for it (INV-9). Blocks. */
final class LostObjects {
    private static final Logger LOG = LoggerFactory.getLogger(LostObjects.class);
    /** Limits the objects that one call reads. */
    private static final int MAX_OBJECTS = 256;

    private final StreamCatalog catalog;
    private final CorruptObjects corrupt;
    private final TierLog log;

    LostObjects(StreamCatalog catalog, CorruptObjects corrupt, TierLog log) {
        this.catalog = catalog;
        this.corrupt = corrupt;
        this.log = log;
    }

    /**
     * Runs on the leader. Each object that a read has found to be corrupt is read again, so nothing is skipped that is
     * back. Losses often come in a row, so the objects after it are checked up to the first intact one.
     */
    List<LostRange> skip(GroupReplica replica, SkipLostRecordsRequest request) {
        StreamInfo stream = catalog.stream(request.getStreamName());
        List<LostRange> ranges = new ArrayList<>();
        Set<Long> checked = new HashSet<>();
        List<ObjectRow> suspects = corrupt.all().stream()
                .filter(finding -> finding.group().equals(replica.group()))
                .map(CorruptObjects.Finding::object)
                .sorted(Comparator.comparingLong(ObjectRow::getShardUid).thenComparingLong(ObjectRow::getFromOffset))
                .toList();
        for (ObjectRow suspect : suspects) {
            Optional<ShardInfo> shard = catalog.shard(stream, suspect.getShardUid());
            Optional<ObjectRow> next = shard.flatMap(it -> replica.tier().current(suspect));
            while (next.isPresent()
                    && checked.size() < MAX_OBJECTS
                    && checked.add(next.get().getId())) {
                ObjectRow object = next.get();
                List<ObjectRange> lost = corrupt.check(replica.group(), object);
                if (lost.isEmpty()) {
                    break;
                }
                lost.forEach(range -> ranges.add(describe(shard.orElseThrow(), object, range)));
                if (!request.getDryRun()) {
                    skip(replica, stream, object, lost);
                }
                // An object whose records are all on disk too is uploaded again instead.
                next = replica.shard(object.getShardUid())
                        .filter(view -> object.getToOffset() < view.offsets().local())
                        .flatMap(view -> replica.tier().objectAt(view.uid(), object.getToOffset()));
            }
        }
        return ranges;
    }

    private void skip(GroupReplica replica, StreamInfo stream, ObjectRow object, List<ObjectRange> lost) {
        log.commit(
                replica,
                TierCommand.newBuilder()
                        .setSkip(SkipObjectRanges.newBuilder()
                                .setShardUid(object.getShardUid())
                                .setToOffset(object.getToOffset())
                                .setId(object.getId())
                                .addAllRanges(lost)));
        corrupt.forget(object);
        LOG.warn(
                "Stream {}: an operator skipped {} lost records of the object {}",
                SafeText.of(stream.name()),
                lost.stream()
                        .mapToLong(range -> range.getToOffset() - range.getFromOffset())
                        .sum(),
                ObjectNames.key(object));
    }

    private static LostRange describe(ShardInfo shard, ObjectRow object, ObjectRange range) {
        return LostRange.newBuilder()
                .setShardId(shard.id().toString())
                .setFirstSequenceNumber(
                        shard.sequenceNumber(range.getFromOffset()).toString())
                .setRecords(range.getToOffset() - range.getFromOffset())
                .setArrivalMillis(object.getFirstArrivalMillis())
                .build();
    }
}
