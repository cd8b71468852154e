package io.millrace.controller.calls;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.access.service.PublicServices;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.ClusterInfo;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * How every admin call is answered: by the leading controller, or passed on to it once. The leader first checks the feature level that
 * the call declares. Thread-safe.
 */
public final class AdminCalls {

    /** Of the calls that are not reads. One caller may use half of these for one method, which includes waiting members of groups. */
    static final int MAX_IN_PROGRESS = 40_000;

    private final AdminBackend backend;
    private final Forwarding forwarding;
    private final ReadTurns reads;
    private final CallerShares shares;

    /** @param onPressure is run for each call that is rejected because its caller has too many in progress */
    public AdminCalls(AdminBackend backend, Forwarding forwarding, ReadTurns reads, Runnable onPressure) {
        shares = new CallerShares(
                MAX_IN_PROGRESS,
                "Too many of this client's calls are in progress at the leading controller. Send fewer at a time.",
                onPressure);
        this.reads = reads;
        this.backend = backend;
        this.forwarding = forwarding;
    }

    /** Begins the definition of a service whose calls are answered in this way. */
    public ServiceBinder bind(ServiceDescriptor service) {
        return new ServiceBinder(service, this, backend);
    }

    /** Answers on the leader, once its image holds everything that was acknowledged before the call. */
    public <Q, A> void readLater(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> caller,
            Function<Q, CompletableFuture<A>> answering) {
        onLeader(
                method,
                request,
                caller,
                () -> reads.inTurn(method.getFullMethodName(), () -> checked(method, request, answering)));
    }

    /** Answers on the leader when there is an answer. */
    public <Q, A> void later(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> caller,
            Function<Q, CompletableFuture<A>> answering) {
        onLeader(
                method,
                request,
                caller,
                () -> shares.admit(method.getFullMethodName(), 1, () -> checked(method, request, answering)));
    }

    private <Q, A> CompletableFuture<A> checked(
            MethodDescriptor<Q, A> method, Q request, Function<Q, CompletableFuture<A>> answering) {
        ClusterInfo cluster = backend.image().cluster();
        // The first leader has yet to create the cluster.
        if (!cluster.isLoaded()) {
            throw ClusterInfo.notLoaded();
        }
        PublicServices.requireLevel(method.getFullMethodName(), cluster);
        return answering.apply(request);
    }

    private <Q, A> void onLeader(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> caller,
            Supplier<CompletableFuture<A>> answering) {
        if (!backend.leads()) {
            passOn(method, request, caller);
            return;
        }
        CompletableFuture<A> decided;
        try {
            decided = answering.get();
        } catch (RuntimeException e) {
            caller.onError(GrpcErrors.toStatus(e));
            return;
        }
        CompletableFuture<?> unused = decided.whenComplete((answer, failure) -> {
            if (failure == null) {
                caller.onNext(answer);
                caller.onCompleted();
            } else {
                caller.onError(GrpcErrors.toStatus(failure));
            }
        });
    }

    private <Q, A> void passOn(MethodDescriptor<Q, A> method, Q request, StreamObserver<A> caller) {
        Optional<String> leader = backend.otherLeaderEndpoint();
        if (leader.isEmpty()) {
            caller.onError(GrpcErrors.toStatus(new MillraceException(
                    ErrorCode.NO_LEADER, "the controllers have no leader at the moment; try again")));
        } else if (Forwarding.isForwarded()) {
            caller.onError(
                    GrpcErrors.toStatus(new MillraceException(ErrorCode.NOT_LEADER, "this controller is not the leader")
                            .withLeaderEndpoint(leader.get())));
        } else {
            forwarding.forward(leader.get(), method, request, caller);
        }
    }
}
