package io.millrace.controller.calls;

import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.command.Response;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Binds each method of a service to its handler, which {@link AdminCalls} runs on the leader. The server has checked the caller's
 * permissions by then. A handler must not block, and rejects a call by throwing a {@link MillraceException}. Not thread-safe.
 */
public final class ServiceBinder {
    private final ServerServiceDefinition.Builder service;
    private final AdminCalls calls;
    private final AdminBackend backend;

    ServiceBinder(ServiceDescriptor descriptor, AdminCalls calls, AdminBackend backend) {
        service = ServerServiceDefinition.builder(descriptor);
        this.calls = calls;
        this.backend = backend;
    }

    /** Responds once the leader's image holds everything that was acknowledged before the call. */
    public <Q, A> ServiceBinder read(MethodDescriptor<Q, A> method, Function<Q, A> response) {
        return readLater(method, request -> CompletableFuture.completedFuture(response.apply(request)));
    }

    /** Is like {@link #read} for a response that takes time. */
    public <Q, A> ServiceBinder readLater(MethodDescriptor<Q, A> method, Function<Q, CompletableFuture<A>> response) {
        return local(method, (request, caller) -> calls.readLater(method, request, caller, response));
    }

    /** Proposes a command, and responds with the empty message once it is applied. */
    public <Q, A> ServiceBinder write(MethodDescriptor<Q, A> method, Function<Q, MetadataEntry> command) {
        A empty =
                Objects.requireNonNull(((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype());
        return write(method, command, result -> empty);
    }

    /** Proposes a command, and makes the response from its result. */
    public <Q, A> ServiceBinder write(
            MethodDescriptor<Q, A> method, Function<Q, MetadataEntry> command, Function<Response, A> response) {
        return write(method, command, (request, result) -> response.apply(result));
    }

    /** Proposes a command, and makes the response from the request and the result. */
    public <Q, A> ServiceBinder write(
            MethodDescriptor<Q, A> method, Function<Q, MetadataEntry> command, BiFunction<Q, Response, A> response) {
        return later(
                method,
                request ->
                        backend.propose(command.apply(request)).thenApply(result -> response.apply(request, result)));
    }

    /** Runs a handler on the leader at once, for one that proposes its own commands. */
    public <Q, A> ServiceBinder later(MethodDescriptor<Q, A> method, Function<Q, CompletableFuture<A>> response) {
        return local(method, (request, caller) -> calls.later(method, request, caller, response));
    }

    /** Runs a handler on the controller that got the call. Its level is checked only if it passes the call to {@link AdminCalls}. */
    public <Q, A> ServiceBinder local(MethodDescriptor<Q, A> method, ServerCalls.UnaryMethod<Q, A> handler) {
        service.addMethod(method, ServerCalls.asyncUnaryCall(handler));
        return this;
    }

    /** Binds a method that streams in both directions. It is neither forwarded nor checked for its level. */
    public <Q, A> ServiceBinder session(MethodDescriptor<Q, A> method, ServerCalls.BidiStreamingMethod<Q, A> handler) {
        service.addMethod(method, ServerCalls.asyncBidiStreamingCall(handler));
        return this;
    }

    /** @throws IllegalStateException if a method of the service has no handler */
    public ServerServiceDefinition build() {
        return service.build();
    }
}
