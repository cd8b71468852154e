package io.millrace.gateway.operation.sqs;

import com.fasterxml.jackson.databind.JsonNode;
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
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.NewMessageOrBuilder;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.SendMessagesRequest;
import io.millrace.proto.api.v1.SendMessagesResponse;
import io.millrace.proto.api.v1.SendResult;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/** SendMessage and SendMessageBatch. */
final class SqsSendOperations {

    private static final String GROUP = "MessageGroupId";
    private static final String DEDUPLICATION = "MessageDeduplicationId";
    private static final String DELAY = "DelaySeconds";
    private static final String TRACE_HEADER = "AWSTraceHeader";
    private static final int MAX_TRACE_HEADER_LENGTH = 1024;
    private static final String WRONG_TYPE = "The request include parameter that is not valid for this queue type.";
    private static final Pattern ID = Pattern.compile("[!-~]{1,128}");

    private final Backend backend;
    private final SqsQueues queues;

    SqsSendOperations(Backend backend, SqsQueues queues) {
        this.backend = backend;
        this.queues = queues;
    }

    List<NamedOperation> all() {
        return List.of(
                new NamedOperation("SendMessage", this::sendOne),
                new NamedOperation("SendMessageBatch", this::sendBatch));
    }

    private CompletionStage<ObjectNode> sendOne(Input input, RequestContext context) {
        return queues.with(input, context, queue -> {
            if (queue.getSpec().getOrdered() && !input.has(GROUP)) {
                throw SqsError.missing(GROUP);
            }
            requireDeduplication(input, queue.getSpec());
            NewMessage message = read(input, queue.getSpec(), "are invalid");
            return send(queue, List.of(message), input, context)
                    .thenApply(results -> write(queue, message, results.get(0), context));
        });
    }

    private CompletionStage<ObjectNode> sendBatch(Input input, RequestContext context) {
        return queues.with(input, context, queue -> {
            Batch batch = new Batch(input, "SendMessageBatchRequestEntry");
            for (Input entry : batch.entries()) {
                if (queue.getSpec().getOrdered() && !entry.has(GROUP)) {
                    throw SqsError.INVALID_PARAMETER.exception("The request must contain the parameter " + GROUP + ".");
                }
                requireDeduplication(entry, queue.getSpec());
            }
            List<Map.Entry<Input, NewMessage>> valid =
                    batch.read(entry -> read(entry, queue.getSpec(), "cannot be validated"));
            List<NewMessage> messages = valid.stream().map(Map.Entry::getValue).toList();
            int bytes = messages.stream().mapToInt(SqsSendOperations::size).sum();
            if (bytes > Queues.MAX_MESSAGE_BYTES) {
                throw SqsError.BATCH_TOO_LONG.exception("Batch requests cannot be longer than "
                        + Queues.MAX_MESSAGE_BYTES + " bytes. You have sent " + bytes + " bytes.");
            }
            return send(queue, messages, input, context).thenApply(results -> {
                for (int i = 0; i < results.size(); i++) {
                    NewMessage message = messages.get(i);
                    SendResult result = results.get(i);
                    batch.complete(valid.get(i).getKey(), () -> write(queue, message, result, context));
                }
                return batch.output();
            });
        });
    }

