package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers that are behind get their records from pooled buffers, out of final log files and out of packs. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CatchUpReadsIT {

    private static final String BUFFERS = "millrace_kafka_fetch_buffer_bytes";
    private static final short VERSION = 11;
    private static final Map<String, List<String>> VALUES =
            Map.of("large", values(200, 120_000), "small", values(3000, 2000), "mixed", values(300, 20_000));

    private TestCluster cluster;

    private static List<String> values(int count, int bytes) {
        return IntStream.range(0, count)
                .mapToObj(i -> (i + " of " + bytes + ";").repeat(bytes).substring(0, bytes))
                .toList();
    }

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = TestCluster.builder(directory)
                .unlimited()
                .setting("cluster.groups-per-three-nodes", "1")
                .setting("raft.segment-size", "1MiB")
                .setting("storage.pack-size", "16MiB")
                .setting("storage.pack-delay", "100ms")
                .setting("retention.reclaim-interval", "200ms")
                .start();
        try (Admin admin = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka().producer(Map.of("batch.size", 0))) {
            admin.createTopics(List.of(
                            new NewTopic("large", 1, (short) 1),
                            new NewTopic("small", 1, (short) 1),
                            new NewTopic("mixed", 1, (short) 1)
                                    .configs(Map.of("message.timestamp.type", "LogAppendTime"))))
                    .all()
                    .get();
            for (String topic : List.of("small", "large")) {
                VALUES.get(topic).forEach(value -> {
                    var unused = producer.send(new ProducerRecord<>(topic, value));
                });
                producer.flush();
            }
            // The SDK's blocks are converted, so they lie on the heap between the others.
            for (String value : VALUES.get("mixed")) {
                if (value.hashCode() % 3 == 0) {
                    cluster.client().put("mixed", "key", value.getBytes(UTF_8));
                } else {
                    producer.send(new ProducerRecord<>("mixed", value)).get();
                }
            }
        }
        Await.until(
                "there are packs and final log files",
                () -> metric("millrace_store_pack_bytes") > 5_000_000
                        && metric("millrace_store_adopted_files_total") > 10);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @AfterEach
    void allBuffersReturn() {
        Await.until("no buffer is in use", () -> metric(BUFFERS) == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"large", "small", "mixed"})
    void recordsHaveTheirValuesOffsetsAndTimes(String topic) {
        List<ConsumerRecord<String, String>> records = read(topic);

        assertThat(records.stream().map(ConsumerRecord::value).toList().equals(VALUES.get(topic)))
                .isTrue();
        assertThat(records)
                .map(record -> (int) record.offset())
                .isEqualTo(IntStream.range(0, records.size()).boxed().toList());
        if (topic.equals("mixed")) {
            assertThat(records).map(ConsumerRecord::timestampType).containsOnly(TimestampType.LOG_APPEND_TIME);
            assertThat(records).map(ConsumerRecord::timestamp).isSorted();
        }
    }

    @Test
    void aSlowConsumerKeepsItsBytesWhileOthersRead() throws IOException {
        try (Socket slow = behind()) {
            fetch(slow, 100);
            Await.until("the response waits in buffers", () -> metric(BUFFERS) > 7 << 20);

            assertThat(read("small")).hasSameSizeAs(VALUES.get("small"));

            assertThat(metric(BUFFERS)).isGreaterThan(7 << 20);
            List<String> values = receive(slow);
            assertThat(values).hasSizeGreaterThan(60);
            assertThat(values.equals(VALUES.get("large").subList(100, 100 + values.size())))
                    .isTrue();
        }
    }

    /** They vanish before the read, during it, or while the socket has a part of the response. */
    @Test
    void vanishingConsumersLeaveNoBuffer() throws IOException {
        for (int i = 0; i < 30; i++) {
            try (Socket vanishing = behind()) {
                vanishing.setSoLinger(true, 0);
                for (int pipelined = 0; pipelined <= i % 2; pipelined++) {
                    fetch(vanishing, i);
                }
                if (i % 3 == 0) {
                    assertThat(vanishing.getInputStream().read()).isZero();
                    assertThat(metric(BUFFERS)).isPositive();
                }
            }
        }
    }

    private List<ConsumerRecord<String, String>> read(String topic) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = cluster.kafka().consumer(Map.of())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            Await.until("all records", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return records.size() >= VALUES.get(topic).size();
            });
        }
        return records;
    }

    /** Returns a connection that has had a large response, and whose receive buffer cannot take another. */
    private Socket behind() throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(64 << 10);
        socket.setSoTimeout((int) Await.LIMIT.toMillis());
        socket.connect(new InetSocketAddress(
                InetAddress.getLoopbackAddress(), cluster.config(0).kafka().port()));
        fetch(socket, 0);
        assertThat(receive(socket)).hasSizeGreaterThan(2);
        return socket;
    }

    private static void fetch(Socket socket, long offset) throws IOException {
        RequestHeader header = new RequestHeader(ApiKeys.FETCH, VERSION, "raw", 1);
        ByteBuffer frame = RequestUtils.serialize(
                header.data(),
                header.headerVersion(),
                Requests.fetch(
                        "large", new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(8 << 20)),
                VERSION);
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(frame.remaining());
        out.write(frame.array(), 0, frame.remaining());
    }

    private static List<String> receive(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        ByteBuffer frame = ByteBuffer.wrap(in.readNBytes(in.readInt())).position(Integer.BYTES);
        List<String> values = new ArrayList<>();
        FetchResponse.recordsOrFail(new FetchResponseData(new ByteBufferAccessor(frame), VERSION)
                        .responses()
                        .get(0)
                        .partitions()
                        .get(0))
                .records()
                .forEach(record -> values.add(UTF_8.decode(record.value()).toString()));
        return values;
    }

    private double metric(String name) {
        return cluster.metrics(0)
                .lines()
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }
}
