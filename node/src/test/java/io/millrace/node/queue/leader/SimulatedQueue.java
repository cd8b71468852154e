package io.millrace.node.queue.leader;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.hash.HmacSha256;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamCapacity;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.queuestate.MemoryRows;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.StartOffsets;
import io.millrace.proto.storage.v1.SweepStep;
import io.millrace.testkit.SimulatedEnvironment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * One queue with its stream, a log whose leaders fail, and the real {@link LedQueue} of each term. When a leader fails, a random
 * number of its pending steps is committed, and none is answered. A failed leader may go on working for a while.
 */
final class SimulatedQueue {

    private final SimulatedEnvironment env;
    private final RandomSource random;
    private final PlantedBug bug;
    private final String name;
    private QueueSpec spec;
    private Optional<StartOffsets> startOffsets = Optional.empty();
    private final Map<String, SimulatedQueue> cluster;
    private final List<SimulatedShard> shards = new ArrayList<>();
    private final Deque<Pending> pending = new ArrayDeque<>();
    private final NavigableMap<Long, StoredBlock> stored = new TreeMap<>();
    private long generation;
    private MemoryRows rows = new MemoryRows();
    private QueueStates states = new QueueStates(rows);
    private QueueDefinition definition;
    private LedQueue leader;
    private int term;
    private int level = FeatureLevels.KNOWN;
    private long steps;
    private StreamOptions options = StreamOptions.NONE;
    private int oldestKey = 1;
    private int plainBlocks;
    private int rejectedSettlements;
    private Duration commitDelay = Duration.ZERO;
    private Duration readDelay = Duration.ZERO;
    private int blocksPerRead = 8;
    private boolean keysAvailable = true;
    private boolean losesCalls = true;
    private boolean shardsRespond = true;

    SimulatedQueue(
            SimulatedEnvironment env,
            PlantedBug bug,
            String name,
            QueueSpec spec,
            Map<String, SimulatedQueue> cluster) {
        this.env = env;
        this.bug = bug;
        this.name = name;
        this.spec = spec;
        this.cluster = cluster;
        random = env.random(name);
        shards.add(new SimulatedShard(List.of()));
        definition = define();
        leader = lead();
        cluster.put(name, this);
        env.timers().every(Duration.ofSeconds(5), () -> {
            var unused = leader.maintain();
        });
    }

    LedQueue leader() {
        return leader;
    }

    /** Returns the number of steps that were proposed. */
    long steps() {
        return steps;
    }

    void moveStart(long millis) {
        spec = spec.toBuilder().setStartMillis(millis).build();
        definition = define();
    }

    QueueDefinition definition() {
        return definition;
    }

    QueueView view() {
        return states.view(definition.uid());
    }

    void setFeatureLevel(int featureLevel) {
        level = featureLevel;
    }

    void loseNoCalls() {
        losesCalls = false;
    }

    void delayCommits(Duration delay) {
        commitDelay = delay;
    }

    /** Makes every read of records slower, as a distant bucket does. */
    void delayReads(Duration delay) {
        readDelay = delay;
    }

    /** Sets the most blocks that a read returns if it starts from now on. */
    void limitReads(int blocks) {
        blocksPerRead = blocks;
    }

    void setShardsRespond(boolean respond) {
        shardsRespond = respond;
    }

    /** Has the log reject the next steps that settle messages. */
    void rejectSettlements(int count) {
        rejectedSettlements = count;
    }

    /** Stops encryption, or starts it with a new data key. */
    void setEncrypted(boolean encrypted) {
        options = options.encryptedWith(encrypted ? "master" : "");
        if (encrypted) {
            options = options.withEncryption(options.encryption().toBuilder()
                    .addKeys(DataKeyState.newBuilder()
                            .setKeyId("master")
                            .setGeneration(options.encryption().getKeysCount() + 1))
                    .build());
        }
        definition = define();
    }

