package io.millrace.gateway.operation.backend;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The public gRPC API of this server. Thread-safe; never blocks. */
public final class Backend {

    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private final Channel channel;

    /** @param channel to a server with all public services */
    public Backend(Channel channel) {
        this.channel = channel;
    }

    /** Calls a method with one answer; fails with a {@link io.millrace.gateway.operation.AwsException}. */
    public <Q, A> CompletableFuture<A> call(RequestContext context, MethodDescriptor<Q, A> method, Q request) {

        return call(context, method, request, CallOptions.DEFAULT);
    }

    /** Calls a method whose response is small. The future completes on the thread that responds, which saves thread switches. */
    public <Q, A> CompletableFuture<A> callInline(RequestContext context, MethodDescriptor<Q, A> method, Q request) {
        return call(context, method, request, CallOptions.DEFAULT.withExecutor(Runnable::run));
    }

    /** Calls a method for a service with errors of its own. The future fails with a {@link MillraceException}. */
    public <Q, A> CompletableFuture<A> callUntranslated(
            RequestContext context, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout);
        return call(context, method, request, options, GrpcErrors::fromStatus);
    }

    private <Q, A> CompletableFuture<A> call(
            RequestContext context, MethodDescriptor<Q, A> method, Q request, CallOptions threads) {
        CallOptions options = threads.withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        return call(context, method, request, options, failure -> Failures.translate(failure, context));
    }

    private <Q, A> CompletableFuture<A> call(
            RequestContext context,
            MethodDescriptor<Q, A> method,
            Q request,
            CallOptions options,
            UnaryOperator<Throwable> translation) {
        Answer<A> answer = new Answer<>(translation);
        ClientCalls.asyncUnaryCall(
                Callers.callFor(context.caller(), channel).newCall(method, options), request, answer);
        return answer.future;
    }

    /** Subscribes to a shard; the observer paces it. */
    public void subscribe(
            RequestContext context,
            SubscribeRequest request,
            ClientResponseObserver<SubscribeRequest, SubscribeEvent> observer) {
        StreamServiceGrpc.newStub(Callers.callFor(context.caller(), channel)).subscribe(request, observer);
    }

    private static final class Answer<A> implements StreamObserver<A> {

        private final CompletableFuture<A> future = new CompletableFuture<>();
        private final UnaryOperator<Throwable> translation;
        private @Nullable A value;

        Answer(UnaryOperator<Throwable> translation) {
            this.translation = translation;
        }

        @Override
        public void onNext(A answer) {
            value = answer;
        }

        @Override
        public void onError(Throwable failure) {
            future.completeExceptionally(translation.apply(failure));
        }

        @Override
        public void onCompleted() {
            Optional.ofNullable(value)
                    .ifPresentOrElse(
                            future::complete,
                            () -> future.completeExceptionally(
                                    Failures.internal("a server of the cluster returned no response")));
        }
    }
}
