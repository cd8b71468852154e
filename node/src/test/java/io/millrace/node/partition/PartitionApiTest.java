package io.millrace.node.partition;

import static io.millrace.node.partition.PartitionRig.batch;
import static io.millrace.node.partition.PartitionRig.idempotent;
import static io.millrace.node.partition.PartitionRig.ranges;
import static io.millrace.node.partition.PartitionRig.read;
import static io.millrace.node.partition.PartitionRig.to;
import static io.millrace.node.partition.PartitionRig.withChecksum;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_CORRUPT_MESSAGE;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_FENCED_LEADER_EPOCH;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_INVALID_PRODUCER_EPOCH;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_INVALID_RECORD;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_INVALID_TIMESTAMP;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_KAFKA_STORAGE_ERROR;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_MESSAGE_TOO_LARGE;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NONE;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_OFFSET_OUT_OF_RANGE;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_POLICY_VIOLATION;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_REQUEST_TIMED_OUT;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_UNKNOWN_LEADER_EPOCH;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_UNSUPPORTED_COMPRESSION_TYPE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.node.fake.Samples;
import io.millrace.node.replica.Commands;
import io.millrace.node.write.BatcherSettings;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.FetchBatchesResponse;
import io.millrace.proto.api.v1.PartitionAppend;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionBatches;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.PartitionOffset;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.proto.api.v1.ShardBlockResult;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Kafka data path of one node, including the faults that Jepsen found in other implementations of the protocol. */
class PartitionApiTest {
    @TempDir
    Path directory;

    private PartitionRig rig;

    @BeforeEach
    void start() throws IOException {
        rig = new PartitionRig(directory, PartitionRig.settings(new BatcherSettings(2, 1 << 20, 256 << 10, 2 << 20)));
    }

    @AfterEach
    void stop() {
        rig.close();
    }

