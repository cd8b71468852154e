package io.millrace.controller.coordination.api;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.LeasePosition;
import io.millrace.controller.coordination.command.KafkaGroupHandler;
import io.millrace.controller.coordination.kafkastate.GroupError;
import io.millrace.controller.coordination.kafkastate.KafkaGroup;
import io.millrace.controller.coordination.kafkastate.StreamPartition;
import io.millrace.controller.coordination.lag.ShardMeter;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Moves the offsets of a Kafka group to the positions that {@code millrace group reset} names. */
final class KafkaGroupResets {

    private final GroupBackend backend;

    KafkaGroupResets(GroupBackend backend) {
        this.backend = backend;
    }

    /** Commits an offset in every partition of the streams, and returns how many offsets it has replaced. */
    CompletableFuture<Integer> reset(KafkaGroup group, Collection<GroupStreamStart> starts) {
        KafkaGroupHandler.requireEmpty(group);
        MetadataImage image = backend.image();
        List<CompletableFuture<List<KafkaOffsetState>>> streams = starts.stream()
                .map(start -> offsets(
                        StreamPartition.topic(image, start.getStream())
                                .orElseThrow(() -> new MillraceException(
                                        ErrorCode.RESOURCE_NOT_FOUND, "Stream " + start.getStream() + " not found.")),
                        start))
                .toList();
        return allOf(streams).thenCompose(done -> {
            KafkaOffsetCommit.Builder commit =
                    KafkaOffsetCommit.newBuilder().setGeneration(-1).setShare(group.isShare());
            streams.forEach(offsets -> commit.addAllOffsets(offsets.join()));
            KafkaGroupCommand command = KafkaGroupCommand.newBuilder()
                    .setGroup(group.name())
                    .setCommit(commit)
                    .build();
            return backend.askKafka(kafka -> kafka.write(command))
                    .thenApply(results -> replaced(group, command.getCommit(), results));
        });
    }

    private static int replaced(KafkaGroup group, KafkaOffsetCommit commit, List<GroupError> results) {
        for (GroupError result : results) {
            if (result != GroupError.NONE) {
                throw result.because(
                        "Some offsets of the group '" + group.name() + "' were not stored: " + result + ".");
            }
        }
        return (int) commit.getOffsetsList().stream()
                .map(StreamPartition::of)
                .filter(group.offsets()::containsKey)
                .count();
    }

    private CompletableFuture<List<KafkaOffsetState>> offsets(StreamInfo stream, GroupStreamStart start) {
        LeasePosition position = start.hasTimestampMillis()
                ? new LeasePosition.AtTimestamp(start.getTimestampMillis())
                : LeasePosition.TRIM_HORIZON;
        Map<GroupId, Map<Long, LeasePosition>> byGroup = new TreeMap<>();
        stream.allShards()
                .forEach(shard -> byGroup.computeIfAbsent(shard.group(), id -> new HashMap<>())
                        .put(shard.uid(), position));
        Map<Long, ShardMeter.Measure> measures = new ConcurrentHashMap<>();
        List<CompletableFuture<Boolean>> calls = new ArrayList<>();
        byGroup.forEach((group, positions) -> {
            CompletableFuture<Boolean> call = new CompletableFuture<>();
            calls.add(call);
            backend.meter().measure(group, positions, part -> {
                measures.putAll(part);
                call.complete(true);
            });
        });
        return allOf(calls)
                .thenApply(done -> Partitions.all(stream).stream()
                        .map(partition -> KafkaOffsetState.newBuilder()
                                .setStreamUid(stream.uid())
                                .setPartition(partition.number())
                                .setOffset(offset(stream, partition, start.hasLatest(), measures))
                                .setLeaderEpoch(-1)
                                .build())
                        .toList());
    }

    private static long offset(
            StreamInfo stream, PartitionInfo partition, boolean latest, Map<Long, ShardMeter.Measure> measures) {
        long end = 0;
        for (PartitionInfo.Link link : partition.links()) {
            ShardMeter.Measure measure =
                    measures.get(stream.shard(link.shard()).orElseThrow().uid());
            if (measure == null) {
                throw new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "No server that holds " + link.shard() + " of " + stream.name() + " has responded. Try again.");
            }
            if (!latest && measure.records() > 0) {
                return link.baseOffset() + measure.offset();
            }
            end = link.baseOffset() + measure.nextOffset();
        }
        return partition.endOffset().orElse(end);
    }

    private static CompletableFuture<Void> allOf(List<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }
}
