package io.millrace.chaos.whole;

import static io.millrace.chaos.accounting.Guarantee.COMPLETE;
import static io.millrace.chaos.accounting.Guarantee.ORDERED;
import static io.millrace.chaos.accounting.Guarantee.REFERENCE;
import static io.millrace.chaos.accounting.Guarantee.UNIQUE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.chaos.accounting.Guarantee;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Clients that read until they are closed. One thread starts and closes them. */
final class Readers implements AutoCloseable {
    private static final String SHARE_GROUP = "sharers";
    private static final Duration POLL = Duration.ofMillis(500);

    private final Cluster cluster;
    private final Journal journal;
    private final Loops loops;
    private final List<Tap> taps = new ArrayList<>();

    Readers(Cluster cluster, Journal journal) {
        this.cluster = cluster;
        this.journal = journal;
        loops = new Loops(journal);
    }

    /** Starts the readers whose positions the cluster stores. */
    void consume(String kafkaProtocol, Volume volume) {
        worker();
        worker();
        kafkaGroup(kafkaProtocol);
        queue(Streams.JOBS, Streams.JOBS, volume.receivePause);
        Streams.TIERED.forEach(stream -> queue(Streams.queueOver(stream), stream, volume.receivePause));
    }

    /** Starts a member of a share group, which a cluster lacks until its upgrade is finalized. */
    void share() throws ExecutionException, InterruptedException {
        try (Admin admin = Admin.create(cluster.kafkaSettings())) {
            List<AlterConfigOp> configs = Stream.of(
                            new ConfigEntry("share.auto.offset.reset", "earliest"),
                            new ConfigEntry("share.isolation.level", "read_committed"),
                            new ConfigEntry("share.delivery.count.limit", "25"))
                    .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                    .toList();
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, SHARE_GROUP), configs))
                    .all()
                    .get();
        }
        Map<String, Object> settings = cluster.kafkaSettings();
        settings.put("group.id", SHARE_GROUP);
        Map<String, Tap> byStream = new HashMap<>();
        Streams.ALL.forEach(stream -> byStream.put(stream, tap("share group", stream, COMPLETE)));
        KafkaShareConsumer<String, String> consumer =
                loops.own(new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer()));
        consumer.subscribe(Streams.ALL);
        loops.repeat(
                SHARE_GROUP,
                Duration.ZERO,
                () -> consumer.poll(POLL)
                        .forEach(record -> byStream.get(record.topic()).saw(record.value(), "")));
    }

    /** Reads a stream from its beginning through both protocols, while it is written. */
    void replay(String name, String stream) {
        follow(cluster.client(), stream, ReaderOptions.subscribed(), tap(name, stream, COMPLETE, UNIQUE, ORDERED));
        kafkaReplay("Kafka " + name, stream);
    }

    /** Reads all streams from their beginning through both protocols, after the last write. */
    void readBack() {
        for (String stream : Streams.ALL) {
            follow(
                    cluster.client(),
                    stream,
                    ReaderOptions.polling(),
                    tap("last read", stream, COMPLETE, UNIQUE, ORDERED, REFERENCE));
            kafkaReplay("last Kafka read", stream);
        }
    }

    void follow(MillraceClient client, String stream, ReaderOptions options, Tap tap) {
        StreamReader reader = loops.own(client.reader(stream, options));
        loops.repeat("reader of " + stream, Duration.ZERO, () -> {
            for (ReadRecord record : reader.poll(POLL)) {
                tap.saw(
                        new String(record.data(), UTF_8),
                        record.sequenceNumber().toString());
            }
        });
    }

    /** Releases these readers from writes that end after the given time. */
    void cutOff(long time) {
        taps.forEach(tap -> tap.cutOff(time));
    }

    private void worker() {
        ConsumerGroup.Builder group = cluster.client().consumerGroup("workers").checkpointEvery(Duration.ofSeconds(3));
        Map<String, Tap> byStream = new HashMap<>();
        for (String stream : Streams.ALL) {
            group.stream(stream, StartPosition.trimHorizon());
            byStream.put(stream, tap("group", stream, COMPLETE, ORDERED));
        }
        loops.own(group.start(record -> byStream.get(record.stream())
                .saw(new String(record.data(), UTF_8), record.sequenceNumber().toString())));
    }

    private void kafkaGroup(String protocol) {
        Map<String, Object> settings = new HashMap<>(Map.of("group.id", "consumers", "group.protocol", protocol));
        if (protocol.equals("classic")) {
            settings.put("session.timeout.ms", 10_000);
        }
        Map<String, Tap> byStream = new HashMap<>();
        Streams.ALL.forEach(stream -> byStream.put(stream, kafkaTap("Kafka group", stream, COMPLETE)));
        KafkaConsumer<String, String> consumer = consumer(settings);
        consumer.subscribe(Streams.ALL);
        loops.repeat(
                "Kafka group",
                POLL,
                () -> consumer.poll(POLL)
                        .forEach(record -> byStream.get(record.topic()).saw(record.value(), "")));
    }

    private void kafkaReplay(String name, String stream) {
        Tap tap = kafkaTap(name, stream, COMPLETE, UNIQUE);
        KafkaConsumer<String, String> consumer = consumer(Map.of());
        loops.repeat(name + " of " + stream, Duration.ZERO, () -> {
            Set<TopicPartition> partitions = new HashSet<>(consumer.assignment());
            consumer.partitionsFor(stream, Waits.LIMIT)
                    .forEach(partition -> partitions.add(new TopicPartition(stream, partition.partition())));
            consumer.assign(partitions);
            consumer.poll(POLL).forEach(record -> tap.saw(record.value(), ""));
        });
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        Map<String, Object> settings = cluster.kafkaSettings();
        settings.putAll(more);
        settings.put("isolation.level", "read_committed");
        settings.put("auto.offset.reset", "earliest");
        settings.put("allow.auto.create.topics", false);
        settings.put("max.poll.records", 20_000);
        return loops.own(new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer()));
    }

    /** Kafka consumers do not wait for parent shards, so only keys that stay in their partition have an order. */
    private Tap kafkaTap(String name, String stream, Guarantee... guarantees) {
        List<Guarantee> all = new ArrayList<>(List.of(guarantees));
        if (Streams.TOPICS.contains(stream)) {
            all.add(ORDERED);
        }
        return tap(name, stream, all.toArray(Guarantee[]::new));
    }

    /** A queue that cannot be counted gives the reason in its error. */
    private static String problemOf(QueueClient queues, String queue) {
        try {
            return queues.stats(queue).problem().orElse("");
        } catch (RuntimeException e) {
            if (String.valueOf(e.getMessage()).contains("could not be counted")) {
                return e.getMessage();
            }
            throw e;
        }
    }

    /** A message may be received twice, but a second successful delete means that it was stored twice or came back. */
    private void queue(String queue, String stream, Duration pause) {
        QueueClient queues = cluster.client().queues();
        Tap received = tap("queue", stream, COMPLETE, ORDERED).reportedBy(() -> problemOf(queues, queue));
        Tap deleted = tap("queue deletes", stream, UNIQUE);
        loops.repeat(queue, pause, () -> {
            try {
                List<QueueMessage> messages =
                        queues.receive(queue, ReceiveOptions.upTo(1000).withWaitTime(POLL));
                messages.forEach(message -> received.saw(message.text(), ""));
                if (!messages.isEmpty()) {
                    List<Boolean> results = queues.delete(
                            queue,
                            messages.stream().map(QueueMessage::receiptHandle).toList());
                    IntStream.range(0, messages.size())
                            .filter(results::get)
                            .forEach(i -> deleted.saw(messages.get(i).text(), ""));
                }
            } catch (MillraceException e) {
                journal.note(queue + ": " + e.getMessage());
            }
        });
    }

    private Tap tap(String name, String stream, Guarantee... guarantees) {
        Tap tap = journal.tap(name, stream, guarantees);
        taps.add(tap);
        return tap;
    }

    @Override
    public void close() {
        loops.close();
    }
}
