package io.millrace.node.tier;

import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Pressure;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.storage.v1.ObjectRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Downloads the indexes and chunks of objects for readers, and caches them. One request gets the chunks that begin in the
 * same 4 MiB of an object, or fewer if memory is short. Thread-safe; does not block.
 */
public final class ObjectDownloads {
    public static final int RANGE_BYTES = 4 << 20;
    /** One stream gets half of them. */
    public static final int THREADS = 32;
    /** After this time, readers get a retryable error at once until the download ends. */
    public static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** The share of the memory that indexes get is one in this many. */
    private static final int INDEX_SHARE = 16;
    /** A parsed index takes about this many times its stored size. */
    private static final int INDEX_EXPANSION = 4;

    private final Bucket bucket;
    private final CorruptObjects corrupt;
    private final Timers timers;
    private final FairQueue threads;
    private final Pressures pressures;
    private final DownloadCache<Key, List<Chunk>> indexes;
    private final DownloadCache<Key, List<StoredBlock>> chunks;

    private record Key(String clusterId, long shardUid, long id, int chunk) {
        Key(ObjectRow object, int chunk) {
            this(object.getClusterId(), object.getShardUid(), object.getId(), chunk);
        }
    }

    /** @param threads runs the downloads, whose number the memory limits */
    public ObjectDownloads(
            Bucket bucket,
            CorruptObjects corrupt,
            LongSupplier memory,
            Environment env,
            Executor threads,
            Pressures pressures) {
        this.bucket = bucket;
        this.corrupt = corrupt;
        this.pressures = pressures;
        this.threads = new FairQueue(
                new FairQueue.Size(THREADS, Integer.MAX_VALUE, "Too many downloads are waiting."),
                threads,
                env.time(),
                () -> pressures.note(Pressure.TIER_DOWNLOADS));
        timers = env.timers();
        indexes = new DownloadCache<>(() -> memory.getAsLong() / INDEX_SHARE, env.time());
        chunks = new DownloadCache<>(() -> memory.getAsLong() - memory.getAsLong() / INDEX_SHARE, env.time());
    }

    CompletableFuture<List<Chunk>> index(GroupReplica replica, ObjectRow object) {
        DownloadCache<Key, List<Chunk>>.Download download;
        synchronized (indexes) {
            Key key = new Key(object, -1);
            Optional<CompletableFuture<List<Chunk>>> known = indexes.find(key);
            if (known.isPresent()) {
                return known.get();
            }
            download = indexes.begin(
                            key,
                            object.getStreamUid(),
                            INDEX_EXPANSION * (object.getBytes() - object.getIndexPosition()),
                            true)
                    .orElse(null);
        }
        if (download == null) {
            return CompletableFuture.failedFuture(overloaded());
        }
        start(List.of(download), replica, object, () -> download.succeed(bucket.index(object)));
        return download.future();
    }

    /** See {@link RemoteBlocks#download}. */
    RemoteBlocks.Download state(ObjectRow object, long offset) {
        Key indexKey = new Key(object, -1);
        Optional<CompletableFuture<List<Chunk>>> index = indexes.peek(indexKey);
        Optional<? extends CompletableFuture<?>> awaited = index;
        if (index.isPresent() && index.get().isDone() && !index.get().isCompletedExceptionally()) {
            awaited = index.get().join().stream()
                    .filter(chunk -> chunk.to() > offset)
                    .findFirst()
                    .flatMap(chunk -> chunks.find(new Key(object, chunk.number())));
        }
        if (awaited.isEmpty()) {
            return RemoteBlocks.Download.NEEDED;
        }
        // The index must stay as long as its chunk is wanted.
        var unused = indexes.find(indexKey);
        return awaited.get().isCompletedExceptionally() ? RemoteBlocks.Download.FAILED : RemoteBlocks.Download.BEGUN;
    }

    /** See {@link RemoteBlocks#spareDownloads}. The download of an index is followed by that of a chunk. */
    int spareChunks() {
        return (int) Math.max(0, chunks.spare() / Chunk.MAX_BYTES - indexes.running());
    }

    /** Returns the blocks of a chunk. If they have to be downloaded, so is the rest of their range for a reader that reads ahead. */
    CompletableFuture<List<StoredBlock>> chunk(
            GroupReplica replica, ObjectRow object, List<Chunk> index, int number, boolean readAhead) {
        Range range;
        synchronized (chunks) {
            Optional<CompletableFuture<List<StoredBlock>>> known = chunks.find(new Key(object, number));
            if (known.isPresent()) {
                return known.get();
            }
            range = reserve(object, readAhead ? index : index.subList(0, number + 1), number, true);
        }
        if (range.parts.isEmpty()) {
            return CompletableFuture.failedFuture(overloaded());
        }
        start(range, replica, object);
        return range.downloads.get(0).future();
    }

    /** Returns the blocks of a chunk if they are in memory. */
    Optional<List<StoredBlock>> cached(ObjectRow object, int number) {
        return chunks.find(new Key(object, number))
                .filter(blocks -> blocks.isDone() && !blocks.isCompletedExceptionally())
                .map(CompletableFuture::join);
    }

