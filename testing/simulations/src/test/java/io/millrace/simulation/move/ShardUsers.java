package io.millrace.simulation.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.UserRecord;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.replica.offline.DecidedTransactions;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.TierCommand;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Writes, trims and tiers one shard, and knows what its readers must get. It also stands in for the tier's bucket. */
final class ShardUsers implements RemoteBlocks {
    private final long uid;
    private final SimulatedEnvironment env;
    private final RandomSource random;

    /** Each block has one record, so its offset is its index. */
    private final List<Written> written = new ArrayList<>();

    private final Set<Long> committed = new HashSet<>(Set.of(0L));
    private final Set<DiskGroup> joined = new LinkedHashSet<>();
    private long transaction = 1;
    private long producer = 1;
    private long sequence;
    private boolean repeats;
    private long trimmed;

    private record Written(StoredBlock block, long transaction) {}

    ShardUsers(long uid, SimulatedEnvironment env) {
        this.uid = uid;
        this.env = env;
        random = env.random("users");
    }

    long end() {
        return written.size();
    }

    /** Writes in the open transaction, or as an idempotent producer that often misses the response. */
    void write(DiskGroup group) {
        boolean transactional = random.nextInt(3) == 0;
        long now = env.time().wallMillis();
        BlockEncoder encoder = new BlockEncoder(64);
        encoder.add(new UserRecord("key-" + random.nextLong(), null, new byte[1]));
        byte[] bytes = encoder.encode(now);
        GroupCommand.Builder command = GroupCommand.newBuilder();
        BlockAppend.Builder block = command.getAppendBuilder()
                .setArrivalMillis(now)
                .addBlocksBuilder()
                .setShardUid(uid)
                .setBlock(ByteString.copyFrom(bytes));
        if (transactional) {
            block.getTransactionBuilder().setNumber(transaction).setProducerId(1);
            joined.add(group);
        } else {
            block.setProducerLow(producer).setProducerSequence(sequence);
        }
        AppendOutcome outcome =
                ((GroupResult.Appended) group.apply(command)).blocks().get(0);
        if (!(outcome instanceof AppendOutcome.Stored stored)) {
            assertThat(((AppendOutcome.Refused) outcome).code())
                    .as("the rejection of a producer")
                    .isIn(ErrorCode.NO_LEADER, ErrorCode.RESOURCE_NOT_FOUND);
            return;
        }
        assertThat(stored.duplicate()).as("a producer's repeated block").isEqualTo(!transactional && repeats);
        if (!stored.duplicate()) {
            assertThat(stored.first().offset()).as("the next offset").isEqualTo(end());
            written.add(new Written(StoredBlock.verified(end(), bytes), transactional ? transaction : 0));
        }
        if (!transactional) {
            repeats = random.nextInt(2) == 0;
            sequence += repeats ? 0 : 1;
        }
    }

    void endTransaction() {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        if (random.nextInt(2) == 0) {
            committed.add(transaction);
            command.getEndTransactionsBuilder().addCommitted(transaction);
        } else {
            command.getEndTransactionsBuilder().addAborted(transaction);
        }
        joined.forEach(group -> group.apply(command));
        joined.clear();
        transaction++;
    }

    void trim(DiskGroup group) {
        long first = Math.max(trimmed, end() - random.nextInt(300));
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getTrimShardsBuilder().addTrimsBuilder().setShardUid(uid).setFirstOffset(first);
        if (group.replica().shard(uid).isPresent() && group.apply(command) instanceof GroupResult.Done) {
            trimmed = first;
        }
    }

    /** Tries to upload and evict the oldest local records, whatever part the group has in a move. */
    void tier(DiskGroup group) {
        group.replica().shard(uid).ifPresent(shard -> {
            long from = shard.offsets().local();
            long to = from + 1 + random.nextInt(10);
            TierCommand.Builder tier = TierCommand.newBuilder();
            tier.getPlanBuilder()
                    .setGeneration(shard.generation())
                    .getObjectBuilder()
                    .setShardUid(uid)
                    .setFromOffset(from)
                    .setToOffset(to)
                    .setBytes(1);
            group.apply(GroupCommand.newBuilder().setTier(tier));
            tier.getStoreBuilder().setShardUid(uid).setId(group.index());
            group.apply(GroupCommand.newBuilder().setTier(tier));
            GroupCommand.Builder evict = GroupCommand.newBuilder();
            evict.getEvictShardsBuilder()
                    .addEvictionsBuilder()
                    .setShardUid(uid)
                    .setLocalOffset(to)
                    .setTiered(true);
            group.apply(evict);
        });
    }

    /** Checks that a page has exactly the committed records of its offsets. */
    void check(long position, Page page) {
        assertThat(page.from()).as("the start of a read").isBetween(position, Math.max(position, trimmed));
        Map<Long, StoredBlock> got =
                page.slices().stream().collect(Collectors.toMap(BlockSlice::startOffset, BlockSlice::block));
        for (long offset = page.from(); offset < page.next(); offset++) {
            Written expected = written.get((int) offset);
            assertThat(expected.transaction())
                    .as("the transaction of a stable record")
                    .isLessThan(transaction);
            assertThat(got.containsKey(offset))
                    .as("offset %d of transaction %d is shown", offset, expected.transaction())
                    .isEqualTo(committed.contains(expected.transaction()));
            if (got.containsKey(offset)) {
                assertThat(got.get(offset).bytes()).isEqualTo(expected.block().bytes());
            }
        }
    }

    long trimmed() {
        return trimmed;
    }

    long arrivalOf(long offset) {
        return written.get((int) offset).block().header().arrivalMillis();
    }

    DecidedTransactions decided() {
        return new DecidedTransactions(transaction, Set.of(), Set.of());
    }

    /** Forgets what the backup lacks. */
    void restored(ShardView shard, long firstUndecided) {
        written.subList((int) shard.offsets().end(), written.size()).clear();
        committed.removeIf(number -> number >= firstUndecided);
        joined.clear();
        trimmed = shard.offsets().first();
        transaction++;
        producer++;
        sequence = 0;
        repeats = false;
    }

    @Override
    public CompletableFuture<List<StoredBlock>> read(ShardView shard, long fromOffset, ReadLimit limit) {
        return CompletableFuture.completedFuture(
                List.of(written.get((int) fromOffset).block()));
    }

    @Override
    public CompletableFuture<Long> offsetAt(ShardView shard, long timestampMillis) {
        return CompletableFuture.completedFuture(
                LongStream.range(0, shard.offsets().local())
                        .filter(offset -> arrivalOf(offset) >= timestampMillis)
                        .findFirst()
                        .orElse(shard.offsets().local()));
    }
}
