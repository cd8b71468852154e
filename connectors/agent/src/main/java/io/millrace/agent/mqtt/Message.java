package io.millrace.agent.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.hash.HashKey;
import io.millrace.common.record.UserRecord;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * A received message, as a record that every stream accepts.
 *
 * @param payloadBytes the size of the payload before truncation
 * @param receivedNanos the monotonic time of its arrival
 */
record Message(UserRecord record, int payloadBytes, long receivedNanos, Runnable acknowledge) {

    private static final int MAX_KEY_CHARACTERS = 256;
    private static final int MAX_RECORD_BYTES = 1024 * 1024;

    /** The approximate memory of a message in addition to its topic and payload. */
    private static final int OVERHEAD_BYTES = 400;

    static Message of(String topic, ByteBuffer payload, long receivedNanos, Runnable acknowledge) {
        String key = partitionKey(topic);
        byte[] data = new byte[Math.min(payload.remaining(), MAX_RECORD_BYTES - key.getBytes(UTF_8).length)];
        payload.duplicate().get(data);
        return new Message(new UserRecord(key, null, data), payload.remaining(), receivedNanos, acknowledge);
    }

    /** The end of a long topic is replaced by a hash. No topic contains '#', so the result is not another topic. */
    private static String partitionKey(String topic) {
        if (topic.codePointCount(0, topic.length()) <= MAX_KEY_CHARACTERS) {
            return topic;
        }
        String suffix = "#"
                + HexFormat.of()
                        .formatHex(HashKey.ofPartitionKey(topic.getBytes(UTF_8)).toBytes());
        return topic.substring(0, topic.offsetByCodePoints(0, MAX_KEY_CHARACTERS - suffix.length())) + suffix;
    }

    boolean isTruncated() {
        return record.data().length < payloadBytes;
    }

    /** The client library holds the whole payload until the message is acknowledged. */
    long memoryBytes() {
        return (long) payloadBytes
                + record.data().length
                + record.partitionKey().length()
                + OVERHEAD_BYTES;
    }
}