    /** Gives the next leader metadata from before the start of the encryption, and returns the step that updates it. */
    Runnable missEncryption() {
        StreamOptions current = options;
        options = StreamOptions.NONE;
        keysAvailable = false;
        definition = define();
        return () -> {
            options = current;
            keysAvailable = true;
            definition = define();
        };
    }

    /** Without keys, no record can be read and no key can be derived. */
    void setKeysAvailable(boolean available) {
        keysAvailable = available;
    }

    /** From now on, keys can be derived only from the newest data key. */
    void loseOldKeys() {
        oldestKey = options.encryption().getKeysCount();
    }

    /** Returns the number of blocks that were stored while the queue was not encrypted. */
    int plainBlocks() {
        return plainBlocks;
    }

    /** Returns whether the key of any row contains the bytes. */
    boolean hasKeyWith(ByteString bytes) {
        return rows.keys().stream().anyMatch(key -> new String(key, ISO_8859_1).contains(bytes.toString(ISO_8859_1)));
    }

    long storedBytes() {
        return stored.values().stream().mapToLong(block -> block.bytes().length).sum();
    }

    /** Returns the number of replacements. */
    long generation() {
        return generation;
    }

    /** Copies a standalone queue as a backup does. */
    Copy backUp() {
        MemoryRows savedRows = rows.copy();
        NavigableMap<Long, QueueHost.Records> savedBlocks = new TreeMap<>(shards.get(0).blocks);
        NavigableMap<Long, StoredBlock> savedStored = new TreeMap<>(stored);
        return new Copy(uid(0), shards.get(0).end(), ends -> {
            rows = savedRows;
            shards.get(0).blocks.clear();
            shards.get(0).blocks.putAll(savedBlocks);
            stored.clear();
            stored.putAll(savedStored);
            states = new QueueStates(rows);
            states.cutTo(ends);
            states.drainTo(rows);
            failOver();
        });
    }

    /** @param restore takes the ends of all shards in the backup */
    record Copy(long shardUid, long end, Consumer<Map<Long, Long>> restore) {}

    /** Appends a record to the open shard of its key. */
    void put(String key, String data) {
        put(key, data, now());
    }

    void put(String key, String data, long arrivalMillis) {
        List<SimulatedShard> open =
                shards.stream().filter(shard -> !shard.sealed).toList();
        StoredRecord record = new StoredRecord(0, QueueDefinition.utf8(key), null, QueueDefinition.utf8(data));
        open.get(Math.floorMod(key.hashCode(), open.size())).append(List.of(record), arrivalMillis);
    }

    /** Splits the open shard, or merges the two open ones. */
    void reshard() {
        List<ShardId> parents = IntStream.range(0, shards.size())
                .filter(i -> !shards.get(i).sealed)
                .mapToObj(ShardId::new)
                .toList();
        shards.forEach(shard -> shard.sealed = true);
        for (int i = parents.size(); i < 3; i++) {
            shards.add(new SimulatedShard(bug == PlantedBug.LINEAGE_IS_IGNORED ? List.of() : parents));
        }
        definition = define();
    }

    void failOver() {
        for (int committed = random.nextInt(pending.size() + 1); !pending.isEmpty(); committed--) {
            Pending step = pending.removeFirst();
            if (committed > 0) {
                apply(step);
            }
            step.result().complete(committed > 0 ? unknown() : ofLostStep(step.step()));
        }
        LedQueue old = leader;
        env.timers().after(delay(500), () -> old.close(new MillraceException(ErrorCode.NOT_LEADER, "deposed")));
        term++;
        states = new QueueStates(rows);
        if (bug == PlantedBug.NEW_LEADER_FORGETS_RECEIVES) {
            QueueStep sweep = QueueStep.newBuilder()
                    .setQueueUid(definition.uid())
                    .setSweep(SweepStep.getDefaultInstance())
                    .build();
            states.apply(sweep, now() + 60_000, block -> null);
            states.drainTo(rows);
        }
        leader = lead();
    }

