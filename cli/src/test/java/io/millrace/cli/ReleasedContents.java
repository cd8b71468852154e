package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.AdminClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.FunctionDescription;
import io.millrace.client.FunctionSettings;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.ObjectDestination;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueStats;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.ShardDescription;
import io.millrace.client.StreamDescription;
import io.millrace.client.StreamReader;
import io.millrace.client.TopicDescription;
import io.millrace.testkit.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Lists what a server holds, in the form of a release's {@code contents.txt}. It leaves out everything that depends on when it is
 * asked. The generator of those files compiles this class too, so it uses no other class of the tests.
 */
public final class ReleasedContents {

    private final MillraceClient client;
    private final URI gateway;
    private final String bootstrap;
    private final List<String> lines = new ArrayList<>();

    private ReleasedContents(MillraceClient client, URI gateway, String bootstrap) {
        this.client = client;
        this.gateway = gateway;
        this.bootstrap = bootstrap;
    }

    /** Returns the lines for the data that the release of a feature level has written. */
    public static List<String> read(int level, MillraceClient client, URI gateway, String bootstrap) {
        ReleasedContents contents = new ReleasedContents(client, gateway, bootstrap);
        contents.addStreams();
        contents.addGroupsAndKeys();
        if (level >= 5) {
            contents.addDeliveries();
            contents.addUsersAndTables();
        }
        if (level >= 6) {
            contents.addPayments();
            contents.addQueues();
            contents.addFunctionsAndEncryption();
        }
        if (level >= 7) {
            List.of("tiered", "compacted", "moved", "transfers", "moving").forEach(contents::addTopic);
        }
        if (level >= 8) {
            client.operations()
                    .deletedStreams()
                    .forEach(stream -> contents.addWords("deleted stream", stream.name(), stream.deleted()));
        }
        return contents.lines;
    }

    private void addStreams() {
        AdminClient admin = client.admin();
        for (StreamDescription named : admin.listStreams()) {
            String name = named.name();
            StreamDescription stream = admin.describeStream(name);
            addWords(
                    "stream",
                    name,
                    stream.status(),
                    stream.retention(),
                    stream.created(),
                    stream.maxRecordKib(),
                    stream.mode(),
                    new TreeMap<>(admin.listTags(name)));
            for (ShardDescription shard : admin.listShards(name)) {
                addWords(
                        "shard",
                        shard.shardId(),
                        shard.parents(),
                        shard.range().start(),
                        shard.range().end(),
                        shard.startingSequenceNumber(),
                        shard.endingSequenceNumber());
            }
            admin.listConsumers(name).forEach(consumer -> addWords("consumer", consumer.name(), consumer.created()));
            recordsByShard(name).forEach((shard, records) -> {
                addWords("records of", name, shard + ":", records.size());
                records.forEach(record -> addWords(
                        record.sequenceNumber() + "." + record.subSequenceNumber(),
                        record.partitionKey(),
                        record.arrivalMillis(),
                        Arrays.hashCode(record.data())));
            });
        }
    }

    private Map<String, List<ReadRecord>> recordsByShard(String stream) {
        List<ReadRecord> all = new ArrayList<>();
        try (StreamReader reader = client.reader(stream, ReaderOptions.polling().untilTip())) {
            while (!reader.isFinished()) {
                all.addAll(reader.poll(Duration.ofMillis(500)));
            }
        }
        return all.stream().collect(Collectors.groupingBy(ReadRecord::shardId, TreeMap::new, Collectors.toList()));
    }

    private void addGroupsAndKeys() {
        for (GroupDescription named : client.groups().listGroups()) {
            GroupDescription group = client.groups().describeGroup(named.name());
            addWords("group", group.name(), group.created(), group.failover());
            group.leases()
                    .forEach(lease -> addWords(
                            "lease",
                            lease.stream(),
                            lease.shardId(),
                            lease.epoch(),
                            lease.position(),
                            lease.sequenceNumber()));
        }
        client.admin()
                .listAccessKeys()
                .forEach(key -> addWords("access key", key.id(), key.description(), key.created()));
    }

    private void addDeliveries() {
        for (DeliveryDescription delivery : client.deliveries().list()) {
            ObjectDestination to = delivery.destination();
            addList(
                    "delivery",
                    delivery.name(),
                    delivery.id(),
                    delivery.version(),
                    delivery.created(),
                    delivery.status(),
                    delivery.stream(),
                    delivery.format(),
                    delivery.schema(),
                    to.bucket(),
                    to.keyTemplate(),
                    to.errorPrefix(),
                    to.compression(),
                    to.freshness());
        }
        client.schemas()
                .list()
                .forEach(schema -> addList(
                        "schema",
                        schema.name(),
                        schema.version(),
                        schema.updated(),
                        schema.columns(),
                        schema.deliveries()));
    }

    private void addUsersAndTables() {
        client.access()
                .identities()
                .forEach(identity -> addList("identity", identity.name(), identity.policies(), identity.groups()));
        client.access().policies().stream()
                .filter(policy -> !policy.builtIn())
                .forEach(policy -> addList("policy", policy.name(), policy.document()));
        addList("tables", callDynamoDb("ListTables", "{}"));
        addList("leases", callDynamoDb("Scan", "{\"TableName\": \"invoices\", \"ConsistentRead\": true}"));
    }

