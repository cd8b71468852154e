package io.millrace.node.partition;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.ByteViews;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.ProducerId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.partition.ResumingProducers.Attempt;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.MirrorState;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import io.millrace.node.write.BatchWriter;
import io.millrace.node.write.CheckedBatch;
import io.millrace.node.write.PlacementGate;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.PartitionAppend;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.storage.v1.PlacementClaim;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One request of an append call, from its validation to its response. */
final class AppendRequest {
    private static final String NOT_FIXED = ", because its shards can split and merge";

    /** A batch waits for its claim, and perhaps for the barrier of another writer. After that, its producer repeats it. */
    private static final int MAX_CLAIMS = 3;

    /** How long batches wait for the successors of their shards, from their arrival. */
    private static final Duration SUCCESSOR_PATIENCE = Duration.ofSeconds(8);

    private final ServingContext context;
    private final Lookups finder;
    private final BatchWriter.Connection writer;
    private final ResumingProducers resuming;
    private final long beganNanos;
    private final PartitionAppend[] results;
    private final AtomicInteger missing;
    private final Runnable onDone;
    private final long beganVersion;

    /** Where the batches of producers without idempotence have gone, by index. Only this server can keep their order. */
    private final Map<Integer, LedPartition> unsequenced = new ConcurrentHashMap<>(0);

    /** The indexes of those that have met a sealed shard. */
    private final Set<Integer> bounced = ConcurrentHashMap.newKeySet(0);

    private volatile BatchWriter.Appends appends;
    private volatile @Nullable Admission admission;
    private volatile boolean repeated;
    private volatile Duration throttle = Duration.ZERO;

    /** @param onDone runs once, on any thread, when every batch has its result */
    AppendRequest(
            ServingContext context,
            Lookups finder,
            BatchWriter.Connection writer,
            ResumingProducers resuming,
            int batches,
            Runnable onDone) {
        this.context = context;
        this.finder = finder;
        this.writer = writer;
        this.resuming = resuming;
        this.onDone = onDone;
        beganNanos = context.env().time().monotonicNanos();
        beganVersion = context.view().image().version();
        results = new PartitionAppend[batches];
        missing = new AtomicInteger(batches + 1);
        appends = writer.begin();
    }

