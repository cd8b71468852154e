package io.millrace.client.internal.read;

import io.millrace.client.ReaderOptions;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardEvent.Status;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.client.internal.map.MapShard;
import io.millrace.client.internal.map.ShardMap;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.ChildShard;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.OffsetRange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link ShardSetReader} with long polls. Subscriptions are not used, because each one can fill a
 * flow-control window of its own. A shard that is behind reserves a page of the shared buffer before it polls, and the
 * shard with the oldest records gets the next free page.
 */
public final class BufferedShardSet implements ShardSetReader {
    private static final long PAGE_BYTES = PolledSource.PAGE_BYTES;
    /** Each poll that times out reports the progress of a quiet shard. */
    private static final Duration POLL_WAIT = Duration.ofSeconds(1);
    /** A poll without any wait would count against the shard's call rate. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(1);

    private final ShardMap first;
    private final long limit;
    private final EngineReader.Parts parts;
    private final Runnable leaveClient;
    private final Deaggregation deaggregation = new Deaggregation(ReaderOptions.Aggregates.TAKEN_APART);

    // Guarded by this. Sources call in while they hold their own locks, so they are never called under this one.
    private final Map<String, Feed> feeds = new HashMap<>();
    private final PriorityQueue<Feed> ready = new PriorityQueue<>(Comparator.comparingLong(Feed::headMillis));
    private final PriorityQueue<Feed> waiting = new PriorityQueue<>(Comparator.comparingLong(feed -> feed.lastMillis));
    private CompletableFuture<Void> available = new CompletableFuture<>();
    /** The bytes that are buffered or reserved, except those of paused shards, which must not block the others. */
    private long used;

    private @Nullable MillraceException failure;

    /** An event whose records are not decoded yet. */
    private record Item(@Nullable Chunk chunk, ShardEvent event) {}

    public BufferedShardSet(ShardMap first, long bufferBytes, EngineReader.Parts parts) {
        this.first = first;
        this.limit = Math.max(PAGE_BYTES, bufferBytes);
        this.parts = parts;
        this.leaveClient = parts.channels().onClose(why -> {
            fail(why);
            stopReading();
        });
    }

    private void fail(MillraceException cause) {
        synchronized (this) {
            failure = failure == null ? cause : failure;
        }
        announce();
    }

    @Override
    public long streamUid() {
        return first.streamUid();
    }

    @Override
    public void add(String shardId, StartPosition start) {
        int number = ShardId.parse(shardId).number();
        Cursor cursor = new Cursor(shardId, number, epoch(number), start);
        start(new Feed(shardId, cursor, ShardEvent.UNKNOWN_OFFSET, start.kind() == StartPosition.Kind.LATEST));
    }

    @Override
    public void add(String shardId, long offset) {
        int number = ShardId.parse(shardId).number();
        start(new Feed(shardId, Cursor.continuing(shardId, number, epoch(number), offset), offset, false));
    }

    private long epoch(int number) {
        return parts.maps()
                .current()
                .flatMap(map -> map.byNumber(number))
                .map(MapShard::epochSeconds)
                .orElse(0L);
    }

    private void start(Feed feed) {
        synchronized (this) {
            if (feeds.putIfAbsent(feed.shardId, feed) != null) {
                throw new IllegalArgumentException(feed.shardId + " is already being read");
            }
        }
        feed.source.start();
    }

    @Override
    public void remove(String shardId) {
        Feed feed;
        synchronized (this) {
            feed = feeds.remove(shardId);
            if (feed == null) {
                return;
            }
            feed.pause();
            waiting.remove(feed);
        }
        feed.source.close();
        admit();
    }

    @Override
    public void setPaused(String shardId, boolean paused) {
        synchronized (this) {
            Feed feed = feeds.get(shardId);
            if (feed != null && paused) {
                feed.pause();
            } else if (feed != null) {
                feed.unpause();
            }
        }
        admit();
        announce();
    }

    @Override
    public Optional<ShardEvent> poll() {
        Item item;
        synchronized (this) {
            if (failure != null) {
                throw failure;
            }
            Feed feed = ready.poll();
            if (feed == null) {
                return Optional.empty();
            }
            item = feed.take();
        }
        admit();
        ShardEvent event = item.event;
        return Optional.of(
                item.chunk == null
                        ? event
                        : new ShardEvent(
                                event.shardId(),
                                deaggregation.of(item.chunk.records(), HashKeyRange.ALL),
                                event.nextOffset(),
                                event.missedRecords(),
                                0,
                                event.status(),
                                List.of()));
    }

