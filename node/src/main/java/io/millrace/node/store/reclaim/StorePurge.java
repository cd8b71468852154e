package io.millrace.node.store.reclaim;

import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.pack.Pack;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forces deleted records out of a store's files (ADR 0084). It rewrites the database's files, and then deletes the log files that have
 * unwanted entries, after moving their live blocks. At last, it rewrites the packs that have dead blocks of the stream.
 * Each step is a task of its own on the reclaiming thread, so that
 * other stores get that thread in between. A step for which the disk has no room waits.
 */
final class StorePurge {

    private static final Logger LOG = LoggerFactory.getLogger(StorePurge.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final int PACKS_PER_STEP = 256;

    private final DatabaseGuard database;
    private final Reclaiming reclaiming;
    private final Function<RocksDatabase, ReclaimWorker> workers;
    private final Predicate<ByteBuffer> unwanted;
    private final LongPredicate shardUids;
    private final Consumer<String> activity;
    private final List<Path> old = new ArrayList<>();
    private final CompletableFuture<PurgedStore> result = new CompletableFuture<>();
    private boolean warned;

    /**
     * @param unwanted selects the log entries that must go, by their commands
     * @param shardUids selects the shards whose dead blocks must leave the packs
     * @param activity receives the progress, as the predicate of a sentence about the replica
     */
    StorePurge(
            DatabaseGuard database,
            Reclaiming reclaiming,
            Function<RocksDatabase, ReclaimWorker> workers,
            Predicate<ByteBuffer> unwanted,
            LongPredicate shardUids,
            Consumer<String> activity) {
        this.database = database;
        this.reclaiming = reclaiming;
        this.workers = workers;
        this.shardUids = shardUids;
        this.unwanted = unwanted;
        this.activity = activity;
    }

    CompletableFuture<PurgedStore> start(DatabaseGuard.Work deleteTrimmed) {
        submit(null, db -> {
            workers.apply(db).abandonJob();
            deleteTrimmed.run(db);
            db.flush();
            Path live = database.directories().live();
            try (Stream<Path> files = Files.list(live)) {
                files.filter(file -> file.toString().endsWith(".blob")).forEach(old::add);
            }
            db.recordTables().forEach(table -> old.add(Path.of(table.path(), table.fileName())));
            // The list may have a file that was still being written, which the rewriter must see too.
            db.flush();
            BlobRewriter blobs = new BlobRewriter(db, live, reclaiming.space());
            LogFileSearch search = workers.apply(db).search(unwanted, shardUids);
            submit(db, same -> rewrite(db, blobs, search));
        });
        return result;
    }

    private void rewrite(RocksDatabase db, BlobRewriter blobs, LogFileSearch search)
            throws RocksDBException, SpaceBudget.NoSpaceException {
        if (!blobs.step()) {
            activity.accept("is waiting for its database to give up " + blobs.remainingFiles() + " old files");
            submitLater(db, same -> rewrite(db, blobs, search));
        } else if (blobs.remainingFiles() > 0) {
            activity.accept("is rewriting its files (" + blobs.remainingFiles() + " left)");
            submit(db, same -> rewrite(db, blobs, search));
        } else {
            activity.accept("is searching its log files");
            submit(db, same -> search(db, search));
        }
    }

    private void search(RocksDatabase db, LogFileSearch search) throws IOException, RocksDBException {
        boolean more = search.step();
        submit(db, more ? same -> search(db, search) : same -> remove(db, search.found(), 0));
    }

    private void remove(RocksDatabase db, List<EntryFiles.Kept> files, int next)
            throws RocksDBException, IOException, SpaceBudget.NoSpaceException {
        if (next == files.size()) {
            Deque<Pack> all = new ArrayDeque<>(db.packs().all());
            submit(db, same -> rewritePacks(db, all));
            return;
        }
        workers.apply(db).purge(files.get(next));
        activity.accept("is rewriting its log files (" + (files.size() - next - 1) + " left)");
        submit(db, same -> remove(db, files, next + 1));
    }

    private void rewritePacks(RocksDatabase db, Deque<Pack> left)
            throws RocksDBException, IOException, SpaceBudget.NoSpaceException {
        boolean rewritten = false;
        for (int i = 0; i < PACKS_PER_STEP && !rewritten && !left.isEmpty(); i++) {
            rewritten = workers.apply(db).purge(left.element(), shardUids);
            left.remove();
        }
        if (left.isEmpty()) {
            old.addAll(database.directories().copies());
            result.complete(new PurgedStore(old, () -> database.isOpen(db), database.directories()));
        } else {
            activity.accept("is checking its packs (" + left.size() + " left)");
            submit(db, same -> rewritePacks(db, left));
        }
    }

    private void submitLater(RocksDatabase db, Step step) {
        database.shared().environment().timers().after(RETRY_DELAY, () -> submit(db, step));
    }

    /** Runs a step on the same database as the previous one, if there was one. */
    private void submit(@Nullable RocksDatabase expected, Step step) {
        reclaiming.submit(() -> {
            try {
                boolean[] ran = {false};
                database.background(db -> {
                    if (expected == null || db == expected) {
                        ran[0] = true;
                        run(db, step);
                    }
                });
                if (!ran[0]) {
                    result.completeExceptionally(new IOException("the replica was closed or rebuilt"));
                }
            } catch (RocksDBException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
    }

    private void run(RocksDatabase db, Step step) throws RocksDBException {
        try {
            step.run(db);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        } catch (SpaceBudget.NoSpaceException e) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "Store {}: an erasure {}, and waits",
                        database.directories().base(),
                        e.getMessage());
            }
            activity.accept(
                    e.getMessage()
                            + " to rewrite its files. Enlarge the disk, or give up old records by shortening the retention of streams");
            submitLater(db, step);
        }
    }

    @FunctionalInterface
    private interface Step {
        void run(RocksDatabase db) throws RocksDBException, IOException, SpaceBudget.NoSpaceException;
    }
}
