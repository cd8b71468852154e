package io.millrace.node.partition;

import static io.millrace.node.partition.PartitionRig.batch;
import static io.millrace.node.partition.PartitionRig.idempotent;
import static io.millrace.node.partition.PartitionRig.read;
import static io.millrace.node.partition.PartitionRig.to;
import static io.millrace.proto.api.v1.PartitionError.PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.fake.Samples;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader whose metadata lacks the deletion of a stream, whose name another stream may have by now. */
class LateMetadataTest {
    private static final long NEXT_UID = 1000;

    private PartitionRig rig;

    @BeforeEach
    void fence(@TempDir Path directory) throws IOException {
        rig = new PartitionRig(directory, PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher()));
        learn(NEXT_UID);
        put();
        GroupCommand.Builder fence = GroupCommand.newBuilder();
        fence.getReshardBuilder()
                .addFenceShardUids(PartitionRig.FIRST.uid())
                .getFenceBuilder()
                .setEpoch(NEXT_UID);
        rig.apply(fence.build());
        rig.restart();
    }

    @AfterEach
    void stop() {
        rig.close();
    }

    @Test
    void itStoresNothing() {
        assertThat(GrpcErrors.fromStatus(catchThrowable(this::put)).code()).isEqualTo(ErrorCode.UNAVAILABLE);
        assertThat(rig.append(batch(1, 1)).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);

        learn(NEXT_UID + 1);
        assertThat(rig.offset(-1).getOffset()).isOne();
    }

    @Test
    void itGivesOutNoRecordsOrPositionsAndTrimsNothing() {
        assertThat(rig.fetch(read(0, 0)).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.offset(-1).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        assertThat(rig.trim(1).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        GetShardIteratorRequest latest = GetShardIteratorRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .setShardId(PartitionRig.FIRST.id().toString())
                .setStart(StartingPosition.newBuilder().setType(StartType.LATEST))
                .build();
        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> rig.node.calls().getShardIterator(latest))))
                .hasMessageContaining("metadata is behind");
    }

    @Test
    void itImportsNothingBecauseTheStreamMayBeEncryptedByNow() {
        GroupCommand.Builder copy = GroupCommand.newBuilder();
        copy.getReshardBuilder()
                .addFenceShardUids(PartitionRig.FIRST.uid())
                .getFenceBuilder()
                .setEpoch(NEXT_UID + 1)
                .setMirror(true);
        rig.apply(copy.build());
        ByteBuffer batch = batch(1, 1);
        ImportBlocksRequest.Builder request = ImportBlocksRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .setFromOffset(1)
                .setToOffset(2);
        request.addBlocksBuilder()
                .setBaseOffset(1)
                .setArrivalMillis(1)
                .setBlock(ByteString.copyFrom(BatchBlocks.finish(BatchBlocks.allocate(batch), batch.remaining())));
        ImportServiceGrpc.ImportServiceBlockingStub imports =
                ImportServiceGrpc.newBlockingStub(rig.calls.getChannel()).withDeadlineAfter(Await.LIMIT);

        assertThat(catchThrowable(() -> imports.importBlocks(request.build())))
                .hasMessageContaining("metadata is behind");

        learn(NEXT_UID + 2);
        assertThat(imports.importBlocks(request.build()).getImported()).isTrue();
    }

    @Test
    void itBeginsNoErasure() {
        EraseKeysRequest erasure = EraseKeysRequest.newBuilder()
                .setStreamName(Samples.STREAM)
                .addKeys(ByteString.copyFromUtf8("k"))
                .setDryRun(true)
                .build();

        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> ErasureServiceGrpc.newBlockingStub(rig.calls.getChannel())
                        .withDeadlineAfter(Await.LIMIT)
                        .eraseKeys(erasure))))
                .hasMessageContaining("metadata is behind");
    }

    @Test
    void anUndeletedStreamAcceptsRecordsAgain() {
        learn(NEXT_UID + 1);

        put();
        assertThat(rig.append(batch(1, 1)).getBaseOffset()).isEqualTo(2);
    }

    @Test
    void aWriteThatWasRoutedBeforeTheMetadataArrivedIsNotStored() {
        learn(NEXT_UID + 1);
        ByteBuffer transactional = idempotent(1, 0, 0, 1);
        transactional.putShort(21, (short) 0x10);
        rig.send(AppendBatchesRequest.newBuilder()
                .setTransactionalId("app")
                .addBatches(to(0, PartitionRig.withChecksum(transactional)))
                .build());
        Await.until("the write to wait for the coordinator", () -> !rig.node.coordinator.joins.isEmpty());
        StreamInfo stream = rig.node.cluster.image().stream(Samples.STREAM).orElseThrow();
        rig.node.cluster.learn(
                MetadataRecords.stream(MetadataRecords.state(stream).setName(DeletedStreams.reservedName(stream, 1))));

        rig.node
                .coordinator
                .joins
                .get(0)
                .response()
                .complete(JoinTransactionResponse.newBuilder().setNumber(1).build());

        assertThat(rig.response().getResults(0).getErrorMessage()).contains("not found");
    }

    @Test
    void aProducerBeginsAgainInAStreamThatIsUndeletedUnderAnotherName() {
        learn(NEXT_UID + 2);
        assertThat(rig.append(idempotent(1, 0, 0, 1)).getBaseOffset()).isEqualTo(1);
        assertThat(rig.append(idempotent(1, 0, 1, 1)).getBaseOffset()).isEqualTo(2);
        rig.apply(deletion());
        rig.restart();

        assertThat(rig.append(idempotent(1, 0, 0, 1)).getBaseOffset()).isEqualTo(3);
        rig.apply(deletion());
        rig.continueFirstPartition().run();

        assertThat(rig.append(idempotent(1, 0, 0, 1)).getBaseOffset())
                .as("a real repetition")
                .isEqualTo(3);
        assertThat(rig.append(idempotent(1, 0, 1, 1)).getBaseOffset()).isEqualTo(4);
    }

    @Test
    void aRetryThatTheFenceOvertakesIsNotStoredAgain() {
        learn(NEXT_UID + 1);
        assertThat(rig.append(idempotent(1, 0, 0, 1)).getBaseOffset()).isEqualTo(1);
        rig.log.hold();
        rig.send(to(0, idempotent(1, 0, 0, 1)));
        Await.until("the entry", () -> rig.log.heldCount() == 1);

        rig.apply(deletion());
        rig.log.releaseAll();

        assertThat(rig.response().getResults(0).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        learn(NEXT_UID + 2);
        assertThat(rig.offset(-1).getOffset()).isEqualTo(2);
    }

    @Test
    void aPutThatTheFenceOfADrainingDeliveryOvertakesIsNotStored() {
        learn(NEXT_UID + 1);
        rig.log.hold();
        rig.send(to(0, batch(1, 1)));
        Await.until("the entry", () -> rig.log.heldCount() == 1);

        GroupCommand.Builder fence = deletion().toBuilder();
        fence.getReshardBuilder().getFenceBuilder().setDeleted(false);
        rig.apply(fence.build());
        rig.log.releaseAll();

        assertThat(rig.response().getResults(0).getError()).isEqualTo(PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER);
        learn(NEXT_UID + 2);
        assertThat(rig.offset(-1).getOffset()).isOne();
    }

    @Test
    void aLeaderThatKnowsOfTheDrainRejectsWhatOtherNodesHaveAccepted() {
        learn(NEXT_UID + 1);
        StreamInfo stream = rig.node.cluster.image().stream(Samples.STREAM).orElseThrow();
        DeliverySpec.Builder spec = DeliverySpec.newBuilder();
        spec.getDeliveryStreamBuilder().setDraining(true);
        rig.node.cluster.learn(
                MetadataRecords.stream(MetadataRecords.state(stream).setName("firehose.d")),
                MetadataRecords.definition(DefinitionState.newBuilder()
                        .setKind("delivery")
                        .setName("d")
                        .setStreamName("firehose.d")
                        .setOwnsStream(true)
                        .setSpec(spec.build().toByteString())
                        .build()));

        PutRecordRequest forwarded = PutRecordRequest.newBuilder()
                .setStreamName("firehose.d")
                .setPartitionKey("-")
                .build();
        assertThat(catchThrowable(() -> rig.node.calls().putRecord(forwarded)))
                .hasMessageContaining("Firehose d is being deleted");
    }

    private static GroupCommand deletion() {
        GroupCommand.Builder fence = GroupCommand.newBuilder();
        fence.getReshardBuilder()
                .addFenceShardUids(PartitionRig.FIRST.uid())
                .getFenceBuilder()
                .setEpoch(NEXT_UID + 1)
                .setDeleted(true);
        return fence.build();
    }

    private void learn(long nextUid) {
        rig.node.cluster.learn(
                MetadataRecords.cluster(new ClusterInfo("cluster", Samples.TOKEN_KEY, nextUid, FeatureLevels.KNOWN)));
    }

    private void put() {
        var unused = rig.node
                .calls()
                .putRecord(PutRecordRequest.newBuilder()
                        .setStreamName(Samples.STREAM)
                        .setPartitionKey("a")
                        .build());
    }
}
