package io.millrace.flink.source;

import io.millrace.client.ShardEvent;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.flink.core.memory.DataInputDeserializer;

/**
 * The enumerator's state: the shards that are being read or wait for their parents. A shard is dropped when it has
 * ended and its children have been assigned. This class is pure and confined to one thread.
 */
public final class ShardLineage {
    /** Shard IDs have a fixed length, so they sort by age. */
    private final Map<String, Node> nodes = new TreeMap<>();
    /** Splits that are due but have not been given to a reader, by the reader's index. */
    private final Map<Integer, List<ShardSplit>> unsent = new TreeMap<>();

    /** Where bounded runs have stopped in shards without listed children. An unbounded run continues there. */
    private final Map<String, ShardSplit> stopped = new TreeMap<>();

    private long streamUid;
    /** The newest shard that has been listed; empty before the first listing. */
    private String newest = "";

    private long watermark = Long.MIN_VALUE;
    /** Where the shards of the first listing start, also those that a later run with other options assigns. */
    private String start = "";

    /** Describes the present run; not part of checkpoints. */
    private boolean isBounded;
    /** An unbounded run lists shards only when it reaches them, so a bounded run that follows it must list the rest. */
    private boolean mayLackShards;

    /** A shard, as the cluster lists it. */
    record Listed(String shardId, List<String> parents, boolean open) {}

    private static final class Node {
        private final List<String> parents;
        private ShardSplit split;
        private boolean isAssigned;
        /** Known from the assignment or from reports; not part of checkpoints. */
        private int reader;

        Node(ShardSplit split, List<String> parents) {
            this.split = split;
            this.parents = parents;
        }
    }

    ShardLineage() {}

    /**
     * Begins a run of the job.
     *
     * @param configuredStart the value of {@code scan.start}
     */
    void begin(boolean bounded, String configuredStart) {
        start = isListed() && !start.isEmpty() ? start : configuredStart;
        isBounded = bounded;
        mayLackShards |= !bounded && stopped.isEmpty();
    }

    /** Returns whether {@link #resume} must precede any listing or assignment. */
    boolean mustResume() {
        return !isBounded && !stopped.isEmpty();
    }

    /** Continues the shards in which a bounded run has stopped. All readers must have reported what they still have. */
    void resume() {
        // Windows may have closed up to the watermarks of the shards that were read further.
        raiseWatermark();
        stopped.values().forEach(split -> nodes.put(split.shardId(), new Node(split.reopened(), List.of())));
        stopped.clear();
        mayLackShards = true;
    }

    /** Returns whether nothing can be decided before the next listing. */
    boolean awaitsListing() {
        return !isListed() || (isBounded && mayLackShards);
    }

    boolean isListed() {
        return !newest.isEmpty();
    }

    String newest() {
        return newest;
    }

    long streamUid() {
        return streamUid;
    }

    /**
     * Adds the shards that are new. Those of the first listing start at the configured position, and later ones at
     * their first record.
     */
    void listed(long uid, List<Listed> shards, boolean startsAtLatest) {
        boolean isFirst = !isListed();
        String known = newest;
        streamUid = uid;
        mayLackShards = !isBounded;
        for (Listed shard : isFirst ? shards : withExpiredParents(shards)) {
            if (shard.shardId.compareTo(known) > 0 && (shard.open || !isFirst || !startsAtLatest)) {
                long offset = isFirst ? ShardEvent.UNKNOWN_OFFSET : 0;
                nodes.put(
                        shard.shardId,
                        new Node(
                                new ShardSplit(uid, shard.shardId, offset, Long.MIN_VALUE, false, List.of()),
                                shard.parents));
            }
            newest = shard.shardId.compareTo(newest) > 0 ? shard.shardId : newest;
        }
    }

    /** A shard that has come and expired since the last listing gets a reader too, which reports the loss. */
    private static Collection<Listed> withExpiredParents(List<Listed> shards) {
        Map<String, Listed> all = new TreeMap<>();
        shards.forEach(shard -> all.put(shard.shardId, shard));
        shards.forEach(shard -> shard.parents.forEach(id -> all.putIfAbsent(id, new Listed(id, List.of(), false))));
        return all.values();
    }

    /**
     * Sets the offset of a shard that has just been listed. Retention may pass the oldest record at any moment, which must not fail
     * a job that is just starting, so the offset is provisional unless the shard has to wait or starts at its end.
     */
    void startAt(String shardId, long offset, boolean startsAtLatest) {
        Node node = Objects.requireNonNull(nodes.get(shardId));
        ShardSplit split = new ShardSplit(streamUid, shardId, offset, Long.MIN_VALUE, false, List.of());
        node.split = startsAtLatest || node.parents.stream().anyMatch(nodes::containsKey) ? split : split.provisional();
    }

    /** Takes note of a reader's splits. A restarted reader may report one that has been dropped. */
    void reported(int reader, List<ShardSplit> splits) {
        for (ShardSplit split : splits) {
            if (stopped.remove(split.shardId()) != null) {
                Node held = new Node(split, List.of());
                held.isAssigned = true;
                nodes.put(split.shardId(), held);
            }
            Node node = nodes.get(split.shardId());
            if (node != null) {
                node.reader = reader;
                node.split = node.split.ended() ? node.split : split;
            }
        }
    }

    /** Returns whether a shard has ended whose children have not been listed. */
    boolean lacksChildren() {
        return nodes.values().stream().anyMatch(node -> node.split.ended() && !hasListedChildren(node));
    }

    private boolean hasListedChildren(Node node) {
        return node.split.children().stream().allMatch(child -> child.compareTo(newest) <= 0);
    }

    /** Returns whether a shard waits for its parents or for its reader. */
    boolean hasUnassigned() {
        return !unsent.isEmpty() || nodes.values().stream().anyMatch(node -> !node.isAssigned);
    }

