package io.millrace.kafka.metadata;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitions;
import io.millrace.kafka.api.Handler;
import io.millrace.kafka.api.RequestContext;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;

/** Serves DescribeTopicPartitions, which has the contents of Metadata in pages that are ordered by topic and partition. */
final class TopicPages implements Handler<DescribeTopicPartitionsRequestData> {

    /** Kafka's default for {@code max.request.partition.size.limit}. */
    private static final int MAX_PARTITIONS = 2000;

    private final MetadataHandler metadata;

    TopicPages(MetadataHandler metadata) {
        this.metadata = metadata;
    }

    @Override
    public CompletableFuture<DescribeTopicPartitionsResponseData> handle(
            RequestContext context, DescribeTopicPartitionsRequestData request) {
        DescribeTopicPartitionsRequestData.Cursor from =
                Objects.requireNonNullElseGet(request.cursor(), DescribeTopicPartitionsRequestData.Cursor::new);
        NavigableSet<String> names = new TreeSet<>();
        request.topics().forEach(topic -> names.add(topic.name()));
        if (from.partitionIndex() < 0
                || (request.cursor() != null && !names.isEmpty() && !names.contains(from.topicName()))) {
            throw new InvalidRequestException("The cursor must name a partition of one of the requested topics.");
        }
        int limit = Math.max(1, Math.min(request.responsePartitionLimit(), MAX_PARTITIONS));
        if (names.isEmpty()) {
            return metadata.describeAll(context, from.topicName(), limit)
                    .thenApply(all -> page(context, all, from, limit));
        }
        List<String> first = firstNames(context, names.tailSet(from.topicName(), true), from, limit);
        return metadata.describeNames(context, first, false).thenApply(all -> {
            DescribeTopicPartitionsResponseData page = page(context, all, from, limit);
            String next = first.isEmpty() ? null : names.higher(first.getLast());
            return page.nextCursor() != null || next == null
                    ? page
                    : page.setNextCursor(new DescribeTopicPartitionsResponseData.Cursor().setTopicName(next));
        });
    }

    /** Returns the names that fill a page, as far as the local image knows, so that no page costs as much as all. */
    private static List<String> firstNames(
            RequestContext context, Set<String> names, DescribeTopicPartitionsRequestData.Cursor from, int limit) {
        MetadataImage image = context.backend().image().get();
        List<String> first = new ArrayList<>();
        long room = (long) limit + from.partitionIndex();
        for (Iterator<String> rest = names.iterator(); room > 0 && rest.hasNext(); ) {
            String name = rest.next();
            first.add(name);
            room -= MetadataHandler.mayDescribe(context, name)
                    ? image.stream(name).map(Partitions::count).orElse(0)
                    : 0;
        }
        return first;
    }

    private static DescribeTopicPartitionsResponseData page(
            RequestContext context,
            MetadataResponseData all,
            DescribeTopicPartitionsRequestData.Cursor from,
            int limit) {
        DescribeTopicPartitionsResponseData page = new DescribeTopicPartitionsResponseData();
        int room = limit;
        for (MetadataResponseTopic topic : all.topics()) {
            int order = topic.name().compareTo(from.topicName());
            if (order < 0) {
                continue;
            }
            if (room == 0) {
                return page.setNextCursor(cursor(topic, 0));
            }
            int count = topic.partitions().size();
            int first = order == 0 ? Math.min(from.partitionIndex(), count) : 0;
            int end = Math.min(count, first + room);
            page.topics()
                    .add(new DescribeTopicPartitionsResponseTopic()
                            .setErrorCode(topic.errorCode())
                            .setName(topic.name())
                            .setTopicId(topic.topicId())
                            .setTopicAuthorizedOperations(AuthorizedOperations.onTopic(context, topic.name()))
                            .setPartitions(topic.partitions().subList(first, end).stream()
                                    .map(TopicPages::partition)
                                    .toList()));
            if (end < count) {
                return page.setNextCursor(cursor(topic, end));
            }
            room -= end - first;
        }
        return page;
    }

    private static DescribeTopicPartitionsResponseData.Cursor cursor(MetadataResponseTopic topic, int partition) {
        return new DescribeTopicPartitionsResponseData.Cursor()
                .setTopicName(topic.name())
                .setPartitionIndex(partition);
    }

    /** Raft elects only replicas that have every committed record, so there are no further eligible leaders. */
    private static DescribeTopicPartitionsResponsePartition partition(MetadataResponsePartition partition) {
        return new DescribeTopicPartitionsResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setLeaderId(partition.leaderId())
                .setLeaderEpoch(partition.leaderEpoch())
                .setReplicaNodes(partition.replicaNodes())
                .setIsrNodes(partition.isrNodes())
                .setOfflineReplicas(partition.offlineReplicas())
                .setEligibleLeaderReplicas(List.of())
                .setLastKnownElr(List.of());
    }
}
