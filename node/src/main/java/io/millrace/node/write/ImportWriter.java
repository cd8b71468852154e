package io.millrace.node.write;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.batch.InvalidBatchException;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordCursor;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.concurrent.FairBudget;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ProducerId;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockCipher;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.throttle.DiskGuard;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportBlocksResponse;
import io.millrace.proto.api.v1.ImportedBlock;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.Import;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Validates and encrypts an import on the shard's leader, and makes it one log entry. Thread-safe. */
public final class ImportWriter {
    private static final int MAX_BLOCKS = 10_000;
    private static final int MAX_REQUEST_BYTES = 12 << 20;
    private static final long MAX_EXPANDED_BYTES = 256 << 20;
    private static final int MAX_PENDING_BYTES = 32 << 20;

    /** Small imports count as this large, because a log also limits its number of commands, and must keep room for the writes. */
    private static final int MIN_CHARGE = 32 << 10;

    private static final int MAX_POSITION_BYTES = 256;
    private static final long MAX_SPAN = 1L << 42;
    private static final long MAX_OFFSET = 1L << 62;

    private final TimeSource time;
    private final DataKeys keys;
    private final DiskGuard disks;
    private final Pressures pressures;
    private final FairBudget pendingBytes = new FairBudget(MAX_PENDING_BYTES);

    public ImportWriter(TimeSource time, DataKeys keys, DiskGuard disks, Pressures pressures) {
        this.pressures = pressures;
        this.time = time;
        this.keys = keys;
        this.disks = disks;
    }

    /**
     * Proposes an import. The result completes on the apply thread.
     *
     * @throws MillraceException if the import is not valid, or cannot be stored now
     */
    public CompletableFuture<ImportBlocksResponse> write(
            GroupReplica replica, StreamInfo stream, ShardInfo shard, ImportBlocksRequest request) {
        int size = request.getSerializedSize();
        if (size > MAX_REQUEST_BYTES
                || request.getBlocksCount() > MAX_BLOCKS
                || request.getSourcePositionBytes().size() > MAX_POSITION_BYTES) {
            throw invalid("An import may have 12 MiB, 10,000 blocks, and a source position of 256 bytes at most.");
        }
        if (stream.isMirror() && !shard.isOpen() && onlyTrims(request)) {
            return charged(stream, size, () -> trim(replica, shard, request));
        }
        Optional<MillraceException> full = disks.refusal(stream, shard.group());
        if (full.isPresent()) {
            throw full.get();
        }
        return charged(stream, size, () -> {
            Append append = entry(request, shard.uid(), keys.forWriting(stream, shard.uid()));
            long end = append.getImported().getToOffset();
            return replica.propose(GroupCommand.newBuilder().setAppend(append).build())
                    .thenApply(committed -> response(committed.result(), end, replica, shard));
        });
    }

    private CompletableFuture<ImportBlocksResponse> charged(
            StreamInfo stream, int size, Supplier<CompletableFuture<ImportBlocksResponse>> proposal) {
        Lane lane = StreamLanes.of(stream.uid());
        int charge = Math.max(size, MIN_CHARGE);
        if (!pendingBytes.tryTake(lane, charge)) {
            // A single mirror that catches up delays nobody.
            if (pendingBytes.hasOthersThan(lane)) {
                pressures.note(Pressure.IMPORTS);
            }
            throw new MillraceException(
                    ErrorCode.OVERLOADED, "Too many imports are waiting on this server; try again.");
        }
        try {
            return proposal.get().whenComplete((response, failure) -> pendingBytes.release(lane, charge));
        } catch (RuntimeException e) {
            pendingBytes.release(lane, charge);
            throw e;
        }
    }

    private static boolean onlyTrims(ImportBlocksRequest request) {
        return request.getFirstOffset() > 0
                && request.getBlocksCount() == 0
                && request.getSourcePosition().isEmpty()
                && Math.max(request.getFirstOffset(), request.getToOffset()) <= request.getFromOffset();
    }

    /** A closed shard takes no imports, but its copy still has to follow the deletions of the source. */
    private static CompletableFuture<ImportBlocksResponse> trim(
            GroupReplica replica, ShardInfo shard, ImportBlocksRequest request) {
        long end = replica.shard(shard.uid())
                .orElseThrow(() ->
                        new MillraceException(ErrorCode.UNAVAILABLE, shard.id() + " is being deleted; try again."))
                .offsets()
                .end();
        if (end != request.getFromOffset()) {
            return CompletableFuture.completedFuture(
                    ImportBlocksResponse.newBuilder().setEndOffset(end).build());
        }
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getTrimShardsBuilder()
                .addTrimsBuilder()
                .setShardUid(shard.uid())
                .setFirstOffset(request.getFirstOffset());
        return replica.propose(command.build())
                .thenApply(committed -> response(committed.result(), end, replica, shard));
    }

    private static ImportBlocksResponse response(GroupResult result, long end, GroupReplica replica, ShardInfo shard) {
        if (!(result instanceof GroupResult.Refused refused)) {
            return ImportBlocksResponse.newBuilder()
                    .setImported(true)
                    .setEndOffset(end)
                    .build();
        }
        Optional<ShardView> view = replica.shard(shard.uid());
        if (refused.code() != ErrorCode.OUT_OF_ORDER_SEQUENCE || view.isEmpty()) {
            throw new MillraceException(refused.code(), refused.message());
        }
        return ImportBlocksResponse.newBuilder()
                .setEndOffset(view.get().offsets().end())
                .build();
    }

