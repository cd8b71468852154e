package io.millrace.node.job.erase;

import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.OutputErasure;
import io.millrace.node.cluster.ControllerCalls;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.MetadataVersionResponse;
import io.millrace.proto.storage.v1.ErasureCommand;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** What erasures need from other parts of the cluster. */
public record ErasureParts(Ledger ledger, Envelopes envelopes, OutputErasure outputs) {
    /** For a node without controllers, deliveries and functions. */
    public static final ErasureParts NONE =
            new ErasureParts(command -> CompletableFuture.completedFuture(command), Envelopes.NONE, OutputErasure.NONE);

    /** Takes changes of the ledger to the controllers. */
    @FunctionalInterface
    public interface Ledger {
        /** The result completes within a bounded time. */
        CompletableFuture<?> change(ErasureCommand command);

        static Ledger of(ControllerCalls controllers) {
            Duration timeout = Duration.ofSeconds(5);
            return command -> controllers.<MetadataVersionResponse>call(
                    (channel, observer) -> ControllerServiceGrpc.newStub(channel)
                            .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                            .changeErasures(command, observer),
                    timeout);
        }
    }
}