    private StepResult ofLostStep(QueueStep step) {
        if (bug == PlantedBug.SEND_ANSWERED_BEFORE_COMMIT && step.hasSend()) {
            return new StepResult.Sent(
                    Collections.nCopies(step.getSend().getMessagesCount(), new StepResult.Sent.Entry(0, 0, 0, false)));
        } else if (bug == PlantedBug.DELETE_ANSWERED_BEFORE_COMMIT && step.hasSettle()) {
            return new StepResult.Settled(
                    Collections.nCopies(step.getSettle().getSettlementsCount(), StepResult.Outcome.DONE));
        }
        return unknown();
    }

    private static MillraceException noKey() {
        return new MillraceException(ErrorCode.KEY_SERVICE_UNAVAILABLE, "the key service is down");
    }

    private static StepResult unknown() {
        return new StepResult.Refused(ErrorCode.OUTCOME_UNKNOWN, "the leader has failed");
    }

    private void commitPending() {
        List<Runnable> answers = new ArrayList<>();
        while (!pending.isEmpty()) {
            Pending step = pending.removeFirst();
            StepResult result = apply(step);
            answers.add(() -> step.result().complete(result));
        }
        env.timers().after(delay(3), () -> answers.forEach(Runnable::run));
    }

    private StepResult apply(Pending entry) {
        QueueStep.Builder step = entry.step().toBuilder();
        long offset = shards.get(0).end();
        if (entry.block() != null) {
            plainBlocks += options.isEncrypted() ? 0 : 1;
            List<StoredRecord> records = new ArrayList<>();
            Block.read(entry.block()).forEach(records::add);
            shards.get(0).append(records, now());
            stored.put(
                    offset,
                    StoredBlock.verified(
                            offset,
                            ByteString.copyFrom(entry.block().duplicate()).toByteArray()));
            step.getSendBuilder().getMessagesBuilderList().forEach(message -> {
                if (bug == PlantedBug.GROUPS_ARE_IGNORED) {
                    message.clearGroup();
                } else if (bug == PlantedBug.DEDUPLICATION_IS_IGNORED) {
                    message.clearDeduplication();
                }
            });
        }
        StepResult result =
                states.apply(step.build(), now(), block -> new QueueStates.SentBlock(uid(0), offset, now()));
        states.drainTo(rows);
        return result;
    }

    private QueueDefinition define() {
        NumberedMap.Edit<ShardInfo> infos = NumberedMap.<ShardInfo>empty().edit();
        for (int i = 0; i < shards.size(); i++) {
            infos.put(
                    i,
                    new ShardInfo(
                            uid(i),
                            new ShardId(i),
                            HashKeyRange.ALL,
                            new GroupId(name.length()),
                            0,
                            shards.get(i).parents,
                            0,
                            -1));
        }
        StreamInfo stream = new StreamInfo(
                1,
                name,
                StreamStatus.ACTIVE,
                Duration.ofDays(1),
                0,
                1024,
                infos.apply(),
                TreePMap.empty(),
                shards.size(),
                TreePMap.empty(),
                TreePMap.empty(),
                StreamCapacity.in(StreamMode.PROVISIONED),
                options);
        return new QueueDefinition(
                name,
                QueueDefinition.uidOf(name),
                spec,
                spec.getStreamName().isEmpty(),
                stream,
                startOffsets,
                QueueHolders.Holds.NONE);
    }

    /** Makes the queue start at the present ends of its shards. */
    void startAtOffsets() {
        StartOffsets.Builder offsets = StartOffsets.newBuilder();
        for (int i = 0; i < shards.size(); i++) {
            if (shards.get(i).sealed) {
                offsets.addClosedShards(uid(i));
            } else {
                offsets.putOpenShards(uid(i), shards.get(i).end());
            }
        }
        startOffsets = Optional.of(offsets.build());
        definition = define();
    }

