package io.millrace.chaos.container;

import io.millrace.chaos.history.Item;
import io.millrace.chaos.history.Op;
import io.millrace.chaos.history.Outcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Two members of a Kafka group, one of which repeatedly leaves and joins. They commit what they have processed. Each
 * partition's committed offset is a register that an admin client reads, so a lost commit is not linearizable.
 */
final class KafkaGroup extends StreamFollower {
    private static final long PAUSE_MILLIS = 200;
    private static final long MEMBERSHIP_MICROS = 15_000_000;
    private static final int READ_TIMEOUT_MILLIS = 5000;

    private final KafkaTopic topic;
    private final String protocol;
    private final String group;
    private final Recorder recorder;

    /** @param protocol the value of {@code group.protocol} */
    KafkaGroup(KafkaTopic topic, String protocol, Recorder recorder) {
        super(protocol + "-offsets", ConcurrentHashMap.newKeySet());
        this.topic = topic;
        this.protocol = protocol;
        this.group = topic.name() + "-" + protocol;
        this.recorder = recorder;
    }

    @Override
    void start() {
        // Kafka lets a member finish records of a partition that it has lost, so the group counts as one worker.
        topic.partitions()
                .forEach(partition -> recorder.started(group, topic.shard(partition.partition()) + "@" + group));
        threads().start(group + "-steady", () -> member(group + "-steady", Long.MAX_VALUE));
        threads().start(group + "-changing", () -> {
            while (threads().goOnAfter(PAUSE_MILLIS)) {
                member(group + "-changing", recorder.now() + MEMBERSHIP_MICROS);
            }
        });
        super.start();
    }

    private void member(String name, long untilMicros) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "group.id",
                group,
                "group.protocol",
                protocol,
                "auto.offset.reset",
                "earliest",
                "max.poll.records",
                5000));
        if (protocol.equals("classic")) {
            settings.putAll(Map.of("session.timeout.ms", 6000, "heartbeat.interval.ms", 1000));
        }
        try (KafkaConsumer<String, byte[]> consumer = topic.consumer(settings)) {
            consumer.subscribe(List.of(topic.name()));
            IdleWatch watch = new IdleWatch(name, consumer, recorder);
            // A new member stays until it gets a record, because leaving would hide a join that never completes.
            while (threads().goOnAfter(PAUSE_MILLIS) && (recorder.now() < untilMicros || !watch.wasServed())) {
                ConsumerRecords<String, byte[]> records = poll(consumer);
                watch.polled(records.count());
                process(consumer, records);
            }
        } catch (KafkaException e) {
            // An application would crash here, so no fault may cause it.
            recorder.failedRead(Op.FINAL + group, recorder.now(), "", e + ", caused by " + e.getCause());
        }
    }

    /**
     * In the consumer protocol, Kafka's client throws if a fault keeps it from the committed offsets for longer than our short {@code
     * default.api.timeout.ms}. The next poll asks again.
     */
    private ConsumerRecords<String, byte[]> poll(KafkaConsumer<String, byte[]> consumer) {
        try {
            return consumer.poll(Duration.ofMillis(PAUSE_MILLIS));
        } catch (TimeoutException e) {
            if (protocol.equals("classic")) {
                throw e;
            }
            System.out.println("A member of " + group + " polls again after " + e);
            return ConsumerRecords.empty();
        }
    }

    private void process(KafkaConsumer<String, byte[]> consumer, ConsumerRecords<String, byte[]> records) {
        if (records.isEmpty()) {
            return;
        }
        long from = recorder.now();
        for (TopicPartition partition : records.partitions()) {
            List<Item> items = topic.items(records.records(partition));
            recorder.processed(group, from, topic.shard(partition.partition()) + "@" + group, items);
            saw(items);
        }
        String error = "";
        try {
            consumer.commitSync(records.nextOffsets());
        } catch (RetriableException | CommitFailedException | RebalanceInProgressException e) {
            // The client repeats commits, so an earlier attempt may have been stored.
            error = e.toString();
        }
        for (Map.Entry<TopicPartition, OffsetAndMetadata> next :
                records.nextOffsets().entrySet()) {
            recorder.changed(
                    group,
                    Op.WRITE,
                    error.isEmpty() ? Outcome.OK : Outcome.INFO,
                    from,
                    register(next.getKey()),
                    "",
                    Long.toString(next.getValue().offset()),
                    error);
        }
    }

    @Override
    void run() {
        Map<String, Object> settings = topic.settings();
        try (Admin admin = Admin.create(settings)) {
            while (threads().goOnAfter(PAUSE_MILLIS)) {
                readOffsets(admin, group + "-admin");
            }
        }
    }

    /** Also reads the offsets once more after the last commit. */
    @Override
    void stop() {
        super.stop();
        try (Admin admin = Admin.create(topic.settings())) {
            readOffsets(admin, Op.FINAL + group);
        }
    }

    private void readOffsets(Admin admin, String process) {
        long from = recorder.now();
        try {
            Map<TopicPartition, OffsetAndMetadata> offsets = admin.listConsumerGroupOffsets(
                            group, new ListConsumerGroupOffsetsOptions().timeoutMs(READ_TIMEOUT_MILLIS))
                    .partitionsToOffsetAndMetadata()
                    .get();
            for (TopicPartition partition : topic.partitions()) {
                OffsetAndMetadata committed = offsets.get(partition);
                recorder.got(
                        process,
                        Outcome.OK,
                        from,
                        register(partition),
                        committed == null ? "" : Long.toString(committed.offset()),
                        "");
            }
        } catch (ExecutionException e) {
            recorder.got(process, Outcome.INFO, from, group, "", String.valueOf(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while reading the offsets of " + group, e);
        }
    }

    private String register(TopicPartition partition) {
        return group + "/" + partition.partition();
    }
}
