package io.millrace.flink;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.Producer;
import io.millrace.common.hash.HashKey;
import io.millrace.flink.sink.MillraceSink;
import io.millrace.flink.source.MillraceSource;
import io.millrace.testkit.cluster.TestCluster;
import java.net.URL;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.testframe.environment.MiniClusterTestEnvironment;
import org.apache.flink.connector.testframe.external.ExternalSystemDataReader;
import org.apache.flink.connector.testframe.external.ExternalSystemSplitDataWriter;
import org.apache.flink.connector.testframe.external.sink.DataStreamSinkV2ExternalContext;
import org.apache.flink.connector.testframe.external.sink.TestingSinkSettings;
import org.apache.flink.connector.testframe.external.source.DataStreamSourceExternalContext;
import org.apache.flink.connector.testframe.external.source.TestingSourceSettings;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;

/** A new stream for one test of Flink's suites. Each split of a test is a shard. */
final class SuiteContext implements DataStreamSourceExternalContext<String>, DataStreamSinkV2ExternalContext<String> {
    private static final int SHARDS = 4;
    private static final int RECORDS = 300;
    private static final AtomicInteger STREAMS = new AtomicInteger();

    private final TestCluster server;
    private final String stream = "suite-" + STREAMS.incrementAndGet();
    private int writers;

    SuiteContext(TestCluster server) {
        this.server = server;
        server.streams().create(stream, SHARDS);
    }

    @Override
    public Source<String, ?, ?> createSource(TestingSourceSettings settings) {
        return MillraceSource.of(
                Map.of(
                        "endpoint",
                        server.endpoint(),
                        "stream",
                        stream,
                        "scan.bounded",
                        String.valueOf(settings.getBoundedness() == Boundedness.BOUNDED)),
                new SimpleStringSchema());
    }

    @Override
    public ExternalSystemSplitDataWriter<String> createSourceSplitDataWriter(TestingSourceSettings settings) {
        HashKey shard = server.client()
                .admin()
                .listShards(stream)
                .get(writers++)
                .range()
                .start();
        return new ExternalSystemSplitDataWriter<>() {
            @Override
            public void writeRecords(List<String> records) {
                try (Producer producer = server.client().producer(stream)) {
                    records.forEach(record -> producer.send("key", shard, record.getBytes(UTF_8)));
                }
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public List<String> generateTestData(TestingSourceSettings settings, int split, long seed) {
        return new Random(seed)
                .longs(RECORDS)
                .mapToObj(number -> split + ":" + number)
                .toList();
    }

    @Override
    public Sink<String> createSink(TestingSinkSettings settings) {
        return MillraceSink.of(
                Map.of(
                        "endpoint",
                        server.endpoint(),
                        "stream",
                        stream,
                        "sink.delivery-guarantee",
                        settings.getCheckpointingMode().name().equals("EXACTLY_ONCE")
                                ? "exactly-once"
                                : "at-least-once"),
                record -> record.getBytes(UTF_8));
    }

    @Override
    public ExternalSystemDataReader<String> createSinkDataReader(TestingSinkSettings settings) {
        return new ExternalSystemDataReader<>() {
            private final Set<Object> seen = new HashSet<>();

            @Override
            public List<String> poll(Duration timeout) {
                return server.streams().read(stream).stream()
                        .filter(record -> seen.add(record.sequenceNumber()))
                        .map(record -> new String(record.data(), UTF_8))
                        .toList();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public List<String> generateTestData(TestingSinkSettings settings, long seed) {
        return new Random(seed).longs(RECORDS).mapToObj(String::valueOf).collect(Collectors.toList());
    }

    @Override
    public TypeInformation<String> getProducedType() {
        return Types.STRING;
    }

    @Override
    public List<URL> getConnectorJarPaths() {
        return List.of();
    }

    @Override
    public void close() {
        server.client().admin().deleteStream(stream);
    }

    /** Returns the suites' usual cluster, on the loopback address only. */
    static MiniClusterTestEnvironment flink() {
        Configuration settings = Configuration.fromMap(Map.of(
                "metrics.fetcher.update-interval",
                "1 s",
                "rest.bind-address",
                "127.0.0.1",
                "jobmanager.bind-host",
                "127.0.0.1",
                "taskmanager.bind-host",
                "127.0.0.1"));
        return new MiniClusterTestEnvironment(new MiniClusterResourceConfiguration.Builder()
                .setConfiguration(settings)
                .setNumberTaskManagers(1)
                .setNumberSlotsPerTaskManager(6)
                .withHaLeadershipControl()
                .build());
    }
}
