package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.KafkaRequests;
import io.millrace.testkit.cluster.TestCluster;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** The oldest Kafka producer of a topic of a release, which outlives the upgrade. It speaks the older transaction protocol. */
final class ReleasedProducer {

    private final String topic;
    private final @Nullable String transactionalId;
    private final long timestamp;
    private final Node broker;
    private final ProducerState state;

    ReleasedProducer(TestCluster cluster, String topic, @Nullable String transactionalId)
            throws ExecutionException, InterruptedException {
        this.topic = topic;
        this.transactionalId = transactionalId;
        // A repeated batch must equal the first, which has this time.
        timestamp = cluster.client().admin().describeStream("shared").created().toEpochMilli();
        broker = new Node(0, "127.0.0.1", cluster.config(0).kafka().port());
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            state =
                    admin
                            .describeProducers(List.of(partition))
                            .partitionResult(partition)
                            .get()
                            .activeProducers()
                            .stream()
                            .min(Comparator.comparingLong(ProducerState::lastTimestamp)
                                    .thenComparingLong(ProducerState::producerId))
                            .orElseThrow();
        }
    }

    /** Sends a batch of one record, and returns its offset. */
    long send(int sequence, String value) {
        SimpleRecord record = new SimpleRecord(timestamp, new byte[] {'a'}, value.getBytes(UTF_8));
        short epoch = (short) state.producerEpoch();
        MemoryRecords records = transactionalId == null
                ? MemoryRecords.withIdempotentRecords(Compression.NONE, state.producerId(), epoch, sequence, record)
                : MemoryRecords.withTransactionalRecords(Compression.NONE, state.producerId(), epoch, sequence, record);
        var request = new ProduceRequestData()
                .setTransactionalId(transactionalId)
                .setAcks((short) -1)
                .setTimeoutMs(30_000);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
        var result = KafkaRequests.call(broker, 7, List.of(request), ProduceResponseData.class)
                .get(0)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        Errors.forCode(result.errorCode()).maybeThrow();
        return result.baseOffset();
    }

    void commit() {
        var request = new EndTxnRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(state.producerId())
                .setProducerEpoch((short) state.producerEpoch())
                .setCommitted(true);
        // The protocol has the producer ask again while the commit is in progress.
        Await.until("the commit is complete", () -> {
            Errors.forCode(KafkaRequests.call(broker, 1, List.of(request), EndTxnResponseData.class)
                            .get(0)
                            .errorCode())
                    .maybeThrow();
            return true;
        });
    }
}
