package io.millrace.node.tierstate;

import io.millrace.common.removal.Hold;
import io.millrace.common.removal.Removal;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.proto.storage.v1.ForgetObjects;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import io.millrace.proto.storage.v1.PlanObject;
import io.millrace.proto.storage.v1.RetireObjects;
import io.millrace.proto.storage.v1.ShardRetirement;
import io.millrace.proto.storage.v1.SkipObjectRanges;
import io.millrace.proto.storage.v1.StoreObject;
import io.millrace.proto.storage.v1.TierCommand;
import io.millrace.proto.storage.v1.TierTotalsRow;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies the commands of tiered storage. An object is planned, then stored, then retired, and at last forgotten. It never
 * goes back, and no two objects have the same name, so a retired object can be deleted at any time.
 *
 * <p>The stored objects of a shard cover all its offsets from the local one up to the tiered one, with the same blocks
 * as the replicas. An object is retired only if its records have expired, are in its replacement, or are all still local.
 *
 * <p>One thread at a time. The changes of one command must be drained and stored before the next one is applied.
 */
public final class TierState {
    /** Limits the work of one log entry. The leader repeats the command for the rest. */
    private static final int MAX_RETIREMENTS = 4096;

    private final TierRows rows;
    private final List<Consumer<Rows.Writer>> edits = new ArrayList<>();

    /** The shards of the group. */
    public interface Shards {
        Optional<Shard> find(long shardUid);

        /** Returns the hold that stops a removal from a shard, which may have been dropped. */
        Optional<Hold> obstacle(Removal removal, long shardUid, OffsetRange range);

        /** Records that a shard has a new generation, and maybe a higher local offset. */
        void rewritten(Shard shard);
    }

    public TierState(Rows stored) {
        rows = new TierRows(stored);
    }

    /** Returns the offset below which the blocks of a shard are in stored objects, and so must not be replaced locally. */
    public long tieredBelow(long shardUid) {
        return rows.shard(shardUid).getTieredBelow();
    }

    /** Executes a command, or returns the reason for its rejection. */
    public Optional<String> apply(TierCommand command, long logIndex, Shards shards) {
        Step step = new Step(shards, command.getNowMillis());
        Optional<String> rejection = switch (command.getCommandCase()) {
            case PLAN -> step.plan(command.getPlan(), logIndex);
            case STORE -> step.store(command.getStore());
            case RETIRE -> step.retire(command.getRetire());
            case FORGET -> step.forget(command.getForget());
            case SKIP -> step.skip(command.getSkip());
            case COMMAND_NOT_SET -> Optional.of("the command is unknown");
        };
        step.finish();
        return rejection;
    }

    /** Returns the number of stored objects of a shard. */
    public long objects(long shardUid) {
        return rows.shard(shardUid).getObjects();
    }

    /** Takes over the next stored objects of a shard from its former group, in order. Those that it has already are skipped. */
    public void adopt(long shardUid, List<ObjectRow> next) {
        TieredShardRow before = rows.shard(shardUid);
        List<ObjectRow> objects = next.stream()
                .filter(object -> object.getToOffset() > before.getTieredBelow())
                .toList();
        if (objects.isEmpty()) {
            return;
        }
        Step step = new Step(NoShards.INSTANCE, 0);
        objects.forEach(step::putStored);
        ObjectRow last = objects.get(objects.size() - 1);
        step.put(TieredShardRow.newBuilder()
                .setShardUid(last.getShardUid())
                .setStreamUid(last.getStreamUid())
                .setTieredBelow(last.getToOffset())
                .setObjects(before.getObjects() + objects.size())
                .setBytes(before.getBytes()
                        + objects.stream().mapToLong(ObjectRow::getBytes).sum()));
    }

    /** Forgets the stored objects of shards that another group owns, without deleting them. Planned objects are retired. */
    public void disown(List<Long> shardUids, long nowMillis) {
        Step step = new Step(NoShards.INSTANCE, nowMillis);
        for (long uid : shardUids) {
            TieredShardRow row = rows.shard(uid);
            step.abandon(row.getPlan());
            step.abandon(row.getReplacement());
            step.put(TieredShardRow.newBuilder().setShardUid(uid));
            if (row.getObjects() > 0) {
                edits.add(writer -> writer.deleteRange(TierKeys.stored(uid, 0), TierKeys.stored(uid, -1)));
            }
        }
        step.finish();
    }

    /** For steps that change only the rows of objects. */
    private enum NoShards implements Shards {
        INSTANCE;

        @Override
        public Optional<Shard> find(long shardUid) {
            return Optional.empty();
        }

        @Override
        public Optional<Hold> obstacle(Removal removal, long shardUid, OffsetRange range) {
            throw new IllegalStateException("This step must not remove records.");
        }

