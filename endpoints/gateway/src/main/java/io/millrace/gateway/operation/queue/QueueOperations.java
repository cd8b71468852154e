package io.millrace.gateway.operation.queue;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.env.TimeSource;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.resource.ListPosition;
import io.millrace.gateway.operation.resource.StreamRef;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DeleteQueueRequest;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueKind;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStart;
import io.millrace.proto.api.v1.QueueView;
import io.millrace.proto.api.v1.TagQueueRequest;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The operations of the Kinesis API that create, change, describe and delete queues over streams. */
public final class QueueOperations {

    private static final String ARN = "QueueARN";
    private static final String LIST = "queues";
    private static final String ACTIVE = "ACTIVE";
    private static final String START_PREFIX = "QUEUE_START_";
    private static final String VISIBILITY = "VisibilityTimeoutSeconds";
    private static final String DEAD_LETTERS = "DeadLetterConfiguration";
    private static final String MAX_RECEIVES = "MaxReceiveCount";
    private static final int AMAZONS_MAX_RECEIVES = 6;
    private static final int DEFAULT_PAGE = 100;
    private static final int MAX_PAGE = 1000;

    private final Backend backend;
    private final StreamQueues queues;
    private final TimeSource time;

    public QueueOperations(Backend backend, StreamQueues queues, TimeSource time) {
        this.backend = backend;
        this.queues = queues;
        this.time = time;
    }

    public List<Operation> all() {
        return List.of(
                new NamedOperation("CreateQueue", this::create),
                new NamedOperation("UpdateQueue", this::update),
                new NamedOperation("DescribeQueue", this::describe),
                new NamedOperation("DeleteQueue", this::delete),
                new NamedOperation("ListQueues", this::list));
    }

    /** Returns a tag operation that also takes the ARNs of queues. Other operations are returned as they are. */
    public Operation withQueues(Operation operation) {
        NamedOperation.Handler ofQueue = switch (operation.name()) {
            case "TagResource" ->
                (input, context) ->
                        tag(input, context, TagQueueRequest.newBuilder().putAllSet(input.map("Tags")));
            case "UntagResource" ->
                (input, context) ->
                        tag(input, context, TagQueueRequest.newBuilder().addAllRemove(input.texts("TagKeys")));
            case "ListTagsForResource" -> this::listTags;
            default -> null;
        };
        return ofQueue == null
                ? operation
                : new NamedOperation(
                        operation.name(),
                        (input, context) -> StreamQueues.isQueue(input.text("ResourceARN"))
                                ? ofQueue.handle(input, context)
                                : operation.handle(input.tree(), context));
    }

