package io.millrace.kafka.record;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.kafka.api.LocalNode;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** One partition of a fetch session: what the client wants of it, and what it has been told. Used only on the connection's thread. */
final class SessionPartition {

    /** A topic as requests name it: either the name is empty, or the ID is zero. */
    record Topic(String name, Uuid id) {}

    record Key(Topic topic, int number) {}

    private record Offsets(long start, long stable, long end) {

        static Offsets of(PartitionData result) {
            return new Offsets(result.logStartOffset(), result.lastStableOffset(), result.highWatermark());
        }
    }

    private final Topic topic;
    private final List<Runnable> watches = new ArrayList<>(1);
    private FetchPartition wanted;
    private @Nullable Offsets reported;

    /** The offset at which there was nothing more to read, or empty if the partition has to be looked at in any case. */
    private OptionalLong end = OptionalLong.empty();

    SessionPartition(Topic topic, FetchPartition wanted) {
        this.topic = topic;
        this.wanted = wanted;
    }

    Topic topic() {
        return topic;
    }

    FetchPartition wanted() {
        return wanted;
    }

    void want(FetchPartition next) {
        if (next.currentLeaderEpoch() != wanted.currentLeaderEpoch()) {
            invalidate();
        }
        // The session's memory does not cover what a client may have put there.
        next.unknownTaggedFields().clear();
        wanted = next;
    }

    /** Returns whether a read would find nothing, unless a watch has reported a change. */
    boolean isCaughtUp() {
        return end.isPresent() && end.getAsLong() == wanted.fetchOffset();
    }

    void invalidate() {
        end = OptionalLong.empty();
    }

    void read(PartitionData result, boolean uncommitted) {
        end = isServed(result)
                ? OptionalLong.of(uncommitted ? result.highWatermark() : result.lastStableOffset())
                : OptionalLong.empty();
    }

    /** Returns whether a result tells the client anything new, and assumes that it is then sent. */
    boolean report(PartitionData result) {
        Offsets before = reported;
        reported = Offsets.of(result);
        return !isServed(result) || result.records().sizeInBytes() > 0 || !reported.equals(before);
    }

    private static boolean isServed(PartitionData result) {
        return result.errorCode() == Errors.NONE.code() && result.preferredReadReplica() < 0;
    }

    void watch(LocalNode node, ShardInfo shard, Runnable changed) {
        watches.add(node.watch(shard, changed));
    }

    void unwatch() {
        watches.forEach(Runnable::run);
        watches.clear();
    }
}