    private Append entry(ImportBlocksRequest request, long shardUid, @Nullable BlockCipher cipher) {
        ClusterTime agreed = time.clusterTime();
        long now = time.wallMillis();
        // Like any append, an import lets producers expire. None may expire by a clock that the cluster has not
        // checked.
        Append.Builder entry = Append.newBuilder()
                .setArrivalMillis(now)
                .setProbationMillis(agreed.isKnown() ? Math.max(0, agreed.probationMillis()) : now);
        Import.Builder imported = Import.newBuilder()
                .setShardUid(shardUid)
                .setFromOffset(offset(request.getFromOffset()))
                .setFirstOffset(offset(request.getFirstOffset()))
                .setGapArrivalMillis(Math.max(0, request.getGapArrivalMillis()))
                .setSourcePosition(request.getSourcePosition());
        long start = Math.max(request.getFromOffset(), request.getFirstOffset());
        long at = start;
        long expanded = 0;
        long producersFrom = request.hasProducersFrom() ? offset(request.getProducersFrom()) : Long.MAX_VALUE;
        for (ImportedBlock source : request.getBlocksList()) {
            if (offset(source.getBaseOffset()) < at) {
                throw invalid("The block at offset " + source.getBaseOffset() + " begins before the next free offset, "
                        + at + ".");
            }
            BlockAppend.Builder block = entry.addBlocksBuilder().setShardUid(shardUid);
            byte[] bytes = source.getBlock().toByteArray();
            BlockHeader header = check(bytes, source.getBaseOffset(), source.getBaseOffset() >= producersFrom, block);
            expanded += header.rawLength();
            if (expanded > MAX_EXPANDED_BYTES) {
                throw invalid("The blocks of an import may have 256 MiB at most when they are uncompressed.");
            }
            block.setBlock(UnsafeByteOperations.unsafeWrap(encrypted(bytes, cipher)));
            imported.addPlacesBuilder()
                    .setBaseOffset(source.getBaseOffset())
                    .setArrivalMillis(Math.max(
                            0, source.getArrivalMillis() == 0 ? header.arrivalMillis() : source.getArrivalMillis()));
            at = source.getBaseOffset() + header.span();
        }
        at = Math.max(at, offset(request.getToOffset()));
        if (at - start > MAX_SPAN) {
            throw invalid("The import covers " + (at - start) + " offsets, but the limit is " + MAX_SPAN + ".");
        }
        return entry.setImported(imported.setToOffset(at)).build();
    }

    /** Validates a block, and removes the producer from its batch in place. Returns the header that it had. */
    private static BlockHeader check(byte[] bytes, long baseOffset, boolean namesProducer, BlockAppend.Builder entry) {
        try {
            Block block = Block.read(bytes);
            BlockHeader header = block.header();
            if (!header.hasRecords() || header.isEncrypted()) {
                throw invalid("it is empty or encrypted");
            }
            if (!header.isBatch()) {
                block.forEach(record -> {});
                return header;
            }
            RecordBatch batch = BatchBlocks.batchOf(ByteBuffer.wrap(bytes));
            // An ID that is not random may also belong to a producer of this cluster, whose batches would pass for
            // repeated ones.
            if (namesProducer
                    && !batch.isTransactional()
                    && batch.producerId() >= RecordBatch.FIRST_RANDOM_PRODUCER_ID
                    && batch.producerEpoch() >= 0
                    && batch.baseSequence() >= 0) {
                ProducerId producer = KafkaSequences.producer(batch.producerId());
                entry.setProducerHigh(producer.high())
                        .setProducerLow(producer.low())
                        .setProducerSequence(KafkaSequences.sequence(batch.producerEpoch(), batch.baseSequence()));
            }
            batch.clearProducer();
            RecordCursor records = batch.count() == batch.span()
                    ? ProducedBatches.validate(batch).records()
                    : batch.records();
            long highest = -1;
            while (records.next()) {
                highest = Math.max(highest, records.timestampMillis());
            }
            if (batch.span() != header.span() || header.rawLength() != RecordBatch.HEADER_BYTES + records.size()) {
                throw invalid("its header and its batch state different sizes");
            }
            if (!batch.hasLogAppendTime()) {
                batch.setMaxTimestamp(highest);
                entry.setMaxTimestampMillis(highest);
            }
            BatchBlocks.finish(bytes, header.rawLength(), header.version());
            return header;
        } catch (MillraceException | InvalidBatchException e) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "The block at offset " + baseOffset + " was rejected: " + e.getMessage(), e);
        }
    }

    private static byte[] encrypted(byte[] plain, @Nullable BlockCipher cipher) {
        if (cipher == null) {
            return plain;
        }
        ByteBuffer encrypted = ByteBuffer.allocate(plain.length + BlockCipher.OVERHEAD);
        cipher.encrypt(ByteBuffer.wrap(plain), encrypted);
        return encrypted.array();
    }

    private static long offset(long value) {
        if (value < 0 || value > MAX_OFFSET) {
            throw invalid("The offset " + Long.toUnsignedString(value) + " is above the limit, " + MAX_OFFSET + ".");
        }
        return value;
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.VALIDATION, message);
    }
}
