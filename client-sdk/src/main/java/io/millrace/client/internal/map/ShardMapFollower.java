package io.millrace.client.internal.map;

import io.millrace.client.internal.net.ClientChannels;
import io.millrace.client.internal.net.RetryPolicy;
import io.millrace.client.internal.net.StreamingCall;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.StreamMap;
import io.millrace.proto.api.v1.StreamMapPlace;
import io.millrace.proto.api.v1.StreamMapShard;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.WatchStreamMapRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one stream's {@link ShardMap} current: watches it at one server, moves to another one when that fails, and applies
 * leader hints at once. Never goes back to an older map. Thread-safe; maps are taken in on the executor, for one may tell of
 * thousands of shards and the connection's thread has the answers to puts to deliver; listeners run there and on gRPC's and timer
 * threads and must not block.
 */
public final class ShardMapFollower implements AutoCloseable {

    /** A server may not know a stream yet that another one has just created: believe "not found" only after this. */
    private static final long DOUBT_NANOS = Duration.ofSeconds(2).toNanos();

    private static final long RECHECK_NANOS = Duration.ofMillis(250).toNanos();

    private final String stream;
    private final ClientChannels channels;
    private final Environment environment;
    private final Executor executor;
    private final RandomSource random;
    private final List<Consumer<MapChange>> listeners = new CopyOnWriteArrayList<>();
    private final CompletableFuture<ShardMap> first = new CompletableFuture<>();
    private final Object lock = new Object();

    private volatile @Nullable ShardMap map;
    private volatile @Nullable MillraceException gone;
    private volatile @Nullable MillraceException lastFailure;
    // Guarded by lock.
    private final MapHints hints = new MapHints();
    private @Nullable Watch watch;
    private @Nullable Watch published;
    private boolean closed;
    private int failures;
    private boolean doubting;
    private long notFoundSince;
    private long lastRecheck;

    /**
     * Watches nothing before {@link #start}.
     *
     * @param executor takes maps in
     */
    public ShardMapFollower(String stream, ClientChannels channels, Environment environment, Executor executor) {
        this.stream = stream;
        this.channels = channels;
        this.environment = environment;
        this.executor = executor;
        this.random = environment.random("shard-map");
    }

    /** Begins to watch. */
    public void start() {
        lastRecheck = now();
        open();
    }

    /** Ends with the first map, or with RESOURCE_NOT_FOUND. */
    public CompletableFuture<ShardMap> first() {
        return first;
    }

    /** The newest map; empty before the first. */
    public Optional<ShardMap> current() {
        return Optional.ofNullable(map);
    }

    /** Why there are no more maps: the stream does not exist (any more). Empty again when another one gets the name. */
    public Optional<MillraceException> gone() {
        return Optional.ofNullable(gone);
    }

    /** How the last watch ended that a server or the way to it broke off; empty while none did. */
    public Optional<MillraceException> lastFailure() {
        return Optional.ofNullable(lastFailure);
    }

    /**
     * Why nothing more comes of a stream that was known by this unique number: it does not exist any more, or another one has its
     * name. Those who write go on by the name; those who read must not take the other one's records for the next ones.
     */
    public Optional<MillraceException> gone(long streamUid) {
        return current()
                .filter(known -> known.streamUid() != streamUid)
                .map(
                        known -> new MillraceException(
                                ErrorCode.RESOURCE_NOT_FOUND,
                                "Stream " + stream
                                        + " was deleted, and another one was created with the same name. Create a new reader to read it."))
                .or(this::gone);
    }

    /** True while a server says that the stream does not exist: the present map may be that of a deleted one. */
    public boolean isDoubted() {
        synchronized (lock) {
            return doubting || gone != null;
        }
    }

    /** Calls the listener after each change, and when there will be no more maps. */
    public void addListener(Consumer<MapChange> listener) {
        listeners.add(listener);
    }

    public void removeListener(Consumer<MapChange> listener) {
        listeners.remove(listener);
    }

    /** A refusal named the leader of a group. */
    public void hintLeader(int group, String endpoint) {
        synchronized (lock) {
            ShardMap known = map;
            if (known == null) {
                return;
            }
            map = known.withLeader(group, endpoint);
        }
        channels.learn(List.of(endpoint));
        channels.answered(endpoint); // somebody says that it leads: it deserves a call
        changed(MapChange.WHOLE);
    }

    /**
     * Refusals said that shards are closed and named the ones that take their records.
     *
     * @param children by the unique number of the closed shard
     */
    public void hintChildren(Map<Long, List<MapShard>> children) {
        ShardMap known;
        ShardMap hinted;
        synchronized (lock) {
            known = map;
            if (known == null) {
                return;
            }
            hinted = hints.hint(known, children);
            map = hinted;
        }
        if (!hinted.equals(known)) {
            changed(MapChange.of(
                    hinted, children.values().stream().flatMap(List::stream).toList()));
        }
    }

    /**
     * The same refusals told of all shards that were opened in that moment. They are taken in on the executor: there may be thousands,
     * and the caller has more answers to deliver.
     *
     * @param siblings children that the refusals named
     */
    public void hintOpened(Collection<List<MapShard>> siblings, List<StreamMapShard> opened) {
        if (mapWithout(opened).isPresent()) {
            executor.execute(() -> mapWithout(opened)
                    .ifPresent(known -> hintChildren(OpenedShards.children(known, siblings, opened))));
        }
    }

    /** Empty when there is nothing to add to it. */
    private Optional<ShardMap> mapWithout(List<StreamMapShard> opened) {
        return current().filter(known -> !OpenedShards.areKnown(known, opened));
    }

