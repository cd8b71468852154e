package io.millrace.node.queue.leader;

import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StoredMessage;
import io.millrace.node.replica.ReplicaQueues;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.internal.v1.ShardPosition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/** Finds the first record of each shard that a queue still needs. That position never moves back. It reads from disk. */
public final class QueuePosition {

    private static final int PAGE = 1000;

    private QueuePosition() {}

    /** Returns a hold for each shard of the queue's stream. One that the queue does not need has the highest offset. */
    public static List<ShardHold> of(QueueDefinition queue, ReplicaQueues state) {
        // The cursors are read first: the records that become messages afterward lie behind them.
        Map<Long, Long> cursors = state.ask(queue.uid(), QueueView::cursors);
        Map<Long, ShardPosition> unread = new HashMap<>();
        if (!queue.standalone()) {
            StreamFeed.unread(queue, cursors, new HashSet<>())
                    .forEach((shard, position) -> unread.put(shard.uid(), position));
        }
        Map<Long, Long> first = firstMessages(queue, state, cursors);
        return queue.stream().allShards().stream()
                .map(shard -> {
                    ShardHold.Builder hold = ShardHold.newBuilder().setShardUid(shard.uid());
                    ShardPosition position = unread.get(shard.uid());
                    if (position == null || first.containsKey(shard.uid())) {
                        return hold.setFromOffset(first.getOrDefault(shard.uid(), Long.MAX_VALUE))
                                .build();
                    }
                    return hold.setFromOffset(position.getOffset())
                            .setFromMillis(position.getTimestampMillis())
                            .build();
                })
                .toList();
    }

    /** The messages of a shard were added in the order of their offsets. */
    private static Map<Long, Long> firstMessages(QueueDefinition queue, ReplicaQueues state, Map<Long, Long> cursors) {
        Map<Long, Long> offsets = new HashMap<>();
        long end = state.ask(queue.uid(), QueueView::nextSequence);
        List<StoredMessage> page =
                state.ask(queue.uid(), QueueView::oldest).stream().toList();
        while (!page.isEmpty()) {
            page.forEach(
                    it -> offsets.putIfAbsent(it.row().getShardUid(), it.row().getOffset()));
            long next = page.getLast().sequence() + 1;
            page = next >= end || offsets.keySet().containsAll(cursors.keySet())
                    ? List.of()
                    : state.ask(queue.uid(), view -> view.page(next, PAGE));
        }
        return offsets;
    }
}
