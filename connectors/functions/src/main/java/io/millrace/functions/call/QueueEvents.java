package io.millrace.functions.call;

import com.fasterxml.jackson.databind.node.NullNode;
import com.google.protobuf.ByteString;
import io.millrace.client.MessageAttribute;
import io.millrace.client.QueueMessage;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.queue.AttributeDigest;
import io.millrace.functions.plan.EventRecord;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes the messages of a queue as Lambda's SQS event has them. Thread-safe. */
public final class QueueEvents {

    private final EventSource source;
    private final RecordFilters filters;

    public QueueEvents(EventSource source, RecordFilters filters) {
        this.source = source;
        this.filters = filters;
    }

    /** Returns the message for the handler, or null if it matches no filter. */
    public @Nullable EventRecord encode(QueueMessage message, boolean ordered) {
        String text = message.text();
        boolean isText = Arrays.equals(text.getBytes(StandardCharsets.UTF_8), message.body());
        Map<String, Object> attributes = attributes(message, ordered);
        if (!isText) {
            attributes.put("BodyEncoding", "base64");
        }
        Map<String, Object> custom = new TreeMap<>();
        message.attributes().forEach((name, value) -> custom.put(name, attribute(value)));
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("messageId", message.messageId());
        fields.put("receiptHandle", message.receiptHandle());
        fields.put("body", isText ? text : Base64.getEncoder().encodeToString(message.body()));
        fields.put("attributes", attributes);
        fields.put("messageAttributes", custom);
        if (!custom.isEmpty()) {
            fields.put("md5OfMessageAttributes", md5(message.attributes()));
        }
        fields.put("md5OfBody", HexFormat.of().formatHex(MessageDigests.md5().digest(message.body())));
        fields.put("eventSource", "aws:sqs");
        fields.put("eventSourceARN", source.sourceArn());
        fields.put("awsRegion", source.region());
        if (!filters.accept(() -> fields, "body")) {
            return null;
        }
        // Filters do not see this null, so that they can test whether the member exists.
        fields.putIfAbsent("md5OfMessageAttributes", NullNode.getInstance());
        return new EventRecord(message.messageId(), message.sent().toEpochMilli(), JsonFormat.bytes(fields));
    }

    private Map<String, Object> attributes(QueueMessage message, boolean ordered) {
        Map<String, Object> attributes = new LinkedHashMap<>();
        attributes.put("ApproximateReceiveCount", String.valueOf(message.receiveCount()));
        if (!message.traceHeader().isEmpty()) {
            attributes.put("AWSTraceHeader", message.traceHeader());
        }
        attributes.put("SentTimestamp", String.valueOf(message.sent().toEpochMilli()));
        attributes.put("SenderId", message.senderId().isEmpty() ? source.account() : message.senderId());
        attributes.put(
                "ApproximateFirstReceiveTimestamp",
                String.valueOf(message.firstReceived().toEpochMilli()));
        if (ordered) {
            attributes.put("SequenceNumber", message.sequenceNumber());
        }
        if (!message.groupId().isEmpty()) {
            attributes.put("MessageGroupId", message.groupId());
        }
        if (!message.deduplicationId().isEmpty()) {
            attributes.put("MessageDeduplicationId", message.deduplicationId());
        }
        if (!message.deadLetterSource().isEmpty()) {
            attributes.put(
                    "DeadLetterQueueSourceArn",
                    "arn:aws:sqs:" + source.region() + ":" + source.account() + ":" + message.deadLetterSource());
        }
        return attributes;
    }

    private static String md5(Map<String, MessageAttribute> attributes) {
        return AttributeDigest.md5(attributes.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        attribute -> io.millrace.proto.api.v1.MessageAttribute.newBuilder()
                                .setDataType(attribute.getValue().dataType())
                                .setValue(
                                        ByteString.copyFrom(attribute.getValue().value()))
                                .build())));
    }

    private static Map<String, Object> attribute(MessageAttribute value) {
        boolean isBinary = value.dataType().startsWith("Binary");
        return Map.of(
                isBinary ? "binaryValue" : "stringValue",
                isBinary ? Base64.getEncoder().encodeToString(value.value()) : value.text(),
                "stringListValues",
                List.of(),
                "binaryListValues",
                List.of(),
                "dataType",
                value.dataType());
    }

    /** Returns the event with some messages. */
    public Invocation invocation(List<EventRecord> records, int attempt) {
        String ids = records.stream().map(EventRecord::id).collect(Collectors.joining(","));
        return new Invocation(Invocation.id(source.functionArn() + ids), attempt, records, "", false);
    }
}