    private long uid(int shard) {
        return 1000L * name.length() + shard;
    }

    private SimulatedShard shard(long uid) {
        return shards.get((int) (uid - uid(0)));
    }

    private LedQueue lead() {
        return new LedQueue(
                new Host(term),
                env,
                task -> env.timers().after(Duration.ofNanos(random.nextInt(300_000)), task),
                new byte[16]);
    }

    private long now() {
        return env.time().wallMillis();
    }

    private Duration delay(int maxMillis) {
        return Duration.ofNanos(1 + random.nextInt(maxMillis * 1_000_000));
    }

    /** Answers after a network delay, or sometimes fails. */
    private <T> CompletableFuture<T> remotely(Supplier<T> answer) {
        return remotely(Duration.ZERO, answer);
    }

    private <T> CompletableFuture<T> remotely(Duration extraDelay, Supplier<T> answer) {
        CompletableFuture<T> future = new CompletableFuture<>();
        env.timers().after(delay(8).plus(extraDelay), () -> {
            if (random.nextInt(50) == 0 && losesCalls) {
                future.completeExceptionally(new MillraceException(ErrorCode.UNAVAILABLE, "a call was lost"));
            } else {
                future.complete(answer.get());
            }
        });
        return future;
    }

    private record Pending(QueueStep step, @Nullable ByteBuffer block, CompletableFuture<StepResult> result) {}

    private static final class SimulatedShard {

        final List<ShardId> parents;
        final NavigableMap<Long, QueueHost.Records> blocks = new TreeMap<>();
        boolean sealed;

        SimulatedShard(List<ShardId> parents) {
            this.parents = parents;
        }

        long end() {
            return blocks.isEmpty() ? 0 : blocks.lastEntry().getValue().endOffset();
        }

        long offsetOf(ShardPosition position) {
            return !position.hasTimestampMillis()
                    ? position.getOffset()
                    : blocks.values().stream()
                            .filter(block -> block.arrivalMillis() >= position.getTimestampMillis())
                            .findFirst()
                            .map(QueueHost.Records::baseOffset)
                            .orElse(end());
        }

        void append(List<StoredRecord> records, long now) {
            blocks.put(end(), new QueueHost.Records(end(), end() + records.size(), now, records));
        }
    }

    private final class StoredBlocks implements OwnShard {

        @Override
        public Optional<Bounds> bounds() {
            return Optional.of(new Bounds(0, shards.get(0).end(), generation));
        }

        @Override
        public StoredBlock block(long offset) {
            return stored.floorEntry(offset).getValue();
        }

        @Override
        public CompletableFuture<Boolean> replace(Replacement replacement) {
            return remotely(() -> {
                if (replacement.generation() != generation) {
                    return false;
                }
                long to = replacement.range().to();
                assertThat(stored.containsKey(replacement.range().from())
                                && block(to - 1).endOffset() == to)
                        .as("whole blocks are replaced")
                        .isTrue();
                generation++;
                for (StoredBlock block : replacement.blocks()) {
                    long from = block.baseOffset();
                    boolean dropped = bug == PlantedBug.COMPACTION_DROPS_A_BLOCK
                            && from == replacement.range().from();
                    stored.subMap(from, block.endOffset()).clear();
                    stored.put(from, block);
                    if (block.header().isGap() || dropped) {
                        shards.get(0).blocks.subMap(from, block.endOffset()).clear();
                        shards.get(0).blocks.put(from, new QueueHost.Records(from, block.endOffset(), 0, List.of()));
                    }
                }
                return true;
            });
        }

        @Override
        public long minFreedBytes() {
            return 2000;
        }
    }

    private final class Host implements QueueHost {

        private final int ofTerm;

        Host(int ofTerm) {
            this.ofTerm = ofTerm;
        }

