package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.format.TestRecords;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.iceberg.TableProperties;

/** One server that delivers a shard to a {@link TestLake}, with a simulated clock. */
final class LakeDelivery {

    final SimulatedEnvironment environment;
    final TestLake lake;
    final OtherEngine engine;
    final TestLake.Server server;
    final TableWriter writer;
    final ShardOutput shard;
    Runnable beforeWrite = () -> {};
    boolean allowsCompaction = true;
    Continuity continuity = Continuity.UNCHECKED;
    private long offset;

    LakeDelivery(TestLake lake, int formatVersion) {
        this.lake = lake;
        environment = new SimulatedEnvironment(lake.objects.size()); // Another server must choose other names.
        engine = new OtherEngine(lake);
        Executor later = task -> environment.timers().after(Duration.ZERO, task);
        server = lake.server(environment, lake.catalog, () -> beforeWrite.run(), later, 256 << 20);
        server.sink().create();
        set(TableProperties.FORMAT_VERSION, formatVersion);
        writer = new TableWriter(server.sink(), server.parts(), later, () -> allowsCompaction);
        shard = writer.add("s/0", new Lease() {
            @Override
            public void prepare(ConsumerRecord last, byte[] plan) {}

            @Override
            public void checkpoint(ConsumerRecord last) {}

            @Override
            public Continuity continuity() {
                return continuity;
            }
        });
        environment.runFor(Duration.ofMillis(1));
    }

    void set(String property, Object value) {
        lake.table().updateProperties().set(property, value.toString()).commit();
    }

    /** Buffers records. One that has the form {@code KEY=} is a tombstone. */
    void take(String... payloads) {
        for (String payload : payloads) {
            String json = payload.replace('\'', '"');
            ConsumerRecord record =
                    TestLake.record(0, ++offset, 0, environment.time().wallMillis(), json);
            assertThat(shard.take(
                            json.endsWith("=") ? tombstone(record, json.substring(0, json.length() - 1)) : record))
                    .isTrue();
        }
    }

    private static ConsumerRecord tombstone(ConsumerRecord at, String key) {
        return new ConsumerRecord(
                "s",
                at.shardId(),
                at.sequenceNumber(),
                0,
                "key",
                Optional.empty(),
                new byte[0],
                at.arrivalMillis(),
                TestRecords.kafka(0, key, null).details());
    }

    /** Commits records, and lets the compaction run. */
    void deliver(String... payloads) {
        take(payloads);
        environment.runFor(TestLake.FRESHNESS.plusSeconds(1));
    }

    /** Runs a task once, before the next change of the bucket. */
    void beforeNextWrite(Runnable task) {
        beforeWrite = () -> {
            beforeWrite = () -> {};
            task.run();
        };
    }

    Optional<String> stall() {
        return shard.stall().map(Stall::reason);
    }

    List<String> errors() {
        return lake.errors().stream()
                .map(line -> line.path("errorMessage").asText())
                .toList();
    }

    long snapshots(String operation) {
        return Streams.stream(lake.table().snapshots())
                .filter(it -> it.operation().equals(operation))
                .count();
    }
}
