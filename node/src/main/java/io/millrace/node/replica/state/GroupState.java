package io.millrace.node.replica.state;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BlockCodec;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.queuestate.NoRows;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.ProducerRetention;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardSpec;
import io.millrace.node.shard.TransactionId;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.index.RowVisitor;
import io.millrace.node.store.index.ShareRows;
import io.millrace.node.tierstate.TierState;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.CorrectTimes;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MarkCleaned;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.Reshard;
import io.millrace.proto.storage.v1.ShardOpening;
import io.millrace.proto.storage.v1.ShardTrim;
import io.millrace.proto.storage.v1.SkippedRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The shards of one group, and the effects of commands on them. It decodes a command, lets {@link Shard} decide, and records the
 * changes. The thread that applies the log owns it. The same log produces the same state and results on every replica.
 */
public final class GroupState {

    private static final GroupResult DONE = new GroupResult.Done();
    private static final GroupResult MOVING =
            new GroupResult.Refused(MoveState.REJECTION.code(), MoveState.REJECTION.message());

    private final Map<Long, Shard> shards = new HashMap<>();
    private final GroupTransactions transactions = new GroupTransactions();
    private final QueueStates queues;
    private final TierState tier;
    private final GroupMoves moves;
    private final GroupRemovals removals;
    private final ShareRows shares;

    /** Creates the state of a group that has no queues yet. */
    public GroupState() {
        this(NoRows.INSTANCE, RemovalRules.STANDARD);
    }

    public GroupState(Rows queueRows, RemovalRules rules) {
        queues = new QueueStates(queueRows);
        tier = new TierState(queueRows);
        shares = new ShareRows(queueRows);
        removals = new GroupRemovals(rules, shards, tier, queueRows);
        moves = new GroupMoves(shards, transactions, tier, removals, queueRows);
    }

    public GroupRemovals removals() {
        return removals;
    }

    public GroupMoves moves() {
        return moves;
    }

    public ShareRows shares() {
        return shares;
    }

    public TierState tier() {
        return tier;
    }

    public QueueStates queues() {
        return queues;
    }

    public GroupTransactions transactions() {
        return transactions;
    }

    void restoreShard(Shard shard) {
        shards.put(shard.spec().uid(), shard);
        transactions.restore(shard);
    }

    /** Restores the shards and transactions that a store has, for a tool. Producers are read from the store while it is open. */
    public void load(GroupStore store) {
        load(store, new ProducerCache(0));
    }

    /** Like {@link #load(GroupStore)}, with a cache. */
    public void load(GroupStore store, ProducerCache cache) {
        store.loadEndedTransactions(transactions::remember);
        store.load(new RowVisitor() {
            @Override
            public void shard(long shardUid, byte[] row) {
                restoreShard(RowCodec.shard(row));
            }

            @Override
            public void producer(long shardUid, byte[] row) {
                Shard shard = shards.get(shardUid);
                if (shard != null) {
                    shard.loadProducer(RowCodec.producer(row), () -> cache.rowsOf(store.queueRows(), shardUid));
                }
            }
        });
    }

    /** Frees the heap of the producers that a log entry has changed, once the store has the changes. */
    public void stored(Changes changes, GroupStore store, ProducerCache cache) {
        for (Shard shard : changes.withProducers()) {
            shard.producersStored(
                    () -> cache.rowsOf(store.queueRows(), shard.spec().uid()));
        }
    }

    /** Makes other threads stop reading producers from the store, which is about to be replaced or closed. */
    public void discardProducers() {
        shards.values().forEach(Shard::discardProducers);
    }

    public Optional<Shard> shard(long uid) {
        return Optional.ofNullable(shards.get(uid));
    }

    public Collection<Shard> shards() {
        return shards.values();
    }

