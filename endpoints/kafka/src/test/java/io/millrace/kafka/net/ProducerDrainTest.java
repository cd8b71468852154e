package io.millrace.kafka.net;

import static io.millrace.kafka.net.TestPort.frame;
import static io.millrace.kafka.net.TestPort.receive;
import static io.millrace.kafka.net.TestPort.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.Growth;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.StreamStage;
import io.millrace.proto.storage.v1.StreamState;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The topic "t" grows from one partition to two. */
class ProducerDrainTest {
    private static final long STREAM = 1;
    private static final long PROCESS = 9;
    private static final Duration MOMENT = Duration.ofMillis(100);

    private final TestPort port = new TestPort();
    private final EmbeddedChannel channel = port.connect();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void aProducerGetsItsResponsesAndLosesNoWriteThatItCannotRepeat() {
        introduce(channel, "apache-kafka-java");
        send(channel, frame(produce(1, keyOf(0)), 9, 1));
        announce(channel);
        send(channel, frame(produce(1, keyOf(0)), 9, 2));
        send(channel, frame(produce(0, keyOf(0)), 9, 3));
        assertThat(port.started).hasSize(1);

        answerLast(channel);
        receive(channel, ApiKeys.PRODUCE, 9, 1);
        assertThat(port.started.stream().map(it -> ((ProduceRequestData) it.request()).acks()))
                .containsExactly((short) 1, (short) 0);

        assertThat(isDrainedAfter(HangUp.PATIENCE.minus(MOMENT))).isFalse();
        assertThat(isDrainedAfter(MOMENT)).isFalse();
        assertThat(channel.isOpen()).isFalse();
        assertThat(isDrainedAfter(Growth.QUIET)).isTrue();
    }

    @Test
    void onlyPossibleProducersThatCanBearItAreDisconnected() {
        EmbeddedChannel fresh = ask(port.connect(), metadata("t"), 12);
        EmbeddedChannel other = ask(port.connect(), metadata("other"), 12);
        EmbeddedChannel consumer = ask(ask(port.connect(), metadata("t"), 12), new FetchRequestData(), 12);
        EmbeddedChannel busy = ask(port.connect(), produce(1, keyOf(0)), 9);
        ask(channel, produce(1, keyOf(0)), 9);
        send(channel, frame(new CreatePartitionsRequestData(), 3, 1));

        announce(fresh, other, consumer, busy, channel);
        answerLast(channel);
        ask(busy, produce(1, keyOf(0)), 9);
        List<EmbeddedChannel> all = List.of(fresh, other, consumer, busy, channel);
        all.forEach(each -> port.pass(ClientRefresh.IDLE, each));
        all.forEach(EmbeddedChannel::runPendingTasks);
        all.forEach(each -> port.pass(HangUp.PATIENCE, each));

        assertThat(all).map(EmbeddedChannel::isOpen).containsExactly(false, true, true, true, true);
    }

    @Test
    void onlyBatchesThatWereHashedForTheOldCountProlongTheWait() {
        introduce(channel, "apache-kafka-java");
        announce(channel);
        ask(channel, produce(1, keyOf(0)), 9);
        assertThat(isDrainedAfter(Duration.ZERO)).isTrue();

        send(channel, frame(produce(1, keyOf(1)), 9, 1));
        assertThat(isDrainedAfter(Growth.QUIET.plus(MOMENT))).isFalse();
        answerLast(channel);
        assertThat(isDrainedAfter(Growth.QUIET.minus(MOMENT))).isFalse();
        assertThat(isDrainedAfter(MOMENT)).isTrue();
    }

    @Test
    void librdkafkaHasOneOldWriteCutOffEvenAfterTheGrowth() {
        announce(channel);
        change(MetadataRecords.processGone(PROCESS));

        introduce(channel, "librdkafka");
        send(channel, frame(produce(1, keyOf(1)), 9, 1));
        port.pass(HangUp.PATIENCE, channel);
        assertThat(port.started).isEmpty();
        assertThat(channel.outboundMessages()).isEmpty();
        assertThat(channel.isOpen()).isFalse();

        EmbeddedChannel next = port.connect();
        introduce(next, "librdkafka");
        send(next, frame(produce(1, keyOf(1)), 9, 1));
        assertThat(port.started).hasSize(1);
    }

    @Test
    void librdkafkaMaySendWhatItHasQueuedHoweverLongItTakesToReconnect() {
        announce(channel);
        port.pass(Growth.QUIET, channel);
        introduce(channel, "librdkafka");
        send(channel, frame(produce(1, keyOf(1)), 9, 1));
        port.pass(HangUp.PATIENCE, channel);
        assertThat(channel.isOpen()).isFalse();

        EmbeddedChannel next = port.connect();
        introduce(next, "librdkafka");
        send(next, frame(produce(1, keyOf(1)), 9, 1));
        assertThat(port.started).as("after the reconnection").hasSize(1);
        answerLast(next);

        port.pass(Growth.QUIET, next);
        send(next, frame(produce(1, keyOf(1)), 9, 2));
        assertThat(port.started).as("if it has not refreshed").hasSize(1);
    }

