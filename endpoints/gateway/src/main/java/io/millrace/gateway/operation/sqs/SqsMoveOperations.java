package io.millrace.gateway.operation.sqs;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.queue.QueueDirectory;
import io.millrace.gateway.operation.resource.ForeignArns;
import io.millrace.proto.api.v1.CancelMoveTaskRequest;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.MoveTask;
import io.millrace.proto.api.v1.MoveTaskStatus;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueRequest;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The operations of SQS that move messages out of a dead-letter queue. */
final class SqsMoveOperations {

    private static final int MAX_PER_SECOND = 500;
    private static final int MAX_LISTED = 10;
    private static final String RATE = "MaxNumberOfMessagesPerSecond";
    private static final String MOVED = "ApproximateNumberOfMessagesMoved";

    private final Backend backend;
    private final SqsQueues queues;

    SqsMoveOperations(Backend backend, SqsQueues queues) {
        this.backend = backend;
        this.queues = queues;
    }

    List<NamedOperation> all() {
        return List.of(
                new NamedOperation("StartMessageMoveTask", this::start),
                new NamedOperation("CancelMessageMoveTask", this::cancel),
                new NamedOperation("ListMessageMoveTasks", this::list));
    }

    private CompletionStage<ObjectNode> start(Input input, RequestContext context) {
        int rate = input.has(RATE) ? SqsOperations.number(input, RATE, 0, 1, MAX_PER_SECOND) : 0;
        CompletableFuture<String> destination = input.text("DestinationArn").isEmpty()
                ? CompletableFuture.completedFuture("")
                : named(input, "DestinationArn", context);
        return named(input, "SourceArn", context)
                .thenCompose(source -> requireDeadLetterQueue(source, context))
                .thenCombine(
                        destination,
                        (source, target) -> StartMoveTaskRequest.newBuilder()
                                .setQueueName(source)
                                .setDestination(target)
                                .setMaxPerSecond(rate)
                                .build())
                .thenCompose(request -> backend.call(context, QueueServiceGrpc.getStartMoveTaskMethod(), request)
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                QueueDirectory.is(failure, ErrorCode.RESOURCE_IN_USE)
                                        ? SqsError.INVALID_PARAMETER.exception(
                                                "There is already a task running. Only one active task is allowed for a source queue arn at a given time.")
                                        : failure))
                        .thenApply(task ->
                                NamedOperation.output().put("TaskHandle", handle(request.getQueueName(), task))));
    }

    private CompletableFuture<String> requireDeadLetterQueue(String name, RequestContext context) {
        ListQueuesRequest sources = ListQueuesRequest.newBuilder()
                .setDeadLetterQueue(name)
                .setLimit(1)
                .build();
        return backend.call(context.ofTheGateway(), QueueAdminServiceGrpc.getListQueuesMethod(), sources)
                .thenApply(response -> {
                    if (response.getQueuesCount() == 0) {
                        throw SqsError.INVALID_PARAMETER.exception(
                                "Source queue must be configured as a Dead Letter Queue.");
                    }
                    return name;
                });
    }

    /** Returns the name of the existing queue whose ARN is in a member. */
    private CompletableFuture<String> named(Input input, String member, RequestContext context) {
        AwsException missing = missing(member);
        String name = SqsQueues.nameInArn(context, input.text(member))
                .orElseThrow(() -> SqsError.NO_SUCH_RESOURCE.exception(
                        missing.getMessage() + ForeignArns.regionHint(input.text(member), context)));
        return queues.fetch(name, context)
                .exceptionallyCompose(failure ->
                        CompletableFuture.failedFuture(QueueDirectory.isNotFound(failure) ? missing : failure))
                .thenApply(queue -> {
                    if (!queue.getSpec().getStreamName().isEmpty()) {
                        throw missing;
                    }
                    return name;
                });
    }

    private static AwsException missing(String member) {
        return SqsError.NO_SUCH_RESOURCE.exception(
                "The resource that you specified for the " + member + " parameter doesn't exist.");
    }

    private static String handle(String queue, MoveTask task) {
        return Tokens.encode(queue + " " + task.getTaskId());
    }

    private CompletionStage<ObjectNode> cancel(Input input, RequestContext context) {
        String[] handle = Tokens.decode(input.text("TaskHandle")).orElse("").split(" ", -1);
        if (handle.length != 2) {
            throw SqsError.INVALID_PARAMETER.exception("Value for parameter TaskHandle is invalid.");
        }
        CancelMoveTaskRequest request = CancelMoveTaskRequest.newBuilder()
                .setQueueName(handle[0])
                .setTaskId(handle[1])
                .build();
        return backend.call(context, QueueServiceGrpc.getCancelMoveTaskMethod(), request)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        QueueDirectory.is(failure, ErrorCode.INVALID_ARGUMENT)
                                ? SqsError.NO_SUCH_RESOURCE.exception("Task does not exist, or is not running.")
                                : QueueDirectory.isNotFound(failure) ? missing("SourceArn") : failure))
                .thenApply(task -> NamedOperation.output().put(MOVED, task.getMoved()));
    }

    private CompletionStage<ObjectNode> list(Input input, RequestContext context) {
        int limit = SqsOperations.number(input, "MaxResults", 1, 1, MAX_LISTED);
        return named(input, "SourceArn", context)
                .thenCompose(source -> backend.call(
                                context,
                                QueueServiceGrpc.getListMoveTasksMethod(),
                                QueueRequest.newBuilder().setQueueName(source).build())
                        .thenApply(response -> {
                            ObjectNode output = NamedOperation.output();
                            ArrayNode results = output.putArray("Results");
                            response.getTasksList().stream()
                                    .limit(limit)
                                    .forEach(task -> write(source, task, context, results.addObject()));
                            return output;
                        }));
    }

    private static void write(String source, MoveTask task, RequestContext context, ObjectNode tree) {
        if (task.getStatus() == MoveTaskStatus.MOVE_TASK_STATUS_RUNNING) {
            tree.put("TaskHandle", handle(source, task));
        }
        tree.put(
                        "Status",
                        switch (task.getStatus()) {
                            case MOVE_TASK_STATUS_RUNNING -> "RUNNING";
                            case MOVE_TASK_STATUS_COMPLETED -> "COMPLETED";
                            case MOVE_TASK_STATUS_CANCELED -> "CANCELLED";
                            case MOVE_TASK_STATUS_FAILED, MOVE_TASK_STATUS_UNSPECIFIED, UNRECOGNIZED -> "FAILED";
                        })
                .put("SourceArn", SqsQueues.arn(context, source))
                .put(MOVED, task.getMoved())
                .put("ApproximateNumberOfMessagesToMove", task.getToMove())
                .put("StartedTimestamp", task.getStartedMillis());
        if (!task.getDestination().isEmpty()) {
            tree.put("DestinationArn", SqsQueues.arn(context, task.getDestination()));
        }
        if (task.getMaxPerSecond() != 0) {
            tree.put(RATE, task.getMaxPerSecond());
        }
        if (!task.getFailureReason().isEmpty()) {
            tree.put("FailureReason", task.getFailureReason());
        }
    }
}
