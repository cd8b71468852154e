package io.millrace.common.erasure;

import io.millrace.proto.internal.v1.EraseOutputsRequest;
import io.millrace.proto.internal.v1.EraseOutputsResponse;
import java.util.concurrent.CompletableFuture;

/** Erases records from what deliveries and functions have stored, and names their destinations. Thread-safe. */
@FunctionalInterface
public interface OutputErasure {
    /** For a cluster without deliveries and functions. */
    OutputErasure NONE = request -> CompletableFuture.completedFuture(EraseOutputsResponse.getDefaultInstance());

    /** Does the next step, which may be repeated. The result completes within 30 seconds, and the call does not block. */
    CompletableFuture<EraseOutputsResponse> step(EraseOutputsRequest request);
}
