package io.millrace.gateway.operation.sqs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.common.error.QuotedText;
import io.millrace.common.queue.Queues;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.queue.EntryErrors;
import io.millrace.proto.api.v1.MessageAttribute;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.Receipt;
import io.millrace.proto.api.v1.ReceiptResult;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiptsResponse;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/** The operations of SQS that receive messages, delete them and change their visibility. */
final class SqsReceiveOperations {

    private static final int MAX_MESSAGES = 10;
    private static final String HANDLE = "ReceiptHandle";
    private static final String VISIBILITY = "VisibilityTimeout";
    private static final String WAIT = "WaitTimeSeconds";

    /** The two calls that take receipts. */
    private enum Change {
        DELETE,
        VISIBILITY
    }

    private final Backend backend;
    private final SqsQueues queues;

    SqsReceiveOperations(Backend backend, SqsQueues queues) {
        this.backend = backend;
        this.queues = queues;
    }

    List<NamedOperation> all() {
        return List.of(
                new NamedOperation("ReceiveMessage", this::receive),
                new NamedOperation("DeleteMessage", (input, context) -> changeOne(Change.DELETE, input, context)),
                new NamedOperation(
                        "DeleteMessageBatch", (input, context) -> changeBatch(Change.DELETE, input, context)),
                new NamedOperation(
                        "ChangeMessageVisibility", (input, context) -> changeOne(Change.VISIBILITY, input, context)),
                new NamedOperation(
                        "ChangeMessageVisibilityBatch",
                        (input, context) -> changeBatch(Change.VISIBILITY, input, context)));
    }

    private CompletionStage<ObjectNode> receive(Input input, RequestContext context) {
        ReceiveMessagesRequest.Builder request = ReceiveMessagesRequest.newBuilder()
                .setMaxMessages(SqsOperations.number(input, "MaxNumberOfMessages", 1, 1, MAX_MESSAGES));
        if (input.has(WAIT)) {
            request.setWaitMillis(SqsOperations.number(input, WAIT, 0, 0, Queues.MAX_WAIT_SECONDS) * 1000);
        }
        if (input.has(VISIBILITY)) {
            request.setVisibilityTimeoutSeconds(
                    SqsOperations.number(input, VISIBILITY, 0, 0, Queues.MAX_VISIBILITY_SECONDS));
        }
        return queues.with(input, context, queue -> {
            boolean fifo = queue.getSpec().getOrdered();
            request.setQueueName(queue.getName())
                    .setAttemptId(fifo ? SqsSendOperations.id(input, "ReceiveRequestAttemptId") : "");
            return backend.call(context, QueueServiceGrpc.getReceiveMessagesMethod(), request.build())
                    .thenApply(response -> {
                        ObjectNode output = NamedOperation.output();
                        for (QueueMessage message : response.getMessagesList()) {
                            ObjectNode tree =
                                    output.withArrayProperty("Messages").addObject();
                            writeSystemAttributes(message, fifo, input, context, tree);
                            write(message, input.texts("MessageAttributeNames"), tree);
                        }
                        return output;
                    });
        });
    }

    /** A body that SQS cannot carry was sent through another API. It is encoded, and an attribute says so. */
    private static void write(QueueMessage message, List<String> attributeNames, ObjectNode tree) {
        Optional<String> text = MessageAttributes.asText(message.getBody());
        String body = text.orElseGet(
                () -> Base64.getEncoder().encodeToString(message.getBody().toByteArray()));
        tree.put("MessageId", message.getMessageId())
                .put(HANDLE, message.getReceiptHandle())
                .put(
                        "MD5OfBody",
                        MessageAttributes.md5(text.isPresent() ? message.getBody() : ByteString.copyFromUtf8(body)))
                .put("Body", body);
        if (text.isEmpty()) {
            tree.withObjectProperty("Attributes").put("BodyEncoding", "base64");
        }
        Map<String, MessageAttribute> attributes = MessageAttributes.select(message.getAttributesMap(), attributeNames);
        if (!attributes.isEmpty()) {
            tree.put("MD5OfMessageAttributes", MessageAttributes.md5(attributes));
            MessageAttributes.write(attributes, tree.putObject("MessageAttributes"));
        }
    }

