package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.QueueResources;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.access.service.QueueRules.Actions;
import io.millrace.common.queue.QueueArns;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.TagQueueRequest;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;

/** Declares QueueAdminService: the definitions of queues. */
final class QueueAdminActions {

    private static final Actions CREATE = new Actions("sqs:CreateQueue", "kinesis:CreateQueue");
    static final Actions UPDATE = new Actions("sqs:SetQueueAttributes", "kinesis:UpdateQueue");
    private static final Actions DELETE = new Actions("sqs:DeleteQueue", "kinesis:DeleteQueue");
    static final Actions DESCRIBE = new Actions("sqs:GetQueueAttributes", "kinesis:DescribeQueue");
    private static final Actions FIND = new Actions("sqs:GetQueueUrl", "kinesis:DescribeQueue");
    private static final Actions LIST = new Actions("sqs:ListQueues", "kinesis:ListQueues");
    private static final Actions LIST_TAGS = new Actions("sqs:ListQueueTags", "kinesis:ListTagsForResource");
    private static final Actions TAG = new Actions("sqs:TagQueue", "kinesis:TagResource");
    private static final Actions UNTAG = new Actions("sqs:UntagQueue", "kinesis:UntagResource");
    private static final String LIST_SOURCES = "sqs:ListDeadLetterSourceQueues";

    /** Servers read the stream on behalf of the queue's receivers. */
    private static final List<String> ON_SOURCE =
            List.of("kinesis:AssociateStreamsWithQueue", IndirectPermissions.READ_SOURCE);

    private static final List<String> SEND = List.of(QueueRules.SEND);

    static final PublicService SERVICE = new PublicService(
            QueueAdminServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            call(QueueAdminServiceGrpc.getCreateQueueMethod(), Effect.READS)
                    .needsComputed(
                            QueueRules.concat(CREATE.all(), QueueRules.concat(ON_SOURCE, SEND)),
                            QueueAdminActions::create)
                    .settingTags(it -> it.getTagsMap())
                    .logs("name tags expire_dead_letters")
                    .logsIn("QueueSpec", "stream_name ordered visibility_timeout_seconds max_receive_count")
                    .logsIn("QueueSpec", "dead_letter_queue receive_wait_seconds start start_millis delay_seconds")
                    .logsIn("QueueSpec", "retention_seconds max_message_bytes content_based_deduplication")
                    .logsIn("QueueSpec", "deduplicate_per_group policy encryption_key_id !sqs_attributes")
                    .logsIn("QueueSpec", "!replica_group")
                    .logsIn("DeadLetterSources", "restricted queue_names"),
            call(QueueAdminServiceGrpc.getUpdateQueueMethod(), Effect.OWNED_RECORDS)
                    .needsComputed(QueueRules.concat(UPDATE.all(), SEND), QueueAdminActions::update)
                    .logs("name id expire_dead_letters"),
            harmless(QueueAdminServiceGrpc.getDescribeQueueMethod())
                    .needsComputed(DESCRIBE.and(FIND).and(LIST_TAGS).all(), QueueAdminActions::describe)
                    .logs("name id view")
                    .routine(),
            harmless(QueueAdminServiceGrpc.getListQueuesMethod())
                    .needsComputed(QueueRules.concat(LIST.all(), List.of(LIST_SOURCES)), QueueAdminActions::list)
                    .logs("name_prefix stream_name after_name limit kind dead_letter_queue")
                    .routine(),
            call(QueueAdminServiceGrpc.getDeleteQueueMethod(), Effect.OWNED_RECORDS)
                    .needsOnQueue(DELETE, it -> it.getName())
                    .logs("name id"),
            harmless(QueueAdminServiceGrpc.getTagQueueMethod())
                    .needsComputed(TAG.and(UNTAG).all(), QueueAdminActions::tag)
                    .changingTags(it -> it.getSetMap(), it -> it.getRemoveList())
                    .logs("name set remove"));

    private QueueAdminActions() {}

    private static List<Permission> create(CreateQueueRequest request, ResourceNames names) {
        QueueArns arns = QueueResources.arns(names);
        String stream = request.getSpec().getStreamName();
        return stream.isEmpty()
                ? QueueRules.concat(
                        QueueRules.each(CREATE.standalone(), arns.standalone(request.getName())),
                        redrive(request.getSpec(), names))
                : QueueRules.concat(
                        QueueRules.each(CREATE.overStream(), arns.overStream("*")),
                        QueueRules.each(ON_SOURCE, names.stream(stream)));
    }

    private static List<Permission> update(UpdateQueueRequest request, ResourceNames names) {
        return QueueRules.concat(QueueRules.on(request.getName(), UPDATE, names), redrive(request.getSpec(), names));
    }

    /** Servers send to the dead-letter queue on behalf of the caller. */
    private static List<Permission> redrive(QueueSpec spec, ResourceNames names) {
        return spec.getDeadLetterQueue().isEmpty()
                ? List.of()
                : List.of(QueueRules.send(spec.getDeadLetterQueue(), names));
    }

    private static List<Permission> describe(DescribeQueueRequest request, ResourceNames names) {
        Actions actions = switch (request.getView()) {
            case QUEUE_VIEW_NAME -> FIND;
            case QUEUE_VIEW_TAGS -> LIST_TAGS;
            case QUEUE_VIEW_FULL, UNRECOGNIZED -> DESCRIBE;
        };
        String name = request.getId().isEmpty()
                ? request.getName()
                : Queues.withId(names.lookup().definitions(), request.getId())
                        .map(DefinitionState::getName)
                        .orElse("*");
        return QueueRules.on(name, actions, names);
    }

    private static List<Permission> list(ListQueuesRequest request, ResourceNames names) {
        QueueArns arns = QueueResources.arns(names);
        if (!request.getDeadLetterQueue().isEmpty()) {
            return List.of(new Permission(LIST_SOURCES, arns.standalone(request.getDeadLetterQueue())));
        }
        List<Permission> standalone = QueueRules.each(LIST.standalone(), arns.standalone("*"));
        List<Permission> overStream = QueueRules.each(LIST.overStream(), "*");
        return switch (request.getKind()) {
            case QUEUE_KIND_STANDALONE -> standalone;
            case QUEUE_KIND_OVER_STREAM -> overStream;
            case QUEUE_KIND_ANY, UNRECOGNIZED ->
                request.getStreamName().isEmpty() ? QueueRules.concat(standalone, overStream) : overStream;
        };
    }

    private static List<Permission> tag(TagQueueRequest request, ResourceNames names) {
        Actions removing = request.getSetCount() == 0 ? UNTAG : TAG.and(UNTAG);
        return QueueRules.on(request.getName(), request.getRemoveCount() == 0 ? TAG : removing, names);
    }
}
