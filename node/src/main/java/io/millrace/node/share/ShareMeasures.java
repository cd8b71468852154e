package io.millrace.node.share;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.sharestate.ShareRules;
import io.millrace.node.sharestate.ShareWindow;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.ShareProgress;
import io.millrace.proto.storage.v1.ShareRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Measures the lag of share groups for the controllers. It changes nothing, and reads from disk. Thread-safe. */
final class ShareMeasures {
    private final ClusterView view;
    private final LedShares shares;
    private final ShardPositions positions;

    ShareMeasures(ClusterView view, LedShares shares, ShardPositions positions) {
        this.view = view;
        this.shares = shares;
        this.positions = positions;
    }

    /** Leaves out the partitions that this node does not lead or cannot measure. */
    CompletableFuture<MeasureShardsResponse> measure(MeasureShardsRequest request) {
        List<CompletableFuture<ShardMeasure>> measures = new ArrayList<>();
        for (KafkaOffsetState start : request.getShareStartsList()) {
            LedPartition.ifLed(view, start.getStreamUid(), start.getPartition())
                    .ifPresent(partition -> measures.add(CompletableFuture.completedFuture(partition)
                            .thenCompose(it -> measure(it, request.getShareGroup(), start))));
        }
        return CompletableFuture.allOf(measures.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> MeasureShardsResponse.newBuilder()
                        .addAllShards(measures.stream()
                                .filter(measure -> !measure.isCompletedExceptionally())
                                .map(CompletableFuture::join)
                                .toList())
                        .build());
    }

    private CompletableFuture<ShardMeasure> measure(LedPartition partition, String group, KafkaOffsetState start) {
        long lastUid = StoredShares.requireSettled(partition).uid();
        Optional<ShareRow> stored = StoredShares.progress(partition, group, start);
        ShareWindow window = new ShareWindow(
                stored.orElseGet(() -> StoredShares.startingAt(group, start, partition.startOffset())),
                ShareRules.of(GroupConfigs.DEFAULT));
        window.trim(partition.startOffset());
        ShareProgress progress = ShareProgress.newBuilder()
                .setStarted(stored.isPresent())
                .setWrittenMillis(stored.map(ShareRow::getWrittenMillis).orElse(0L))
                .setLockedRecords(shares.find(group, partition)
                        .filter(share -> share.epoch() >= start.getShareEpoch())
                        .map(share -> share.apply(ShareWindow::lockedRecords))
                        .orElse(0L))
                .setPendingDeadLetters(window.discarded().stream()
                        .mapToLong(range -> range.offsets().length())
                        .sum())
                .setDiscards(window.row().getDiscards())
                .build();
        CompletableFuture<List<ShardMeasure>> fromStart = from(partition, window.startOffset());
        CompletableFuture<List<ShardMeasure>> fromNext =
                window.nextOffset() == window.startOffset() ? fromStart : from(partition, window.nextOffset());
        return fromStart.thenCombine(fromNext, (all, undelivered) -> {
            long lag = window.unfinishedRecords()
                    + undelivered.stream().mapToLong(ShareMeasures::records).sum();
            long end = partition.endOffset();
            ShardMeasure oldest = all.stream()
                    .filter(shard -> records(shard) > 0)
                    .findFirst()
                    .orElse(ShardMeasure.getDefaultInstance());
            ShardMeasure.Builder measure = ShardMeasure.newBuilder()
                    .setShardUid(lastUid)
                    .setOffset(window.startOffset())
                    .setNextOffset(end)
                    .setHiddenOffsets(end - window.startOffset() - lag)
                    .setArrivalMillis(oldest.getArrivalMillis())
                    .setBytesPerRecord(oldest.getBytesPerRecord())
                    .setShare(progress);
            if (oldest.hasOldestTransaction() && oldest.getOffset() == oldest.getStableOffset()) {
                measure.setStableOffset(window.startOffset()).setOldestTransaction(oldest.getOldestTransaction());
            }
            return measure.build();
        });
    }

    /** Measures each shard of a partition from one of the partition's offsets on. */
    private CompletableFuture<List<ShardMeasure>> from(LedPartition partition, long offset) {
        return positions
                .measure(
                        partition.replica(),
                        partition.info().links().stream()
                                .map(link -> ShardPosition.newBuilder()
                                        .setShardUid(partition.shard(link).uid())
                                        .setOffset(Math.max(0, offset - link.baseOffset()))
                                        .build())
                                .toList())
                .thenApply(MeasureShardsResponse::getShardsList);
    }

    private static long records(ShardMeasure shard) {
        return shard.getNextOffset() - shard.getOffset() - shard.getHiddenOffsets();
    }
}
