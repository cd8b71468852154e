package io.millrace.chaos.container;

import java.time.Duration;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** Records what a Kafka consumer waits for while it gets no records, for {@code IdleChecker}. For the consumer's thread. */
final class IdleWatch {
    private static final long INTERVAL_MICROS = 10_000_000;

    private final String member;
    private final Consumer<?, ?> consumer;
    private final Recorder recorder;
    private long since;
    private long noted;
    private boolean served;

    IdleWatch(String member, Consumer<?, ?> consumer, Recorder recorder) {
        this.member = member;
        this.consumer = consumer;
        this.recorder = recorder;
        since = recorder.now();
        noted = since;
    }

    void polled(int records) {
        long now = recorder.now();
        if (records > 0) {
            served = true;
            since = now;
            noted = now;
        } else if (now - noted >= INTERVAL_MICROS) {
            noted = now;
            recorder.idle(member, since, state());
        }
    }

    /** Returns whether the consumer has ever got a record. */
    boolean wasServed() {
        return served;
    }

    /** Tells a rebalance that does not end from a missing offset, from a fetch that stalls, and from an end that does not advance. */
    private String state() {
        if (consumer.assignment().isEmpty()) {
            return "it has no partitions in " + consumer.groupMetadata();
        }
        return consumer.assignment().stream()
                .map(partition -> partition + " " + stateOf(partition))
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private String stateOf(TopicPartition partition) {
        try {
            long position = consumer.position(partition, Duration.ofMillis(100));
            String lag = consumer.currentLag(partition).stream()
                    .mapToObj(records -> records + " records before its end")
                    .findFirst()
                    .orElse("and its end is unknown");
            return "is at offset " + position + ", " + lag;
        } catch (TimeoutException e) {
            return "has no position";
        } catch (IllegalStateException e) {
            // In the consumer protocol, another thread changes the assignment.
            return "was just revoked";
        }
    }
}
