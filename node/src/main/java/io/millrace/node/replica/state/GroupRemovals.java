package io.millrace.node.replica.state;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.removal.Hold;
import io.millrace.common.removal.Removal;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.index.HoldRows;
import io.millrace.node.tierstate.TierState;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.proto.storage.v1.ReplaceBlocks;
import io.millrace.proto.storage.v1.ShardEviction;
import io.millrace.proto.storage.v1.TierCommand;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Applies the commands that remove records from a group, as far as {@link RemovalRules} allows (ADR 0114). The holds of moves,
 * objects and transactions follow from a shard's state, and those of backups are kept here.
 *
 * <p>A removal that is stopped is rejected, and its job tries again. Only a trim that a backup stops is deferred instead, because
 * mirrors and Kafka's clients do not repeat theirs for hours.
 *
 * <p>The thread that applies the log owns it, but any thread may call {@link #holds}.
 */
public final class GroupRemovals {

    private static final GroupResult DONE = new GroupResult.Done();

    /** While a trim beyond the end waits, the offsets between are stored as gaps, with a row for each 2^30. */
    private static final long MAX_DEFERRED_GAP = 1L << 42;

    private final RemovalRules rules;
    private final Map<Long, Shard> shards;
    private final TierState tier;

    /** The index of the entry that placed each hold, by the ID of its backup. */
    private final Map<Long, Long> backups;

    GroupRemovals(RemovalRules rules, Map<Long, Shard> shards, TierState tier, Rows rows) {
        this.rules = rules;
        this.shards = shards;
        this.tier = tier;
        backups = new ConcurrentHashMap<>(HoldRows.load(rows));
    }

    public ReplicaHolds holds() {
        return new ReplicaHolds(rules, backups.keySet());
    }

    /** Returns the hold that stops the removal of a range, if there is one. */
    Optional<Hold> obstacle(Removal removal, Shard shard, OffsetRange range) {
        return obstacle(removal, shard, range, tier.tieredBelow(shard.spec().uid()));
    }

    private Optional<Hold> obstacle(Removal removal, Shard shard, OffsetRange range, long tieredBelow) {
        Set<Hold> holds = holds().on(shard.move());
        if (Math.min(range.to(), shard.offsets().end()) > shard.offsets().stable()) {
            holds.add(Hold.OPEN_TRANSACTION);
        }
        if (range.from() < tieredBelow) {
            holds.add(Hold.TIERED_RANGE);
        }
        if (range.to() > tieredBelow) {
            holds.add(Hold.UNTIERED_RANGE);
        }
        return rules.obstacle(removal, holds);
    }

    GroupResult hold(BackupHold command, long logIndex, Changes changes) {
        long id = command.getBackupId();
        return switch (command.getStep()) {
            case PLACE -> {
                if (backups.putIfAbsent(id, logIndex) == null) {
                    changes.edit(batch -> HoldRows.put(batch, id, logIndex));
                }
                yield DONE;
            }
            // A late repetition of PLACE must not hide that the hold was broken.
            case CHECK ->
                backups.getOrDefault(id, Long.MAX_VALUE) <= command.getSinceIndex()
                        ? DONE
                        : new GroupResult.Refused(ErrorCode.RESOURCE_IN_USE, "The hold of the backup was lifted.");
            case LIFT -> {
                backups.remove(id);
                changes.edit(batch -> HoldRows.delete(batch, id));
                resumeTrims(shards.keySet(), changes);
                yield DONE;
            }
            case STEP_UNSPECIFIED, UNRECOGNIZED ->
                new GroupResult.Refused(ErrorCode.UNSUPPORTED, "The step of the hold is unknown.");
        };
    }

    /** Forgets, in a restored group, the holds and what they have deferred. The restored consumers still need those records. */
    public void restore(Changes changes) {
        backups.keySet().forEach(id -> changes.edit(batch -> HoldRows.delete(batch, id)));
        backups.clear();
        for (Shard shard : shards.values()) {
            if (shard.deferredTrim() > 0) {
                shard.deferTrim(0);
                changes.shard(shard);
            }
        }
    }

    /**
     * Trims a shard, or defers that. If the offset lies beyond the end, the shard must continue there in either case.
     *
     * @return false if the trim is rejected
     */
    boolean trim(Shard shard, long offset, Changes changes) {
        ShardOffsets before = shard.offsets();
        Optional<Hold> obstacle = obstacle(Removal.TRIM, shard, new OffsetRange(before.first(), offset));
        if (obstacle.filter(hold -> hold != Hold.BACKUP).isPresent()) {
            return false;
        }
        if (obstacle.isPresent() && before.retained() > 0) {
            if (offset - before.end() > MAX_DEFERRED_GAP) {
                return false;
            }
            shard.deferTrim(Math.max(offset, shard.deferredTrim()));
            changes.shard(shard);
        } else if (offset > before.end()) {
            shard.startAt(offset);
            changes.trimmed(shard, before.first());
        } else if (shard.trim(offset)) {
            changes.trimmed(shard, before.first());
        }
        return true;
    }

    /** Does the deferred trims of some shards, as far as nothing stops them anymore. */
    void resumeTrims(Collection<Long> shardUids, Changes changes) {
        for (long uid : shardUids) {
            Shard shard = shards.get(uid);
            if (shard != null && shard.deferredTrim() > 0) {
                var unused = trim(shard, shard.deferredTrim(), changes);
            }
        }
    }

    /** Where the old blocks begin and end is not checked, because a decision must not depend on one replica's disk. */
    GroupResult replace(ReplaceBlocks command, Changes changes) {
        Shard shard = shards.get(command.getShardUid());
        if (shard == null) {
            return GroupState.unknown(command.getShardUid());
        }
        Replacement replacement;
        try {
            replacement = Replacement.of(command);
        } catch (MillraceException invalid) {
            return new GroupResult.Refused(ErrorCode.VALIDATION, String.valueOf(invalid.getMessage()));
        }
        Optional<String> rejected = obstacle(Removal.REPLACE_BLOCKS, shard, replacement.range())
                .map(Hold::reason)
                .or(() -> shard.replace(replacement.generation(), replacement.range()));
        if (rejected.isPresent()) {
            return new GroupResult.Refused(
                    ErrorCode.RESOURCE_IN_USE,
                    "The blocks of shard " + command.getShardUid() + " were not replaced, because " + rejected.get()
                            + ".");
        }
        changes.replaced(shard, replacement);
        return DONE;
    }

    GroupResult evict(List<ShardEviction> evictions, Changes changes) {
        for (ShardEviction eviction : evictions) {
            Shard shard = shards.get(eviction.getShardUid());
            if (shard == null) {
                continue;
            }
            OffsetRange range = new OffsetRange(shard.offsets().local(), eviction.getLocalOffset());
            long storedBelow = eviction.getTiered() ? tier.tieredBelow(eviction.getShardUid()) : range.to();
            if (obstacle(Removal.EVICT, shard, range, storedBelow).isEmpty() && shard.evict(range.to())) {
                changes.evicted(shard);
                changes.forgetTransactions(shard, new OffsetRange(0, eviction.getSettledBelow()));
                if (eviction.getTiered()) {
                    changes.tiered(shard, range.from());
                }
            }
        }
        return DONE;
    }

    GroupResult changeObjects(TierCommand command, long logIndex, Changes changes) {
        TierState.Shards access = new TierState.Shards() {
            @Override
            public Optional<Shard> find(long shardUid) {
                return Optional.ofNullable(shards.get(shardUid));
            }

            @Override
            public Optional<Hold> obstacle(Removal removal, long shardUid, OffsetRange range) {
                Shard shard = shards.get(shardUid);
                return shard == null
                        ? holds().obstacle(removal, MoveState.NONE)
                        : GroupRemovals.this.obstacle(removal, shard, range);
            }

            @Override
            public void rewritten(Shard shard) {
                changes.evicted(shard);
            }
        };
        return tier.apply(command, logIndex, access)
                .<GroupResult>map(reason -> new GroupResult.Refused(
                        ErrorCode.RESOURCE_IN_USE, "The change of an object was rejected, because " + reason + "."))
                .orElse(DONE);
    }
}