    /** A message without a trace header of its own gets that of the request, unless SQS could not return it. */
    private CompletableFuture<List<SendResult>> send(
            Queue queue, List<NewMessage> messages, Input input, RequestContext context) {
        if (messages.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        SendMessagesRequest.Builder request =
                SendMessagesRequest.newBuilder().setQueueName(queue.getName()).addAllMessages(messages);
        String trace = input.text(SqsOperations.TRACE_ID);
        if (isTraceHeader(trace)) {
            request.getMessagesBuilderList().stream()
                    .filter(message -> message.getTraceHeader().isEmpty())
                    .forEach(message -> message.setTraceHeader(trace));
        }
        return backend.callInline(context, QueueServiceGrpc.getSendMessagesMethod(), request.build())
                .thenApply(SendMessagesResponse::getResultsList);
    }

    private static void requireDeduplication(Input input, QueueSpec spec) {
        if (spec.getOrdered() && !spec.getContentBasedDeduplication() && !input.has(DEDUPLICATION)) {
            throw SqsError.INVALID_PARAMETER.exception(
                    "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly");
        }
    }

    /** @param tooLong the words with which SQS rejects a large message, which differ in a batch */
    private static NewMessage read(Input input, QueueSpec spec, String tooLong) {
        String body = input.text("MessageBody");
        if (body.isEmpty()) {
            throw SqsError.missing("MessageBody");
        }
        int forbidden = MessageAttributes.firstForbidden(body);
        if (forbidden >= 0) {
            throw SqsError.INVALID_CONTENTS.exception(
                    "Invalid binary character '#x"
                            + Integer.toHexString(forbidden).toUpperCase(Locale.ROOT)
                            + "' was found in the message body, the set of allowed characters is #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to #xFFFD | #x10000 to #x10FFFF");
        }
        NewMessage.Builder message = NewMessage.newBuilder()
                .setBody(ByteString.copyFromUtf8(body))
                .putAllAttributes(MessageAttributes.read(input.structure("MessageAttributes")))
                .setGroupId(id(input, GROUP))
                .setDeduplicationId(id(input, DEDUPLICATION))
                .setTraceHeader(traceHeader(input.structure("MessageSystemAttributes")));
        int delay = SqsOperations.number(input, DELAY, 0, 0, Queues.MAX_DELAY_SECONDS);
        if (spec.getOrdered() && delay != 0) {
            throw SqsError.invalid(DELAY, delay, WRONG_TYPE);
        }
        if (!spec.getOrdered() && input.has(DEDUPLICATION)) {
            throw SqsError.invalid(DEDUPLICATION, input.text(DEDUPLICATION), WRONG_TYPE);
        }
        if (!spec.getOrdered() && input.has(DELAY)) {
            message.setDelaySeconds(delay);
        }
        if (size(message) > spec.getMaxMessageBytes()) {
            throw SqsError.INVALID_PARAMETER.exception("One or more parameters " + tooLong
                    + ". Reason: Message must be shorter than " + spec.getMaxMessageBytes() + " bytes.");
        }
        return message.build();
    }

    private static int size(NewMessageOrBuilder message) {
        return message.getBody().size() + MessageAttributes.size(message.getAttributesMap());
    }

    /** Returns a group, deduplication or attempt ID, or an empty string if the member is absent. */
    static String id(Input input, String member) {
        if (input.has(member) && !ID.matcher(input.text(member)).matches()) {
            throw SqsError.invalid(
                    member,
                    input.text(member),
                    member + " can only include alphanumeric and punctuation characters. 1 to 128 in length.");
        }
        return input.text(member);
    }

    private static String traceHeader(Input system) {
        for (Map.Entry<String, JsonNode> attribute : system.tree().properties()) {
            if (!attribute.getKey().equals(TRACE_HEADER)) {
                throw SqsError.INVALID_PARAMETER.exception(
                        "Message system attribute name '" + QuotedText.shortened(attribute.getKey(), 100)
                                + "' is invalid. The only one is " + TRACE_HEADER + ".");
            }
        }
        Input header = system.structure(TRACE_HEADER);
        String value = header.text("StringValue");
        boolean isValid = header.text("DataType").equals("String") && isTraceHeader(value);
        if (system.has(TRACE_HEADER) && !isValid) {
            throw SqsError.invalid(
                    TRACE_HEADER,
                    value,
                    "Must have the type String and 1 to " + MAX_TRACE_HEADER_LENGTH + " characters.");
        }
        return value;
    }

    private static boolean isTraceHeader(String value) {
        return !value.isEmpty()
                && value.length() <= MAX_TRACE_HEADER_LENGTH
                && MessageAttributes.firstForbidden(value) < 0;
    }

    private static ObjectNode write(Queue queue, NewMessage message, SendResult result, RequestContext context) {
        if (result.hasError()) {
            throw EntryErrors.translate(result.getError(), context);
        }
        ObjectNode output = NamedOperation.output()
                .put("MessageId", result.getMessageId())
                .put("MD5OfMessageBody", MessageAttributes.md5(message.getBody()));
        if (message.getAttributesCount() > 0) {
            output.put("MD5OfMessageAttributes", MessageAttributes.md5(message.getAttributesMap()));
        }
        if (!message.getTraceHeader().isEmpty()) {
            MessageAttribute header = MessageAttribute.newBuilder()
                    .setDataType("String")
                    .setValue(message.getTraceHeaderBytes())
                    .build();
            output.put("MD5OfMessageSystemAttributes", MessageAttributes.md5(Map.of(TRACE_HEADER, header)));
        }
        return queue.getSpec().getOrdered() ? output.put("SequenceNumber", result.getSequenceNumber()) : output;
    }
}