    @Test
    void pipelinedRequestsKeepTheirOrderThroughAFullQueue() {
        rig.log.hold();
        int timers = rig.env.timersWaiting();
        for (int i = 0; i < 12; i++) {
            rig.send(to(0, batch(i % 2 == 0 ? 900_000 : 1, i)));
        }
        rig.send(to(7, batch(1, 0)));
        Await.until("a request waits for room", () -> rig.env.timersWaiting() > timers);
        assertThat(rig.hasResponse()).isFalse();
        rig.log.releaseAll();

        for (int i = 0; i < 12; i++) {
            Await.until("response " + i, () -> {
                rig.env.advance(Duration.ofMillis(2));
                return rig.hasResponse();
            });
            assertThat(rig.response().getResults(0).getBaseOffset()).isEqualTo(i);
        }
        assertThat(rig.response().getResults(0).getError()).isEqualTo(PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void eachBadBatchFailsAloneAndWithoutAnOffset() {
        ByteBuffer damaged = batch(10, 1);
        rig.send(
                to(0, damaged.put(70, (byte) 9)),
                to(0, ByteBuffer.allocate(0)),
                to(0, batch(10, 1).put(16, (byte) 1)),
                to(0, withChecksum(batch(10, 1).putShort(21, (short) 0x10))),
                to(0, withChecksum(batch(10, 1).putShort(21, (short) 0x08))),
                to(0, withChecksum(batch(10, 1).putShort(21, (short) 5))),
                to(0, withChecksum(batch(10, 1).putInt(57, 2).putInt(23, 1))),
                to(0, batch(1 << 20, 1)),
                to(0, batch(1, 1)).setStreamName("missing"),
                to(1, batch(1, 1)));
        List<PartitionAppend> results = rig.response().getResultsList();

        assertThat(results)
                .extracting(PartitionAppend::getError)
                .containsExactly(
                        PARTITION_ERROR_CORRUPT_MESSAGE,
                        PARTITION_ERROR_INVALID_RECORD,
                        PARTITION_ERROR_INVALID_RECORD,
                        PARTITION_ERROR_INVALID_RECORD,
                        PARTITION_ERROR_INVALID_TIMESTAMP,
                        PARTITION_ERROR_UNSUPPORTED_COMPRESSION_TYPE,
                        PARTITION_ERROR_INVALID_RECORD,
                        PARTITION_ERROR_MESSAGE_TOO_LARGE,
                        PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION,
                        PARTITION_ERROR_NONE);
        assertThat(results.subList(0, 9))
                .extracting(PartitionAppend::getBaseOffset)
                .containsOnly(-1L);
        assertThat(rig.offset(-1).getOffset()).isZero();
    }

    @Test
    void aZstandardFrameThatOnlyKafkaConsumersRejectFailsAlone() {
        BatchBuilder builder = new BatchBuilder(0, false);
        builder.add(new BatchRecord(null, ByteBuffer.allocate(2000), RecordHeaders.NONE, 0));
        ByteBuffer records =
                RecordBatch.of(builder.build(BatchCompression.NONE)).storedRecords();
        ByteBuffer header = builder.build(BatchCompression.ZSTD).limit(RecordBatch.HEADER_BYTES);
        // One raw block of about 2 KB needs more than a window of 1 KiB, and fits into one of 2 KiB.
        ByteBuffer forged = zstandardBatch(header, 0, records);
        assertThat(RecordBatch.of(forged).validate().records().next()).isTrue();
        rig.send(to(0, forged), to(0, zstandardBatch(header, 1, records)));

        assertThat(rig.response().getResultsList())
                .extracting(PartitionAppend::getError)
                .containsExactly(PARTITION_ERROR_CORRUPT_MESSAGE, PARTITION_ERROR_NONE);
        assertThat(ranges(rig.fetch(read(0, 0)))).containsExactly("0-0");
    }

    /** Returns a batch whose frame has one raw block, and a window of 1 KiB shifted left by the exponent. */
    private static ByteBuffer zstandardBatch(ByteBuffer header, int windowExponent, ByteBuffer records) {
        int blockHeader = records.remaining() << 3 | 1;
        ByteBuffer batch = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + 9 + records.remaining())
                .put(header.duplicate())
                .putInt(0x28B52FFD)
                .put(new byte[] {0, (byte) (windowExponent << 3), (byte) blockHeader, (byte) (blockHeader >> 8), 0})
                .put(records.duplicate())
                .flip();
        return withChecksum(batch.putInt(8, batch.limit() - 12));
    }

    @Test
    void oneRequestCannotExpandWithoutBounds() {
        BatchBuilder builder = new BatchBuilder(0, false);
        builder.add(new BatchRecord(null, ByteBuffer.allocate(13 << 20), RecordHeaders.NONE, 0));
        PartitionBatch.Builder[] bombs = new PartitionBatch.Builder[1000];
        Arrays.fill(bombs, to(0, builder.build(BatchCompression.ZSTD)));
        rig.send(bombs);
        List<PartitionAppend> results = rig.response().getResultsList();

        assertThat(results).extracting(PartitionAppend::getError).containsOnly(PARTITION_ERROR_MESSAGE_TOO_LARGE);
        assertThat(results)
                .filteredOn(result -> !result.getErrorMessage().contains("max.request.size"))
                .hasSize(22);
    }

    @Test
    void anUnknownOutcomeIsNotReportedAsAFailure() {
        rig.log.hold();
        rig.send(to(0, batch(1, 1)));
        Await.until("the entry", () -> rig.log.heldCount() == 1);
        rig.log.failHeld(ErrorCode.OUTCOME_UNKNOWN);
        PartitionAppend result = rig.response().getResults(0);

        assertThat(result.getError()).isEqualTo(PARTITION_ERROR_REQUEST_TIMED_OUT);
        assertThat(result.getBaseOffset()).isEqualTo(-1);
    }

    @Test
    void anSdkBlockWhoseResultIsForgottenIsFlaggedAsADuplicateButAGapIsNot() {
        for (int sequence = 0; sequence < 7; sequence++) {
            assertThat(appendSdkBlock(sequence).getBaseOffset()).isEqualTo(sequence);
        }
        ShardBlockResult old = appendSdkBlock(0);
        ShardBlockResult early = appendSdkBlock(9);

        assertThat(List.of(old, early))
                .extracting(ShardBlockResult::getErrorCode)
                .containsOnly("OUT_OF_ORDER_SEQUENCE");
        assertThat(old.getDuplicate()).isTrue();
        assertThat(old.getErrorMessage()).contains(" is older than the remembered ");
        assertThat(early.getDuplicate()).isFalse();
    }

    private ShardBlockResult appendSdkBlock(int sequence) {
        ShardBlock block = ShardBlock.newBuilder()
                .setShardUid(PartitionRig.FIRST.uid())
                .setProducerLow(1)
                .setProducerSequence(sequence)
                .setBlock(ByteString.copyFrom(Samples.block("a")))
                .build();
        return rig.node
                .calls()
                .appendBlocks(AppendBlocksRequest.newBuilder()
                        .setStreamName(Samples.STREAM)
                        .addBlocks(block)
                        .build())
                .getResults(0);
    }

    @Test
    void aProducersBatchesAreStoredOnceAndInOrder() {
        assertThat(rig.append(idempotent(0, 0, 3, 2)).getError())
                .as("the second batch overtakes the first")
                .isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.append(idempotent(0, 0, 0, 3)).getBaseOffset()).isZero();
        assertThat(rig.append(idempotent(0, 0, 3, 2)).getBaseOffset()).isEqualTo(3);
        rig.restart();

        assertThat(rig.append(idempotent(0, 0, 3, 2)).getBaseOffset()).isEqualTo(3);
        assertThat(rig.append(idempotent(0, 0, 3, 1)).getError())
                .isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(rig.append(idempotent(0, 0, 6, 1)).getError())
                .isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(ranges(rig.fetch(read(0, 0)))).containsExactly("0-2", "3-4");
    }

