package io.millrace.client;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;

/**
 * A received message, or a record of a stream that a queue delivers.
 *
 * @param messageId the ID, which is the same in every delivery
 * @param receiptHandle identifies this receive, to delete the message or change its visibility
 * @param body the body, or the data of the record; aggregated records stay packed
 * @param attributes the attributes by name
 * @param groupId the message group or the partition key, or empty
 * @param deduplicationId the deduplication ID, or empty
 * @param sequenceNumber a decimal number that increases within a group
 * @param sent when the message was sent or the record arrived
 * @param firstReceived when the message was first received
 * @param receiveCount the number of receives, including this one
 * @param senderId the identity that sent the message, or empty
 * @param deadLetterSource the queue from which the message was moved as a dead letter, or empty
 * @param traceHeader the AWSTraceHeader of a message that was sent through SQS, or empty
 */
@SuppressWarnings("ArrayRecordComponent") // Bodies are shared without copying.
public record QueueMessage(
        String messageId,
        String receiptHandle,
        byte[] body,
        Map<String, MessageAttribute> attributes,
        String groupId,
        String deduplicationId,
        String sequenceNumber,
        Instant sent,
        Instant firstReceived,
        int receiveCount,
        String senderId,
        String deadLetterSource,
        String traceHeader) {

    /** {@return the body, decoded as UTF-8} */
    public String text() {
        return new String(body, StandardCharsets.UTF_8);
    }
}