    /** Lets waiting shards poll while the buffer has room. */
    private void admit() {
        while (true) {
            Feed feed;
            synchronized (this) {
                feed = used < limit ? waiting.poll() : null;
                if (feed == null) {
                    return;
                }
                feed.isWaiting = false;
                feed.reserve();
            }
            feed.source.resume();
        }
    }

    @Override
    public synchronized CompletableFuture<Void> available() {
        if (!ready.isEmpty() || failure != null) {
            return CompletableFuture.completedFuture(null);
        }
        if (available.isDone()) {
            available = new CompletableFuture<>();
        }
        return available;
    }

    private void announce() {
        CompletableFuture<Void> due;
        synchronized (this) {
            if (ready.isEmpty() && failure == null) {
                return;
            }
            due = available;
        }
        due.complete(null);
    }

    @Override
    public synchronized long millisBehindLatest() {
        long now = parts.environment().time().wallMillis();
        return feeds.values().stream()
                .mapToLong(feed -> Math.max(feed.source.millisBehind(), feed.bufferedMillis(now)))
                .max()
                .orElse(0);
    }

    @Override
    public void close() {
        leaveClient.run();
        stopReading();
    }

    private void stopReading() {
        List<Feed> all;
        synchronized (this) {
            all = List.copyOf(feeds.values());
            all.forEach(Feed::pause);
            feeds.clear();
            waiting.clear();
        }
        all.forEach(feed -> feed.source.close());
        parts.onClose().run();
    }

    /** The state of one shard, guarded by the enclosing object. */
    private final class Feed implements Sink {
        private final String shardId;
        private final ShardSource source;
        private final boolean startsAtLatest;
        private final Deque<Item> items = new ArrayDeque<>();
        /** The gaps that {@link #nextOffset} has not passed yet. */
        private final List<OffsetRange> gaps = new ArrayList<>();

        private long nextOffset;
        private long lastMillis;
        private long bytes;
        private boolean isReserved;
        private boolean isWaiting;
        private boolean isPaused;
        private boolean wantsToPoll;
        /** Whether the last poll found nothing more, so that the next one is expected to wait and to return little. */
        private boolean isAtTip;

        Feed(String shardId, Cursor cursor, long nextOffset, boolean startsAtLatest) {
            this.shardId = shardId;
            this.nextOffset = nextOffset;
            this.startsAtLatest = startsAtLatest;
            source = new PolledSource(
                    new SourceContext(
                            first.stream(),
                            ShardId.parse(shardId).number(),
                            false,
                            this,
                            parts.maps(),
                            parts.channels(),
                            parts.environment()),
                    cursor,
                    POLL_WAIT);
        }

        /** Returns the age of the oldest record that has not been polled, which is at least 1, or 0 if there is none. */
        long bufferedMillis(long nowMillis) {
            return items.stream()
                    .flatMap(item -> Optional.ofNullable(item.chunk).stream())
                    .findFirst()
                    .map(chunk -> Math.max(1, nowMillis - chunk.block().header().arrivalMillis()))
                    .orElse(0L);
        }

        long headMillis() {
            Chunk chunk = items.getFirst().chunk;
            return chunk == null ? 0 : chunk.block().header().arrivalMillis();
        }

        Item take() {
            Item item = items.removeFirst();
            charge(item.chunk == null ? 0 : -item.chunk.bytes());
            if (!items.isEmpty()) {
                ready.add(this);
            }
            return item;
        }

        private void charge(long change) {
            bytes += change;
            used += isPaused ? 0 : change;
        }

        void reserve() {
            isReserved = true;
            wantsToPoll = false;
            charge(PAGE_BYTES);
        }

        void pause() {
            if (!isPaused) {
                isPaused = true;
                used -= bytes;
                ready.remove(this);
                waiting.remove(this);
                isWaiting = false;
            }
        }

        void unpause() {
            if (isPaused) {
                isPaused = false;
                used += bytes;
                if (!items.isEmpty()) {
                    ready.add(this);
                }
                if (wantsToPoll) {
                    await();
                }
            }
        }

