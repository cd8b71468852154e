package io.millrace.kafka.metadata;

import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import java.util.function.Predicate;

/**
 * The topics that a request needs.
 *
 * @param wanted selects among the topics of {@code request} by their names
 * @param from in a request for all topics, those with earlier names may be left out
 * @param partitions further topics may be left out once those after {@code from} have more partitions than this
 */
record TopicQuery(DescribeTopicsRequest request, Predicate<String> wanted, String from, int partitions) {

    /** No topics. */
    static final TopicQuery BROKERS = of(DescribeTopicsRequest.getDefaultInstance(), name -> true);

    static TopicQuery of(DescribeTopicsRequest request, Predicate<String> wanted) {
        return new TopicQuery(request, wanted, "", Integer.MAX_VALUE);
    }

    /** Returns a controller's response with only the wanted topics. */
    DescribeTopicsResponse select(DescribeTopicsResponse response) {
        return response.toBuilder()
                .clearTopics()
                .addAllTopics(response.getTopicsList().stream()
                        .filter(topic -> wanted.test(topic.getName()))
                        .toList())
                .build();
    }
}
