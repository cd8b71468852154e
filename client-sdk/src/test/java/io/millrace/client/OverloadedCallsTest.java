package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.UserRecord;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordResponse;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Blocking calls are repeated after OVERLOADED, but only if nothing was stored. */
class OverloadedCallsTest {

    private static final String SEQUENCE_NUMBER = new SequenceNumber(1, 0, 7).toString();
    private static final UserRecord RECORD = new UserRecord("key", null, new byte[1]);

    private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private MillraceClient client;
    private Server server;

    @BeforeEach
    void start() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new Service())
                .build()
                .start();
        client = MillraceClient.builder()
                .endpoint("127.0.0.1:" + server.getPort())
                .build();
    }

    @AfterEach
    void close() {
        client.close();
        server.shutdownNow();
    }

    @Test
    void aPutThatTheServerRejectsIsRepeated() {
        failures.add(GrpcErrors.toStatus(new MillraceException(ErrorCode.OVERLOADED, "full")));

        assertThat(client.put("orders", RECORD).sequenceNumber()).hasToString(SEQUENCE_NUMBER);
        assertThat(attempts).hasValue(2);
    }

    @Test
    void aPutThatTheTransportEndsIsInDoubt() {
        failures.add(Status.RESOURCE_EXHAUSTED.asRuntimeException());

        assertThatThrownBy(() -> client.put("orders", RECORD))
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN));
        assertThat(attempts).hasValue(1);
    }

    @Test
    void aBatchIsRepeatedUntilOneOfItsRecordsIsStored() {
        assertThat(client.putRecords("orders", List.of(RECORD, RECORD))).hasSize(2);
        assertThat(attempts).hasValue(3);
    }

    private final class Service extends StreamServiceGrpc.StreamServiceImplBase {

        @Override
        public void putRecord(PutRecordRequest request, StreamObserver<PutRecordResponse> caller) {
            attempts.incrementAndGet();
            RuntimeException failure = failures.poll();
            if (failure != null) {
                caller.onError(failure);
                return;
            }
            caller.onNext(PutRecordResponse.newBuilder()
                    .setSequenceNumber(SEQUENCE_NUMBER)
                    .build());
            caller.onCompleted();
        }

        /** Stores the first record from the third attempt on, and never the second. */
        @Override
        public void putRecords(PutRecordsRequest request, StreamObserver<PutRecordsResponse> caller) {
            PutRecordsResponse.Builder response = PutRecordsResponse.newBuilder();
            if (attempts.incrementAndGet() >= 3) {
                response.addResultsBuilder().setSequenceNumber(SEQUENCE_NUMBER);
            }
            while (response.getResultsCount() < request.getRecordsCount()) {
                response.addResultsBuilder().setErrorCode(ErrorCode.OVERLOADED.name());
            }
            caller.onNext(response.build());
            caller.onCompleted();
        }
    }
}