        @Override
        public void rewritten(Shard shard) {
            throw new IllegalStateException("This step must not change a shard.");
        }
    }

    /** Hands over the changes of the last command. */
    public void drainTo(Rows.Writer writer) {
        if (!edits.isEmpty()) {
            edits.forEach(edit -> edit.accept(writer));
            edits.clear();
        }
    }

    /** One command. It reads no row that it has changed. */
    private final class Step {
        private final Shards shards;
        private final long nowMillis;
        private final TierTotalsRow before = rows.totals();
        private final TierTotalsRow.Builder totals = before.toBuilder();
        private int budget = MAX_RETIREMENTS;

        Step(Shards shards, long nowMillis) {
            this.shards = shards;
            this.nowMillis = nowMillis;
        }

        Optional<String> plan(PlanObject plan, long logIndex) {
            ObjectRow object = plan.getObject();
            TieredShardRow.Builder row = rows.shard(object.getShardUid()).toBuilder();
            Optional<String> rejection = check(plan, row.getTieredBelow());
            if (rejection.isEmpty()) {
                PlanObject planned = plan.toBuilder()
                        .setObject(object.toBuilder()
                                .setId(object.getId() + logIndex)
                                .setState(ObjectState.OBJECT_STATE_PLANNED))
                        .build();
                if (plan.getReplacesId() == 0) {
                    abandon(row.getPlan());
                    row.setPlan(planned);
                } else {
                    abandon(row.getReplacement());
                    row.setReplacement(planned);
                }
                put(row.setShardUid(object.getShardUid()).setStreamUid(object.getStreamUid()));
            }
            return rejection;
        }

        private Optional<String> check(PlanObject plan, long tieredBelow) {
            ObjectRow object = plan.getObject();
            Shard shard = shards.find(object.getShardUid()).orElse(null);
            if (shard == null) {
                return Optional.of("the shard is not in this group");
            }
            if (plan.getReplacesId() != 0) {
                return replaced(plan).isEmpty()
                        ? Optional.of("the object that it replaces is no longer stored")
                        : shards.obstacle(
                                        Removal.REPLACE_OBJECT,
                                        object.getShardUid(),
                                        new OffsetRange(object.getFromOffset(), object.getToOffset()))
                                .map(Hold::reason);
            }
            if (!shard.move().allowsTiering()) {
                return Optional.of("the shard is moving to another replica group");
            }

            if (plan.getGeneration() != shard.layout().generation()) {
                return Optional.of("blocks of the shard were replaced");
            }
            long start = Math.max(tieredBelow, shard.offsets().local());
            return object.getFromOffset() >= tieredBelow
                            && object.getFromOffset() <= start
                            && object.getToOffset() > start
                            && object.getToOffset() <= shard.offsets().stable()
                    ? Optional.empty()
                    : Optional.of("it must continue at offset " + start + " and end by offset "
                            + shard.offsets().stable());
        }

        private Optional<ObjectRow> replaced(PlanObject plan) {
            ObjectRow object = plan.getObject();
            return rows.objectAt(object.getShardUid(), object.getFromOffset())
                    .filter(old -> old.getId() == plan.getReplacesId()
                            && old.getFromOffset() == object.getFromOffset()
                            && old.getToOffset() == object.getToOffset());
        }

        Optional<String> store(StoreObject command) {
            TieredShardRow.Builder row = rows.shard(command.getShardUid()).toBuilder();
            PlanObject plan =
                    row.getPlan().getObject().getId() == command.getId() ? row.getPlan() : row.getReplacement();
            if (!plan.hasObject() || plan.getObject().getId() != command.getId()) {
                return Optional.of("it is not planned");
            }
            Optional<String> rejection = check(plan, row.getTieredBelow());
            if (rejection.isPresent()) {
                return rejection;
            }
            ObjectRow object = plan.getObject();
            if (plan.getReplacesId() == 0) {
                row.clearPlan().setTieredBelow(object.getToOffset());
            } else {
                retire(replaced(plan).orElseThrow(), row.clearReplacement());
                // What the replicas still have of the range differs from the new object.
                Shard shard = shards.find(object.getShardUid()).orElseThrow();
                shard.replaceElsewhere(object.getToOffset());
                shards.rewritten(shard);
            }
            putStored(
                    object.toBuilder().setState(ObjectState.OBJECT_STATE_STORED).build());
            put(row.setObjects(row.getObjects() + 1).setBytes(row.getBytes() + object.getBytes()));
            return Optional.empty();
        }

        Optional<String> retire(RetireObjects command) {
            Set<Long> seen = new HashSet<>();
            for (ShardRetirement retirement : command.getShardsList()) {
                long uid = retirement.getShardUid();
                if (shards.obstacle(Removal.DELETE_OBJECT, uid, new OffsetRange(0, tieredBelow(uid)))
                                .isEmpty()
                        && seen.add(uid)) {
                    retire(retirement);
                }
            }
            return Optional.empty();
        }