    /** Returns the partition if Kafka producers may write to it. */
    static LedPartition writable(Lookups lookups, PartitionBatch batch) {
        LedPartition partition = lookups.find(batch.getStreamName(), batch.getPartition(), -1);
        if (!partition.stream().topic().isFixed() || partition.info().isIdle()) {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_POLICY_VIOLATION,
                    "Kafka producers cannot write to stream " + batch.getStreamName() + NOT_FIXED);
        }
        if (batch.getRequireEncryption() && !partition.stream().options().isEncrypted()) {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_POLICY_VIOLATION,
                    "stream " + batch.getStreamName() + " is not encrypted");
        }
        return batch.hasStreamUid() ? partition.ofStream(batch.getStreamUid()) : partition;
    }

    /** Returns whether the checks may read a producer from disk. */
    static boolean mayWaitForProducers(AppendBatchesRequest message, List<Lookup> lookups) {
        for (int i = 0; i < lookups.size(); i++) {
            Attempt batch = attempt(message.getBatches(i)).orElse(null);
            LedPartition partition = lookups.get(i).found().orElse(null);
            if (batch != null && partition != null && mayWaitForProducer(partition, batch)) {
                return true;
            }
        }
        return false;
    }

    private static boolean mayWaitForProducer(LedPartition partition, Attempt batch) {
        ProducerId producer = KafkaSequences.producer(batch.sender().producerId());
        return partition
                .openShard()
                .filter(shard -> partition.replica().transactions().mayWaitForProducer(shard.uid(), producer))
                .isPresent();
    }

    /** Returns whether {@link #check} needs the outcomes of the call's earlier requests, which may introduce a producer. */
    boolean awaitsEarlierRequests(AppendBatchesRequest message, List<Lookup> lookups) {
        return IntStream.range(0, results.length)
                .anyMatch(i -> attempt(message.getBatches(i))
                        .filter(batch -> continuesUnknownProducer(batch, lookups.get(i)))
                        .isPresent());
    }

    private static boolean continuesUnknownProducer(Attempt batch, Lookup lookup) {
        return batch.sequence() != 0
                && lookup.found()
                        .filter(partition -> lastBatch(partition, batch)
                                .filter(last -> !isCopied(partition, last))
                                .isEmpty())
                        .isPresent();
    }

    private static Optional<ProducerBlock> lastBatch(LedPartition partition, Attempt batch) {
        ProducerId producer = KafkaSequences.producer(batch.sender().producerId());
        return partition
                .openShard()
                .flatMap(shard -> partition.replica().transactions().kafkaProducer(shard.uid(), producer))
                .map(memory -> memory.recent().get(memory.recent().size() - 1));
    }

    /** Returns whether a batch precedes the stream's last promotion, so that the other cluster may have later ones. */
    private static boolean isCopied(LedPartition partition, ProducerBlock batch) {
        Lineage lineage = partition.stream().mirror().getLineage();
        int shard = partition.openShard().orElseThrow().id().number();
        return partition.stream().isMirror()
                || (lineage.getPromotions() > 0 && batch.baseOffset() < lineage.getPromotedAtOrDefault(shard, 0));
    }

    private static Optional<Attempt> attempt(PartitionBatch batch) {
        return Attempt.of(batch.getStreamName(), batch.getPartition(), ByteViews.of(batch.getData()));
    }

    /** Validates the batches and finds their transactions. Those that are rejected have their result when the future completes. */
    CompletableFuture<Void> check(AppendBatchesRequest message, List<Lookup> lookups) {
        List<Optional<Attempt>> attempts =
                message.getBatchesList().stream().map(AppendRequest::attempt).toList();
        boolean[] resumes = new boolean[results.length];
        // The producers that a partition does not know and that may not resume yet. All their batches are rejected,
        // because KafkaJS uses the sequences of a whole request again if any part of it fails.
        Set<Long> mustRetry = new HashSet<>(0);
        for (int i = 0; i < results.length; i++) {
            Attempt attempt = attempts.get(i).orElse(null);
            if (attempt != null) {
                resumes[i] = resuming.arrived(attempt, lookups.get(i));
                if (!resumes[i] && continuesUnknownProducer(attempt, lookups.get(i))) {
                    mustRetry.add(attempt.sender().producerId());
                }
            }
        }
        Admission first = new Admission(message, attempts, resumes, mustRetry, lookups);
        admission = first;
        return first.admit(IntStream.range(0, results.length).boxed().toList(), lookups::get, MAX_CLAIMS)
                .thenCompose(admitted -> {
                    throttle = appends.debt().compareTo(BatchWriter.MAX_PAUSE) > 0
                            ? BatchWriter.MAX_PAUSE
                            : appends.debt();
                    countDown();
                    return appends.joinTransactions(message);
                });
    }

    /** Returns whether a request that {@link #isDone} must have {@link #repeat} instead of a response. */
    boolean hasBounced() {
        return !bounced.isEmpty() && context.env().time().monotonicNanos() - beganNanos < SUCCESSOR_PATIENCE.toNanos();
    }

    /** Returns whether the metadata has the successors of the sealed shards that batches have met. */
    boolean knowsSuccessors(MetadataImage image) {
        return unsequenced.entrySet().stream()
                .allMatch(batch -> !bounced.contains(batch.getKey()) || isReplaced(image, batch.getValue()));
    }

    /** Returns whether batches may still be repeated in shards that later requests find at once. */
    boolean mayBeOvertaken(MetadataImage image) {
        return image.version() != beganVersion
                && (repeated || unsequenced.values().stream().anyMatch(partition -> isReplaced(image, partition)));
    }

    private static boolean isReplaced(MetadataImage image, LedPartition partition) {
        return !image.stream(partition.stream().uid())
                .flatMap(stream -> Partitions.get(stream, partition.info().number()))
                .flatMap(PartitionInfo::openLink)
                .equals(partition.info().openLink());
    }

    /** Checks the batches that have met a sealed shard again. The request is not done until they have new results. */
    CompletableFuture<Void> repeat() {
        Admission again = Objects.requireNonNull(admission);
        List<Integer> indexes = bounced.stream().sorted().toList();
        repeated = true;
        missing.set(indexes.size() + 1);
        bounced.clear();
        appends = writer.begin();
        return again.admit(indexes, again::findAgain, MAX_CLAIMS).thenRun(this::countDown);
    }

    /**
     * Checks the batches of the request. One that the placement does not cover waits here instead of being rejected, because not every
     * producer retries, and a retry could be overtaken. One thread at a time.
     */
    private final class Admission {
        private final AppendBatchesRequest message;
        private final List<Optional<Attempt>> attempts;
        private final boolean[] resumes;
        private final Set<Long> mustRetry;
        private final List<Lookup> found;

        Admission(
                AppendBatchesRequest message,
                List<Optional<Attempt>> attempts,
                boolean[] resumes,
                Set<Long> mustRetry,
                List<Lookup> found) {
            this.found = found;
            this.message = message;
            this.attempts = attempts;
            this.resumes = resumes;
            this.mustRetry = mustRetry;
        }

        CompletableFuture<Void> admit(List<Integer> indexes, IntFunction<Lookup> lookups, int claimsLeft) {
            BatchChecks checks = new BatchChecks(message, context.env().time().wallMillis());
            Map<Integer, CompletableFuture<Boolean>> held = new LinkedHashMap<>(0);
            for (int index : indexes) {
                Lookup lookup = lookups.apply(index);
                try {
                    add(checks, index, lookup.get());
                } catch (BatchChecks.Uncovered uncovered) {
                    held.put(index, hold(index, lookup.get(), uncovered.claim, claimsLeft));
                } catch (RuntimeException e) {
                    set(index, failed(PartitionException.of(e)));
                }
            }
            if (held.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            return CompletableFuture.allOf(held.values().toArray(CompletableFuture<?>[]::new))
                    .thenCompose(decided -> {
                        held.values().removeIf(again -> !again.join());
                        return admit(List.copyOf(held.keySet()), this::findAgain, claimsLeft - 1);
                    });
        }

        private void add(BatchChecks checks, int index, LedPartition partition) {
            Optional<Attempt> attempt = attempts.get(index);
            checkNotMirror(partition);
            CheckedBatch checked = checks.check(
                    context.view().image(),
                    partition,
                    ByteViews.of(message.getBatches(index).getData()),
                    resumes[index] ? resumeBeforeMillis(partition, attempt) : 0);
            if (attempt.isPresent() && mustRetry.contains(attempt.get().sender().producerId())) {
                throw retryFromOldest("a partition of the request does not know this producer's earlier batches");
            }
            if (attempt.isEmpty()) {
                unsequenced.put(index, partition);
            }
            appends.add(checked, outcome -> {
                if (attempt.isEmpty()
                        && outcome instanceof AppendOutcome.Refused refused
                        && refused.code() == ErrorCode.SHARD_CLOSED) {
                    bounced.add(index);
                }
                set(index, result(partition, attempt, outcome));
            });
        }

        /** Returns whether the batch should be checked again. Otherwise it has its result. */
        private CompletableFuture<Boolean> hold(
                int index, LedPartition partition, PlacementClaim claim, int claimsLeft) {
            StreamInfo stream = partition.stream();
            CompletableFuture<Void> decided = claimsLeft > 0
                    ? writer.gate().await(stream, claim, BatchWriter.MAX_PAUSE)
                    : CompletableFuture.failedFuture(PlacementGate.changing(stream));
            return decided.handle((done, failure) -> {
                if (failure != null) {
                    MillraceException cause = GrpcErrors.fromStatus(failure);
                    set(
                            index,
                            failed(
                                    cause.code() == ErrorCode.INVALID_ARGUMENT
                                            ? new PartitionException(
                                                    PartitionError.PARTITION_ERROR_POLICY_VIOLATION,
                                                    String.valueOf(cause.getMessage()))
                                            : PartitionException.of(cause)));
                }
                return failure == null;
            });
        }

        /** The name may belong to another stream by now. */
        private Lookup findAgain(int index) {
            return Lookup.of(() -> writable(finder, message.getBatches(index))
                    .ofStream(found.get(index).get().stream().uid()));
        }
    }

    /** Producers retry after this error, so they can be switched to a mirror stream before it is promoted. */
    private static void checkNotMirror(LedPartition partition) {
        if (partition
                .openShard()
                .flatMap(shard -> partition.replica().shard(shard.uid()))
                .filter(shard -> shard.mirror().importsOnly())
                .isPresent()) {
            throw new PartitionException(
                    PartitionError.PARTITION_ERROR_NOT_ENOUGH_REPLICAS, MirrorState.rejection(partition.stream()));
        }
    }

    /** See {@link BatchWriter.Appends#submit}. */
    boolean submit() {
        return appends.submit();
    }

    Duration throttle() {
        return throttle;
    }

    boolean isDone() {
        return missing.get() == 0;
    }

    AppendBatchesResponse response() {
        return AppendBatchesResponse.newBuilder()
                .addAllResults(Arrays.asList(results))
                .setThrottleMillis((int) throttle.toMillis())
                .build();
    }

    private void set(int index, PartitionAppend result) {
        results[index] = result;
        countDown();
    }

    private void countDown() {
        if (missing.decrementAndGet() == 0) {
            onDone.run();
        }
    }

    private PartitionAppend result(LedPartition partition, Optional<Attempt> attempt, AppendOutcome outcome) {
        if (outcome instanceof AppendOutcome.Stored stored) {
            attempt.ifPresent(resuming::stored);
            return stored(partition, stored.first().offset(), stored.arrivalMillis());
        }
        if (outcome instanceof AppendOutcome.Inherited earlier) {
            return stored(partition, earlier.offset(), earlier.arrivalMillis());
        }
        if (outcome instanceof AppendOutcome.Fenced fenced) {
            return failed(
                    new PartitionException(PartitionError.PARTITION_ERROR_INVALID_PRODUCER_EPOCH, fenced.message()));
        }
        if (outcome instanceof AppendOutcome.OutOfOrder unexpected) {
            return failed(
                    unexpected.lastArrivalMillis() < resumeBeforeMillis(partition, attempt)
                            ? retryFromOldest(unexpected.message())
                            : PartitionException.of(ErrorCode.OUT_OF_ORDER_SEQUENCE, unexpected.message()));
        }
        AppendOutcome.Refused refused = (AppendOutcome.Refused) outcome;
        return failed(PartitionException.of(refused.code(), refused.message()));
    }

    private static PartitionException retryFromOldest(String cause) {
        return PartitionException.retry(cause + "; retry from the oldest unacknowledged batch");
    }

    /** Producers may resume in a shard that does not know them, or knows them only from a backup or from before a promotion. */
    private long resumeBeforeMillis(LedPartition partition, Optional<Attempt> attempt) {
        ClusterInfo cluster = context.view().image().cluster();
        long afterCopied = attempt.flatMap(batch -> lastBatch(partition, batch))
                        .filter(last -> isCopied(partition, last))
                        .map(ProducerBlock::arrivalMillis)
                        .orElse(0L)
                + 1;
        return Math.max(afterCopied, cluster.restore().startedMillis());
    }

    private PartitionAppend stored(LedPartition partition, long shardOffset, long arrivalMillis) {
        context.metrics().put(partition.stream().name(), context.env().time().monotonicNanos() - beganNanos);
        return PartitionAppend.newBuilder()
                .setBaseOffset(partition.info().openLink().orElseThrow().baseOffset() + shardOffset)
                .setLogAppendMillis(partition.stream().topic().usesLogAppendTime() ? arrivalMillis : -1)
                .setStartOffset(partition.startOffset())
                .build();
    }

    private static PartitionAppend failed(PartitionException failure) {
        return PartitionAppend.newBuilder()
                .setError(failure.error())
                .setErrorMessage(failure.text())
                .addAllInvalidRecords(failure.invalidRecords())
                .setBaseOffset(-1)
                .setLogAppendMillis(-1)
                .setStartOffset(-1)
                .setShardsNotFixed(failure.error() == PartitionError.PARTITION_ERROR_POLICY_VIOLATION
                        && failure.text().endsWith(NOT_FIXED))
                .build();
    }
}
