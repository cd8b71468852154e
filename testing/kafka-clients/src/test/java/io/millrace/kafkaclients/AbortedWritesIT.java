package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/**
 * In Kafka's older transaction protocol, a producer keeps its epoch after an abort. Here, it gives up a connection and aborts, and
 * a request on that connection arrives during its next transaction.
 */
class AbortedWritesIT {
    private static final int PRODUCE_VERSION = 9;
    private static final int VERSION = 3;

    @SharedCluster
    private static TestCluster cluster;

    private RawClient abandoned;
    private RawClient coordinator;
    private RawClient leader;
    private RawProducer producer;

    /** The name of the topic, the group and the transactional ID. */
    private String name;

    @BeforeEach
    void abortATransaction(TestInfo test) {
        int port = cluster.config(0).kafka().port();
        abandoned = new RawClient(port);
        coordinator = new RawClient(port);
        leader = new RawClient(port);
        name = test.getTestMethod().orElseThrow().getName();
        assertThat(error(abandoned, Requests.createTopic(name, 2, 1), 7)).isEqualTo(Errors.NONE);
        for (int partition : new int[] {0, 1}) {
            Await.until(
                    "a leader", () -> error(abandoned, Requests.listOffsets(name, partition, -1), 7) == Errors.NONE);
        }
        var granted = abandoned.call(Requests.initProducerId(name), 4, InitProducerIdResponseData.class);
        producer = new RawProducer(name, granted.producerId(), granted.producerEpoch());
        accept(abandoned, producer.add(name, 0, 1));
        accept(abandoned, producer.addGroup(name));
        accept(coordinator, producer.abort());
    }

    @AfterEach
    void disconnect() {
        List.of(abandoned, coordinator, leader).forEach(RawClient::close);
    }

    @Test
    void aWriteToAPartitionThatWasNotAddedIsRejected() {
        accept(coordinator, producer.add(name, 1));

        assertThat(write(coordinator, 1, 0, "committed")).isEqualTo(Errors.NONE);
        assertThat(write(abandoned, 0, 0, "aborted")).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(write(coordinator, 0, 0, "aborted")).isEqualTo(Errors.INVALID_TXN_STATE);

        accept(coordinator, producer.commit());
        assertThat(values(0)).isEmpty();
        assertThat(values(1)).containsExactly("committed");
    }

    @Test
    void aLateWriteDoesNotTakeThePlaceOfTheNextTransactionsRecord() {
        accept(coordinator, producer.add(name, 0));

        assertThat(write(abandoned, 0, 0, "aborted")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(write(leader, 0, 0, "committed")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(write(leader, 0, 0, "committed")).as("the producer's retry").isEqualTo(Errors.NONE);
        assertThat(write(abandoned, 0, 1, "aborted too"))
                .as("the transaction is open in the partition")
                .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        accept(coordinator, producer.commit());
        assertThat(values(0)).containsExactly("committed");
    }

    @Test
    void aConnectionConfirmsEachAbortOnce() {
        accept(coordinator, producer.add(name, 1));
        assertThat(write(leader, 1, 0, "a")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(write(leader, 1, 0, "a")).isEqualTo(Errors.NONE);
        accept(coordinator, producer.commit());

        accept(coordinator, producer.add(name, 0, 1));
        assertThat(write(leader, 1, 1, "b")).isEqualTo(Errors.NONE);
        assertThat(write(abandoned, 0, 0, "aborted"))
                .as("two transactions later")
                .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        accept(coordinator, producer.abort());

        accept(coordinator, producer.add(name, 1));
        assertThat(write(leader, 1, 2, "c")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        accept(coordinator, producer.commit());
        assertThat(values(0)).isEmpty();
        assertThat(values(1)).containsExactly("a");
    }

    @Test
    void offsetsOfAGroupThatWasNotAddedAreRejected() {
        accept(coordinator, producer.add(name, 0));
        accept(coordinator, producer.addGroup("another"));

        assertThat(error(coordinator, producer.sendOffset(name, name, 7), VERSION))
                .isEqualTo(Errors.INVALID_TXN_STATE);

        accept(coordinator, producer.commit());
        assertThat(committedOffset()).isEqualTo(-1);
    }

    @Test
    void lateOffsetsDoNotCommitWithTheNextTransactionOfTheirGroup() {
        accept(coordinator, producer.addGroup(name));
        assertThat(error(abandoned, producer.sendOffset(name, name, 7), VERSION))
                .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(error(abandoned, producer.sendOffset(name, name, 8), VERSION))
                .as("another late request is no repetition")
                .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        accept(coordinator, producer.commit());
        assertThat(committedOffset()).isEqualTo(-1);

        // librdkafka sends its offsets on a connection of their own.
        accept(coordinator, producer.addGroup(name));
        assertThat(error(leader, producer.sendOffset(name, name, 3), VERSION))
                .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        accept(leader, producer.sendOffset(name, name, 3));
        accept(coordinator, producer.commit());
        assertThat(committedOffset()).isEqualTo(3);
    }

    @Test
    void twoProducersShareAConnection() {
        var granted = coordinator.call(Requests.initProducerId(name + "-2"), 4, InitProducerIdResponseData.class);
        RawProducer other = new RawProducer(name + "-2", granted.producerId(), granted.producerEpoch());
        accept(coordinator, other.add(name, 0));
        accept(coordinator, other.abort());
        List<RawProducer> both = List.of(producer, other);
        both.forEach(it -> accept(coordinator, it.add(name, 0)));
        both.forEach(it -> accept(coordinator, it.addGroup(name)));

        both.forEach(it ->
                assertThat(error(leader, it.produce(name, 0, 0, "v"), VERSION)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS));
        both.forEach(it -> accept(leader, it.produce(name, 0, 0, "v")));
        both.forEach(it -> assertThat(error(leader, it.sendOffset(name, name, 1), VERSION))
                .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS));
        both.forEach(it -> accept(leader, it.sendOffset(name, name, 1)));
        both.forEach(it -> accept(coordinator, it.commit()));
    }

    private Errors write(RawClient connection, int partition, int sequence, String value) {
        return error(connection, producer.produce(name, partition, sequence, value), PRODUCE_VERSION);
    }

    private static void accept(RawClient connection, ApiMessage request) {
        assertThat(error(connection, request, VERSION)).isEqualTo(Errors.NONE);
    }

    private static Errors error(RawClient connection, ApiMessage request, int version) {
        ApiMessage response = connection.call(request, version, ApiMessage.class);
        return AbstractResponse.parseResponse(
                        ApiKeys.forId(request.apiKey()),
                        MessageUtil.toByteBufferAccessor(response, (short) version),
                        (short) version)
                .errorCounts()
                .keySet()
                .stream()
                .filter(error -> error != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
    }

    private List<String> values(int partition) {
        FetchResponseData fetched = coordinator.call(
                Requests.fetch(name, partition, 0).setIsolationLevel((byte) 1), 12, FetchResponseData.class);
        List<String> values = new ArrayList<>();
        FetchResponse.recordsOrFail(fetched.responses().get(0).partitions().get(0))
                .records()
                .forEach(record -> values.add(UTF_8.decode(record.value()).toString()));
        return values;
    }

    private long committedOffset() {
        return coordinator
                .call(Requests.committed(name, name), 7, OffsetFetchResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .committedOffset();
    }
}
