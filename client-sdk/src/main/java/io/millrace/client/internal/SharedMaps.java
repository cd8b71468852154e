package io.millrace.client.internal;

import io.millrace.client.internal.map.ShardMapFollower;
import io.millrace.client.internal.net.ClientChannels;
import io.millrace.common.env.Environment;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** One {@link ShardMapFollower} per stream, shared by the producers and readers of a client. Thread-safe. */
final class SharedMaps implements AutoCloseable {

    private final ClientChannels channels;
    private final Environment environment;
    private final Executor executor;
    // Guarded by newest.
    private final Map<String, ShardMapFollower> newest = new HashMap<>();
    private final Map<ShardMapFollower, Integer> users = new IdentityHashMap<>();

    /** @param executor takes maps in */
    SharedMaps(ClientChannels channels, Environment environment, Executor executor) {
        this.channels = channels;
        this.environment = environment;
        this.executor = executor;
    }

    /**
     * The stream's follower; give it back with {@link #release}. While it is not sure that the one known still has its stream there is
     * a new one: whoever comes after a stream was made again must not begin with the map of the deleted one.
     */
    ShardMapFollower acquire(String stream) {
        ShardMapFollower follower;
        boolean isNew;
        synchronized (newest) {
            ShardMapFollower known = newest.get(stream);
            isNew = known == null || known.isDoubted();
            follower = known == null || isNew ? new ShardMapFollower(stream, channels, environment, executor) : known;
            newest.put(stream, follower);
            users.merge(follower, 1, Integer::sum);
        }
        if (isNew) {
            follower.start();
        }
        return follower;
    }

    /** Returns an action that releases the follower only once, because an application may close a producer or reader twice. */
    Runnable releaser(String stream, ShardMapFollower follower) {
        AtomicBoolean isReleased = new AtomicBoolean();
        return () -> {
            if (!isReleased.getAndSet(true)) {
                release(stream, follower);
            }
        };
    }

    void release(String stream, ShardMapFollower follower) {
        boolean unused;
        synchronized (newest) {
            unused = users.computeIfPresent(follower, (it, count) -> count == 1 ? null : count - 1) == null;
            if (unused) {
                newest.remove(stream, follower);
            }
        }
        if (unused) {
            follower.close();
        }
    }

    @Override
    public void close() {
        List<ShardMapFollower> all;
        synchronized (newest) {
            all = List.copyOf(users.keySet());
            users.clear();
            newest.clear();
        }
        all.forEach(ShardMapFollower::close);
    }
}
