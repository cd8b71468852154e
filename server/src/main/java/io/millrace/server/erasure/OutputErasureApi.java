package io.millrace.server.erasure;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.internal.v1.EraseOutputsRequest;
import io.millrace.proto.internal.v1.EraseOutputsResponse;
import io.millrace.proto.internal.v1.OutputErasureServiceGrpc;
import io.millrace.proto.internal.v1.RestartReadersResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** OutputErasureService of a server, whether it has the delivery role or not. Handlers do not block. */
public final class OutputErasureApi extends OutputErasureServiceGrpc.OutputErasureServiceImplBase {

    private final boolean hasRole;
    private volatile @Nullable OutputSearch search;

    public OutputErasureApi(boolean hasRole) {
        this.hasRole = hasRole;
    }

    /** Notes that the role has started. */
    public void begin(OutputSearch started) {
        search = started;
    }

    @Override
    public void restartReaders(EraseOutputsRequest request, StreamObserver<RestartReadersResponse> caller) {
        OutputSearch role = search;
        caller.onNext(
                role != null
                        ? role.restartReaders(request)
                        : RestartReadersResponse.newBuilder()
                                .setWaitingFor(hasRole ? "the start of deliveries and functions" : "")
                                .build());
        caller.onCompleted();
    }

    @Override
    public void eraseOutputs(EraseOutputsRequest request, StreamObserver<EraseOutputsResponse> caller) {
        OutputSearch role = search;
        CompletableFuture<EraseOutputsResponse> step = role != null
                ? role.step(request)
                : CompletableFuture.failedFuture(new MillraceException(
                        ErrorCode.UNAVAILABLE, "This server does not have the delivery role or is still starting."));
        var unused = step.whenComplete((response, failure) -> {
            if (failure == null) {
                caller.onNext(response);
                caller.onCompleted();
            } else {
                caller.onError(GrpcErrors.toStatus(failure));
            }
        });
    }
}