    /**
     * Starts to download the ranges from a chunk on, as far as there is memory that no reader needs.
     *
     * @return how many of the ranges lie beyond the end of the object; 0 if the memory has run out
     */
    int prefetch(GroupReplica replica, ObjectRow object, List<Chunk> index, int number, int ranges) {
        int left = ranges;
        for (int next = number; next < index.size() && left > 0; ) {
            Range range = null;
            synchronized (chunks) {
                if (chunks.find(new Key(object, next)).isEmpty()) {
                    // Waiting until a whole range fits saves requests.
                    range = chunks.mayReadAhead(weightOfRange(index, next))
                            ? reserve(object, index, next, false)
                            : new Range();
                }
            }
            if (range == null) {
                next++;
            } else if (range.parts.isEmpty()) {
                return 0;
            } else {
                start(range, replica, object);
                next += range.parts.size();
            }
            if (next == index.size() || !inOneRange(index.get(next - 1), index.get(next))) {
                left--;
            }
        }
        return left;
    }

    void consumed(ObjectRow object, int number) {
        chunks.consumed(new Key(object, number));
    }

    public void expire() {
        indexes.expire();
        chunks.expire();
    }

    long memory() {
        return indexes.weight() + chunks.weight();
    }

    private static boolean inOneRange(Chunk one, Chunk other) {
        return one.position() / RANGE_BYTES == other.position() / RANGE_BYTES;
    }

    private static long weightOfRange(List<Chunk> index, int from) {
        return index.subList(from, index.size()).stream()
                .takeWhile(chunk -> inOneRange(index.get(from), chunk))
                .mapToLong(Chunk::weight)
                .sum();
    }

    private Range reserve(ObjectRow object, List<Chunk> index, int number, boolean needed) {
        Range range = new Range();
        for (Chunk chunk : index.subList(number, index.size())) {
            Key key = new Key(object, chunk.number());
            boolean first = range.parts.isEmpty();
            if (!first
                    && (!inOneRange(range.parts.get(0), chunk)
                            || chunks.find(key).isPresent())) {
                break;
            }
            var download = chunks.begin(key, object.getStreamUid(), chunk.weight(), needed && first);
            if (download.isEmpty()) {
                break;
            }
            range.parts.add(chunk);
            range.downloads.add(download.get());
        }
        return range;
    }

    private void start(Range range, GroupReplica replica, ObjectRow object) {
        start(
                range.downloads,
                replica,
                object,
                () -> bucket.read(object, range.parts, new ObjectReader.Receiver() {
                    @Override
                    public void intact(Chunk chunk, List<StoredBlock> blocks) {
                        range.of(chunk).succeed(blocks);
                    }

                    @Override
                    public void corrupt(Chunk chunk, MillraceException failure) {
                        boolean skipped =
                                CorruptObjects.skipped(object, chunk.from()).isPresent();
                        range.of(chunk).fail(skipped ? failure : explained(failure, replica, object));
                    }
                }));
    }

    private <V> void start(
            List<DownloadCache<Key, V>.Download> downloads, GroupReplica replica, ObjectRow object, Runnable request) {
        Timers.Timer timeout = timers.after(
                TIMEOUT,
                () -> downloads.stream()
                        .map(download -> download.future())
                        .filter(future -> !future.isDone())
                        .forEach(future -> future.completeExceptionally(bucket.failed(
                                Bucket.Operation.READ,
                                new ObjectStoreException(
                                        "a download has taken more than " + TIMEOUT.toSeconds() + " s")))));
        var unused = threads.supply(StreamLanes.of(object.getStreamUid()), 1, () -> {
            RuntimeException failure =
                    new MillraceException(ErrorCode.UNAVAILABLE, "A download from tier.place was cut short.");
            try {
                request.run();
            } catch (RuntimeException e) {
                // The next read may find a substitute.
                indexes.invalidate(new Key(object, -1));
                failure = explained(e, replica, object);
            } finally {
                timeout.cancel();
                for (DownloadCache<Key, V>.Download download : downloads) {
                    download.fail(failure);
                }
            }
            return downloads;
        });
    }

    /** An object that was retired during the read may be gone without anything being lost. */
    private RuntimeException explained(RuntimeException failure, GroupReplica replica, ObjectRow object) {
        if (!(failure instanceof MillraceException known) || known.code() != ErrorCode.CORRUPT) {
            return failure;
        }
        if (replica.tier().current(object).isEmpty()) {
            return new MillraceException(
                    ErrorCode.UNAVAILABLE, "The records were just moved or deleted. Retry the read.");
        }
        corrupt.found(replica.group(), object, String.valueOf(known.getMessage()));
        return known;
    }

    private MillraceException overloaded() {
        pressures.note(Pressure.TIER_DOWNLOADS);
        return new MillraceException(
                ErrorCode.OVERLOADED,
                "Downloads of tiered records use all of tier.memory that this stream can get on this server. Retry the read, or raise the setting.");
    }

    /** Consecutive chunks whose memory is reserved. */
    private static final class Range {
        final List<Chunk> parts = new ArrayList<>();
        final List<DownloadCache<Key, List<StoredBlock>>.Download> downloads = new ArrayList<>();

        DownloadCache<Key, List<StoredBlock>>.Download of(Chunk chunk) {
            return downloads.get(chunk.number() - parts.get(0).number());
        }
    }
}
