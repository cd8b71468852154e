package io.millrace.flink;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.flink.source.MillraceSource;
import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.ServerProcesses;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server is another process, so this one's memory is that of the source. */
@Tag("long")
class SourceMemoryIT {
    private static final int RECORD_BYTES = 10_000;
    private static final int RECORDS = 24_000;
    private static final int SAMPLES = 6;
    private static final AtomicLong PEAK = new AtomicLong();
    private static final AtomicInteger SEEN = new AtomicInteger();

    @Test
    void tenTimesTheShardsNeedNoLargerBuffer(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = ServerProcesses.builder(directory)
                        .servers(1)
                        .profile("unlimited")
                        .start();
                MillraceClient client =
                        MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            for (int shards : List.of(20, 200)) {
                client.admin().createStream("s" + shards, shards);
                client.admin().awaitActive("s" + shards, Await.LIMIT);
                try (Producer producer = client.producer("s" + shards)) {
                    byte[] data = new byte[RECORD_BYTES];
                    IntStream.range(0, RECORDS).forEach(i -> producer.send("k" + i, data));
                }
            }
            long few = peak(cluster.endpoints().get(0), "s20");
            long many = peak(cluster.endpoints().get(0), "s200");
            System.out.printf(
                    "Live heap and direct memory: %d MiB with 20 shards, %d MiB with 200%n", few >> 20, many >> 20);
            // One page for each of 200 shards would be 180 MiB more.
            assertThat(many - few).isLessThan(48L << 20);
        }
    }

    private static long peak(String endpoint, String stream) throws Exception {
        PEAK.set(0);
        SEEN.set(0);
        StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(
                1, Configuration.fromMap(Map.of("rest.bind-address", "127.0.0.1")));
        flink.fromSource(
                        MillraceSource.of(
                                Map.of("endpoint", endpoint, "stream", stream, "scan.bounded", "true"),
                                new SimpleStringSchema()),
                        WatermarkStrategy.noWatermarks(),
                        stream)
                .filter(record -> sample());
        flink.execute();
        assertThat(SEEN).hasValue(RECORDS);
        return PEAK.get();
    }

    /** The collections also hold up the job, so that the source fills its buffer. */
    private static boolean sample() {
        if (SEEN.incrementAndGet() % (RECORDS / SAMPLES) == 1) {
            for (int i = 0; i < 3; i++) {
                System.gc();
            }
            long direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                    .mapToLong(BufferPoolMXBean::getMemoryUsed)
                    .sum();
            PEAK.accumulateAndGet(
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() + direct, Math::max);
        }
        return false;
    }
}
