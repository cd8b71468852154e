package io.millrace.node.api;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.queue.Queues;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.OriginInterceptor;
import io.millrace.node.peer.Replies;
import io.millrace.node.queue.QueueRouter;
import io.millrace.node.queue.leader.LedQueue;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CancelMoveTaskRequest;
import io.millrace.proto.api.v1.ListMoveTasksResponse;
import io.millrace.proto.api.v1.MoveTask;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.PurgeQueueResponse;
import io.millrace.proto.api.v1.QueueRequest;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.QueueStats;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiptsResponse;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.ReceiveMessagesResponse;
import io.millrace.proto.api.v1.RestoreDeadLettersResponse;
import io.millrace.proto.api.v1.SendMessagesRequest;
import io.millrace.proto.api.v1.SendMessagesResponse;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.storage.v1.Settlement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The public QueueService. It says for each method what the leader does, and whether an attempt may be repeated. */
public final class QueueApi extends QueueServiceGrpc.QueueServiceImplBase {

    private static final Predicate<QueueDefinition> REPEATABLE = queue -> true;
    private static final Predicate<QueueDefinition> ONCE = queue -> false;
    private static final Duration RESTORE_TIME = Duration.ofMinutes(10);
    private static final Duration MAX_RESPONSE_TIME = Duration.ofMillis(250);

    private final QueueRouter router;
    private final FreshAnswers fresh;

    public QueueApi(QueueRouter router, MetadataFreshness freshness) {
        this.router = router;
        fresh = new FreshAnswers(freshness);
    }

    @Override
    public void sendMessages(SendMessagesRequest request, StreamObserver<SendMessagesResponse> observer) {
        Caller caller = Callers.current();
        String sender = Callers.isKnown(caller) ? caller.getPrincipal() : "";
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getSendMessagesMethod(),
                        request,
                        QueueDefinition::isFifo,
                        (queue, it) -> queue.send(it.getMessagesList(), sender)));
    }

    @Override
    public void receiveMessages(ReceiveMessagesRequest request, StreamObserver<ReceiveMessagesResponse> observer) {
        BooleanSupplier abandoned = abandonment(Context.current());
        answer(
                observer,
                new QueueRouter.Call<>(
                        request.getQueueName(),
                        QueueServiceGrpc.getReceiveMessagesMethod(),
                        elapsed -> elapsed.isZero() ? request : withRestOfWait(request, elapsed),
                        (queue, it) -> queue.receive(it, abandoned),
                        REPEATABLE,
                        Duration.ofSeconds(Queues.MAX_WAIT_SECONDS)));
    }

    /** A caller counts as gone shortly before its deadline, because a response takes time to reach it. */
    private static BooleanSupplier abandonment(Context context) {
        Deadline deadline = context.getDeadline();
        if (deadline == null) {
            return context::isCancelled;
        }
        long margin = Math.min(MAX_RESPONSE_TIME.toNanos(), deadline.timeRemaining(TimeUnit.NANOSECONDS) / 5);
        return () -> context.isCancelled() || deadline.timeRemaining(TimeUnit.NANOSECONDS) <= margin;
    }

    /** A receive that relies on the queue's wait time does not wait a second time. */
    private static ReceiveMessagesRequest withRestOfWait(ReceiveMessagesRequest request, Duration elapsed) {
        return request.toBuilder()
                .setWaitMillis((int) Math.max(0, request.getWaitMillis() - elapsed.toMillis()))
                .build();
    }

    @Override
    public void deleteMessages(ReceiptsRequest request, StreamObserver<ReceiptsResponse> observer) {
        settle(QueueServiceGrpc.getDeleteMessagesMethod(), request, Settlement.Action.DELETE, observer);
    }

    @Override
    public void changeVisibility(ReceiptsRequest request, StreamObserver<ReceiptsResponse> observer) {
        Settlement.Action action = request.getRelease() ? Settlement.Action.RELEASE : Settlement.Action.EXTEND;
        settle(QueueServiceGrpc.getChangeVisibilityMethod(), request, action, observer);
    }

    @Override
    public void restoreMessages(ReceiptsRequest request, StreamObserver<ReceiptsResponse> observer) {
        settle(QueueServiceGrpc.getRestoreMessagesMethod(), request, Settlement.Action.RESTORE, observer);
    }

    private void settle(
            MethodDescriptor<ReceiptsRequest, ReceiptsResponse> method,
            ReceiptsRequest request,
            Settlement.Action action,
            StreamObserver<ReceiptsResponse> observer) {
        answer(
                observer,
                call(request.getQueueName(), method, request, REPEATABLE, (queue, it) -> queue.settle(it, action)));
    }

    @Override
    public void restoreDeadLetters(QueueRequest request, StreamObserver<RestoreDeadLettersResponse> observer) {
        answer(
                observer,
                new QueueRouter.Call<>(
                        request.getQueueName(),
                        QueueServiceGrpc.getRestoreDeadLettersMethod(),
                        elapsed -> request,
                        (queue, it) -> queue.restoreAll()
                                .thenApply(count -> RestoreDeadLettersResponse.newBuilder()
                                        .setRestored(count)
                                        .build()),
                        REPEATABLE,
                        RESTORE_TIME));
    }

    @Override
    public void peekMessages(PeekMessagesRequest request, StreamObserver<ReceiveMessagesResponse> observer) {
        Context context = Context.current();
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getPeekMessagesMethod(),
                        request,
                        REPEATABLE,
                        (queue, it) -> queue.peek(it, context::isCancelled)));
    }

    @Override
    public void purgeQueue(QueueRequest request, StreamObserver<PurgeQueueResponse> observer) {
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getPurgeQueueMethod(),
                        request,
                        REPEATABLE,
                        (queue, it) -> queue.purge().thenApply(done -> PurgeQueueResponse.getDefaultInstance())));
    }

    @Override
    public void getQueueStats(QueueRequest request, StreamObserver<QueueStats> observer) {
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getGetQueueStatsMethod(),
                        request,
                        REPEATABLE,
                        (queue, it) -> queue.stats()));
    }

    @Override
    public void startMoveTask(StartMoveTaskRequest request, StreamObserver<MoveTask> observer) {
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getStartMoveTaskMethod(),
                        request,
                        ONCE,
                        LedQueue::startMove));
    }

    @Override
    public void cancelMoveTask(CancelMoveTaskRequest request, StreamObserver<MoveTask> observer) {
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getCancelMoveTaskMethod(),
                        request,
                        ONCE,
                        (queue, it) -> queue.cancelMove(it.getTaskId())));
    }

    @Override
    public void listMoveTasks(QueueRequest request, StreamObserver<ListMoveTasksResponse> observer) {
        answer(
                observer,
                call(
                        request.getQueueName(),
                        QueueServiceGrpc.getListMoveTasksMethod(),
                        request,
                        REPEATABLE,
                        (queue, it) -> queue.moveTasks()));
    }

    private static <Q, A> QueueRouter.Call<Q, A> call(
            String queue,
            MethodDescriptor<Q, A> method,
            Q request,
            Predicate<QueueDefinition> repeatable,
            BiFunction<LedQueue, Q, CompletableFuture<A>> atLeader) {
        return new QueueRouter.Call<>(queue, method, elapsed -> request, atLeader, repeatable, Duration.ZERO);
    }

    private <Q, A> void answer(StreamObserver<A> observer, QueueRouter.Call<Q, A> call) {
        Origin origin = OriginInterceptor.origin();
        Context context = Context.current();
        Replies.send(observer, fresh.of(() -> router.route(call, origin, context)));
    }
}
