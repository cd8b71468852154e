package io.millrace.console;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.NotFound;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.formats.search.ShardCalls;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Who looks at a page: calls the public API as that caller, and knows what it may do. Blocks. Thread-safe.
 *
 * @param caller complete, with its principal
 */
record Viewer(Caller caller, Channel channel, Guard guard) {

    private static final int CALL_SECONDS = 15;
    /** Calls of one viewer that are under way at once. */
    private static final int AT_ONCE = 64;

    /** A viewer whose calls are that caller's. */
    static Viewer of(Caller caller, Channel services, Guard guard) {
        return new Viewer(caller, Callers.callFor(caller, services), guard);
    }

    /** @throws MillraceException what the call was refused with */
    <Q extends Message, A> A call(MethodDescriptor<Q, A> method, Q request) {
        return answer(start(method, request));
    }

    /** As {@link #call}; empty when there is no such thing. */
    <Q extends Message, A> Optional<A> ifFound(MethodDescriptor<Q, A> method, Q request) {
        return NotFound.asEmpty(() -> call(method, request));
    }

    /** Many calls of one method, some at a time; answers in the order of the requests, empty for those that failed. */
    <Q extends Message, A, R> List<Optional<R>> tryAll(
            MethodDescriptor<Q, A> method, List<Q> requests, Function<A, R> result) {
        return inBatches(method, requests, call -> {
            try {
                return Optional.of(result.apply(answer(call)));
            } catch (MillraceException failed) {
                return Optional.empty();
            }
        });
    }

    /** As {@link #tryAll}, and throws the first failure. */
    <Q extends Message, A> List<A> callAll(MethodDescriptor<Q, A> method, List<Q> requests) {
        return inBatches(method, requests, Viewer::answer);
    }

    private <Q extends Message, A, R> List<R> inBatches(
            MethodDescriptor<Q, A> method, List<Q> requests, Function<Future<A>, R> result) {
        List<R> answers = new ArrayList<>(requests.size());
        for (int from = 0; from < requests.size(); from += AT_ONCE) {
            List<Future<A>> started = requests.subList(from, Math.min(requests.size(), from + AT_ONCE)).stream()
                    .<Future<A>>map(request -> start(method, request))
                    .toList();
            started.forEach(one -> answers.add(result.apply(one)));
        }
        return answers;
    }

    /** Makes a call without waiting for it. */
    <Q extends Message, A> CompletableFuture<A> later(MethodDescriptor<Q, A> method, Q request) {
        return Reply.to(reply -> ClientCalls.asyncUnaryCall(newCall(method), request, reply));
    }

    /** Whether policies allow the call. */
    boolean may(MethodDescriptor<?, ?> method, Message request) {
        return guard.allows(caller, method.getFullMethodName(), request);
    }

    /** Returns a response that the server got, as this viewer would have got it. */
    <Q extends Message, A> A sees(MethodDescriptor<Q, A> method, Q request, A response) {
        return guard.shownTo(caller, method.getFullMethodName(), request, response);
    }

    /** Whether they allow it for one name of something new or another. */
    boolean maySome(MethodDescriptor<?, ?> method, Function<String, Message> naming) {
        return guard.allowsSome(caller, method.getFullMethodName(), naming);
    }

    private <Q, A> Future<A> start(MethodDescriptor<Q, A> method, Q request) {
        return ClientCalls.futureUnaryCall(newCall(method), request);
    }

    private <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method) {
        return channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS));
    }

    private static <A> A answer(Future<A> call) {
        try {
            return call.get();
        } catch (ExecutionException e) {
            throw GrpcErrors.fromStatus(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the server is stopping", e);
        }
    }

    ShardCalls shardCalls(String stream) {
        return new ShardCalls(
                stream,
                request -> call(StreamServiceGrpc.getGetShardIteratorMethod(), request),
                request -> call(StreamServiceGrpc.getGetRecordsMethod(), request));
    }
}
