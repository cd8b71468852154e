package io.millrace.node.store.index;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.files.StoreFaults;
import java.nio.file.Path;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Priority;
import org.rocksdb.WriteBufferManager;

/**
 * What all stores of one server share: the disk, one memory bound for cached rows and write buffers, and RocksDB's
 * background threads. Owned by the server; close it after the stores.
 */
public final class RocksShared implements AutoCloseable {

    private final StoreConfig config;
    private final Environment environment;
    private final Cache cache;
    private final WriteBufferManager writeBuffers;
    private final Disk disk;
    private final RandomSource packIds;

    public RocksShared(StoreConfig config, Disk disk, Environment environment) {
        this.disk = disk;
        packIds = environment.random("packs");
        RocksLibrary.load();
        this.config = config;
        this.environment = environment;
        // Write buffers are charged to the cache, so its capacity bounds both together.
        cache = new LRUCache(config.blockCacheBytes() + config.writeBufferBytes());
        writeBuffers = new WriteBufferManager(config.writeBufferBytes(), cache);
        Env.getDefault().incBackgroundThreadsIfNeeded(config.backgroundThreads(), Priority.HIGH);
        Env.getDefault().incBackgroundThreadsIfNeeded(config.backgroundThreads(), Priority.LOW);
    }

    public StoreConfig config() {
        return config;
    }

    public Environment environment() {
        return environment;
    }

    /** Returns the file operations for the store in a directory. */
    public StoreDisk diskOf(Path store) {
        return new StoreDisk(disk, new StoreFaults(store, environment.time()));
    }

    public RandomSource packIds() {
        return packIds;
    }

    Cache cache() {
        return cache;
    }

    WriteBufferManager writeBuffers() {
        return writeBuffers;
    }

    @Override
    public void close() {

        writeBuffers.close();
        cache.close();
    }
}
