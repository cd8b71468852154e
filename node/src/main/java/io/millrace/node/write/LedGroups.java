package io.millrace.node.write;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.Environment;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.NameFences;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The batchers of the groups that this node leads: one begins with the first append after the local replica became ready
 * to lead, and ends when it no longer is. Thread-safe.
 */
final class LedGroups implements AutoCloseable {

    private final ClusterView view;
    private final DataKeys keys;
    private final BatcherSettings settings;
    private final Environment env;
    private final Supplier<Duration> linger;
    private final Executor replies;
    private final TrafficMetrics metrics;
    private final Pressures pressures;
    private final Map<GroupId, Led> led = new ConcurrentHashMap<>();
    private volatile boolean closed;

    LedGroups(
            ClusterView view,
            DataKeys keys,
            BatcherSettings settings,
            Environment env,
            Supplier<Duration> linger,
            Executor replies,
            TrafficMetrics metrics,
            Pressures pressures) {
        this.pressures = pressures;
        this.view = view;
        this.keys = keys;
        this.settings = settings;
        this.env = env;
        this.linger = linger;
        this.replies = replies;
        this.metrics = metrics;
    }

    /** Replica and batcher of a group that this node leads now. */
    Optional<Led> find(GroupId group) {
        Led known = led.get(group);
        if (known != null && known.isCurrent(view)) {
            return Optional.of(known);
        }
        return Optional.ofNullable(led.compute(group, (id, old) -> renewed(id, old)));
    }

    /** Ends the batchers of groups that are no longer led; call it when leaders changed. */
    void reconcile() {
        led.keySet().forEach(this::find);
    }

    /** Bytes that wait or are in flight in all groups. */
    long pendingBytes() {
        return led.values().stream().mapToLong(l -> l.batcher.pendingBytes()).sum();
    }

    @Override
    public void close() {
        closed = true;
        reconcile();
    }

    private @Nullable Led renewed(GroupId group, @Nullable Led old) {
        boolean keep = old != null && old.isCurrent(view) && !closed;
        if (old != null && !keep) {
            old.batcher.close();
        }
        return keep
                ? old
                : view.replica(group)
                        .filter(replica -> !closed && replica.log().leadership().ready())
                        .map(this::start)
                        .orElse(null);
    }

    private Led start(GroupReplica replica) {
        GroupId group = replica.group();
        GroupBatcher batcher = new GroupBatcher(
                replica.log(),
                settings,
                env.time(),
                linger,
                () -> view.image().cluster(),
                shardUid -> replica.shard(shardUid)
                        .flatMap(this::writableStream)
                        .map(stream -> keys.forWriting(stream, shardUid))
                        .orElse(null),
                replies,
                () -> Refusals.notLeader(view, group),
                metrics,
                shardUid -> replica.shard(shardUid).map(ShardView::streamUid).orElse(0L),
                pressures);
        Thread thread = new Thread(batcher::run, "millrace-batcher-" + group.value());
        thread.setDaemon(true);
        thread.start();
        return new Led(replica, replica.log().leadership().term(), batcher);
    }

    /** Every append passes this check in the term in which it is proposed, however long ago it was routed. */
    private Optional<StreamInfo> writableStream(ShardView shard) {
        MetadataImage image = view.image();
        NameFences.check(image, shard);
        Optional<StreamInfo> stream = image.stream(shard.streamUid());
        if (stream.isPresent() && stream.get().isDeleted()) {
            throw Refusals.streamNotFound(DeletedStreams.publicName(stream.get()));
        }
        stream.ifPresent(it -> Deliveries.checkAcceptsRecords(image, it.name()));
        return stream;
    }

    /**
     * A led group.
     *
     * @param replica local replica that leads
     * @param term term in which the batcher began: another one needs another batcher, so that the order of proposals of
     *     one term is the order of calls
     * @param batcher its batcher
     */
    record Led(GroupReplica replica, long term, GroupBatcher batcher) {

        @SuppressWarnings("ReferenceEquality") // the very replica, not an equal one
        boolean isCurrent(ClusterView view) {
            var leadership = replica.log().leadership();
            return leadership.ready()
                    && leadership.term() == term
                    && view.replica(replica.group()).filter(r -> r == replica).isPresent();
        }
    }
}
