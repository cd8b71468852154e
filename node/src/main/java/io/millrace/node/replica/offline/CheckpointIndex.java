package io.millrace.node.replica.offline;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.repair.ShardDigest;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Run;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Hashes and verifies the store of an {@link OfflineReplica} whose {@link RecordFiles} need not be present (ADR 0131).
 *
 * <p>A shard's hash covers its state and its rows in the index. A row has a block's header, with the checksum of its body, or the digest
 * of a run's headers. Reading a block checks it against its row. The hash depends on where the blocks lie, so the store is opened
 * without the jobs that move them. One thread. Methods throw a {@link MillraceException} with CORRUPT for a corrupt or missing block.
 */
public final class CheckpointIndex {

    private final Path directory;
    private final NodeStorage storage;
    private final RecordFiles files;

    CheckpointIndex(Path directory, NodeStorage storage, RecordFiles files) {
        this.directory = directory;
        this.storage = storage;
        this.files = files;
    }

    /** Hashes all shards, notes their ranges in the record files, and verifies all blocks that lie elsewhere. Call it once. */
    public List<ShardDigestResult> digests() {
        return opened(store -> {
            GroupState state = new GroupState(store.queueRows(), storage.rules());
            state.load(store);
            List<Shard> shards = new ArrayList<>(state.shards());
            shards.sort(Comparator.comparingLong(shard -> shard.spec().uid()));
            List<ShardDigestResult> digests = new ArrayList<>();
            for (Shard shard : shards) {
                long uid = shard.spec().uid();
                ShardDigest digest = new ShardDigest();
                digest.begin(shard, store.hiddenRanges(uid, new OffsetRange(0, Long.MAX_VALUE), Integer.MAX_VALUE));
                digest.addShares(state.shares().of(uid));
                if (digests.isEmpty()) {
                    digest.add(state.queues());
                }
                digests.add(store.headers(uid, cursor -> addRows(cursor, shard, digest)));
            }
            verify(store, RecordFiles.OTHERS);
            return digests;
        });
    }

    private ShardDigestResult addRows(BlockCursor cursor, Shard shard, ShardDigest digest) {
        long uid = shard.spec().uid();
        for (long at = shard.offsets().local(); at < shard.offsets().end(); ) {
            Run run = cursor.runAt(at).orElse(null);
            if (run != null) {
                digest.add(
                        run.from(),
                        ByteBuffer.allocate(2 * Long.BYTES)
                                .putLong(run.to())
                                .putLong(run.digest())
                                .array());
                files.add(run.fileName(), uid, at, run.to(), run.contents().minArrivalMillis());
                at = run.to();
                continue;
            }
            RawBlock block = holding(cursor.seek(at), uid, at);
            Place place = block.place();
            long end = block.baseOffset() + block.header().span();
            if (place == null) {
                var unused = Block.read(block.bytes());
            } else {
                files.add(
                        files.holding(place.index()),
                        uid,
                        at,
                        end,
                        block.header().arrivalMillis());
            }
            digest.add(block.baseOffset(), block.bytes());
            at = end;
        }
        return digest.result();
    }

    /** Reads every retained block of some record files, which lie under their names in another directory. */
    public void verify(Path gathered, List<String> names) throws IOException {
        Path database = directory.resolve(OfflineReplica.DATABASE);
        StoreDisk disk = storage.rocks().diskOf(directory);
        for (String name : names) {
            Path link = database.resolve(name);
            Files.createDirectories(Objects.requireNonNull(link.getParent()));
            disk.link(gathered.resolve(name), link);
        }
        var unused = opened(store -> {
            names.forEach(name -> verify(store, name));
            return true;
        });
        for (String name : names) {
            disk.discard(database.resolve(name));
        }
    }

    private void verify(GroupStore store, String name) {
        for (RecordFiles.Range range : files.rangesIn(name)) {
            var unused = store.scan(range.shardUid(), cursor -> {
                long at = range.from();
                while (at < range.to()) {
                    RawBlock block =
                            holding(at == range.from() ? cursor.seek(at) : cursor.next(), range.shardUid(), at);
                    at = block.baseOffset() + Block.read(block.bytes()).header().span();
                }
                return at;
            });
        }
    }

    static RawBlock holding(Optional<RawBlock> found, long uid, long offset) {
        return found.filter(block -> block.baseOffset() <= offset
                        && block.baseOffset() + block.header().span() > offset)
                .orElseThrow(() ->
                        new MillraceException(ErrorCode.CORRUPT, "shard " + uid + ": no block holds offset " + offset));
    }

    private <T> T opened(Function<GroupStore, T> work) {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            return work.apply(store);
        } catch (DamagedStoreException e) {
            throw corrupt(e);
        } catch (StorageFailedException e) {
            throw e.kind() == StorageFailedException.Kind.DAMAGED ? corrupt(e) : e;
        }
    }

    private MillraceException corrupt(RuntimeException cause) {
        return new MillraceException(
                ErrorCode.CORRUPT, "the files in " + directory + " are corrupt: " + cause.getMessage(), cause);
    }
}
