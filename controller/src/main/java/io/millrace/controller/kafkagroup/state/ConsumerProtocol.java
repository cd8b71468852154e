package io.millrace.controller.kafkagroup.state;

import com.google.protobuf.ByteString;
import io.millrace.proto.storage.v1.KafkaMemberState;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Reads and writes the subscriptions and assignments that consumers exchange in the classic protocol. All versions begin
 * with the same fields. Clients may send anything, so what cannot be read counts as empty.
 */
public final class ConsumerProtocol {

    private static final Pattern TOPIC_NAME = Pattern.compile("[a-zA-Z0-9._-]{1,249}");

    private ConsumerProtocol() {}

    public static Set<String> subscribedTopics(KafkaMemberState member) {
        Set<String> topics = new TreeSet<>();
        if (member.getProtocolsCount() == 0) {
            return topics;
        }
        ByteBuffer in = member.getProtocols(0).getMetadata().asReadOnlyByteBuffer();
        try {
            in.getShort();
            for (int left = in.getInt(); left > 0; left--) {
                topics.add(string(in));
            }
            // These names are shown to operators.
            topics.removeIf(TOPIC_NAME.asMatchPredicate().negate());
            return topics;
        } catch (BufferUnderflowException malformed) {
            return Set.of();
        }
    }

    /** Returns the assigned partition numbers by topic. */
    public static Map<String, List<Integer>> assignedPartitions(KafkaMemberState member) {
        if (member.getAssignment().isEmpty()) {
            return Map.of();
        }
        ByteBuffer in = member.getAssignment().asReadOnlyByteBuffer();
        try {
            in.getShort();
            return partitions(in);
        } catch (BufferUnderflowException malformed) {
            return Map.of();
        }
    }

    /** Returns the partitions that a member kept when it last joined. Only a cooperative member keeps any. */
    public static Map<String, List<Integer>> ownedPartitions(KafkaMemberState member) {
        ByteBuffer in = member.getProtocols(0).getMetadata().asReadOnlyByteBuffer();
        try {
            short version = in.getShort();
            for (int left = in.getInt(); left > 0; left--) {
                string(in);
            }
            int userData = Math.max(0, in.getInt());
            return version < 1 || userData > in.remaining()
                    ? Map.of()
                    : partitions(in.position(in.position() + userData));
        } catch (BufferUnderflowException malformed) {
            return Map.of();
        }
    }

    /** Returns whether a member's assignment has more than partitions, so that only its own assignor can compute one. */
    public static boolean hasCustomAssignment(KafkaMemberState member) {
        ByteBuffer in = member.getAssignment().asReadOnlyByteBuffer();
        try {
            in.getShort();
            partitions(in);
            return in.getInt() > 0;
        } catch (BufferUnderflowException malformed) {
            return !member.getAssignment().isEmpty();
        }
    }

    /** Encodes partition numbers by topic as an assignment of version 0, which every consumer reads. */
    public static ByteString assignment(Map<String, List<Integer>> partitions) {
        int size = Short.BYTES + 2 * Integer.BYTES;
        for (Map.Entry<String, List<Integer>> topic : partitions.entrySet()) {
            size += Short.BYTES
                    + topic.getKey().length()
                    + Integer.BYTES * (1 + topic.getValue().size());
        }
        ByteBuffer out = ByteBuffer.allocate(size).putShort((short) 0).putInt(partitions.size());
        partitions.forEach((topic, numbers) -> {
            out.putShort((short) topic.length())
                    .put(topic.getBytes(StandardCharsets.US_ASCII))
                    .putInt(numbers.size());
            numbers.forEach(out::putInt);
        });
        return ByteString.copyFrom(out.putInt(0).flip());
    }

    private static Map<String, List<Integer>> partitions(ByteBuffer in) {
        Map<String, List<Integer>> partitions = new TreeMap<>();
        for (int topics = in.getInt(); topics > 0; topics--) {
            List<Integer> numbers = partitions.computeIfAbsent(string(in), topic -> new ArrayList<>());
            for (int left = in.getInt(); left > 0; left--) {
                numbers.add(in.getInt());
            }
        }
        return partitions;
    }

    private static String string(ByteBuffer in) {
        byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
