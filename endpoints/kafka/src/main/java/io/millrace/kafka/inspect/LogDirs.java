package io.millrace.kafka.inspect;

import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.kafka.api.LocalNode;
import io.millrace.kafka.api.RequestContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeLogDirs and AlterReplicaLogDirs: the data directory of this server, and the partitions that have a replica in it. */
final class LogDirs {

    private static final long UNKNOWN = -1;

    private LogDirs() {}

    static CompletableFuture<DescribeLogDirsResponseData> describe(
            RequestContext context, DescribeLogDirsRequestData request) {
        Visibility.requireCluster(context);
        return context.backend().node().storage().thenApply(storage -> {
            MetadataImage image = context.backend().image().get();
            NodeId self = context.backend().self();
            boolean measured = storage.totalBytes() > 0;
            DescribeLogDirsResult directory = new DescribeLogDirsResult()
                    .setLogDir(storage.directory())
                    .setTotalBytes(measured ? storage.totalBytes() : UNKNOWN)
                    .setUsableBytes(measured ? storage.freeBytes() : UNKNOWN)
                    .setIsCordoned(
                            image.node(self).filter(node -> !node.serves()).isPresent());
            requested(image, request)
                    .forEach((name, wanted) -> image.stream(name)
                            .filter(stream -> Visibility.isListed(context, stream))
                            .map(stream -> Partitions.all(stream).stream()
                                    .filter(partition ->
                                            wanted.test(partition.number()) && hasReplica(image, partition, self))
                                    .map(partition -> new DescribeLogDirsPartition()
                                            .setPartitionIndex(partition.number())
                                            .setPartitionSize(size(stream, partition, storage)))
                                    .toList())
                            .filter(partitions -> !partitions.isEmpty())
                            .ifPresent(partitions -> directory
                                    .topics()
                                    .add(new DescribeLogDirsTopic()
                                            .setName(name)
                                            .setPartitions(partitions))));
            return new DescribeLogDirsResponseData().setResults(List.of(directory));
        });
    }

    /** A server has one directory, so a replica either is where the request wants it, or cannot get there. */
    static CompletableFuture<AlterReplicaLogDirsResponseData> alter(
            RequestContext context, AlterReplicaLogDirsRequestData request) {
        Visibility.requireCluster(context);
        return context.backend().node().storage().thenApply(storage -> {
            Map<String, List<AlterReplicaLogDirPartitionResult>> results = new LinkedHashMap<>();
            for (var directory : request.dirs()) {
                boolean exists = directory.path().equals(storage.directory());
                for (var topic : directory.topics()) {
                    for (int number : topic.partitions()) {
                        Errors error = exists ? findReplica(context, topic.name(), number) : Errors.LOG_DIR_NOT_FOUND;
                        results.computeIfAbsent(topic.name(), name -> new ArrayList<>())
                                .add(new AlterReplicaLogDirPartitionResult()
                                        .setPartitionIndex(number)
                                        .setErrorCode(error.code()));
                    }
                }
            }
            AlterReplicaLogDirsResponseData response = new AlterReplicaLogDirsResponseData();
            results.forEach((name, partitions) -> response.results()
                    .add(new AlterReplicaLogDirTopicResult().setTopicName(name).setPartitions(partitions)));
            return response;
        });
    }

    private static Errors findReplica(RequestContext context, String topic, int number) {
        MetadataImage image = context.backend().image().get();
        boolean found = image.stream(topic)
                .filter(stream -> Visibility.isListed(context, stream))
                .flatMap(stream -> Partitions.get(stream, number))
                .filter(partition ->
                        hasReplica(image, partition, context.backend().self()))
                .isPresent();
        return found ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    /** Returns which partitions are requested, by topic. */
    private static Map<String, IntPredicate> requested(MetadataImage image, DescribeLogDirsRequestData request) {
        Map<String, IntPredicate> requested = new TreeMap<>();
        if (request.topics() == null) {
            image.visibleStreams().keySet().forEach(name -> requested.put(name, number -> true));
        } else {
            Map<String, Set<Integer>> numbers = new HashMap<>();
            request.topics()
                    .forEach(topic -> numbers.computeIfAbsent(topic.topic(), name -> new HashSet<>())
                            .addAll(topic.partitions()));
            numbers.forEach((name, wanted) -> requested.put(name, wanted::contains));
        }
        return requested;
    }

    private static boolean hasReplica(MetadataImage image, PartitionInfo partition, NodeId node) {
        return image.group(partition.group())
                .filter(group -> group.replicas().contains(node))
                .isPresent();
    }

    private static long size(StreamInfo stream, PartitionInfo partition, LocalNode.Storage storage) {
        return partition.links().stream()
                .flatMap(link -> stream.shard(link.shard()).stream())
                .mapToLong(shard -> storage.shardBytes().getOrDefault(shard.uid(), 0L))
                .sum();
    }
}