        @Override
        public QueueDefinition definition() {
            return definition;
        }

        @Override
        public Optional<QueueDefinition> find(String queue) {
            return Optional.ofNullable(cluster.get(queue)).map(other -> other.definition);
        }

        @Override
        public boolean allows(int featureLevel) {
            return featureLevel <= level;
        }

        @Override
        public boolean hasRecentMetadata() {
            return true;
        }

        /** A server that leads again also commits the late steps of its earlier term. */
        @Override
        public CompletableFuture<StepResult> commit(QueueStep step, @Nullable ByteBuffer block) {
            steps++;
            if (ofTerm != term && random.nextInt(2) == 0) {
                return CompletableFuture.completedFuture(new StepResult.Refused(ErrorCode.NOT_LEADER, "deposed"));
            }
            if (step.hasSettle() && rejectedSettlements > 0) {
                rejectedSettlements--;
                return CompletableFuture.completedFuture(new StepResult.Refused(ErrorCode.OVERLOADED, "overloaded"));
            }
            if (pending.isEmpty()) {
                env.timers().after(delay(30).plus(commitDelay), SimulatedQueue.this::commitPending);
            }
            pending.addLast(new Pending(step, block, new CompletableFuture<>()));
            return pending.getLast().result();
        }

        @Override
        public <T> T ask(Function<QueueView, T> question) {
            return question.apply(states.view(definition.uid()));
        }

        @Override
        public CompletableFuture<Void> confirmLeadership() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<List<QueueHost.Records>> read(long shardUid, long offset, int maxRecords) {
            if (!keysAvailable) {
                return remotely(SimulatedQueue::noKey).thenCompose(CompletableFuture::failedFuture);
            }
            NavigableMap<Long, QueueHost.Records> blocks = shard(shardUid).blocks;
            int limit = blocksPerRead;
            return remotely(
                    readDelay,
                    () -> blocks.tailMap(blocks.floorKey(offset)).values().stream()
                            .limit(1 + random.nextInt(limit))
                            .toList());
        }

        @Override
        public CompletableFuture<Map<Long, ShardMeasure>> measure(
                Map<ShardInfo, ShardPosition> positions, boolean exact) {
            Map<Long, ShardMeasure> measures = new HashMap<>();
            positions.forEach((info, position) -> measures.put(
                    info.uid(),
                    ShardMeasure.newBuilder()
                            .setShardUid(info.uid())
                            .setOffset(shard(info.uid()).offsetOf(position))
                            .setNextOffset(shard(info.uid()).end())
                            .setSealed(shard(info.uid()).sealed)
                            .build()));
            return remotely(() -> shardsRespond ? measures : Map.<Long, ShardMeasure>of())
                    .exceptionally(lost -> Map.of());
        }

        @Override
        public CompletableFuture<TransferMessagesResponse> transfer(TransferMessagesRequest request) {
            SimulatedQueue target = Objects.requireNonNull(cluster.get(request.getQueueName()));
            var stored = remotely(target::leader).thenCompose(to -> to.accept(request));
            return bug == PlantedBug.FAILED_MOVE_COUNTS_AS_DONE
                    ? stored.exceptionally(failure -> TransferMessagesResponse.getDefaultInstance())
                    : stored;
        }

        @Override
        public CompletableFuture<?> remember(StreamOrigin origin) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<?> encrypt(String masterKeyId) {
            return remotely(() -> masterKeyId).thenRun(() -> setEncrypted(true));
        }

        @Override
        public byte[] deriveKey(int generation, String purpose) {
            if (!keysAvailable || generation < oldestKey) {
                throw noKey();
            }
            return HmacSha256.of(new byte[] {(byte) generation}, purpose);
        }

        @Override
        public OwnShard ownShard() {
            return new StoredBlocks();
        }

        /** The simulated shards are never trimmed. */
        @Override
        public void trim() {}
    }
}