    /** Executes or rejects a command. */
    public GroupResult apply(GroupCommand command, long logIndex, Changes changes) {
        if (command.getFeatureLevel() > FeatureLevels.KNOWN) {
            throw new IllegalStateException("log entry " + logIndex + " needs feature level "
                    + command.getFeatureLevel() + ", but this version supports only level " + FeatureLevels.KNOWN
                    + "; upgrade this server");
        }
        return switch (command.getCommandCase()) {
            case APPEND ->
                command.getAppend().hasImported()
                        ? imported(command.getAppend(), command.getFeatureLevel(), logIndex, changes)
                        : append(command.getAppend(), command.getFeatureLevel(), logIndex, changes);
            case OPEN_SHARDS -> reshard(List.of(), command.getOpenShards().getShardsList(), changes);
            case RESHARD -> reshard(command.getReshard(), changes);
            case TRIM_SHARDS -> trim(command.getTrimShards().getTrimsList(), changes);
            case DROP_SHARDS -> drop(command.getDropShards().getShardUidsList(), changes);
            case CORRECT_TIMES -> correctTimes(command.getCorrectTimes(), changes);
            case SKIP_RECORDS -> skip(command.getSkipRecords().getRangesList(), changes);
            case REPLACE_BLOCKS -> removals.replace(command.getReplaceBlocks(), changes);
            case BACKUP_HOLD -> removals.hold(command.getBackupHold(), logIndex, changes);
            case EVICT_SHARDS -> removals.evict(command.getEvictShards().getEvictionsList(), changes);
            case MARK_CLEANED -> markCleaned(command.getMarkCleaned(), changes);
            case TIER -> removals.changeObjects(command.getTier(), logIndex, changes);
            case END_TRANSACTIONS -> {
                transactions.end(command.getEndTransactions(), logIndex, changes);
                yield DONE;
            }
            case MOVE_SHARDS -> moves.apply(command.getMoveShards(), changes);
            case SHARE_WRITES -> GroupShares.apply(command.getShareWrites(), shards, shares, changes);
            case NOTHING -> DONE;
            case COMMAND_NOT_SET -> new GroupResult.Refused(ErrorCode.UNSUPPORTED, "unknown command");
        };
    }

    private GroupResult append(Append append, int featureLevel, long logIndex, Changes changes) {
        List<AppendOutcome> results = new ArrayList<>(append.getBlocksCount());
        for (int number = 0; number < append.getBlocksCount(); number++) {
            results.add(append(append, number, featureLevel, logIndex, changes));
        }
        sweepProducers(append, featureLevel, logIndex, changes);
        List<StepResult> steps = new ArrayList<>(append.getQueueStepsCount());
        for (QueueStep step : append.getQueueStepsList()) {
            steps.add(queues.apply(step, append, featureLevel, number -> sentBlock(append, results, number)));
        }
        return new GroupResult.Appended(results, steps);
    }

    private static QueueStates.@Nullable SentBlock sentBlock(Append append, List<AppendOutcome> results, int number) {
        return number >= 0 && number < results.size() && results.get(number) instanceof AppendOutcome.Stored stored
                ? new QueueStates.SentBlock(
                        append.getBlocks(number).getShardUid(), stored.first().offset(), stored.arrivalMillis())
                : null;
    }

