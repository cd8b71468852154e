package io.millrace.gateway.operation.sqs;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.queue.Queues;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.queue.QueueDirectory;
import io.millrace.proto.api.v1.CreateQueueRequest;
import io.millrace.proto.api.v1.DeleteQueueRequest;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import io.millrace.proto.api.v1.QueueKind;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStats;
import io.millrace.proto.api.v1.QueueView;
import io.millrace.proto.api.v1.TagQueueRequest;
import io.millrace.proto.api.v1.UpdateQueueRequest;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/** The operations of SQS that create, change, describe and delete queues. */
final class SqsQueueOperations {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_-]{1,80}");
    private static final Pattern FIFO_NAME = Pattern.compile("[a-zA-Z0-9_-]{1,75}\\.fifo");
    private static final int MAX_LISTED = 1000;
    private static final String TOKEN_PREFIX = "after ";

    private final Backend backend;
    private final SqsQueues queues;
    private final StrictQueues strict;

    SqsQueueOperations(Backend backend, SqsQueues queues, StrictQueues strict) {
        this.strict = strict;
        this.backend = backend;
        this.queues = queues;
    }

    List<NamedOperation> all() {
        return List.of(
                new NamedOperation("CreateQueue", this::create),
                new NamedOperation("DeleteQueue", this::delete),
                new NamedOperation("GetQueueUrl", this::url),
                new NamedOperation("GetQueueAttributes", this::attributes),
                new NamedOperation("SetQueueAttributes", this::update),
                new NamedOperation("ListQueues", this::list),
                new NamedOperation("ListDeadLetterSourceQueues", this::listSources),
                new NamedOperation("PurgeQueue", this::purge),
                new NamedOperation(
                        "TagQueue",
                        (input, context) ->
                                tag(input, context, TagQueueRequest.newBuilder().putAllSet(input.map("Tags")))),
                new NamedOperation(
                        "UntagQueue",
                        (input, context) ->
                                tag(input, context, TagQueueRequest.newBuilder().addAllRemove(input.texts("TagKeys")))),
                new NamedOperation("ListQueueTags", this::listTags));
    }

    private CompletionStage<ObjectNode> create(Input input, RequestContext context) {
        String name = input.text("QueueName");
        Map<String, String> attributes = input.map("Attributes");
        boolean fifo =
                QueueAttributes.flag(QueueAttributes.FIFO, attributes.getOrDefault(QueueAttributes.FIFO, "false"));
        if (!(fifo ? FIFO_NAME : NAME).matcher(name).matches()) {
            throw SqsError.INVALID_PARAMETER.exception(
                    fifo
                            ? "The name of a FIFO queue can only include alphanumeric characters, hyphens, or underscores, must end with .fifo suffix and be 1 to 80 in length."
                            : "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length");
        }
        strict.checkCreation(name, attributes);
        QueueSpec kind = QueueSpec.newBuilder().setOrdered(fifo).build();
        // Clients of SQS cannot see dead letters that stay in their queue, so only a redrive policy sets a limit.
        QueueSpec.Builder spec = kind.toBuilder()
                .setMaxReceiveCount(0)
                .mergeFrom(QueueAttributes.read(attributes, kind, context).build());
        CreateQueueRequest request = CreateQueueRequest.newBuilder()
                .setName(name)
                .setSpec(spec)
                .setExpireDeadLetters(spec.hasRetentionSeconds())
                .putAllTags(input.map("tags"))
                .build();
        return backend.call(context, QueueAdminServiceGrpc.getCreateQueueMethod(), request)
                .whenComplete((queue, failure) -> queues.forget(name))
                .exceptionallyCompose(failure -> QueueDirectory.is(failure, ErrorCode.RESOURCE_IN_USE)
                        ? existing(request, attributes, context, failure)
                        : rejected(failure))
                .thenApply(queue -> NamedOperation.output().put("QueueUrl", SqsQueues.url(input, context, name)));
    }

    /** Creating a queue again succeeds if the request would not change it. */
    private CompletableFuture<Queue> existing(
            CreateQueueRequest request, Map<String, String> attributes, RequestContext context, Throwable inUse) {
        return queues.fetch(request.getName(), context)
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedFuture(QueueDirectory.isNotFound(failure) ? inUse : failure))
                .thenApply(queue -> {
                    if (!queue.getSpec().getStreamName().isEmpty()) {
                        throw SqsError.NAME_EXISTS.exception(
                                "A queue over a stream already has the name " + queue.getName() + ".");
                    }
                    Optional<String> different =
                            queue.getSpec().getOrdered() == request.getSpec().getOrdered()
                                    ? QueueAttributes.firstDifference(queue, attributes, context)
                                    : Optional.of(QueueAttributes.FIFO);
                    if (different.isPresent()) {
                        throw SqsError.NAME_EXISTS.exception(
                                "A queue already exists with the same name and a different value for attribute "
                                        + different.get());
                    }
                    return queue;
                });
    }

    /** SQS has its own error for an invalid policy, which only the controller can recognize. */
    private static <T> CompletableFuture<T> rejected(Throwable failure) {
        String message = String.valueOf(GrpcErrors.unwrap(failure).getMessage());
        boolean isPolicy =
                QueueDirectory.is(failure, ErrorCode.INVALID_ARGUMENT) && message.startsWith(Queues.INVALID_POLICY);
        return CompletableFuture.failedFuture(isPolicy ? QueueAttributes.invalid("Policy", message) : failure);
    }

    private CompletionStage<ObjectNode> update(Input input, RequestContext context) {
        String name = SqsQueues.name(input, context);
        queues.forget(name);
        return queues.with(
                        name,
                        context,
                        queue -> backend.call(
                                context,
                                QueueAdminServiceGrpc.getUpdateQueueMethod(),
                                UpdateQueueRequest.newBuilder()
                                        .setName(name)
                                        .setExpireDeadLetters(
                                                input.map("Attributes").containsKey("MessageRetentionPeriod"))
                                        .setSpec(
                                                QueueAttributes.read(input.map("Attributes"), queue.getSpec(), context))
                                        .build()))
                .whenComplete((queue, failure) -> queues.forget(name))
                .exceptionallyCompose(SqsQueueOperations::rejected)
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> delete(Input input, RequestContext context) {
        return queues.with(
                        input,
                        context,
                        queue -> backend.call(
                                context,
                                QueueAdminServiceGrpc.getDeleteQueueMethod(),
                                DeleteQueueRequest.newBuilder()
                                        .setName(queue.getName())
                                        .build()))
                .thenApply(queue -> {
                    queues.forget(queue.getName());
                    strict.deleted(queue.getName());
                    return NamedOperation.output();
                });
    }

    private CompletionStage<ObjectNode> purge(Input input, RequestContext context) {
        return queues.with(input, context, queue -> {
                    strict.checkPurge(queue.getName());
                    return backend.call(context, QueueServiceGrpc.getPurgeQueueMethod(), SqsQueues.request(queue))
                            .thenApply(purged -> {
                                strict.purged(queue.getName());
                                return purged;
                            });
                })
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> url(Input input, RequestContext context) {
        if (!input.text("QueueOwnerAWSAccountId").isEmpty()) {
            SqsQueues.requireAccount(input.text("QueueOwnerAWSAccountId"), context);
        }
        return describe(input.text("QueueName"), QueueView.QUEUE_VIEW_NAME, context)
                .thenApply(queue ->
                        NamedOperation.output().put("QueueUrl", SqsQueues.url(input, context, queue.getName())));
    }

    private CompletableFuture<Queue> describe(String name, QueueView view, RequestContext context) {
        return queues.with(
                name,
                context,
                queue -> backend.call(
                        context,
                        QueueAdminServiceGrpc.getDescribeQueueMethod(),
                        SqsQueues.key(name).toBuilder().setView(view).build()));
    }

    private CompletionStage<ObjectNode> attributes(Input input, RequestContext context) {
        String name = SqsQueues.name(input, context);
        List<String> wanted = input.texts("AttributeNames");
        CompletableFuture<QueueStats> stats =
                wanted.contains(QueueAttributes.ALL) || !Collections.disjoint(wanted, QueueAttributes.COUNTS)
                        ? queues.with(
                                name,
                                context,
                                queue -> backend.call(
                                        context, QueueServiceGrpc.getGetQueueStatsMethod(), SqsQueues.request(queue)))
                        : CompletableFuture.completedFuture(QueueStats.getDefaultInstance());
        return describe(name, QueueView.QUEUE_VIEW_FULL, context)
                .thenCombine(
                        stats,
                        (queue, counts) -> output(
                                "Attributes",
                                QueueAttributes.select(QueueAttributes.write(queue, counts, context), wanted)));
    }

    private CompletionStage<ObjectNode> tag(Input input, RequestContext context, TagQueueRequest.Builder request) {
        if (request.getSetCount() + request.getRemoveCount() == 0) {
            throw SqsError.missing(input.has("Tags") ? "Tags" : "TagKeys");
        }
        return queues.with(
                        input,
                        context,
                        queue -> backend.call(
                                context,
                                QueueAdminServiceGrpc.getTagQueueMethod(),
                                request.setName(queue.getName()).build()))
                .thenApply(NamedOperation::nothing);
    }

    private CompletionStage<ObjectNode> listTags(Input input, RequestContext context) {
        return describe(SqsQueues.name(input, context), QueueView.QUEUE_VIEW_TAGS, context)
                .thenApply(queue -> output("Tags", new TreeMap<>(queue.getTagsMap())));
    }

    private static ObjectNode output(String member, Map<String, String> entries) {
        ObjectNode output = NamedOperation.output();
        entries.forEach((key, value) -> output.withObjectProperty(member).put(key, value));
        return output;
    }

    private CompletionStage<ObjectNode> list(Input input, RequestContext context) {
        return page(
                        input,
                        context,
                        ListQueuesRequest.newBuilder().setNamePrefix(input.text("QueueNamePrefix")),
                        "QueueUrls")
                .thenApply(output -> output.get("QueueUrls").isEmpty() ? NamedOperation.output() : output);
    }

    private CompletionStage<ObjectNode> listSources(Input input, RequestContext context) {
        return queues.with(
                input,
                context,
                queue -> page(
                        input,
                        context,
                        ListQueuesRequest.newBuilder().setDeadLetterQueue(queue.getName()),
                        "queueUrls"));
    }

    /** As at Amazon, only a request with MaxResults gets a token. */
    private CompletableFuture<ObjectNode> page(
            Input input, RequestContext context, ListQueuesRequest.Builder request, String member) {
        request.setKind(QueueKind.QUEUE_KIND_STANDALONE)
                .setLimit(SqsOperations.number(input, "MaxResults", MAX_LISTED, 1, MAX_LISTED))
                .setAfterName(after(input.text("NextToken")));
        return backend.call(context, QueueAdminServiceGrpc.getListQueuesMethod(), request.build())
                .thenApply(response -> {
                    ObjectNode output = NamedOperation.output();
                    ArrayNode urls = output.putArray(member);
                    response.getQueuesList().forEach(queue -> urls.add(SqsQueues.url(input, context, queue.getName())));
                    if (response.getMore() && input.has("MaxResults")) {
                        String last = TOKEN_PREFIX
                                + response.getQueues(response.getQueuesCount() - 1)
                                        .getName();
                        output.put("NextToken", Tokens.encode(last));
                    }
                    return output;
                });
    }

    private static String after(String token) {
        if (token.isEmpty()) {
            return "";
        }
        return Tokens.decode(token)
                .filter(text -> text.startsWith(TOKEN_PREFIX))
                .map(text -> text.substring(TOKEN_PREFIX.length()))
                .orElseThrow(() -> SqsError.INVALID_PARAMETER.exception("Invalid NextToken value."));
    }
}
