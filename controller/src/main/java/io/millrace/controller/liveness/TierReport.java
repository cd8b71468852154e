package io.millrace.controller.liveness;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.TierInfo;
import java.util.List;
import java.util.Optional;

/**
 * What a node reports about the tier.
 *
 * @param seen its settings and the marker that it has read; {@code enabled} says whether it has a place
 * @param problems what is wrong, in sentences
 * @param streams the sizes of the tiered streams in the groups that it leads, and one of the UID 0 for each group that it has measured
 * @param otherClusters the other clusters that have recently used the tier; empty if the node has not looked
 */
public record TierReport(
        TierInfo seen, List<String> problems, List<Usage> streams, Optional<List<String>> otherClusters) {

    /** The size of a stream in one group, in bytes. */
    public record Usage(GroupId group, long streamUid, long tieredBytes, long localBytes) {}

    public TierReport {
        problems = List.copyOf(problems);
        streams = List.copyOf(streams);
    }
}