    private AppendOutcome append(Append entry, int number, int featureLevel, long logIndex, Changes changes) {
        BlockAppend block = entry.getBlocks(number);
        if (moves.isElsewhere(block.getShardUid())) {
            return MoveState.REJECTION;
        }
        Shard shard = shards.get(block.getShardUid());
        if (shard == null) {
            return new AppendOutcome.Refused(
                    ErrorCode.RESOURCE_NOT_FOUND, "shard " + block.getShardUid() + " is not in this group");
        }
        BlockHeader header;
        try {
            header = BlockHeader.read(block.getBlock().asReadOnlyByteBuffer());
        } catch (MillraceException damaged) {
            return new AppendOutcome.Refused(damaged.code(), String.valueOf(damaged.getMessage()));
        }
        if (BlockCodec.of(header.codec()).isEmpty() && !header.isEncrypted()) {
            return new AppendOutcome.Refused(ErrorCode.UNSUPPORTED, "block codec " + header.codec() + " is unknown");
        }
        TransactionId transaction = block.hasTransaction() ? RowCodec.transaction(block.getTransaction()) : null;
        Optional<AppendOutcome> refusal =
                transaction == null ? Optional.empty() : transactions.refusal(shard, transaction);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        ProducerId producer = new ProducerId(block.getProducerHigh(), block.getProducerLow());
        BlockOffer offer = new BlockOffer(
                producer,
                block.getProducerSequence(),
                header.span(),
                block.getRetryAgeMillis(),
                block.getResumeBeforeMillis(),
                ProducerRetention.maxPerShard(featureLevel));
        Consumer<ProducerId> changed = id -> changes.producer(shard, id);
        boolean isKafka = header.isBatch() && KafkaSequences.isKafka(producer);
        if (isKafka
                && shard.kafkaProducersFrom().isPresent()
                && entry.getNextUid() <= shard.mirror().fenceEpoch()) {
            // The fence has overtaken this batch, which the shard would no longer recognize as a repeated one.
            return new AppendOutcome.Refused(ErrorCode.UNAVAILABLE, "The stream was deleted meanwhile. Try again.");
        }
        if (featureLevel >= FeatureLevels.DRAINED_DELIVERIES
                && entry.getNextUid() > 0
                && entry.getNextUid() <= shard.mirror().fenceEpoch()
                && !shard.mirror().importsOnly()) {
            // The leader has checked this block with metadata from before the fence.
            return new AppendOutcome.Refused(ErrorCode.UNAVAILABLE, "The stream has changed meanwhile. Try again.");
        }
        AppendOutcome outcome = isKafka
                ? shard.appendKafka(offer, featureLevel, entry.getArrivalMillis(), logIndex, changed)
                : shard.append(offer, entry.getArrivalMillis(), logIndex, changed);
        if (outcome instanceof AppendOutcome.Stored stored && !stored.duplicate()) {
            NewBlock.Source source = new NewBlock.Source(block.getBlock(), number, stored.arrivalMillis());
            changes.block(shard, stored.first().offset(), source);
            long timestamp = block.hasMaxTimestampMillis() ? block.getMaxTimestampMillis() : stored.arrivalMillis();
            shard.indexTime(header, timestamp, span -> changes.timeSpan(shard, span));
            if (transaction != null) {
                transactions.stored(shard, transaction, stored.first().offset(), changes);
            }
        }
        return outcome;
    }

    private void sweepProducers(Append append, int featureLevel, long logIndex, Changes changes) {
        long expiryMillis = append.getArrivalMillis() - append.getProbationMillis();
        ProducerRetention.sweep(
                shards.values(), featureLevel, logIndex, expiryMillis, changes::producer, changes::shard);
    }

    private GroupResult imported(Append append, int featureLevel, long logIndex, Changes changes) {
        if (featureLevel >= FeatureLevels.MIRRORED_PRODUCERS) {
            sweepProducers(append, featureLevel, logIndex, changes);
        }
        long uid = append.getImported().getShardUid();
        if (moves.isElsewhere(uid)) {
            return MOVING;
        }
        Shard shard = shards.get(uid);
        return shard == null ? unknown(uid) : ImportEntry.apply(append, logIndex, shard, removals, changes);
    }

    private GroupResult reshard(Reshard command, Changes changes) {
        GroupResult result = reshard(command.getSealShardUidsList(), command.getOpenShardsList(), changes);
        if (result instanceof GroupResult.Done) {
            for (long uid : command.getFenceShardUidsList()) {
                Shard shard = shards.get(uid);
                if (shard != null
                        && shard.fence(
                                command.getFence().getEpoch(),
                                command.getFence().getMirror())) {
                    if (command.getFence().getDeleted()) {
                        shard.countKafkaProducersFrom(shard.offsets().end());
                    }
                    changes.shard(shard);
                }
            }
        }
        return result;
    }