    @Test
    void aNewEpochStartsAtZeroAndFencesTheOldOne() {
        rig.append(idempotent(5, 0, 0, 2));

        assertThat(rig.append(idempotent(5, 1, 2, 2)).getError())
                .isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(rig.append(idempotent(5, 1, 0, 2)).getBaseOffset())
                .as("not a duplicate of the old epoch")
                .isEqualTo(2);
        assertThat(rig.append(idempotent(5, 0, 0, 2)).getError()).isEqualTo(PARTITION_ERROR_INVALID_PRODUCER_EPOCH);
        assertThat(rig.append(idempotent(5, 0, 2, 2)).getError()).isEqualTo(PARTITION_ERROR_INVALID_PRODUCER_EPOCH);
    }

    @Test
    void aProducerThatMayHaveBeenForgottenContinuesAndItsSequenceWraps() {
        rig.send(IntStream.range(0, 1000)
                .mapToObj(id -> to(0, idempotent(id, 0, 0, 1)))
                .toArray(PartitionBatch.Builder[]::new));
        rig.response();

        assertThat(rig.append(idempotent(2000, 3, Integer.MAX_VALUE - 1, 5)).getError())
                .isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.append(idempotent(2000, 3, Integer.MAX_VALUE - 1, 5)).getBaseOffset())
                .isEqualTo(1000);
        assertThat(rig.append(idempotent(2000, 3, 0, 1)).getError())
                .isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(rig.append(idempotent(2000, 3, 3, 1)).getBaseOffset()).isEqualTo(1005);
    }

    @Test
    void aPartitionAndItsProducersContinueInTheHeir() {
        rig.append(idempotent(1, 0, 0, 3));
        rig.append(idempotent(1, 0, 3, 2));
        Runnable learn = rig.continueFirstPartition();

        assertThat(rig.append(idempotent(1, 0, 5, 1)).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.offset(-1).getError())
                .as("the heir may have records")
                .isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.fetch(read(0, 9)).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        learn.run();
        rig.restart();

        assertThat(rig.append(idempotent(1, 0, 3, 2)).getBaseOffset()).isEqualTo(3);
        assertThat(rig.append(idempotent(1, 0, 5, 2)).getBaseOffset()).isEqualTo(5);
        assertThat(ranges(rig.fetch(read(0, 4)))).containsExactly("3-4");
        assertThat(ranges(rig.fetch(read(0, 5)))).containsExactly("5-6");
        assertThat(rig.trim(6).getOffset()).isEqualTo(6);
        assertThat(rig.fetch(read(0, 4)).getError()).isEqualTo(PARTITION_ERROR_OFFSET_OUT_OF_RANGE);
    }

    @Test
    void aDeposedLeaderReportsNoEndAndNoRange() {
        rig.append(batch(1, 1));
        rig.log.barrier(
                CompletableFuture.failedFuture(new MillraceException(ErrorCode.NOT_LEADER, "another node leads")));
        var end = CompletableFuture.supplyAsync(() -> rig.offset(-1));
        var beyond = CompletableFuture.supplyAsync(() -> rig.fetch(read(0, 5)), task -> new Thread(task).start());
        Await.until("the answers", () -> {
            rig.env.advance(Duration.ofMillis(20));
            return end.isDone() && beyond.isDone();
        });

        assertThat(end.join().getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(end.join().getOffset()).isEqualTo(-1);
        assertThat(beyond.join().getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(beyond.join().getEndOffset()).isEqualTo(-1);
    }

    @Test
    void finalErrorsNeedConfirmedMetadata() {
        rig.node.cluster.learn(TopicRecords.topic(Samples.STREAM_UID, TopicInfo.NONE));
        assertThat(rig.append(batch(1, 1)))
                .matches(result -> result.getError() == PARTITION_ERROR_POLICY_VIOLATION && result.getShardsNotFixed());
        rig.node.news.await(() -> rig.configure(Map.of()));
        assertThat(rig.append(batch(1, 1)).getError()).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(rig.fetch(read(0, 2)).getError()).isEqualTo(PARTITION_ERROR_OFFSET_OUT_OF_RANGE);
        rig.node.news.loseControllers();

        assertThat(rig.fetch(read(0, 2)).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.fetch(read(2, 0)).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(ranges(rig.fetch(read(0, 0)))).containsExactly("0-0");
    }

    @Test
    void writesToAMissingPartitionDoNotEachWaitForTheControllers() {
        int before = rig.node.news.questions();
        for (int i = 0; i < 10; i++) {
            rig.send(to(9, batch(1, 1)));
            assertThat(rig.response().getResults(0).getError())
                    .isEqualTo(PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION);
        }
        assertThat(rig.node.news.questions()).isEqualTo(before + 1);

        rig.env.advance(Duration.ofSeconds(5));
        before = rig.node.news.questions();
        rig.send(to(9, batch(1, 1)));
        var unused = rig.response();
        assertThat(rig.node.news.questions()).isEqualTo(before + 1);
    }

    @Test
    void aRequestForAnEarlierStreamOfTheSameNameIsRejected() {
        rig.send(to(0, batch(1, 1)).setStreamUid(Samples.STREAM_UID + 1));

        assertThat(rig.response().getResults(0).getError()).isEqualTo(PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_ID);
        assertThat(rig.fetch(read(0, 0).setStreamUid(Samples.STREAM_UID + 1)).getError())
                .isEqualTo(PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_ID);
        assertThat(rig.fetch(read(0, 0).setStreamUid(Samples.STREAM_UID)).getEndOffset())
                .isZero();
    }

    @Test
    void leaderEpochsAreCompared() {
        assertThat(rig.fetch(read(0, 0).setLeaderEpoch(0)).getError()).isEqualTo(PARTITION_ERROR_FENCED_LEADER_EPOCH);
        assertThat(rig.fetch(read(0, 0).setLeaderEpoch(1)).getError()).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(rig.fetch(read(0, 0).setLeaderEpoch(2)).getError()).isEqualTo(PARTITION_ERROR_UNKNOWN_LEADER_EPOCH);
    }

    @Test
    void aSizeLimitNeverSkipsOrBlocksABatch() {
        rig.send(to(0, batch(10, 1)), to(0, batch(500_000, 1)), to(0, batch(10, 1)), to(1, batch(10, 1)));
        rig.response();

        assertThat(ranges(rig.fetch(read(0, 0).setMaxBytes(1000)))).containsExactly("0-0");
        FetchBatchesResponse both = rig.calls.fetchBatches(FetchBatchesRequest.newBuilder()
                .setMaxBytes(0)
                .setMinBytes(1 << 20)
                .setWaitMillis(30_000)
                .addPartitions(read(0, 1).setMaxBytes(0))
                .addPartitions(read(1, 0))
                .build());
        assertThat(both.getResultsList()).extracting(PartitionRig::ranges).containsExactly(List.of("1-1"), List.of());
        assertThat(both.getResults(1).getEndOffset()).isEqualTo(1);
    }

    @Test
    void limitsCountCompressedBytes() {
        BatchBuilder builder = new BatchBuilder(0, false);
        builder.add(new BatchRecord(null, ByteBuffer.allocate(100_000), RecordHeaders.NONE, 0));
        ByteBuffer small = builder.build(BatchCompression.ZSTD);
        rig.send(to(0, small), to(0, small), to(0, small), to(0, batch(2000, 1)));
        rig.response();

        assertThat(ranges(rig.fetch(read(0, 0).setMaxBytes(1000)))).containsExactly("0-0", "1-1", "2-2");
    }

    @Test
    void aFetchWaitsForItsMinimumFromAnyPartitionOrUntilItsTimeout() throws Exception {
        FetchBatchesRequest.Builder request = FetchBatchesRequest.newBuilder()
                .setMaxBytes(1 << 20)
                .setMinBytes(1000)
                .setWaitMillis(500)
                .addPartitions(read(0, 0))
                .addPartitions(read(1, 0));
        int timers = rig.env.timersWaiting();
        var enough = rig.futures.fetchBatches(request.build());
        var expiring = rig.futures.fetchBatches(request.setMinBytes(100_000).build());
        var cancelled = rig.futures.fetchBatches(request.build());
        Await.until("all wait", () -> rig.env.timersWaiting() == timers + 3);
        rig.append(batch(10, 1));
        rig.send(to(1, batch(1000, 1)));

        assertThat(enough.get().getResultsList())
                .extracting(PartitionRig::ranges)
                .containsExactly(List.of("0-0"), List.of("0-0"));
        cancelled.cancel(true);
        Await.until("one waits", () -> rig.env.timersWaiting() == timers + 1);
        rig.env.advance(Duration.ofMillis(500));
        assertThat(expiring.get()).isEqualTo(enough.get());
    }

    @Test
    void blocksOfVersion1AndSkippedRecordsBecomeBatches() {
        rig.apply(Commands.append(5000, Commands.block(PartitionRig.FIRST.uid(), Commands.records("a", "b"))));
        PartitionBatches fetched = rig.fetch(read(0, 1));
        RecordBatch batch = RecordBatch.of(fetched.getData().asReadOnlyByteBuffer());

        assertThat(ranges(fetched)).containsExactly("0-1");
        assertThat(batch.hasLogAppendTime()).isTrue();
        assertThat(batch.maxTimestampMillis()).isEqualTo(5000);

        GroupCommand.Builder skip = GroupCommand.newBuilder();
        skip.getSkipRecordsBuilder()
                .addRangesBuilder()
                .setShardUid(PartitionRig.FIRST.uid())
                .setToOffset(2);
        rig.apply(skip.build());
        assertThat(rig.fetch(read(0, 0)).getData().asReadOnlyByteBuffer()).isEqualTo(markerAt(1, 0));
    }

    private static ByteBuffer markerAt(long offset, long millis) {
        ByteBuffer marker = BatchBuilder.marker(millis);
        RecordBatch.of(marker).setBaseOffset(offset);
        return marker;
    }

    @Test
    void aFetchLeavesGapsOutAndSendsAMarkerOnlyIfNoRecordFollows() {
        for (long timestamp : new long[] {10, 90, 20, 80}) {
            rig.append(batch(1, timestamp, timestamp));
        }
        rig.apply(Commands.gap(PartitionRig.FIRST.uid(), 0, 2, 4, 7));
        rig.apply(Commands.gap(PartitionRig.FIRST.uid(), 1, 6, 8, 7));

        assertThat(ranges(rig.fetch(read(0, 0)))).containsExactly("0-1", "4-5");
        assertThat(ranges(rig.fetch(read(0, 2).setMaxBytes(1)))).containsExactly("4-5");
        assertThat(rig.fetch(read(0, 6)).getData().asReadOnlyByteBuffer()).isEqualTo(markerAt(7, 7));
        assertThat(rig.offset(-3).getOffset())
                .as("the highest timestamp that is left")
                .isEqualTo(4);
        assertThat(rig.offset(15).getOffset()).isEqualTo(4);
        assertThat(rig.offset(21).getOffset()).isEqualTo(-1);
    }

    @Test
    void topicConfigsAreCarriedOut() {
        rig.configure(Map.of("message.timestamp.type", "LogAppendTime", "max.message.bytes", "200"));
        assertThat(rig.append(batch(200, 1)).getError()).isEqualTo(PARTITION_ERROR_MESSAGE_TOO_LARGE);
        long now = rig.env.time().wallMillis();
        assertThat(rig.append(batch(1, 7)).getLogAppendMillis()).isEqualTo(now);
        assertThat(ranges(rig.fetch(read(0, 0)))).containsExactly("0-0");
        assertThat(RecordBatch.of(rig.fetch(read(0, 0)).getData().asReadOnlyByteBuffer())
                        .maxTimestampMillis())
                .isEqualTo(now);
        assertThat(rig.offset(8).getTimestampMillis()).isEqualTo(now);

        rig.configure(Map.of("cleanup.policy", "compact"));
        assertThat(rig.append(batch(1, 7)).getError()).isEqualTo(PARTITION_ERROR_INVALID_RECORD);
        assertThat(rig.trim(1).getError()).isEqualTo(PARTITION_ERROR_POLICY_VIOLATION);
    }

    @Test
    void aStreamsRateLimitSlowsAProducerAndDropsNothing() {
        assertThat(rig.append(batch(1, new long[3000])).getError()).isEqualTo(PARTITION_ERROR_NONE);
        rig.node.cluster.learn(
                TopicRecords.topic(Samples.STREAM_UID, new TopicInfo(Partitioning.FIXED, false, Map.of())));
        int timers = rig.env.timersWaiting();
        rig.send(to(0, batch(1, new long[3000])));
        rig.send(to(0, batch(1, 1)));

        assertThat(rig.response().getThrottleMillis()).isEqualTo(2000);
        Await.until("the pause", () -> rig.env.timersWaiting() > timers);
        assertThat(rig.offset(-1).getOffset()).isEqualTo(6000);
        rig.env.advance(Duration.ofSeconds(2));
        assertThat(rig.response().getResults(0).getBaseOffset()).isEqualTo(6000);
    }

    @Test
    void aNearlyFullDiskDelaysBatchesAndOnlyAFullOneRejectsThem() {
        rig.node.cluster.fillDisk(0.9199);
        int timers = rig.env.timersWaiting();
        rig.send(to(0, batch(1, 1)));
        rig.send(to(1, batch(1, 1)));
        rig.send(to(0, batch(1, 1)));

        assertThat(rig.response().getResults(0).getBaseOffset()).isZero();
        assertThat(rig.response().getResults(0).getBaseOffset())
                .as("the pauses of partitions do not add up")
                .isZero();
        Await.until("the pause", () -> rig.env.timersWaiting() > timers);
        assertThat(rig.hasResponse()).isFalse();

        rig.node.cluster.fillDisk(0.92);
        rig.env.advance(Duration.ofSeconds(5));
        assertThat(rig.response().getResults(0).getError()).isEqualTo(PARTITION_ERROR_KAFKA_STORAGE_ERROR);
    }

    /** Timestamps go back and forth, in both block versions, in two shards, with deletions and a restart. */
    @Test
    void aSearchByTimestampAgreesWithAScan() {
        Random random = new Random(45);
        long now = rig.env.time().wallMillis();
        List<Long> timestamps = new ArrayList<>();
        long uid = PartitionRig.FIRST.uid();
        for (int i = 0; i < 240; i++) {
            if (i == 150) {
                rig.continueFirstPartition().run();
                uid += 2;
            }
            if (i % 150 < 10 || random.nextInt(6) == 0) {
                rig.env.advance(Duration.ofMillis(10));
                rig.apply(
                        Commands.append(rig.env.time().wallMillis(), Commands.block(uid, Commands.records("a", "b"))));
                timestamps.addAll(Collections.nCopies(2, rig.env.time().wallMillis()));
            } else {
                long[] times = random.longs(1 + random.nextInt(40), now - 500 + 5 * i, now + 5 * i)
                        .toArray();
                times[0] += i == 20 ? 1_000_000 : 0;
                // Some producers do not state the highest timestamp.
                assertThat(rig.append(withChecksum(batch(2000, times).putLong(35, -1)))
                                .getBaseOffset())
                        .isEqualTo(timestamps.size());
                Arrays.stream(times).forEach(timestamps::add);
            }
        }
        rig.restart();
        int outlier = timestamps.indexOf(Collections.max(timestamps));
        for (int start :
                new int[] {0, 7, outlier, outlier + 1, timestamps.size() / 2, timestamps.size() - 50, timestamps.size()
                }) {
            assertThat(rig.trim(start).getOffset()).isEqualTo(start);
            long highest = timestamps.stream().skip(start).max(Long::compare).orElse(0L);
            for (long wanted : LongStream.concat(
                            LongStream.of(-3, 0, highest, highest + 1), random.longs(15, now - 500, now + 1300))
                    .toArray()) {
                long least = wanted == -3 ? highest : wanted;
                int expected = IntStream.range(start, timestamps.size())
                        .filter(i -> timestamps.get(i) >= least)
                        .findFirst()
                        .orElse(-1);
                PartitionOffset found = rig.offset(wanted);

                assertThat(found.getError()).isEqualTo(PARTITION_ERROR_NONE);
                assertThat(found.getOffset())
                        .as("timestamp %d from offset %d", wanted, start)
                        .isEqualTo(expected);
                assertThat(found.getTimestampMillis()).isEqualTo(expected < 0 ? -1 : timestamps.get(expected));
            }
        }
    }
}
