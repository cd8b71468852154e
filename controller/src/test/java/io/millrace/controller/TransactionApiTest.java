package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.api.v1.AbortTransactionRequest;
import io.millrace.proto.api.v1.AddPartitionsToTransactionRequest;
import io.millrace.proto.api.v1.CommitOffsetsInTransactionRequest;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.EndTransactionRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.InitTransactionsRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.RequestOrder;
import io.millrace.proto.api.v1.TransactionDescription;
import io.millrace.proto.api.v1.TransactionPartition;
import io.millrace.proto.api.v1.TransactionResponse;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.TransactionalProducer;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.storage.v1.RequestPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TransactionService on three controllers. */
class TransactionApiTest {
    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void create() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private TransactionServiceGrpc.TransactionServiceBlockingStub transactions() {
        return TransactionServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c2")));
    }

    private TransactionResponse init(String id, Duration timeout) {
        return transactions()
                .initTransactions(InitTransactionsRequest.newBuilder()
                        .setProducer(TransactionalProducer.newBuilder()
                                .setTransactionalId(id)
                                .setProducerId(-1)
                                .setEpoch(-1))
                        .setTimeoutMillis((int) timeout.toMillis())
                        .build());
    }

    private FetchOffsetsResponse stableOffsets() {
        return KafkaGroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c3")))
                .fetchOffsets(FetchOffsetsRequest.newBuilder()
                        .setGroupName("g")
                        .setAll(true)
                        .setRequireStable(true)
                        .build());
    }

    @Test
    void lateWritesOfAnAbortedTransactionAreRecognized() throws IOException {
        cluster.ready();
        cluster.createStream("s", 1);
        TransactionalProducer producer = TransactionalProducer.newBuilder()
                .setTransactionalId("app")
                .setProducerId(init("app", Duration.ofHours(1)).getProducerId())
                .setOrder(RequestOrder.newBuilder().setConnectionMicros(2).setSequence(1))
                .build();
        add(producer);
        assertThat(join(producer, 1).getUnconfirmedAbort()).isZero();
        assertThat(transactions()
                        .endTransaction(EndTransactionRequest.newBuilder()
                                .setProducer(producer)
                                .build())
                        .hasError())
                .isFalse();
        add(producer);

        assertThat(join(producer, 1).getUnconfirmedAbort())
                .as("another connection")
                .isPositive();
        assertThat(join(producer, 2).getUnconfirmedAbort())
                .as("that of the abort")
                .isZero();
    }

