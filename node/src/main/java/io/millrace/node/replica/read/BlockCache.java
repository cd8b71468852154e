package io.millrace.node.replica.read;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.stats.CacheStats;
import io.millrace.node.replica.state.StoredBlock;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Recent blocks of all replicas of one server, bounded in bytes (INV-12): what a shard has just taken is given to all its
 * readers from here. Holds only blocks whose checksums were right. Thread-safe.
 */
public final class BlockCache {

    /** Heap of an entry beside the block's bytes: key, block, header and the cache's own node. */
    private static final int OVERHEAD = 240;

    private final Cache<Key, StoredBlock> blocks;
    private final AtomicLong regions = new AtomicLong();

    public BlockCache(long maxBytes) {
        blocks = Caffeine.newBuilder()
                .maximumWeight(maxBytes)
                .weigher((Key key, StoredBlock block) -> block.bytes().length + OVERHEAD)
                .executor(Runnable::run)
                .recordStats()
                .build();
    }

    /** A part of the cache for one replica's current store; after a store was replaced its replica takes a new one. */
    public Region region() {
        return new Region(regions.incrementAndGet());
    }

    public CacheStats stats() {
        return blocks.stats();
    }

    public long bytes() {
        return blocks.policy().eviction().orElseThrow().weightedSize().orElse(0);
    }

    private record Key(long region, long shardUid, long generation, long baseOffset) {}

    /** The part of one replica. Blocks of an earlier generation are never found again, and leave as new ones arrive. */
    public final class Region {

        private final long number;

        private Region(long number) {
            this.number = number;
        }

        @Nullable StoredBlock get(long shardUid, long generation, long baseOffset) {
            return blocks.getIfPresent(new Key(number, shardUid, generation, baseOffset));
        }

        public void remove(long shardUid, long generation, long baseOffset) {
            blocks.invalidate(new Key(number, shardUid, generation, baseOffset));
        }

        public void put(long shardUid, long generation, StoredBlock block) {
            blocks.put(new Key(number, shardUid, generation, block.baseOffset()), block);
        }
    }
}
