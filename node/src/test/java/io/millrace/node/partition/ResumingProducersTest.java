package io.millrace.node.partition;

import static io.millrace.node.partition.PartitionRig.idempotent;
import static io.millrace.node.partition.PartitionRig.to;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NONE;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.fake.Samples;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.ProducerRetention;
import io.millrace.proto.api.v1.PartitionAppend;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Idempotent Kafka producers whose earlier batches a shard does not have. */
class ResumingProducersTest {
    private static final ClusterInfo CLUSTER = new ClusterInfo("cluster", Samples.TOKEN_KEY, 1000, FeatureLevels.KNOWN);

    private static final int CROWD = ProducerRetention.MIN_PER_SHARD + 1;

    private PartitionRig rig;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        rig = new PartitionRig(directory, PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher()));
        rig.node.cluster.learn(MetadataRecords.cluster(CLUSTER));
    }

    @AfterEach
    void stop() {
        rig.close();
    }

    @Test
    void aProducerOfARecreatedTopicContinuesWithItsOldestBatch() {
        int last = Integer.MAX_VALUE;
        assertThat(send(last)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(last)).isEqualTo(PARTITION_ERROR_NONE);
        rig.restart();

        assertThat(rig.append(idempotent(1, 0, last, 1)).getBaseOffset()).isZero();
        assertThat(send(0)).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(send(2)).isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(send(2)).isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void aLaterBatchInFlightDoesNotResumeFirst() {
        assertThat(send(7)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(8)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(8)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);

        assertThat(send(7)).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(send(8)).isEqualTo(PARTITION_ERROR_NONE);
    }

    @Test
    void aBatchNeverOvertakesAFirstBatchThatKeepsFailing() {
        assertThat(send(1))
                .as("the first batch went to another server")
                .isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        rig.log.hold();
        rig.send(to(0, idempotent(1, 0, 0, 1)));
        Await.until("the entry", () -> rig.log.heldCount() == 1);
        rig.log.failHeld(ErrorCode.OUTCOME_UNKNOWN);
        rig.log.releaseAll();
        assertThat(rig.response().getResults(0).getBaseOffset()).isEqualTo(-1);

        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.append(idempotent(1, 0, 0, 1)).getBaseOffset()).isZero();
        assertThat(rig.append(idempotent(1, 0, 1, 1)).getBaseOffset()).isEqualTo(1);
    }

    @Test
    void aRestoredShardLetsAProducerSkipTheLostBatchesOnce() {
        assertThat(send(0)).isEqualTo(PARTITION_ERROR_NONE);
        rig.env.advance(Duration.ofHours(1));
        long now = rig.env.time().wallMillis();
        rig.node.cluster.learn(
                MetadataRecords.cluster(CLUSTER.restoredAs("cluster", new RestoreInfo("restoring-1", now - 1, now))));

        assertThat(send(50)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(50)).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(send(60)).isEqualTo(PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void aCopyStoresWhoWroteItsBatches() {
        rig.promoteWith(idempotent(RecordBatch.FIRST_RANDOM_PRODUCER_ID, 0, 0, 1));
        rig.restart();

        assertThat(rig.append(idempotent(RecordBatch.FIRST_RANDOM_PRODUCER_ID, 0, 0, 1))
                        .getBaseOffset())
                .isZero();
    }

    @Test
    void aRequestOfACopiedProducerIsRetriedAsAWhole() {
        long id = RecordBatch.FIRST_RANDOM_PRODUCER_ID;
        rig.promoteWith(idempotent(id, 0, 0, 1));

        for (PartitionError expected : List.of(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER, PARTITION_ERROR_NONE)) {
            rig.send(to(0, idempotent(id, 0, 5, 1)), to(1, idempotent(id, 0, 0, 1)));
            assertThat(rig.response().getResultsList())
                    .extracting(result -> result.getError())
                    .containsExactly(expected, expected);
        }
    }

    @Test
    void aSecondBatchDoesNotOvertakeTheFirstInAPartitionWithManyProducers() {
        crowd();

        for (int round = 0; round < 3; round++) {
            rig.log.hold();
            rig.send(to(0, idempotent(1, 0, 0, 1)));
            Await.until("the entry", () -> rig.log.heldCount() == 1);
            rig.log.failHeld(ErrorCode.NOT_LEADER);
            rig.log.releaseAll();
            assertThat(rig.response().getResults(0).getBaseOffset()).isEqualTo(-1);
            assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        }

        assertThat(rig.append(idempotent(1, 0, 0, 1)).getBaseOffset()).isEqualTo(CROWD);
        assertThat(rig.append(idempotent(1, 0, 1, 1)).getBaseOffset()).isEqualTo(CROWD + 1);
    }

    @Test
    void aForgottenProducerResumesWithItsRetry() {
        assertThat(send(0)).isEqualTo(PARTITION_ERROR_NONE);
        // At this level, a shard remembers only its latest producers.
        for (int i = 0; i < CROWD; i++) {
            assertThat(apply(FeatureLevels.PRODUCERS_BY_TIME - 1, 100 + i, 0)).isInstanceOf(AppendOutcome.Stored.class);
        }

        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(2)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NONE);
        assertThat(send(2)).isEqualTo(PARTITION_ERROR_NONE);
    }

    @Test
    void aNewProducerPipelinesItsFirstBatchesWithoutARetry() {
        crowd();
        rig.log.hold();
        rig.send(to(0, idempotent(1, 0, 0, 1)));
        Await.until("the entry", () -> rig.log.heldCount() == 1);
        int timers = rig.env.timersWaiting();
        rig.send(to(0, idempotent(1, 0, 1, 1)));
        Await.until("the second request to wait", () -> rig.env.timersWaiting() > timers);
        rig.log.releaseAll();
        assertThat(rig.response().getResults(0).getBaseOffset()).isEqualTo(CROWD);

        rig.env.advance(Duration.ofMillis(10));

        assertThat(rig.response().getResults(0).getBaseOffset()).isEqualTo(CROWD + 1);
    }

    @Test
    void aRequestIsRepeatedAsAWholeIfOnePartitionDoesNotKnowItsProducer() {
        assertThat(send(0)).isEqualTo(PARTITION_ERROR_NONE);

        for (PartitionError expected : List.of(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER, PARTITION_ERROR_NONE)) {
            rig.send(to(0, idempotent(1, 0, 1, 1)), to(1, idempotent(1, 0, 7, 1)));
            assertThat(rig.response().getResultsList())
                    .extracting(PartitionAppend::getError)
                    .containsExactly(expected, expected);
        }
    }

    @Test
    void aCopyOfABatchOnAnotherConnectionIsNoRetry() {
        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        rig.reconnect();

        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void aRetryDoesNotCountIfTheStreamHasChangedInBetween() {
        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        rig.configure(Map.of("retention.bytes", "1000000000"));

        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(send(1)).isEqualTo(PARTITION_ERROR_NONE);
    }

    /** Entries of earlier versions must be decided as they were, or a replica that replays them would diverge. */
    @Test
    void replicasFollowTheLevelOfTheEntry() {
        crowd();

        assertThat(apply(FeatureLevels.FIRST_SEQUENCES, 1, 5)).isInstanceOf(AppendOutcome.OutOfOrder.class);
        assertThat(apply(FeatureLevels.FIRST_SEQUENCES - 1, 1, 5)).isInstanceOf(AppendOutcome.Stored.class);
    }

    private AppendOutcome apply(int level, long producer, int sequence) {
        ByteBuffer batch = idempotent(producer, 0, sequence, 1);
        GroupCommand.Builder entry = GroupCommand.newBuilder().setFeatureLevel(level);
        entry.getAppendBuilder()
                .setArrivalMillis(rig.env.time().wallMillis())
                .addBlocksBuilder()
                .setShardUid(PartitionRig.FIRST.uid())
                .setProducerHigh(KafkaSequences.producer(producer).high())
                .setProducerLow(producer)
                .setProducerSequence(sequence)
                .setBlock(ByteString.copyFrom(BatchBlocks.finish(BatchBlocks.allocate(batch), batch.remaining())));
        return ((GroupResult.Appended) rig.apply(entry.build())).blocks().get(0);
    }

    /** Lets so many other producers write that the partition may forget some. */
    private void crowd() {
        rig.send(IntStream.range(0, CROWD)
                .mapToObj(i -> to(0, idempotent(100 + i, 0, 0, 1)))
                .toArray(PartitionBatch.Builder[]::new));
        assertThat(rig.response().getResultsList()).allMatch(result -> result.getError() == PARTITION_ERROR_NONE);
    }

    private PartitionError send(int sequence) {
        return rig.append(idempotent(1, 0, sequence, 1)).getError();
    }
}
