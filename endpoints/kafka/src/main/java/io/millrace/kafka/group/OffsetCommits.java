package io.millrace.kafka.group;

import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import io.millrace.proto.api.v1.KafkaOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of one request that commits them, in a transaction or not. Kafka's messages for the two have the same fields, but no
 * common type. Topics that the caller may not see are rejected one by one. One thread at a time.
 */
public final class OffsetCommits {

    private final RequestContext context;
    private final boolean hasTopicIds;
    private final List<KafkaOffset> admitted = new ArrayList<>();
    private final List<Consumer<Short>> results = new ArrayList<>();

    /** Takes the offsets of one topic. */
    public interface Topic {
        /**
         * Adds the offset of a partition.
         *
         * @param result receives its error code, at once if the topic is rejected
         */
        void add(int partition, long offset, int leaderEpoch, @Nullable String metadata, Consumer<Short> result);
    }

    /**
     * Begins a request.
     *
     * @param hasTopicIds whether its version identifies topics by their IDs
     */
    public OffsetCommits(RequestContext context, boolean hasTopicIds) {
        this.context = context;
        this.hasTopicIds = hasTopicIds;
    }

    public Topic topic(String name, Uuid id) {
        TopicRef topic = hasTopicIds ? TopicRef.withId(context, id) : TopicRef.named(name);
        Errors error = GroupCalls.admit(context, topic);
        return (partition, offset, leaderEpoch, metadata, result) -> {
            if (error != Errors.NONE) {
                result.accept(error.code());
                return;
            }
            results.add(result);
            admitted.add(GroupCalls.offsetOf(topic)
                    .setPartition(partition)
                    .setOffset(offset)
                    .setLeaderEpoch(leaderEpoch)
                    .setMetadata(GroupCalls.orEmpty(metadata))
                    .build());
        };
    }

    /** Returns the offsets to send to the coordinator. */
    public List<KafkaOffset> admitted() {
        return admitted;
    }

    /** Passes on the error code of each admitted offset, given its index. */
    public void answer(IntFunction<Short> codes) {
        for (int i = 0; i < results.size(); i++) {
            results.get(i).accept(codes.apply(i));
        }
    }
}