    private String callDynamoDb(String operation, String body) {
        HttpRequest request = HttpRequest.newBuilder(gateway)
                .version(HttpClient.Version.HTTP_1_1)
                .header("X-Amz-Target", "DynamoDB_20120810." + operation)
                .header("Content-Type", "application/x-amz-json-1.0")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return HttpClient.newHttpClient()
                .sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    private void addPayments() {
        TopicDescription topic = client.topics().describe("payments");
        addList("topic", topic.name(), topic.partitioning(), topic.configs().get("retention.ms"));
        topic.partitions()
                .forEach(partition -> partition
                        .shards()
                        .forEach(shard ->
                                addList("partition", partition.number(), shard.shardId(), shard.baseOffset())));
        List<TopicPartition> partitions = List.of(new TopicPartition("payments", 0), new TopicPartition("payments", 1));
        try (KafkaConsumer<String, String> consumer = consumer()) {
            Map<TopicPartition, OffsetAndMetadata> offsets = consumer.committed(Set.copyOf(partitions));
            for (TopicPartition partition : partitions) {
                OffsetAndMetadata offset = offsets.get(partition);
                addList("committed", partition, offset.offset(), offset.leaderEpoch(), offset.metadata());
            }
            poll(consumer, partitions)
                    .forEach(record -> addList(
                            "kafka",
                            record.partition(),
                            record.offset(),
                            record.timestamp(),
                            record.key(),
                            record.value(),
                            Arrays.toString(record.headers().lastHeader("trace").value())));
        }
    }

    private void addTopic(String topic) {
        addList("group of", topic, client.admin().listShards(topic).get(0).group());
        try (KafkaConsumer<String, String> consumer = consumer()) {
            for (ConsumerRecord<String, String> record : poll(consumer, List.of(new TopicPartition(topic, 0)))) {
                List<String> headers = Stream.of(record.headers().toArray())
                        .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                        .toList();
                addList(topic, record.offset(), record.timestamp(), record.key(), record.value(), headers);
            }
        }
    }

    private KafkaConsumer<String, String> consumer() {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        "ledger",
                        "enable.auto.commit",
                        "false",
                        "isolation.level",
                        "read_committed",
                        "fetch.max.wait.ms",
                        "10"),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private static List<ConsumerRecord<String, String>> poll(
            KafkaConsumer<String, String> consumer, List<TopicPartition> partitions) {
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        Await.until("the consumer has reached " + ends, () -> {
            consumer.poll(Duration.ofMillis(20)).forEach(records::add);
            return partitions.stream().allMatch(partition -> consumer.position(partition) >= ends.get(partition));
        });
        records.sort(Comparator.comparingInt(ConsumerRecord::partition));
        return records;
    }

    private void addQueues() {
        QueueClient queues = client.queues();
        for (QueueDescription queue : queues.list()) {
            QueueSettings settings = queue.settings();
            addList(
                    "queue",
                    queue.name(),
                    queue.id(),
                    queue.created(),
                    queue.stream(),
                    settings.ordered(),
                    settings.visibilityTimeout(),
                    settings.maxReceiveCount(),
                    settings.deadLetterQueue());
            QueueStats stats = queues.stats(queue.name());
            addList("messages", stats.available(), stats.inFlight(), stats.delayed(), stats.deadLetters());
            queues.peek(queue.name(), ReceiveOptions.upTo(10)).forEach(message -> addMessage("message", message));
            if (stats.deadLetters() > 0) {
                queues.peek(queue.name(), ReceiveOptions.upTo(10).ofDeadLetters())
                        .forEach(message -> addMessage("dead letter", message));
            }
        }
    }

    private void addMessage(String kind, QueueMessage message) {
        addList(
                kind,
                message.messageId(),
                message.text(),
                new TreeMap<>(message.attributes()).keySet(),
                message.groupId(),
                message.deduplicationId(),
                message.sequenceNumber(),
                message.sent(),
                message.receiveCount(),
                message.deadLetterSource());
    }

    private void addFunctionsAndEncryption() {
        for (FunctionDescription named : client.functions().list()) {
            FunctionDescription function = client.functions().describe(named.name());
            FunctionSettings settings = function.settings();
            addList(
                    "function",
                    function.name(),
                    function.id(),
                    function.version(),
                    function.created(),
                    function.status(),
                    settings.stream(),
                    settings.handler(),
                    settings.batchSize(),
                    settings.maxRetries(),
                    settings.bisect(),
                    settings.onFailure().orElseThrow().name(),
                    function.counts().delivered());
        }
        client.encryption()
                .status()
                .streams()
                .forEach(stream ->
                        addList("encryption", stream.name(), stream.keyId(), stream.encrypted(), stream.dataKeys()));
    }

    private void addWords(Object... values) {
        lines.add(Stream.of(values).map(String::valueOf).collect(Collectors.joining(" ")));
    }

    private void addList(Object... values) {
        lines.add(Arrays.toString(values).replace('\n', ' '));
    }
}