    /**
     * Assigns the shards that may be read now, and drops those that are no longer needed.
     *
     * @param spreads whether a child may go to any reader; otherwise it stays with a parent, whose split holds that
     *     reader's watermark
     * @param bounded whether shards that were created after the last listing are ignored
     */
    void advance(int readers, boolean spreads, boolean awaitsParents, boolean bounded) {
        int[] loads = new int[readers];
        nodes.values().stream()
                .filter(node -> node.isAssigned && !node.split.ended())
                .forEach(node -> loads[node.reader]++);
        Set<String> needed = new HashSet<>();
        for (Node node : nodes.values()) {
            if (node.isAssigned) {
                continue;
            }
            List<Node> parents = node.parents.stream()
                    .map(nodes::get)
                    .filter(Objects::nonNull)
                    .toList();
            if (awaitsParents && !parents.stream().allMatch(parent -> parent.split.ended())) {
                needed.addAll(node.parents);
                continue;
            }
            node.reader = parents.isEmpty() || spreads || !awaitsParents ? leastLoaded(loads) : parents.get(0).reader;
            loads[node.reader]++;
            node.isAssigned = true;
            node.split = node.split.withWatermark(watermark);
            queue(node.reader, List.of(node.split));
        }
        for (Node node : List.copyOf(nodes.values())) {
            if (node.split.ended() && !needed.contains(node.split.shardId()) && (bounded || hasListedChildren(node))) {
                nodes.remove(node.split.shardId());
                if (bounded && (node.split.children().isEmpty() || !hasListedChildren(node))) {
                    stopped.put(node.split.shardId(), node.split);
                }
            }
        }
        raiseWatermark();
    }

    private void raiseWatermark() {
        nodes.values().stream()
                .filter(node -> node.isAssigned)
                .mapToLong(node -> node.split.watermark())
                .min()
                .ifPresent(lowest -> watermark = Math.max(watermark, lowest));
    }

    private static int leastLoaded(int[] loads) {
        int best = 0;
        for (int reader = 1; reader < loads.length; reader++) {
            best = loads[reader] < loads[best] ? reader : best;
        }
        return best;
    }

    /** Keeps splits until their reader can take them. */
    void queue(int reader, List<ShardSplit> splits) {
        if (!splits.isEmpty()) {
            unsent.computeIfAbsent(reader, index -> new ArrayList<>()).addAll(splits);
        }
    }

    /** Removes and returns the splits that wait for a reader. A restored job may have fewer readers than before. */
    List<ShardSplit> take(int reader, int readers) {
        List<ShardSplit> splits = new ArrayList<>();
        for (int index : List.copyOf(unsent.keySet())) {
            if (index % readers == reader) {
                splits.addAll(unsent.getOrDefault(index, List.of()));
                unsent.remove(index);
            }
        }
        splits.replaceAll(split -> split.withStart(start));
        return splits;
    }

    /** Returns the splits of a report that its reader may forget. */
    List<String> released(List<ShardSplit> splits) {
        return splits.stream()
                .filter(split -> split.ended() && !nodes.containsKey(split.shardId()))
                .map(ShardSplit::shardId)
                .toList();
    }

    /** Returns the next offset of each shard that has not been dropped, or nothing while a start position is unknown. */
    Optional<Map<String, Long>> offsets() {
        Map<String, Long> offsets = new TreeMap<>();
        for (Node node : nodes.values()) {
            if (node.isAssigned && !node.split.ended() && node.split.offset() == ShardEvent.UNKNOWN_OFFSET) {
                return Optional.empty();
            }
            offsets.put(node.split.shardId(), Math.max(0, node.split.offset()));
        }
        return offsets.isEmpty() ? Optional.empty() : Optional.of(offsets);
    }

    /** Returns the lowest watermark of all shards. It never decreases. */
    long watermark() {
        return watermark;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(streamUid);
        out.writeUTF(newest);
        out.writeLong(watermark);
        out.writeInt(nodes.size());
        for (Node node : nodes.values()) {
            // The readers store the progress of their splits, and report it again after a restore.
            new ShardSplit(streamUid, node.split.shardId(), node.split.offset(), Long.MIN_VALUE, false, List.of())
                    .write(out);
            ShardSplit.writeIds(node.parents, out);
            out.writeBoolean(node.isAssigned);
        }
        out.writeInt(unsent.values().stream().mapToInt(List::size).sum());
        for (Map.Entry<Integer, List<ShardSplit>> entry : unsent.entrySet()) {
            for (ShardSplit split : entry.getValue()) {
                out.writeInt(entry.getKey());
                split.write(out);
            }
        }
        out.writeUTF(start);
        out.writeBoolean(mayLackShards);
        out.writeInt(stopped.size());
        for (ShardSplit split : stopped.values()) {
            split.write(out);
        }
    }

    static ShardLineage read(DataInputDeserializer in) throws IOException {
        ShardLineage lineage = new ShardLineage();
        lineage.streamUid = in.readLong();
        lineage.newest = in.readUTF();
        lineage.watermark = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            Node node = new Node(ShardSplit.read(in), ShardSplit.readIds(in));
            node.isAssigned = in.readBoolean();
            lineage.nodes.put(node.split.shardId(), node);
        }
        for (int left = in.readInt(); left > 0; left--) {
            lineage.queue(in.readInt(), List.of(ShardSplit.read(in)));
        }
        if (in.available() > 0) {
            lineage.start = in.readUTF();
            lineage.mayLackShards = in.readBoolean();
            for (int left = in.readInt(); left > 0; left--) {
                ShardSplit split = ShardSplit.read(in);
                lineage.stopped.put(split.shardId(), split);
            }
        }
        return lineage;
    }
}
