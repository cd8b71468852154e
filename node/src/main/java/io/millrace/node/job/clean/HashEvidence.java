package io.millrace.node.job.clean;

import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicInfo;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether a sweep has seen enough keys to rule out that a custom partitioner has agreed with a hash by chance. Such a
 * partitioner may mean something else by the same key in each partition, so removing the ancestor's record would lose it. One thread.
 */
final class HashEvidence {

    /** The odds against chance that suffice. */
    private static final double ODDS = 1e6;

    private final List<Integer> counts;
    private double odds;

    /** @param swept whether an earlier sweep of the stream has had enough evidence */
    HashEvidence(StreamInfo stream, boolean swept) {
        TopicInfo topic = stream.topic();
        counts = Stream.concat(topic.placement().formerCounts().stream(), Stream.of(Partitions.count(stream)))
                .sorted()
                .toList();
        boolean enforced = !topic.isFixed()
                || topic.placement().routed()
                || topic.chosenPlacement().isPresent();
        odds = swept || enforced ? ODDS : 1;
    }

    /** Notes distinct keys in a partition. Each has fit the hash for at least the lowest count that includes the partition. */
    void add(int partition, int keys) {
        int choices =
                counts.stream().filter(count -> count > partition).findFirst().orElse(1);
        odds *= Math.pow(choices, keys);
    }

    boolean suffices() {
        return odds >= ODDS;
    }
}