    private CompletionStage<ObjectNode> tag(Input input, RequestContext context, TagQueueRequest.Builder request) {
        return queues.change(
                        input.text("ResourceARN"),
                        context,
                        queue -> backend.call(
                                context,
                                QueueAdminServiceGrpc.getTagQueueMethod(),
                                request.setName(queue.getName()).build()))
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> listTags(Input input, RequestContext context) {
        return describe(input.text("ResourceARN"), QueueView.QUEUE_VIEW_TAGS, context)
                .thenApply(queue -> {
                    ObjectNode output = NamedOperation.output();
                    ArrayNode tags = output.putArray("Tags");
                    new TreeMap<>(queue.getTagsMap())
                            .forEach((key, value) ->
                                    tags.addObject().put("Key", key).put("Value", value));
                    return output;
                });
    }

    private CompletionStage<ObjectNode> create(Input input, RequestContext context) {
        Input source = input.structures("StreamConfigurationList").get(0);
        Input start = source.structure("StartingPosition");
        String type = start.has("Type") ? start.text("Type") : "LATEST";
        if (type.equals("AT_TIMESTAMP") != start.has("Timestamp")) {
            throw Failures.validation(
                    "StartingPosition must have a Timestamp if, and only if, its Type is AT_TIMESTAMP.");
        }
        CreateQueueRequest request = CreateQueueRequest.newBuilder()
                .setName(input.text("QueueName"))
                .setSpec(QueueSpec.newBuilder()
                        .setMaxReceiveCount(AMAZONS_MAX_RECEIVES)
                        .mergeFrom(read(input.structure("QueueAttributes")).build())
                        .setStreamName(StreamRef.parse(source.text("StreamARN"), context)
                                .name())
                        .setStart(QueueStart.valueOf(START_PREFIX + type))
                        .setStartMillis(start.millis("Timestamp")))
                .putAllTags(input.map("Tags"))
                .build();
        return backend.call(context, QueueAdminServiceGrpc.getCreateQueueMethod(), request)
                .thenApply(queue -> description(queue, context));
    }

    private static QueueSpec.Builder read(Input attributes) {
        QueueSpec.Builder spec = QueueSpec.newBuilder();
        if (attributes.has(VISIBILITY)) {
            spec.setVisibilityTimeoutSeconds(attributes.number(VISIBILITY, 0));
        }
        if (attributes.has(DEAD_LETTERS)) {
            Input deadLetters = attributes.structure(DEAD_LETTERS);
            if (deadLetters.text("TargetType").equals("BUILT_IN") != deadLetters.has(MAX_RECEIVES)) {
                throw Failures.validation(
                        "DeadLetterConfiguration must have a MaxReceiveCount if, and only if, its TargetType is BUILT_IN.");
            }
            spec.setMaxReceiveCount(deadLetters.number(MAX_RECEIVES, 0));
        }
        return spec;
    }

    private CompletionStage<ObjectNode> update(Input input, RequestContext context) {
        QueueSpec spec = read(input.structure("QueueAttributes")).build();
        return queues.change(
                        input.text(ARN),
                        context,
                        queue -> backend.call(
                                context,
                                QueueAdminServiceGrpc.getUpdateQueueMethod(),
                                UpdateQueueRequest.newBuilder()
                                        .setName(queue.getName())
                                        .setId(queue.getId())
                                        .setSpec(spec)
                                        .build()))
                .thenApply(queue -> description(queue, context));
    }

    private CompletionStage<ObjectNode> describe(Input input, RequestContext context) {
        return describe(input.text(ARN), QueueView.QUEUE_VIEW_FULL, context)
                .thenApply(queue -> description(queue, context));
    }

    private CompletableFuture<Queue> describe(String arn, QueueView view, RequestContext context) {
        return queues.with(
                arn,
                context,
                queue -> backend.call(
                        context,
                        QueueAdminServiceGrpc.getDescribeQueueMethod(),
                        DescribeQueueRequest.newBuilder()
                                .setId(queue.getId())
                                .setView(view)
                                .build()));
    }

    private CompletionStage<ObjectNode> delete(Input input, RequestContext context) {
        return queues.change(
                        input.text(ARN),
                        context,
                        queue -> backend.call(
                                context,
                                QueueAdminServiceGrpc.getDeleteQueueMethod(),
                                DeleteQueueRequest.newBuilder()
                                        .setName(queue.getName())
                                        .setId(queue.getId())
                                        .build()))
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> list(Input input, RequestContext context) {
        ListQueuesRequest.Builder request = ListQueuesRequest.newBuilder()
                .setKind(QueueKind.QUEUE_KIND_OVER_STREAM)
                .setLimit(Math.min(input.number("MaxResults", DEFAULT_PAGE), MAX_PAGE));
        if (input.has("NextToken")) {
            request.setAfterName(ListPosition.read(input.text("NextToken"), LIST, time.wallMillis()));
        }
        Optional<Input> filter = input.structures("StreamFilter").stream().findFirst();
        filter.ifPresent(it -> request.setStreamName(
                StreamRef.parse(it.text("StreamARN"), context).name()));
        Optional<Long> createdSeconds = filter.filter(it -> it.has("StreamCreationTimestamp"))
                .map(it -> it.millis("StreamCreationTimestamp") / 1000);
        return backend.call(context, QueueAdminServiceGrpc.getListQueuesMethod(), request.build())
                .thenApply(response -> {
                    ObjectNode output = NamedOperation.output();
                    ArrayNode summaries = output.putArray("QueueSummaries");
                    response.getQueuesList().stream()
                            .filter(queue -> createdSeconds.isEmpty()
                                    || createdSeconds.get() == queue.getStreamCreatedMillis() / 1000)
                            .forEach(queue -> head(queue, context, summaries.addObject())
                                    .putArray("Streams")
                                    .addObject()
                                    .put(
                                            "StreamARN",
                                            new StreamRef(queue.getSpec().getStreamName()).arn(context))
                                    .put("StreamCreationTimestamp", queue.getStreamCreatedMillis()));
                    if (response.getMore()) {
                        String last = response.getQueues(response.getQueuesCount() - 1)
                                .getName();
                        output.put("NextToken", new ListPosition(LIST, last, time.wallMillis()).token());
                    }
                    return output;
                });
    }

    /** Changes take effect at once, so a queue is always active. */
    private static ObjectNode head(Queue queue, RequestContext context, ObjectNode tree) {
        return tree.put("QueueName", queue.getName())
                .put(ARN, StreamQueues.arn(context, queue.getId()))
                .put("QueueStatus", ACTIVE)
                .put("QueueCreationTimestamp", queue.getCreatedMillis());
    }

    private static ObjectNode description(Queue queue, RequestContext context) {
        QueueSpec spec = queue.getSpec();
        ObjectNode output = NamedOperation.output();
        ObjectNode description = head(queue, context, output.putObject("QueueDescription"));
        description
                .putArray("StreamConfigurationList")
                .addObject()
                .put("StreamARN", new StreamRef(spec.getStreamName()).arn(context))
                .putObject("StartingPosition")
                .put("Type", spec.getStart().name().substring(START_PREFIX.length()))
                .put("Timestamp", Math.max(spec.getStartMillis(), queue.getStreamCreatedMillis()));
        ObjectNode deadLetters = description
                .putObject("QueueAttributes")
                .put(VISIBILITY, spec.getVisibilityTimeoutSeconds())
                .putObject(DEAD_LETTERS)
                .put("TargetType", spec.getMaxReceiveCount() == 0 ? "NONE" : "BUILT_IN");
        if (spec.getMaxReceiveCount() > 0) {
            deadLetters.put(MAX_RECEIVES, spec.getMaxReceiveCount());
        }
        return output;
    }
}