    /** A call failed as if the map were old: watch at another server, in case the present one hangs. */
    public void recheck() {
        synchronized (lock) {
            if (closed || now() - lastRecheck < RECHECK_NANOS) {
                return;
            }
            lastRecheck = now();
        }
        open();
    }

    /** A server is silent: if it is the one that tells of changes, another one does from now on. */
    public void leave(String endpoint) {
        synchronized (lock) {
            if (watch == null || !watch.endpoint.equals(endpoint)) {
                return;
            }
        }
        recheck();
    }

    @Override
    public void close() {
        synchronized (lock) {
            closed = true;
            giveUp(watch);
            watch = null;
        }
        first.completeExceptionally(new MillraceException(ErrorCode.UNAVAILABLE, "the client is closed"));
    }

    private void open() {
        Watch next;
        synchronized (lock) {
            if (closed) {
                return;
            }
            giveUp(watch);
            String previous = watch == null ? "" : watch.endpoint;
            next = new Watch(channels.anyExcept(previous::equals));
            watch = next;
        }
        WatchStreamMapRequest request = WatchStreamMapRequest.newBuilder()
                .setStreamName(stream)
                .setChanges(true)
                .build();
        next.begin(observer -> StreamServiceGrpc.newStub(channels.to(next.endpoint))
                .withExecutor(executor)
                .watchStreamMap(request, observer));
    }

    private static void giveUp(@Nullable Watch watch) {
        if (watch != null) {
            watch.giveUp();
        }
    }

    private void received(Watch from, StreamMap message) {
        channels.learn(endpoints(message));
        for (StreamMapPlace place : message.getPlacesList()) {
            for (int i = 0; i < Math.min(place.getReplicaZonesCount(), place.getReplicaEndpointsCount()); i++) {
                channels.learnZone(place.getReplicaEndpoints(i), place.getReplicaZones(i));
            }
        }
        from.sent.add(message).ifPresent(news -> received(from, news));
    }

    private void received(Watch from, SentMap.News news) {
        ShardMap next = news.map();
        MapChange change = news.change();
        channels.answered(from.endpoint);
        synchronized (lock) {
            if (closed || watch != from) {
                return;
            }
            failures = 0;
            ShardMap known = map;
            if (known != null && next.streamUid() < known.streamUid() && !isDoubtOver()) {
                // Either this server is behind, or an earlier stream was undeleted. Only the other servers can tell.
                environment.timers().after(Duration.ofNanos(RECHECK_NANOS), this::recheck);
                return;
            }
            doubting = false;
            if (known != null && next.isOlderThan(known)) {
                return;
            }
            gone = null;
            map = hints.apply(next);
            // What another server's map showed may be missing here and now.
            change = published == from ? change : MapChange.WHOLE;
            published = from;
        }
        first.complete(next);
        changed(change);
    }

    /** The endpoints that a message names, each once. */
    private static Set<String> endpoints(StreamMap message) {
        Set<String> endpoints = new HashSet<>();
        for (StreamMapPlace place : message.getPlacesList()) {
            endpoints.addAll(place.getReplicaEndpointsList());
            endpoints.add(place.getLeaderEndpoint());
        }
        endpoints.remove("");
        return endpoints;
    }

    private void ended(Watch from, @Nullable Throwable cause) {
        Duration wait;
        boolean isGone;
        boolean isNews;
        MillraceException failure = cause == null
                ? new MillraceException(ErrorCode.UNAVAILABLE, "the watch ended")
                : GrpcErrors.fromStatus(cause);
        lastFailure = failure;
        if (failure.code() == ErrorCode.UNAVAILABLE) {
            channels.failed(from.endpoint);
        }
        synchronized (lock) {
            if (closed || watch != from) {
                return;
            }
            watch = null;
            failures++;
            if (failure.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                isGone = isDoubtOver();
            } else {
                isGone = failure.code().retry() == io.millrace.common.error.Retry.NEVER;
            }
            isNews = isGone && gone == null;
            if (isNews) {
                gone = failure;
            }
            wait = RetryPolicy.DEFAULT.next(failures, failure.retryAfter(), random);
        }
        if (isNews) {
            first.completeExceptionally(failure);
            changed(MapChange.WHOLE);
        }
        environment.timers().after(wait, this::open);
    }

    /** Notes that a server lacks the stream, and returns whether none has shown it for long enough. The caller holds the lock. */
    private boolean isDoubtOver() {
        if (!doubting) {
            doubting = true;
            notFoundSince = now();
        }
        return now() - notFoundSince >= DOUBT_NANOS;
    }

    private void changed(MapChange change) {
        listeners.forEach(listener -> listener.accept(change));
    }

    private long now() {
        return environment.time().monotonicNanos();
    }

    /** One call to one server. */
    private final class Watch extends StreamingCall<WatchStreamMapRequest, StreamMap> {

        private final String endpoint;
        private final SentMap sent = new SentMap();

        Watch(String endpoint) {
            super("watched elsewhere");
            this.endpoint = endpoint;
        }

        @Override
        public void onNext(StreamMap message) {
            try {
                received(this, message);
            } catch (IllegalStateException unusable) {
                // Without this change every later one would be wrong: begin again, with a whole map.
                giveUp();
                onError(unusable);
            }
        }

        @Override
        public void onError(Throwable failure) {
            ended(this, failure);
        }

        @Override
        public void onCompleted() {
            ended(this, null);
        }
    }
}
