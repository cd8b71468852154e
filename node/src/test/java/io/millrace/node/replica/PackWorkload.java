package io.millrace.node.replica;

import io.millrace.common.id.ProducerId;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Makes random commands that fit the state of a replica. */
final class PackWorkload {

    static final long[] SHARDS = {
        PackingReplica.uid(1, 0), PackingReplica.uid(1, 1), PackingReplica.uid(2, 0), PackingReplica.uid(3, 0)
    };

    private final Random random;
    private final RocksGroupReplica model;
    private long now = 1_767_225_600_000L;
    private long transaction = 1;
    private int largeBlocksLeft;

    PackWorkload(Random random, RocksGroupReplica model) {
        this.random = random;
        this.model = model;
    }

    /** The last stream is too short-lived to be packed. */
    static Duration lifetime(long streamUid) {
        return streamUid == 3 ? Duration.ofHours(1) : Duration.ofDays(1000 * streamUid + 1000);
    }

    static List<StoredBlock> blocks(RocksGroupReplica replica, long uid) {
        List<StoredBlock> blocks = new ArrayList<>();
        ShardOffsets offsets = replica.shard(uid).orElseThrow().offsets();
        for (long at = offsets.local();
                at < offsets.end();
                at = blocks.get(blocks.size() - 1).endOffset()) {
            blocks.addAll(replica.records().read(uid, at, 25, 5000).blocks());
        }
        return blocks;
    }

    List<GroupCommand> next() {
        now += random.nextInt(3);
        if (largeBlocksLeft > 0) {
            largeBlocksLeft--;
            return List.of(Commands.append(
                    now, Commands.block(SHARDS[random.nextInt(2)], Commands.random(random.nextLong(), 3, 400))));
        }
        long uid = SHARDS[random.nextInt(SHARDS.length)];
        ShardView shard = model.shard(uid).orElseThrow();
        long soon = shard.offsets().local()
                + random.nextInt(
                        1 + (int) (shard.offsets().end() - shard.offsets().local()) / 3);
        int choice = random.nextInt(200);
        if (choice == 0) {
            return List.of(Commands.drop(uid), PackingReplica.open(uid));
        }
        largeBlocksLeft = choice == 1 ? 30 : 0;
        return List.of(
                switch (choice / 4) {
                    case 1, 2 -> Commands.trim(uid, soon);
                    case 3 -> Commands.evict(uid, soon);
                    case 4, 5, 6, 7, 8 -> replacement(shard, choice / 4 == 8);
                    case 9 -> Commands.append(now, Commands.inTransaction(block(uid), transaction));
                    case 10, 11 -> Commands.abort(transaction++);
                    // All but the first of these are duplicates, which are in a file but in no shard.
                    case 12 ->
                        Commands.append(now, Commands.block(uid, new ProducerId(1, 1), 0, Commands.random(0, 2, 500)));
                    default -> Commands.append(now, block(uid), block(SHARDS[random.nextInt(3)]));
                });
    }

    private BlockAppend block(long uid) {
        return Commands.block(uid, Commands.random(random.nextLong(), 1 + random.nextInt(4), 20 + random.nextInt(80)));
    }

    /** Replaces or skips a few blocks. A replacement of the first begins at the local offset, which may lie within it. */
    private GroupCommand replacement(ShardView shard, boolean skip) {
        List<StoredBlock> blocks = blocks(model, shard.uid());
        if (blocks.isEmpty()) {
            return Commands.trim(shard.uid(), 0);
        }
        int first = random.nextInt(4) == 0 ? 0 : random.nextInt(blocks.size());
        StoredBlock last = blocks.get(Math.min(blocks.size() - 1, first + random.nextInt(4)));
        long arrival = last.header().arrivalMillis();
        if (skip) {
            GroupCommand.Builder command = GroupCommand.newBuilder();
            for (StoredBlock lost : List.of(blocks.get(first), last)) {
                command.getSkipRecordsBuilder()
                        .addRangesBuilder()
                        .setShardUid(shard.uid())
                        .setGeneration(shard.generation())
                        .setFromOffset(lost.baseOffset())
                        .setToOffset(lost.endOffset())
                        .setArrivalMillis(lost.header().arrivalMillis());
            }
            return command.build();
        }
        long from = Math.max(shard.offsets().local(), blocks.get(first).baseOffset());
        return random.nextBoolean()
                ? Commands.gap(shard.uid(), shard.generation(), from, last.endOffset(), arrival)
                : new Replacement(
                                shard.uid(),
                                shard.generation(),
                                List.of(Commands.sparse(from, arrival, last.endOffset() - 1)))
                        .command();
    }
}
