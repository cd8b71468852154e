package io.millrace.node.replica.repair;

import io.millrace.common.error.MillraceException;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.read.BlockCache;
import io.millrace.node.replica.read.BlockReader;
import io.millrace.node.replica.read.PublishedShards;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * What is known about corruption in one replica's blocks, and the verification that reads them all. A replica is verified
 * after it was copied from another one or lost its log, because until then it may lack a block that only one other
 * replica still has. A marker file keeps the request across restarts until nothing corrupt is left.
 *
 * <p>After a copy, the verification passes over the log files and packs that the replica had before, unless it has ever found corruption in them.
 *
 * <p>One thread calls {@link #verifySome}; any thread may call the rest.
 */
public final class ReplicaIntegrity {
    private static final String MARKER = "unverified";
    private static final int STEP_BYTES = 4 << 20;
    private static final int STEP_BLOCKS = 16_384;
    private static final LongPredicate NOTHING = index -> false;

    private final GroupStore store;
    private final PublishedShards published;
    private final BlockReader reader;
    private final Supplier<BlockCache.Region> cache;
    private final CorruptBlocks corrupt = new CorruptBlocks();

    // Guarded by this. The verification is complete when it has finished the latest request.
    private long requested;
    private long finished;
    private boolean marked;
    /** Whether the next verification begins with the framing of the log files. A narrower request does not cancel this. */
    private boolean framingRequested;

    private volatile Runnable rewriter = () -> {};

    /** Selects the log entries and packs that the latest request leaves out. */
    private volatile LongPredicate skipped = NOTHING;

    // The position of the verification.
    private long running;
    private Deque<ShardView> remaining = new ArrayDeque<>();
    private long offset;
    /** The first index of the last log file whose framing was verified. Empty if there are no more to verify. */
    private Optional<Long> logFile = Optional.empty();

    public ReplicaIntegrity(
            GroupStore store, PublishedShards published, BlockReader reader, Supplier<BlockCache.Region> cache) {
        this.cache = cache;
        this.store = store;
        this.published = published;
        this.reader = reader;
    }

    public CorruptBlocks corrupt() {
        return corrupt;
    }

    /** Sets what begins to rewrite the log files whose framing is corrupt. It must not block. */
    public void rewriteFilesWith(Runnable rewriter) {
        this.rewriter = rewriter;
    }

    /** Resumes a verification that a restart interrupted. */
    public synchronized void opened() {
        marked = Files.exists(marker());
        if (marked) {
            requested++;
            framingRequested = true;
            skipped = VerificationMarker.read(marker());
        }
    }

    /** Has the blocks verified that are in no pack, in addition to what was requested before. */
    public synchronized void requestVerificationOfLog() {
        requestVerification(isVerifying() ? skipped.and(Run::isPackId) : Run::isPackId);
    }

    /** Has all blocks read from disk, from the beginning. The request is durable when this returns. */
    public void requestVerification() {
        requestVerification(NOTHING);
    }

    /** Selects the log entries and packs that there is no reason to doubt. */
    public synchronized LongPredicate trusted() {
        if (knowsOfCorruption()) {
            return NOTHING;
        }
        // A repair cuts a block out of its pack for good, whereas a copied index may lead into a corrupt log file
        // again.
        LongPredicate sound = store.wasRepaired() ? Run::isPackId : index -> true;
        return isVerifying() ? skipped.and(sound) : sound;
    }

    /** Like {@link #requestVerification()}, without the blocks in some log entries and packs. A restart forgets the entries. */
    public synchronized void requestVerification(LongPredicate except) {
        skipped = except;
        framingRequested |= except.equals(NOTHING);
        requested++;
        try {
            // Corruption is known only in memory, and a restart must find it again.
            VerificationMarker.write(
                    store.disk(),
                    marker(),
                    except.equals(NOTHING) || knowsOfCorruption()
                            ? Optional.empty()
                            : Optional.of(store.packIds().stream()
                                    .filter(id -> !except.test(id))
                                    .toList()));
        } catch (IOException e) {
            throw StorageFailedException.of(store.directory(), "requesting a verification", e);
        }
        marked = true;
    }

    private boolean knowsOfCorruption() {
        return !corrupt.isEmpty() || store.faults().hasCorruptFraming();
    }

    public synchronized boolean isVerifying() {
        return finished < requested;
    }

    /** Says why this replica cannot be relied on yet, as the predicate of a sentence. */
    public Optional<String> problem() {
        // In this order: a verification reports its last block before it finishes.
        boolean verifying = !store.suspectPacks().isEmpty() || isVerifying();
        long pending = corrupt.pending();
        if (pending > 0) {
            return Optional.of("is repairing corrupt blocks (" + pending + " left)");
        }
        if (!verifying && store.faults().hasCorruptFraming()) {
            return Optional.of("is rewriting a corrupt log file");
        }
        return verifying ? Optional.of("is verifying its records") : Optional.empty();
    }

    /** Returns whether the disk keeps failing reads of this replica, so that another one should lead. */
    public boolean isOnFailingDisk() {
        return store.faults().isFailing();
    }

    /**
     * Verifies the next few MiB and notes corrupt blocks in {@link #corrupt()}.
     *
     * @return whether there is more to do now
     * @throws MillraceException UNAVAILABLE when the store cannot be read at the moment
     */
    public boolean verifySome() {
        if (!begin() || corrupt.isFull()) {
            return false;
        }
        if (logFile.isPresent()) {
            logFile = store.verifyNextLogFile(logFile.get());
            if (logFile.isEmpty() && store.faults().hasCorruptFraming()) {
                rewriter.run();
            }
            return true;
        }
        ShardView shard = remaining.peek();
        if (shard == null) {
            finish();
            return true;
        }
        Optional<BlockReader.Source> source = source(shard.uid());
        offset = Math.max(
                offset, source.map(found -> found.view().offsets().local()).orElse(Long.MAX_VALUE));
        if (source.isEmpty() || offset >= shard.offsets().end()) {
            remaining.remove();
            offset = 0;
            return true;
        }
        long reached = skip(shard.uid(), offset);
        if (reached == offset) {
            reached = reader.verify(source.get(), offset, shard.offsets().end(), STEP_BYTES);
        }
        if (reached == offset) {
            corrupt.found(new CorruptBlocks.Id(shard.uid(), offset));
            reached = extent(source.get(), offset).to();
        }
        offset = reached;
        return true;
    }

    /** Passes consecutive blocks that need not be read. Their index may have been copied, so their headers are still checked. */
    private long skip(long shardUid, long from) {
        LongPredicate unread = skipped;
        try {
            return store.headers(shardUid, cursor -> {
                long at = from;
                for (int runs = 0; runs < STEP_BLOCKS; runs++) {
                    Optional<Run> kept = cursor.runAt(at).filter(run -> unread.test(run.pack()));
                    if (kept.isEmpty()) {
                        break;
                    }
                    at = kept.get().to();
                }
                if (at > from) {
                    return at;
                }
                for (int blocks = 0; blocks < STEP_BLOCKS; blocks++) {
                    RawBlock block = (blocks == 0 ? cursor.seek(from) : cursor.next()).orElse(null);
                    if (block == null
                            || block.place() == null
                            || block.baseOffset() > at
                            || !unread.test(block.place().index())) {
                        break;
                    }
                    long end = block.baseOffset()
                            + BlockRepair.header(block).map(BlockHeader::span).orElse(0);
                    if (end <= at) {
                        break;
                    }
                    at = end;
                }
                return at;
            });
        } catch (DamagedStoreException | UnreadableStoreException reportedByTheRead) {
            return from;
        }
    }

    /** Reads a block from disk. Returns its records if it is corrupt; empty if it is intact, expired, replaced or deleted. */
    public Optional<CorruptBlocks.Extent> extentIfCorrupt(CorruptBlocks.Id block) {
        long at = block.offset();
        return source(block.shardUid())
                .map(source -> new Position(
                        source, Math.max(at, source.view().offsets().local())))
                .filter(found -> found.offset < found.source.view().offsets().end())
                .filter(found -> reader.verify(found.source, found.offset, found.offset + 1, 1) == found.offset)
                .flatMap(found -> Optional.of(extent(found.source, found.offset))
                        .filter(extent -> found.source.shard().isAt(extent.generation())));
    }

    /** Reads the lost blocks once more, because a read error may have passed, and returns those that are still corrupt here. */
    public List<CorruptBlocks.Extent> stillLost() {
        return corrupt.lost().stream()
                .filter(extent -> extentIfCorrupt(new CorruptBlocks.Id(extent.shardUid(), extent.from()))
                        .isPresent())
                .toList();
    }

    /** Returns whether a corrupt extent may consist of several blocks, because their headers are lost. */
    public boolean hasUnknownBlocks(CorruptBlocks.Extent extent) {
        return extent.exact()
                && store.inspect(
                        extent.shardUid(),
                        cursor -> cursor.seekBefore(extent.from())
                                .filter(RawBlock::isUnreadable)
                                .isPresent());
    }

    private record Position(BlockReader.Source source, long offset) {}

    private synchronized boolean begin() {
        if (corrupt.takeOverflow()) {
            requestVerification();
        }
        if (!isVerifying() && corrupt.pending() == 0 && !store.suspectPacks().isEmpty()) {
            // Corruption rarely ends with one block, and the audit may take weeks to reach the others.
            Set<Long> suspects = Set.copyOf(store.suspectPacks());
            requestVerification(source -> !suspects.contains(source));
            store.suspectPacks().removeAll(suspects);
        }
        if (running < requested) {
            running = requested;
            remaining = new ArrayDeque<>(published.views());
            offset = 0;
            if (framingRequested) {
                framingRequested = false;
                logFile = Optional.of(-1L);
            }
        }
        if (!isVerifying() && marked && !knowsOfCorruption()) {
            try {
                store.disk().discard(marker());
            } catch (IOException e) {
                throw StorageFailedException.of(store.directory(), "ending a verification", e);
            }
            marked = false;
        }
        return isVerifying();
    }

    private synchronized void finish() {
        finished = running;
    }

    /** The block ends where the next one begins. If the index is corrupt too, the rest of the shard is in doubt. */
    private CorruptBlocks.Extent extent(BlockReader.Source source, long at) {
        ShardView shard = source.view();
        try {
            return store.inspect(shard.uid(), cursor -> {
                Optional<RawBlock> next = cursor.seekFrom(at + 1);
                long to = Math.min(
                        shard.offsets().end(), next.map(RawBlock::baseOffset).orElse(Long.MAX_VALUE));
                Optional<RawBlock> own = cursor.seekBefore(at)
                        .filter(raw -> BlockRepair.header(raw)
                                .map(header -> raw.baseOffset() + header.span() > at)
                                .orElse(true));
                long arrival = own.flatMap(BlockRepair::header)
                        .or(() -> next.flatMap(BlockRepair::header))
                        .map(BlockHeader::arrivalMillis)
                        .orElse(shard.lastArrivalMillis());
                return new CorruptBlocks.Extent(
                        shard.uid(), own.map(RawBlock::baseOffset).orElse(at), to, arrival, true, source.generation());
            });
        } catch (DamagedStoreException e) {
            return new CorruptBlocks.Extent(
                    shard.uid(), at, shard.offsets().end(), shard.lastArrivalMillis(), false, source.generation());
        }
    }

    /** A source that reports nothing by itself. */
    private Optional<BlockReader.Source> source(long shardUid) {
        return published.find(shardUid).map(shard -> new BlockReader.Source(shard, cache.get(), base -> {}));
    }

    private Path marker() {
        return store.directory().resolve(MARKER);
    }
}