        private void retire(ShardRetirement retirement) {
            long uid = retirement.getShardUid();
            TieredShardRow.Builder row = rows.shard(uid).toBuilder().setShardUid(uid);
            Optional<ShardOffsets> offsets = shards.find(uid).map(Shard::offsets);
            long first = offsets.map(ShardOffsets::first).orElse(Long.MAX_VALUE);
            rows.visitStored(uid, 0, object -> object.getToOffset() <= first && retireWithinBudget(object, row));
            if (retirement.hasCopiesFrom() && offsets.isPresent()) {
                long from = Math.max(retirement.getCopiesFrom(), offsets.get().local());
                // From the newest on, so that the rest stays consecutive.
                Optional<ObjectRow> last = rows.objectAt(uid, row.getTieredBelow() - 1);
                while (last.isPresent()
                        && isCopy(last.get(), from, offsets.get())
                        && retireWithinBudget(last.get(), row)) {
                    row.setTieredBelow(last.get().getFromOffset());
                    last = rows.objectAt(uid, row.getTieredBelow() - 1);
                }
            }
            if (retirement.getPlan() || row.getPlan().getObject().getToOffset() <= first) {
                abandon(row.getPlan());
                row.clearPlan();
            }
            if (retirement.getPlan() || row.getReplacement().getObject().getToOffset() <= first) {
                abandon(row.getReplacement());
                row.clearReplacement();
            }
            put(row);
        }

        private static boolean isCopy(ObjectRow object, long from, ShardOffsets offsets) {
            return object.getToOffset() > offsets.first() && offsets.startOfRead(object.getFromOffset()) >= from;
        }

        private boolean retireWithinBudget(ObjectRow object, TieredShardRow.Builder row) {
            if (budget == 0) {
                return false;
            }
            budget--;
            retire(object, row);
            return true;
        }

        Optional<String> forget(ForgetObjects command) {
            Set<ObjectRow> known = new LinkedHashSet<>();
            command.getObjectsList().forEach(object -> rows.retired(object).ifPresent(known::add));
            for (ObjectRow object : known) {
                edits.add(writer -> writer.delete(TierKeys.retired(object)));
                count(-1, -object.getBytes());
            }
            return Optional.empty();
        }

        Optional<String> skip(SkipObjectRanges command) {
            Optional<ObjectRow> object = rows.objectAt(command.getShardUid(), command.getToOffset() - 1)
                    .filter(stored -> stored.getId() == command.getId());
            if (object.isEmpty()) {
                return Optional.of("the object is no longer stored");
            }
            List<ObjectRange> skipped = Stream.concat(
                            object.get().getSkippedList().stream(), command.getRangesList().stream())
                    .distinct()
                    .toList();
            putStored(object.get().toBuilder()
                    .clearSkipped()
                    .addAllSkipped(skipped)
                    .build());
            return Optional.empty();
        }

        void finish() {
            TierTotalsRow after = totals.build();
            if (!after.equals(before)) {
                edits.add(writer -> writer.put(TierKeys.TOTALS, after.toByteArray()));
            }
        }

        private void retire(ObjectRow object, TieredShardRow.Builder row) {
            edits.add(writer -> writer.delete(TierKeys.stored(object.getShardUid(), object.getToOffset())));
            row.setObjects(row.getObjects() - 1).setBytes(row.getBytes() - object.getBytes());
            putRetired(object.toBuilder());
        }

        private void abandon(PlanObject plan) {
            if (plan.hasObject()) {
                putRetired(plan.getObject().toBuilder().setAbandoned(true));
            }
        }

        private void putRetired(ObjectRow.Builder object) {
            ObjectRow retired = object.setState(ObjectState.OBJECT_STATE_RETIRED)
                    .setRetiredMillis(nowMillis)
                    .build();
            edits.add(writer -> writer.put(TierKeys.retired(retired), retired.toByteArray()));
            count(1, retired.getBytes());
        }

        private void count(int objects, long bytes) {
            totals.setRetiredObjects(totals.getRetiredObjects() + objects)
                    .setRetiredBytes(totals.getRetiredBytes() + bytes);
        }

        private void putStored(ObjectRow object) {
            edits.add(writer ->
                    writer.put(TierKeys.stored(object.getShardUid(), object.getToOffset()), object.toByteArray()));
        }

        private void put(TieredShardRow.Builder changed) {
            TieredShardRow row = changed.build();
            byte[] key = TierKeys.shard(row.getShardUid());
            edits.add(
                    row.getObjects() == 0 && TierRows.planned(row).isEmpty()
                            ? writer -> writer.delete(key)
                            : writer -> writer.put(key, row.toByteArray()));
        }
    }
}
