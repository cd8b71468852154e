package io.millrace.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.testkit.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Kafka producers that write one record to each partition and never return. They are only IDs in pipelined requests, because as
 * many real clients would take minutes to start. Not thread-safe.
 */
public final class FormerProducers {

    private static final int INIT_VERSION = 1;
    private static final int PRODUCE_VERSION = 7;
    private static final int PRODUCERS_PER_REQUEST = 100;

    private final int count;
    private final List<Long> ids = new ArrayList<>();

    public FormerProducers(int count) {
        this.count = count;
    }

    /**
     * Has every producer write to these partitions. A repeated call stores nothing twice.
     *
     * @throws org.apache.kafka.common.errors.ApiException if a server rejects a request
     */
    public void write(String topic, List<TopicPartitionInfo> partitions) {
        if (partitions.stream().anyMatch(partition -> partition.leader() == null)) {
            throw Errors.LEADER_NOT_AVAILABLE.exception(topic + " has a partition without a leader");
        }
        register(partitions.get(0).leader());
        Map<Node, List<TopicPartitionInfo>> byLeader =
                partitions.stream().collect(Collectors.groupingBy(TopicPartitionInfo::leader));
        byLeader.forEach((leader, led) ->
                KafkaRequests.call(leader, PRODUCE_VERSION, produce(topic, led), ProduceResponseData.class).stream()
                        .flatMap(response -> response.responses().stream())
                        .flatMap(response -> response.partitionResponses().stream())
                        .forEach(result -> Errors.forCode(result.errorCode()).maybeThrow()));
    }

    private void register(Node broker) {
        var requests = IntStream.range(ids.size(), count)
                .mapToObj(i -> new InitProducerIdRequestData().setTransactionalId(null))
                .toList();
        for (var response : KafkaRequests.call(broker, INIT_VERSION, requests, InitProducerIdResponseData.class)) {
            Errors.forCode(response.errorCode()).maybeThrow();
            ids.add(response.producerId());
        }
    }

    /** The servers accept several batches for a partition in one request, which saves most of the time. */
    private List<ProduceRequestData> produce(String topic, List<TopicPartitionInfo> partitions) {
        List<ProduceRequestData> requests = new ArrayList<>();
        for (int first = 0; first < count; first += PRODUCERS_PER_REQUEST) {
            var data = new ProduceRequestData.TopicProduceData().setName(topic);
            for (long id : ids.subList(first, Math.min(count, first + PRODUCERS_PER_REQUEST))) {
                partitions.forEach(partition -> data.partitionData().add(batch(id, partition.partition())));
            }
            ProduceRequestData request =
                    new ProduceRequestData().setAcks((short) -1).setTimeoutMs((int) Await.LIMIT.toMillis());
            request.topicData().add(data);
            requests.add(request);
        }
        return requests;
    }

    private static ProduceRequestData.PartitionProduceData batch(long id, int partition) {
        return new ProduceRequestData.PartitionProduceData()
                .setIndex(partition)
                .setRecords(MemoryRecords.withIdempotentRecords(
                        Compression.NONE, id, (short) 0, 0, new SimpleRecord("former".getBytes(UTF_8))));
    }
}