    @Test
    void aUidKeepsAnOffsetAndADeletionFromAnotherStreamOfTheName() throws IOException {
        cluster.ready();
        cluster.createStream("s", 1);
        long former =
                cluster.controllers.get(0).image().stream("s").orElseThrow().uid() - 1;

        assertThat(KafkaGroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                        .commitOffsets(CommitOffsetsRequest.newBuilder()
                                .setGroupName("g")
                                .setGeneration(-1)
                                .addOffsets(KafkaOffset.newBuilder()
                                        .setTopicName("s")
                                        .setStreamUid(former))
                                .addOffsets(KafkaOffset.newBuilder()
                                        .setTopicName("s")
                                        .setStreamUid(former + 1))
                                .build())
                        .getResultsList())
                .containsExactly("UNKNOWN_TOPIC_OR_PARTITION", "NONE");
        DeleteStreamRequest late = DeleteStreamRequest.newBuilder()
                .setStreamName("s")
                .setStreamUid(former)
                .build();
        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> cluster.admin(1).deleteStream(late))))
                .hasMessageContaining("not found");
    }

    private TransactionalProducer newProducer() {
        return TransactionalProducer.newBuilder()
                .setTransactionalId("app")
                .setProducerId(init("app", Duration.ofHours(1)).getProducerId())
                .build();
    }

    private void add(TransactionalProducer producer) {
        assertThat(transactions()
                        .addPartitionsToTransaction(AddPartitionsToTransactionRequest.newBuilder()
                                .setProducer(producer)
                                .addPartitions(TransactionPartition.newBuilder().setTopicName("s"))
                                .build())
                        .getResultsList())
                .containsExactly("NONE");
    }

    /** Asks as the leader of the partition does, for a write on a connection. */
    private JoinTransactionResponse join(TransactionalProducer producer, long connection) {
        StreamInfo stream = cluster.controllers.get(0).image().stream("s").orElseThrow();
        return cluster.internal(1)
                .joinTransaction(JoinTransactionRequest.newBuilder()
                        .setTransactionalId(producer.getTransactionalId())
                        .setProducerId(producer.getProducerId())
                        .setGroup(stream.allShards().iterator().next().group().value())
                        .setPosition(RequestPosition.newBuilder()
                                .setConnectionMicros(connection)
                                .setSequence(1))
                        .build());
    }

    @Test
    void aLateEndThatTheTimeHasCaughtUpWithDoesNotEndTheNextTransaction() throws IOException {
        cluster.ready();
        cluster.createStream("s", 1);
        TransactionalProducer producer = newProducer();
        ClusterClock clock = cluster.clocks.get(0);
        clock.set(ClusterTime.of(cluster.env.time().wallMillis()));
        TransactionalProducer first = connect(producer);
        add(first);
        cluster.pass(Duration.ofMinutes(2));
        TransactionalProducer late = connect(producer);

        long back = clock.wallMillis() - 30_000;
        clock.set(new ClusterTime(
                back,
                ClusterTime.Doubt.NONE,
                new ClusterTime.Followed(-30_000, back + ClockRule.PROBATION.toMillis())));
        add(first);
        TransactionalProducer next = connect(producer);
        assertThat(commit(next).hasError()).isFalse();
        add(next);
        cluster.pass(Duration.ofSeconds(30));

        assertThat(commit(late).getError().getCode()).isEqualTo("STALE_CONNECTION");
        assertThat(commit(connect(producer)).hasError()).isFalse();
    }

    private TransactionalProducer connect(TransactionalProducer producer) {
        ClusterTime now = cluster.clocks.get(0).clusterTime();
        return producer.toBuilder()
                .setOrder(RequestOrder.newBuilder()
                        .setConnectionMicros(now.millis() * 1000)
                        .setTimeEra(now.era()))
                .build();
    }

    private TransactionResponse commit(TransactionalProducer producer) {
        return transactions()
                .endTransaction(EndTransactionRequest.newBuilder()
                        .setProducer(producer)
                        .setCommit(true)
                        .build());
    }

    @Test
    void invalidIdsAndTimeoutsAreRejected() throws IOException {
        cluster.ready();
        for (String id : List.of("", "two\nlines", "x".repeat(256), "millrace.group/g/s/0")) {
            assertThat(init(id, Duration.ofMinutes(1)).getError().getCode()).isEqualTo("INVALID_REQUEST");
        }
        assertThat(init("app", Duration.ofMinutes(61)).getError().getCode()).isEqualTo("INVALID_TRANSACTION_TIMEOUT");
    }

    @Test
    void anOpenTransactionIsListedAndMeasuredUntilAnOperatorAbortsIt() throws IOException {
        cluster.ready();
        cluster.createStream("s", 1);
        TransactionalProducer producer = newProducer();
        assertThat(transactions()
                        .commitOffsetsInTransaction(CommitOffsetsInTransactionRequest.newBuilder()
                                .setProducer(producer)
                                .setGroupName("g")
                                .setGeneration(-1)
                                .setMayBegin(true)
                                .addOffsets(KafkaOffset.newBuilder().setTopicName("s"))
                                .build())
                        .getResultsList())
                .containsExactly("NONE");
        add(producer);
        cluster.env.runFor(Duration.ofSeconds(2));

        assertThat(stableOffsets().getUnstableCount()).isOne();
        assertThat(cluster.registries.get(0).getSampleValue("millrace_transaction_oldest_age_seconds"))
                .isGreaterThan(1);
        assertThat(transactions()
                        .listTransactions(ListTransactionsRequest.newBuilder()
                                .addStates("Ongoing")
                                .build())
                        .getTransactionsList())
                .extracting(TransactionDescription::getTransactionalId)
                .containsExactly("app");

        assertThat(transactions()
                        .abortTransaction(AbortTransactionRequest.newBuilder()
                                .setTransactionalId("app")
                                .build())
                        .getState())
                .isEqualTo("CompleteAbort");
        assertThat(stableOffsets()).isEqualTo(FetchOffsetsResponse.getDefaultInstance());
        assertThat(transactions()
                        .endTransaction(EndTransactionRequest.newBuilder()
                                .setProducer(producer)
                                .setCommit(true)
                                .build())
                        .getError()
                        .getMessage())
                .contains("an operator has aborted");
    }
}