        private void await() {
            wantsToPoll = true;
            if (!isWaiting && !isPaused) {
                isWaiting = true;
                waiting.add(this);
            }
        }

        @Override
        public boolean hasRoom(ShardSource asking) {
            synchronized (BufferedShardSet.this) {
                if (isReserved) {
                    return true;
                }
                if (isPaused || isWaiting || used >= limit || (!isAtTip && !waiting.isEmpty())) {
                    isAtTip = false;
                    await();
                    return false;
                }
                if (!isAtTip) {
                    reserve();
                }
                return true;
            }
        }

        @Override
        public Duration pollWait(Duration configured) {
            synchronized (BufferedShardSet.this) {
                return isAtTip ? configured : SHORT_WAIT;
            }
        }

        /** "Latest" is another place each time, so the caller must learn the offset before any record arrives. */
        @Override
        public void positioned(long offset) {
            synchronized (BufferedShardSet.this) {
                if (startsAtLatest && nextOffset == ShardEvent.UNKNOWN_OFFSET) {
                    add(null, offset, offset, 0, Status.BEHIND, List.of());
                }
            }
        }

        @Override
        public void gaps(List<OffsetRange> reported) {
            synchronized (BufferedShardSet.this) {
                gaps.addAll(reported);
            }
        }

        /** Counts the records between the last event and an offset. */
        private long missedBefore(long offset) {
            long missed = 0;
            long at = nextOffset;
            for (OffsetRange gap : gaps) {
                missed += Math.max(0, Math.min(gap.getFromOffset(), offset) - at);
                at = Math.max(at, gap.getToOffset());
            }
            return missed + Math.max(0, offset - at);
        }

        @Override
        public void chunk(Chunk chunk) {
            synchronized (BufferedShardSet.this) {
                lastMillis = chunk.block().header().arrivalMillis();
                charge(chunk.bytes());
                add(
                        chunk,
                        chunk.baseOffset() + chunk.from(),
                        chunk.baseOffset() + chunk.to(),
                        0,
                        Status.BEHIND,
                        List.of());
            }
        }

        @Override
        public void pageReceived(GetRecordsResponse page) {
            synchronized (BufferedShardSet.this) {
                boolean caughtUp = page.getMillisBehindLatest() == 0;
                boolean isOpen = !page.getNextShardIterator().isEmpty();
                isAtTip = caughtUp || page.getBlocksCount() == 0;
                long next = Math.max(nextOffset, page.hasNextOffset() ? page.getNextOffset() : nextOffset);
                if (caughtUp || next > nextOffset) {
                    add(
                            null,
                            next,
                            next,
                            page.getCompleteBeforeMillis(),
                            caughtUp && isOpen ? Status.CAUGHT_UP : Status.BEHIND,
                            List.of());
                }
                unreserve();
            }
            admit();
            announce();
        }

        private void unreserve() {
            if (isReserved) {
                isReserved = false;
                charge(-PAGE_BYTES);
            }
        }

        @Override
        public void ended(ShardSource ended, List<ChildShard> children) {
            synchronized (BufferedShardSet.this) {
                unreserve();
                add(
                        null,
                        nextOffset,
                        nextOffset,
                        0,
                        children.isEmpty() ? Status.EXPIRED : Status.ENDED,
                        children.stream().map(ChildShard::getShardId).toList());
            }
            admit();
            announce();
        }

        @Override
        public void failed(ShardSource failed, MillraceException cause) {
            fail(cause);
        }

        private void add(
                @Nullable Chunk chunk, long from, long to, long completeBefore, Status status, List<String> children) {
            long missed = nextOffset == ShardEvent.UNKNOWN_OFFSET ? 0 : missedBefore(from);
            gaps.removeIf(gap -> gap.getToOffset() <= to);
            nextOffset = to;
            Item last = items.peekLast();
            boolean isListed = last != null;
            // Progress reports take no room in the buffer, so those of a quiet shard must not pile up.
            if (chunk == null && last != null && last.chunk == null) {
                missed += items.removeLast().event.missedRecords();
            }
            items.addLast(
                    new Item(chunk, new ShardEvent(shardId, List.of(), to, missed, completeBefore, status, children)));
            if (!isListed && !isPaused) {
                ready.add(this);
            }
        }
    }
}
