package io.millrace.node.replica.state;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ProducerId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.removal.Hold;
import io.millrace.common.removal.Removal;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.MoveState.Role;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ProducerRetention;
import io.millrace.node.shard.Shard;
import io.millrace.node.store.index.MoveRows;
import io.millrace.node.store.index.ShareRows;
import io.millrace.node.tierstate.TierState;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.ShardBackfill;
import io.millrace.proto.storage.v1.ShardHandover;
import io.millrace.proto.storage.v1.ShareRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Applies the steps of moves to the shards of one group (ADR 0101). The thread that applies the log owns it. */
public final class GroupMoves {

    private static final GroupResult DONE = new GroupResult.Done();

    /** The rows of share groups are handed over in one log entry, together with the producers. */
    private static final int MAX_SHARE_BYTES = 2 << 20;

    private final Map<Long, Shard> shards;
    private final GroupTransactions transactions;
    private final TierState tier;
    private final GroupRemovals removals;
    private final MoveRows rows;
    private final ShareRows shares;

    GroupMoves(
            Map<Long, Shard> shards,
            GroupTransactions transactions,
            TierState tier,
            GroupRemovals removals,
            Rows rows) {
        this.removals = removals;
        this.shards = shards;
        this.transactions = transactions;
        this.tier = tier;
        this.rows = new MoveRows(rows);
        shares = new ShareRows(rows);
    }

    /** Returns whether a shard is frozen here or has left, so that another group may have its end. */
    boolean isElsewhere(long uid) {
        Shard shard = shards.get(uid);
        return shard == null ? rows.lastEnded(uid) > 0 : shard.move().isFrozen();
    }

    GroupResult apply(MoveShards command, Changes changes) {
        return switch (command.getStep()) {
            case FREEZE -> freeze(command, changes);
            case ADOPT -> adopt(command, changes);
            case ACTIVATE -> {
                inRole(command, Role.ADOPTED)
                        .forEach(shard -> set(shard, shard.move().arriving(0, 0), changes));
                removals.resumeTrims(command.getShardUidsList(), changes);
                yield DONE;
            }
            case BACKFILL -> backfill(command.getMoveId(), command.getBackfill(), changes);
            case SETTLE -> {
                inRole(command, Role.TIERING)
                        .forEach(shard -> set(
                                shard,
                                MoveState.leaving(
                                        command.getMoveId(), shard.move().sourceGroup(), false),
                                changes));
                yield DONE;
            }
            case RELEASE -> release(command, changes);
            case UNDO -> {
                inRole(command, Role.LEAVING).forEach(shard -> set(shard, MoveState.NONE, changes));
                discard(inRole(command, Role.ADOPTED), command.getNowMillis(), changes);
                removals.resumeTrims(command.getShardUidsList(), changes);
                yield end(command.getMoveId(), command.getShardUidsList(), changes);
            }
            case STEP_UNSPECIFIED, UNRECOGNIZED ->
                new GroupResult.Refused(ErrorCode.UNSUPPORTED, "The step of the move is unknown.");
        };
    }

    /** Undoes, in a restored group, all moves but those that the restored metadata continues. */
    public void restore(MetadataImage image, GroupId group, Changes changes) {
        List<Shard> foreign = new ArrayList<>();
        for (Shard shard : shards.values()) {
            Optional<GroupId> owner = image.stream(shard.spec().streamUid())
                    .flatMap(stream -> stream.shard(new ShardId(shard.spec().number())))
                    .filter(named -> named.uid() == shard.spec().uid())
                    .map(ShardInfo::group);
            if (image.balance().moves().containsKey(shard.move().id())) {
                continue;
            }
            if (owner.filter(other -> !other.equals(group)).isPresent()) {
                foreign.add(shard);
            } else if (shard.move().isLeaving()) {
                set(shard, MoveState.NONE, changes);
            }
        }
        discard(foreign, image.cluster().restore().backupMillis(), changes);
    }

    private GroupResult freeze(MoveShards command, Changes changes) {
        long id = command.getMoveId();
        List<Shard> frozen = new ArrayList<>();
        for (long uid : command.getShardUidsList()) {
            Shard shard = shards.get(uid);
            if (shard == null
                    || rows.lastEnded(uid) >= id
                    || (shard.move().isMoving() && !shard.move().is(id, Role.LEAVING))) {
                return outOfDate(id, uid);
            }
            // Only a move of feature level 8 keeps tiering, and only then can the objects be handed over in parts.
            if (!command.getKeepTiering() && tier.objects(uid) > MoveState.OBJECTS_PER_PART) {
                return new GroupResult.Refused(
                        ErrorCode.RESOURCE_IN_USE,
                        "Shard " + shard.spec().number() + " has " + tier.objects(uid) + " tiered objects, but at most "
                                + MoveState.OBJECTS_PER_PART + " can move until the upgrade is finalized.");
            }
            frozen.add(shard);
        }
        long shareBytes = frozen.stream()
                .flatMap(shard -> shares.of(shard.spec().uid()).stream())
                .mapToLong(ShareRow::getSerializedSize)
                .sum();
        if (shareBytes > MAX_SHARE_BYTES) {
            return new GroupResult.Refused(
                    ErrorCode.RESOURCE_IN_USE,
                    "The progress of the partition's share groups has " + shareBytes + " bytes, but at most "
                            + MAX_SHARE_BYTES + " can move. Delete unused share groups.");
        }
        // A late repetition must not reopen a shard whose objects may have been handed over.
        frozen.stream()
                .filter(shard -> !shard.move().isMoving())
                .forEach(shard ->
                        set(shard, MoveState.leaving(id, command.getSourceGroup(), command.getKeepTiering()), changes));
        return new GroupResult.Frozen(frozen.stream().map(this::handover).toList());
    }

