package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.QueueResources;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.access.service.QueueRules.Actions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.CancelMoveTaskRequest;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.QueueRequest;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.SendMessagesRequest;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Declares QueueService: the messages of queues. */
final class QueueActions {

    private static final Actions RECEIVE = new Actions("sqs:ReceiveMessage", "kinesis:ReceiveQueueRecords");
    private static final Actions RECEIVE_DEAD =
            new Actions("sqs:ReceiveMessage", "kinesis:ReceiveDeadLetterQueueRecords");
    private static final Actions DELETE = new Actions("sqs:DeleteMessage", "kinesis:AcknowledgeQueueRecords");
    private static final Actions DELETE_DEAD =
            new Actions("sqs:DeleteMessage", "kinesis:AcknowledgeDeadLetterQueueRecords");
    private static final Actions HIDE =
            new Actions("sqs:ChangeMessageVisibility", "kinesis:UpdateQueueRecordsVisibility");
    private static final Actions HIDE_DEAD =
            new Actions("sqs:ChangeMessageVisibility", "kinesis:UpdateDeadLetterQueueRecordsVisibility");
    private static final Actions RESTORE =
            new Actions("sqs:StartMessageMoveTask", "kinesis:RestoreDeadLetterQueueRecords");
    private static final Actions PURGE = new Actions("sqs:PurgeQueue", "millrace:PurgeQueue");
    private static final List<String> MOVE =
            List.of("sqs:StartMessageMoveTask", "sqs:ReceiveMessage", "sqs:DeleteMessage");

    private static final List<ActionRule<?>> RULES = List.of(
            standalone("SendMessages", QueueRules.SEND, SendMessagesRequest::getQueueName),
            either(
                    "ReceiveMessages",
                    RECEIVE,
                    RECEIVE_DEAD,
                    ReceiveMessagesRequest::getQueueName,
                    ReceiveMessagesRequest::getDeadLetters),
            either(
                    "PeekMessages",
                    RECEIVE,
                    RECEIVE_DEAD,
                    PeekMessagesRequest::getQueueName,
                    PeekMessagesRequest::getDeadLetters),
            either(
                    "DeleteMessages",
                    DELETE,
                    DELETE_DEAD,
                    ReceiptsRequest::getQueueName,
                    ReceiptsRequest::getDeadLetters),
            either("ChangeVisibility", HIDE, HIDE_DEAD, ReceiptsRequest::getQueueName, ReceiptsRequest::getDeadLetters),
            QueueRules.queue("RestoreMessages", RESTORE, ReceiptsRequest::getQueueName),
            QueueRules.queue("RestoreDeadLetters", RESTORE, QueueRequest::getQueueName),
            QueueRules.queue("PurgeQueue", PURGE, QueueRequest::getQueueName),
            QueueRules.queue("GetQueueStats", QueueAdminActions.DESCRIBE, QueueRequest::getQueueName),
            QueueRules.computed("StartMoveTask", QueueRules.concat(MOVE, List.of(QueueRules.SEND)), QueueActions::move),
            standalone("CancelMoveTask", "sqs:CancelMessageMoveTask", CancelMoveTaskRequest::getQueueName),
            standalone("ListMoveTasks", "sqs:ListMessageMoveTasks", QueueRequest::getQueueName));

    static final PublicService SERVICE = new PublicService(
            QueueServiceGrpc.getServiceDescriptor(),
            Handler.NODE,
            RULES,
            Set.of("SendMessages", "ReceiveMessages", "DeleteMessages", "ChangeVisibility", "GetQueueStats"));

    private QueueActions() {}

    private static <M extends Message> ActionRule<M> standalone(
            String method, String action, Function<M, String> name) {
        return ActionRules.rule(
                method, action, (request, names) -> QueueResources.arns(names).standalone(name.apply(request)));
    }

    private static <M extends Message> ActionRule<M> either(
            String method, Actions live, Actions dead, Function<M, String> name, Predicate<M> isDead) {
        return QueueRules.computed(
                method,
                live.and(dead).all(),
                (request, names) -> QueueRules.on(name.apply(request), isDead.test(request) ? dead : live, names));
    }

    /** Without a destination, messages return to the queues that use this one for their dead letters. */
    private static List<Permission> move(StartMoveTaskRequest request, ResourceNames names) {
        List<String> destinations = request.getDestination().isEmpty()
                ? Queues.deadLetterSources(names.lookup().definitions(), request.getQueueName())
                        .map(DefinitionState::getName)
                        .toList()
                : List.of(request.getDestination());
        return QueueRules.concat(
                QueueRules.each(MOVE, QueueResources.arns(names).standalone(request.getQueueName())),
                (destinations.isEmpty() ? List.of("*") : destinations)
                        .stream().map(it -> QueueRules.send(it, names)).toList());
    }
}