    private GroupResult reshard(List<Long> seal, List<ShardOpening> open, Changes changes) {
        List<ShardSpec> specs = new ArrayList<>(open.size());
        for (ShardOpening opening : open) {
            try {
                specs.add(RowCodec.spec(opening));
            } catch (IllegalArgumentException e) {
                return new GroupResult.Refused(
                        ErrorCode.VALIDATION, "shard " + opening.getShardUid() + ": " + e.getMessage());
            }
        }
        for (long uid : seal) {
            if (!shards.containsKey(uid)) {
                return new GroupResult.Refused(
                        ErrorCode.RESOURCE_NOT_FOUND, "shard " + uid + " to be sealed is not in this group");
            }
        }
        seal.stream().map(shards::get).filter(Shard::seal).forEach(changes::shard);
        for (int i = 0; i < specs.size(); i++) {
            ShardSpec spec = specs.get(i);
            if (!shards.containsKey(spec.uid()) && !moves.isElsewhere(spec.uid())) {
                Shard shard = Shard.open(spec);
                shard.fence(
                        open.get(i).getFence().getEpoch(),
                        open.get(i).getFence().getMirror());
                if (open.get(i).getSealed()) {
                    shard.seal();
                }
                Shard parent = shards.get(open.get(i).getHeirOfShardUid());
                if (parent != null && open.get(i).getHeirOfShardUid() != 0 && shard.inheritProducers(parent)) {
                    changes.allProducers(shard);
                }
                shards.put(spec.uid(), shard);
                changes.shard(shard);
            }
        }
        return DONE;
    }

    private GroupResult trim(List<ShardTrim> trims, Changes changes) {
        GroupResult result = DONE;
        for (ShardTrim trim : trims) {
            Shard shard = shards.get(trim.getShardUid());
            if (shard == null
                    ? moves.isElsewhere(trim.getShardUid())
                    : !removals.trim(
                            shard,
                            Math.min(trim.getFirstOffset(), shard.offsets().end()),
                            changes)) {
                result = MOVING;
            }
        }
        return result;
    }

    private GroupResult correctTimes(CorrectTimes command, Changes changes) {
        for (long uid : command.getShardUidsList()) {
            Shard shard = shards.get(uid);
            if (shard != null && shard.correctTimes(command.getNowMillis())) {
                changes.shard(shard);
            }
        }
        return DONE;
    }

    private GroupResult skip(List<SkippedRange> ranges, Changes changes) {
        for (SkippedRange range : ranges) {
            Shard shard = shards.get(range.getShardUid());
            long count = range.getToOffset() - range.getFromOffset();
            if (shard != null
                    && range.getGeneration() == shard.layout().generation()
                    && count > 0
                    && count <= Integer.MAX_VALUE
                    && range.getToOffset() > shard.progress().firstOffset()
                    && range.getToOffset() <= shard.progress().nextOffset()) {
                changes.skipped(shard, range);
            }
        }
        return DONE;
    }

    private GroupResult markCleaned(MarkCleaned command, Changes changes) {
        Shard shard = shards.get(command.getShardUid());
        if (shard == null) {
            return unknown(command.getShardUid());
        }
        shard.markCleaned(RowCodec.cleanState(command.getState()));
        changes.shard(shard);
        return DONE;
    }

    static GroupResult unknown(long shardUid) {
        return new GroupResult.Refused(ErrorCode.RESOURCE_NOT_FOUND, "Shard " + shardUid + " is not in this group.");
    }

    private GroupResult drop(List<Long> uids, Changes changes) {
        for (long uid : uids) {
            Shard shard = shards.remove(uid);
            if (shard != null) {
                transactions.dropped(shard);
                changes.dropped(shard);
            }
        }
        return DONE;
    }
}
