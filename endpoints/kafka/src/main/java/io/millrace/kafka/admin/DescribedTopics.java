package io.millrace.kafka.admin;

import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.PartitionDescription;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** The topics that a request names, as the leading controller knows them and as far as the caller may see them. */
record DescribedTopics(Map<String, Topic> byName, Set<String> denied) {

    static CompletableFuture<DescribedTopics> of(RequestContext context, int timeoutMillis, Collection<String> names) {
        Set<String> denied = new HashSet<>();
        DescribeTopicsRequest.Builder query = DescribeTopicsRequest.newBuilder();
        for (String name : Set.copyOf(names)) {
            if (authorize(context, name)) {
                query.addNames(name);
            } else {
                denied.add(name);
            }
        }
        return new AdminRequest(context, timeoutMillis)
                .call(TopicServiceGrpc.getDescribeTopicsMethod(), query.build())
                .thenApply(response -> {
                    Map<String, Topic> byName = new LinkedHashMap<>();
                    response.getTopicsList().forEach(topic -> byName.put(topic.getName(), topic));
                    return new DescribedTopics(byName, denied);
                });
    }

    /** Returns the names of all topics that the caller may describe. */
    static List<String> visibleNames(RequestContext context) {
        return context.backend().image().get().visibleStreams().keySet().stream()
                .filter(name -> context.allows(TopicServiceGrpc.getDescribeTopicsMethod(), query(name)))
                .toList();
    }

    /** Returns whether the caller may describe a topic that it has named. */
    static boolean authorize(RequestContext context, String name) {
        return context.authorize(TopicServiceGrpc.getDescribeTopicsMethod(), query(name));
    }

    /** Returns the outcome that {@code decide} gives for a partition, or the reason why the partition is not available. */
    ApiError outcome(String name, int partition, Function<PartitionDescription, ApiError> decide) {
        if (denied.contains(name)) {
            return new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        Topic topic = byName.get(name);
        return topic == null || partition < 0 || partition >= topic.getPartitionsCount()
                ? new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION)
                : decide.apply(topic.getPartitions(partition));
    }

    private static DescribeTopicsRequest query(String name) {
        return DescribeTopicsRequest.newBuilder().addNames(name).build();
    }
}
