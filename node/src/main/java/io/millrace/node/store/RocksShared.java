package io.millrace.node.store;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Priority;
import org.rocksdb.WriteBufferManager;

/**
 * What all stores of one server share: one memory bound for cached rows and write buffers, RocksDB's background threads, and
 * one thread {@code millrace-reclaim} that packs records and gives trimmed space back. Owned by the server; close it after the stores.
 */
public final class RocksShared implements AutoCloseable {

    private final StoreConfig config;
    private final Environment environment;
    private final Cache cache;
    private final WriteBufferManager writeBuffers;
    private final ThreadPoolExecutor reclaimThread;
    private final Executor reclaiming;
    private final PackRules packRules;
    private final RandomSource packIds;

    /** Creates the shared parts of a tool, which packs nothing. */
    public RocksShared(StoreConfig config, Environment environment) {
        this(config, PackRules.NEVER, environment);
    }

    public RocksShared(StoreConfig config, PackRules packRules, Environment environment) {
        this(config, packRules, environment, null);
    }

    /** @param reclaiming runs one task at a time in place of the thread {@code millrace-reclaim} */
    public RocksShared(
            StoreConfig config, PackRules packRules, Environment environment, @Nullable Executor reclaiming) {
        this.packRules = packRules;
        packIds = environment.random("packs");
        RocksLibrary.load();
        this.config = config;
        this.environment = environment;
        // Write buffers are charged to the cache, so its capacity bounds both together.
        cache = new LRUCache(config.blockCacheBytes() + config.writeBufferBytes());
        writeBuffers = new WriteBufferManager(config.writeBufferBytes(), cache);
        Env.getDefault().incBackgroundThreadsIfNeeded(config.backgroundThreads(), Priority.HIGH);
        Env.getDefault().incBackgroundThreadsIfNeeded(config.backgroundThreads(), Priority.LOW);
        // Bounded by the number of stores: each has at most one task in the queue.
        reclaimThread = new ThreadPoolExecutor(0, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread thread = new Thread(task, "millrace-reclaim");
            thread.setDaemon(true);
            return thread;
        });
        this.reclaiming = reclaiming == null ? reclaimThread : reclaiming;
    }

    public StoreConfig config() {
        return config;
    }

    public Environment environment() {
        return environment;
    }

    PackRules packRules() {
        return packRules;
    }

    RandomSource packIds() {
        return packIds;
    }

    Cache cache() {
        return cache;
    }

    WriteBufferManager writeBuffers() {
        return writeBuffers;
    }

    void reclaim(Runnable task) {
        if (!reclaimThread.isShutdown()) {
            reclaiming.execute(task);
        }
    }

    @Override
    public void close() {
        reclaimThread.shutdownNow();
        writeBuffers.close();
        cache.close();
    }
}