    private static void writeSystemAttributes(
            QueueMessage message, boolean fifo, Input input, RequestContext context, ObjectNode tree) {
        List<String> wanted = input.texts("AttributeNames");
        wanted.addAll(input.texts("MessageSystemAttributeNames"));
        BiConsumer<String, String> add = (name, value) -> {
            if (!value.isEmpty() && (wanted.contains(QueueAttributes.ALL) || wanted.contains(name))) {
                tree.withObjectProperty("Attributes").put(name, value);
            }
        };
        add.accept("SenderId", message.getSenderId().isEmpty() ? context.accountId() : message.getSenderId());
        add.accept("SentTimestamp", Long.toString(message.getSentMillis()));
        add.accept("ApproximateReceiveCount", Integer.toString(message.getReceiveCount()));
        add.accept("ApproximateFirstReceiveTimestamp", Long.toString(message.getFirstReceiveMillis()));
        add.accept("SequenceNumber", fifo ? message.getSequenceNumber() : "");
        add.accept("MessageDeduplicationId", message.getDeduplicationId());
        add.accept("MessageGroupId", message.getGroupId());
        add.accept("AWSTraceHeader", message.getTraceHeader());
        add.accept(
                "DeadLetterQueueSourceArn",
                message.getDeadLetterSource().isEmpty() ? "" : SqsQueues.arn(context, message.getDeadLetterSource()));
    }

    private CompletionStage<ObjectNode> changeOne(Change change, Input input, RequestContext context) {
        Receipt receipt = read(change, input);
        return queues.with(input, context, queue -> call(change, queue, List.of(receipt), context))
                .thenApply(results -> write(change, receipt, results.get(0), context));
    }

    private CompletionStage<ObjectNode> changeBatch(Change change, Input input, RequestContext context) {
        return queues.with(input, context, queue -> {
            Batch batch = new Batch(
                    input,
                    change == Change.DELETE
                            ? "DeleteMessageBatchRequestEntry"
                            : "ChangeMessageVisibilityBatchRequestEntry");
            List<Map.Entry<Input, Receipt>> valid = batch.read(entry -> read(change, entry));
            return call(change, queue, valid.stream().map(Map.Entry::getValue).toList(), context)
                    .thenApply(results -> {
                        for (int i = 0; i < results.size(); i++) {
                            Map.Entry<Input, Receipt> entry = valid.get(i);
                            ReceiptResult result = results.get(i);
                            batch.complete(entry.getKey(), () -> write(change, entry.getValue(), result, context));
                        }
                        return batch.output();
                    });
        });
    }

    private static Receipt read(Change change, Input input) {
        if (input.text(HANDLE).isEmpty()) {
            throw SqsError.missing(HANDLE);
        }
        if (change == Change.VISIBILITY && !input.has(VISIBILITY)) {
            throw SqsError.missing(VISIBILITY);
        }
        return Receipt.newBuilder()
                .setReceiptHandle(input.text(HANDLE))
                .setVisibilityTimeoutSeconds(
                        SqsOperations.number(input, VISIBILITY, 0, 0, Queues.MAX_VISIBILITY_SECONDS))
                .build();
    }

    private CompletableFuture<List<ReceiptResult>> call(
            Change change, Queue queue, List<Receipt> receipts, RequestContext context) {
        if (receipts.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return backend.callInline(
                        context,
                        change == Change.DELETE
                                ? QueueServiceGrpc.getDeleteMessagesMethod()
                                : QueueServiceGrpc.getChangeVisibilityMethod(),
                        ReceiptsRequest.newBuilder()
                                .setQueueName(queue.getName())
                                .addAllReceipts(receipts)
                                .build())
                .thenApply(ReceiptsResponse::getResultsList);
    }

    private static ObjectNode write(Change change, Receipt receipt, ReceiptResult result, RequestContext context) {
        String handle = receipt.getReceiptHandle();
        return switch (result.getOutcome()) {
            case RECEIPT_OUTCOME_DONE -> NamedOperation.output();
            case RECEIPT_OUTCOME_STALE -> {
                if (change == Change.VISIBILITY) {
                    throw SqsError.invalid(
                            HANDLE,
                            handle,
                            "Message does not exist or is not available for visibility timeout change.");
                }
                yield NamedOperation.output();
            }
            case RECEIPT_OUTCOME_INVALID_HANDLE ->
                throw SqsError.INVALID_HANDLE.exception("The input receipt handle \""
                        + QuotedText.shortened(handle, 1024) + "\" is not a valid receipt handle.");
            case RECEIPT_OUTCOME_INVALID_TIMEOUT ->
                throw SqsError.invalid(
                        VISIBILITY,
                        receipt.getVisibilityTimeoutSeconds(),
                        "Total VisibilityTimeout for the message is beyond the limit [" + Queues.MAX_VISIBILITY_SECONDS
                                + " seconds].");
            case RECEIPT_OUTCOME_FAILED, RECEIPT_OUTCOME_UNSPECIFIED, UNRECOGNIZED ->
                throw EntryErrors.translate(result.getError(), context);
        };
    }
}
