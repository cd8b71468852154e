package io.millrace.server;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.internal.v1.ControlRetriesRequest;
import io.millrace.proto.internal.v1.ControlRetriesResponse;
import io.millrace.proto.internal.v1.RetryRunnerServiceGrpc.RetryRunnerServiceImplBase;
import org.jspecify.annotations.Nullable;

/** RetryRunnerService of a server, whether it has the delivery role or not. Handlers do not block. */
final class RetryRunnerApi extends RetryRunnerServiceImplBase {

    private volatile @Nullable DeliveryRole role;

    /** Notes that the role has started. */
    void begin(DeliveryRole started) {
        role = started;
    }

    @Override
    public void controlRetries(ControlRetriesRequest request, StreamObserver<ControlRetriesResponse> caller) {
        DeliveryRole started = role;
        try {
            caller.onNext(started == null ? ControlRetriesResponse.getDefaultInstance() : started.control(request));
            caller.onCompleted();
        } catch (MillraceException e) {
            caller.onError(GrpcErrors.toStatus(e));
        }
    }
}
