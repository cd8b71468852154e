package io.millrace.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.DataPlaneSettings;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.RequestOrder;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies of one batch that may belong to an aborted transaction, on one connection. */
class LateCopiesTest {
    private static final short TRANSACTIONAL = 0x10;

    @Test
    void onlyACopyThatFollowsTheRejectionConfirmsTheAbort(@TempDir Path directory) throws IOException {
        try (PartitionRig rig =
                new PartitionRig(directory, PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher()))) {
            assertThat(send(rig, 0)).isEqualTo(PartitionError.PARTITION_ERROR_NOT_ENOUGH_REPLICAS);
            assertThat(send(rig, 1)).as("pipelined").isEqualTo(PartitionError.PARTITION_ERROR_NOT_ENOUGH_REPLICAS);
            assertThat(send(rig, 0)).isEqualTo(PartitionError.PARTITION_ERROR_NONE);
        }
    }

    /** A shard knows neither an old epoch that has never written to it, nor whether a higher one is real. */
    @Test
    void aWriteOfAnotherEpochDoesNotJoinTheOpenTransaction(@TempDir Path directory) throws IOException {
        try (PartitionRig rig =
                new PartitionRig(directory, PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher()))) {
            for (int epoch : new int[] {1, 0, 2}) {
                int asked = rig.node.coordinator.joins.size();
                rig.send(AppendBatchesRequest.newBuilder()
                        .setTransactionalId("app")
                        .addBatches(PartitionRig.to(
                                epoch == 0 ? 1 : 0,
                                PartitionRig.withChecksum(
                                        PartitionRig.idempotent(1, epoch, 0, 1).putShort(21, TRANSACTIONAL))))
                        .build());
                Await.until("the question to the coordinator", () -> rig.node.coordinator.joins.size() > asked);
                CompletableFuture<JoinTransactionResponse> join =
                        rig.node.coordinator.joins.get(asked).response();
                if (epoch == 1) {
                    join.complete(
                            JoinTransactionResponse.newBuilder().setNumber(2).build());
                } else {
                    join.completeExceptionally(
                            new MillraceException(ErrorCode.PRODUCER_FENCED, "The epoch is not current."));
                }

                assertThat(rig.response().getResults(0).getError())
                        .isEqualTo(
                                epoch == 1
                                        ? PartitionError.PARTITION_ERROR_NONE
                                        : PartitionError.PARTITION_ERROR_INVALID_PRODUCER_EPOCH);
            }
        }
    }

    private static PartitionError send(PartitionRig rig, int unanswered) {
        int asked = rig.node.coordinator.joins.size();
        rig.send(AppendBatchesRequest.newBuilder()
                .setTransactionalId("app")
                .setOrder(RequestOrder.newBuilder().setConnectionMicros(1))
                .setUnanswered(unanswered)
                .addBatches(PartitionRig.to(
                        0,
                        PartitionRig.withChecksum(
                                PartitionRig.idempotent(1, 0, 0, 1).putShort(21, TRANSACTIONAL))))
                .build());
        Await.until("the question to the coordinator", () -> rig.node.coordinator.joins.size() > asked);
        rig.node
                .coordinator
                .joins
                .get(asked)
                .response()
                .complete(JoinTransactionResponse.newBuilder()
                        .setNumber(2)
                        .setUnconfirmedAbort(1)
                        .build());
        return rig.response().getResults(0).getError();
    }
}
