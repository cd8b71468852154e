package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.QueueResources;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.access.service.QueueRules.Actions;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;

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

    static final PublicService SERVICE = new PublicService(
            QueueServiceGrpc.getServiceDescriptor(),
            Handler.NODE,
            harmless(QueueServiceGrpc.getSendMessagesMethod())
                    .needs(QueueRules.SEND, (it, names) -> standalone(it.getQueueName(), names))
                    .carriesData()
                    .logs("queue_name")
                    .logsIn("NewMessage", "!attributes !delay_seconds !group_id !deduplication_id !trace_header"),
            call(QueueServiceGrpc.getReceiveMessagesMethod(), Effect.READS, Effect.OWNED_RECORDS)
                    .affecting((it, names) -> QueueRules.sources(it.getQueueName(), names))
                    .needsComputed(
                            RECEIVE.and(RECEIVE_DEAD).all(),
                            (it, names) -> QueueRules.on(
                                    it.getQueueName(), it.getDeadLetters() ? RECEIVE_DEAD : RECEIVE, names))
                    .carriesData()
                    .logs("queue_name dead_letters queue_id !max_messages !wait_millis !visibility_timeout_seconds")
                    .logs("!attempt_id"),
            call(QueueServiceGrpc.getPeekMessagesMethod(), Effect.READS, Effect.OWNED_RECORDS)
                    .affecting((it, names) -> QueueRules.sources(it.getQueueName(), names))
                    .needsComputed(
                            RECEIVE.and(RECEIVE_DEAD).all(),
                            (it, names) -> QueueRules.on(
                                    it.getQueueName(), it.getDeadLetters() ? RECEIVE_DEAD : RECEIVE, names))
                    .logs("queue_name max_messages dead_letters"),
            call(QueueServiceGrpc.getDeleteMessagesMethod(), Effect.OWNED_RECORDS)
                    .needsComputed(
                            DELETE.and(DELETE_DEAD).all(),
                            (it, names) ->
                                    QueueRules.on(it.getQueueName(), it.getDeadLetters() ? DELETE_DEAD : DELETE, names))
                    .carriesData()
                    .logs("queue_name dead_letters !release")
                    .logsIn("Receipt", "!receipt_handle !visibility_timeout_seconds"),
            harmless(QueueServiceGrpc.getChangeVisibilityMethod())
                    .needsComputed(
                            HIDE.and(HIDE_DEAD).all(),
                            (it, names) ->
                                    QueueRules.on(it.getQueueName(), it.getDeadLetters() ? HIDE_DEAD : HIDE, names))
                    .carriesData(),
            harmless(QueueServiceGrpc.getRestoreMessagesMethod()).needsOnQueue(RESTORE, it -> it.getQueueName()),
            harmless(QueueServiceGrpc.getRestoreDeadLettersMethod())
                    .needsOnQueue(RESTORE, it -> it.getQueueName())
                    .logs("queue_name"),
            call(QueueServiceGrpc.getPurgeQueueMethod(), Effect.OWNED_RECORDS)
                    .needsOnQueue(PURGE, it -> it.getQueueName()),
            harmless(QueueServiceGrpc.getGetQueueStatsMethod())
                    .needsOnQueue(QueueAdminActions.DESCRIBE, it -> it.getQueueName())
                    .carriesData(),
            call(QueueServiceGrpc.getStartMoveTaskMethod(), Effect.OWNED_RECORDS)
                    .needsComputed(QueueRules.concat(MOVE, List.of(QueueRules.SEND)), QueueActions::move)
                    .logs("queue_name destination max_per_second"),
            harmless(QueueServiceGrpc.getCancelMoveTaskMethod())
                    .needs("sqs:CancelMessageMoveTask", (it, names) -> standalone(it.getQueueName(), names))
                    .logs("queue_name task_id"),
            harmless(QueueServiceGrpc.getListMoveTasksMethod())
                    .needs("sqs:ListMessageMoveTasks", (it, names) -> standalone(it.getQueueName(), names))
                    .routine());

    private QueueActions() {}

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

    private static String standalone(String name, ResourceNames names) {
        return QueueResources.arns(names).standalone(name);
    }
}