    private ShardHandover handover(Shard shard) {
        ShardHandover.Builder handover = ShardHandover.newBuilder().setRow(ByteString.copyFrom(RowCodec.shard(shard)));
        new TreeMap<>(ProducerRetention.moving(shard))
                .forEach((id, memory) -> handover.addProducersBuilder()
                        .setHigh(id.high())
                        .setLow(id.low())
                        .setRow(ByteString.copyFrom(RowCodec.producer(memory))));
        return handover.addAllShares(shares.of(shard.spec().uid())).build();
    }

    private static Shard adopted(ShardHandover handover) {
        Shard shard = RowCodec.shard(handover.getRow().toByteArray());
        for (ShardHandover.Producer producer : handover.getProducersList()) {
            shard.restoreProducer(
                    new ProducerId(producer.getHigh(), producer.getLow()),
                    RowCodec.producer(producer.getRow().toByteArray()));
        }
        shard.adopt();
        return shard;
    }

    private GroupResult adopt(MoveShards command, Changes changes) {
        List<Shard> adopted;
        try {
            adopted =
                    command.getHandoversList().stream().map(GroupMoves::adopted).toList();
        } catch (IllegalArgumentException | IllegalStateException e) {
            return new GroupResult.Refused(ErrorCode.VALIDATION, "The state of a shard is invalid: " + e.getMessage());
        }
        long id = command.getMoveId();
        for (Shard shard : adopted) {
            long uid = shard.spec().uid();
            if (rows.lastEnded(uid) >= id
                    || shards.getOrDefault(uid, shard).move().id() != id) {
                return outOfDate(id, uid);
            }
        }
        for (int i = 0; i < adopted.size(); i++) {
            Shard shard = adopted.get(i);
            if (shards.putIfAbsent(shard.spec().uid(), shard) == null) {
                command.getHandovers(i)
                        .getSharesList()
                        .forEach(row -> changes.edit(
                                batch -> ShareRows.put(batch, shard.spec().uid(), row)));
                changes.shard(shard);
                changes.allProducers(shard);
            }
        }
        return DONE;
    }

    private GroupResult backfill(long id, ShardBackfill part, Changes changes) {
        long uid = part.getShardUid();
        Shard shard = shards.get(uid);
        if (shard == null
                || !shard.move().is(id, Role.ARRIVING)
                || part.getBelowOffset() != shard.offsets().local()) {
            return DONE;
        }
        List<StoredBlock> newestFirst = new ArrayList<>();
        long from = part.getBelowOffset();
        try {
            for (int i = part.getBlocksCount() - 1;
                    i >= 0 && from > shard.offsets().first();
                    i--) {
                from -= BlockHeader.read(part.getBlocks(i).asReadOnlyByteBuffer())
                        .span();
                newestFirst.add(StoredBlock.verified(from, part.getBlocks(i).toByteArray()));
            }
        } catch (MillraceException corrupt) {
            return new GroupResult.Refused(corrupt.code(), String.valueOf(corrupt.getMessage()));
        }
        changes.edit(batch -> {
            newestFirst.forEach(block -> batch.putBlock(uid, block.baseOffset(), block.bytes()));
            Rows.Writer writer = batch.queueRows();
            part.getRowsList()
                    .forEach(row -> writer.put(
                            row.getKey().toByteArray(), row.getValue().toByteArray()));
        });
        shard.backfilled(from);
        tier.adopt(uid, part.getObjectsList());
        if (!part.getLast()) {
            set(shard, shard.move().arriving(part.getStableOffset(), part.getHiddenTo()), changes);
            return DONE;
        }
        set(shard, MoveState.NONE, changes);
        return end(id, List.of(uid), changes);
    }

    private GroupResult release(MoveShards command, Changes changes) {
        List<Shard> copies = inRole(command, Role.LEAVING);
        for (Shard shard : copies) {
            Optional<Hold> hold = removals.obstacle(
                    Removal.RELEASE,
                    shard,
                    new OffsetRange(shard.offsets().first(), shard.offsets().end()));
            if (hold.isPresent()) {
                return new GroupResult.Refused(
                        ErrorCode.RESOURCE_IN_USE,
                        "The former group keeps the records, because "
                                + hold.get().reason() + ".");
            }
        }
        discard(copies, command.getNowMillis(), changes);
        return end(command.getMoveId(), command.getShardUidsList(), changes);
    }

    private List<Shard> inRole(MoveShards command, Role role) {
        return command.getShardUidsList().stream()
                .flatMap(uid -> Stream.ofNullable(shards.get(uid)))
                .filter(shard -> shard.move().is(command.getMoveId(), role))
                .toList();
    }

    private void discard(List<Shard> copies, long nowMillis, Changes changes) {
        for (Shard shard : copies) {
            shards.remove(shard.spec().uid());
            transactions.dropped(shard);
            changes.dropped(shard);
        }
        tier.disown(copies.stream().map(shard -> shard.spec().uid()).toList(), nowMillis);
    }

    private GroupResult end(long id, List<Long> uids, Changes changes) {
        for (long uid : uids) {
            if (rows.lastEnded(uid) < id) {
                changes.edit(batch -> MoveRows.putEnded(batch, uid, id));
            }
        }
        return DONE;
    }

    private static void set(Shard shard, MoveState state, Changes changes) {
        shard.setMove(state);
        changes.shard(shard);
    }

    private static GroupResult outOfDate(long id, long uid) {
        return new GroupResult.Refused(
                ErrorCode.RESOURCE_IN_USE, "Move " + id + " of shard " + uid + " is out of date in this group.");
    }
}