    @Test
    void otherClientsThatUseTheOldCountAreDisconnectedInTheirFirstPause() {
        announce(channel);
        change(MetadataRecords.processGone(PROCESS));
        ask(channel, produce(1, keyOf(1)), 9);
        ask(channel, produce(1, keyOf(0)), 9);
        port.pass(ClientRefresh.PAUSE, channel);
        port.pass(HangUp.PATIENCE, channel);
        assertThat(channel.isOpen()).as("busy").isTrue();

        ask(channel, produce(1, keyOf(1)), 9);
        port.pass(ClientRefresh.PAUSE, channel);
        channel.runPendingTasks();
        port.pass(HangUp.PATIENCE, channel);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void otherClientsWaitForTheGrowthWhenTheyAskAgainForALeader() {
        EmbeddedChannel java = port.connect();
        introduce(java, "apache-kafka-java");
        announce(channel, java);
        ask(ask(java, metadata("t"), 12), metadata("t"), 12);
        ask(channel, metadata("t"), 12);
        send(channel, frame(metadata("t"), 12, 1));
        port.pass(MOMENT, channel);
        assertThat(port.started).hasSize(3);

        change(MetadataRecords.processGone(PROCESS));
        port.pass(MOMENT, channel);
        assertThat(port.started).hasSize(4);
    }

    private boolean isDrainedAfter(Duration time) {
        port.pass(time, channel);
        return port.shared.drain.drained().contains(PROCESS);
    }

    private static void introduce(EmbeddedChannel connection, String software) {
        send(
                connection,
                frame(
                        new ApiVersionsRequestData()
                                .setClientSoftwareName(software)
                                .setClientSoftwareVersion("1"),
                        3,
                        0));
        receive(connection, ApiKeys.API_VERSIONS, 3, 0);
    }

    private EmbeddedChannel ask(EmbeddedChannel connection, ApiMessage request, int version) {
        send(connection, frame(request, version, 0));
        answerLast(connection);
        receive(connection, ApiKeys.forId(request.apiKey()), version, 0);
        return connection;
    }

    private void answerLast(EmbeddedChannel connection) {
        TestPort.Started last = port.started.get(port.started.size() - 1);
        last.response()
                .complete(ApiKeys.forId(last.request().apiKey()).messageType.newResponse());
        connection.runPendingTasks();
    }

    private void announce(EmbeddedChannel... connections) {
        HashKey second = HashKey.MIN.next();
        List<ShardId> parent = List.of(new ShardId(0));
        List<ShardInfo> children = List.of(
                shard(1, new HashKeyRange(HashKey.MIN, HashKey.MIN), parent),
                shard(2, new HashKeyRange(second, HashKey.MAX), parent));
        change(
                MetadataRecords.stream(StreamState.newBuilder()
                        .setUid(STREAM)
                        .setName("t")
                        .setStage(StreamStage.STREAM_STAGE_UPDATING)),
                MetadataRecords.shard(STREAM, shard(0, new HashKeyRange(HashKey.MIN, HashKey.MAX), List.of())),
                TopicRecords.topic(STREAM, TopicInfo.NONE.withPartitioning(Partitioning.FIXED)),
                MetadataRecords.process(new ProcessInfo.Resharding(
                        PROCESS,
                        STREAM,
                        0,
                        0,
                        0,
                        ProcessInfo.ReshardPhase.ANNOUNCING,
                        List.of(new ProcessInfo.ReshardStep(parent, children)))));
        assertThat(port.shared.drain.drained()).isEmpty();
        List.of(connections).forEach(EmbeddedChannel::runPendingTasks);
    }

    private void change(MetadataRecord... records) {
        port.metadata = MetadataDelta.next(port.metadata, 1, List.of(records));
    }

    private static ShardInfo shard(int number, HashKeyRange range, List<ShardId> parents) {
        return new ShardInfo(100 + number, new ShardId(number), range, new GroupId(1), 1, parents, 0, -1);
    }

    /** Returns a key that all of Kafka's hashes put into a partition of two. */
    private static byte[] keyOf(int partition) {
        return IntStream.range(0, 1000)
                .mapToObj(number -> ("key " + number).getBytes(UTF_8))
                .filter(key -> List.of(KeyHash.JAVA, KeyHash.CRC32, KeyHash.FNV1A).stream()
                        .allMatch(hash -> hash.partition(ByteBuffer.wrap(key), 2) == partition))
                .findFirst()
                .orElseThrow();
    }

    private static MetadataRequestData metadata(String topic) {
        return new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(topic)));
    }

    private static ProduceRequestData produce(int acks, byte[] key) {
        ProduceRequestData request = new ProduceRequestData().setAcks((short) acks);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName("t")
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setRecords(MemoryRecords.withRecords(
                                        Compression.gzip().build(), new SimpleRecord(key, key))))));
        return request;
    }
}
