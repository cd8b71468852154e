package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.parquet.OrcLayout;
import io.millrace.delivery.parquet.ReadParquet;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.proto.api.v1.OrcOptions;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Ranges that become Parquet files. */
class ParquetDeliveryTest {

    private static final long MEMORY = 1 << 20;

    private static List<String> rows(TestShard shard) throws IOException {
        List<String> rows = new ArrayList<>();
        for (Map.Entry<String, byte[]> file : shard.store.files.entrySet()) {
            if (file.getKey().startsWith("data/")) {
                rows.addAll(ReadParquet.rows(file.getValue()));
            }
        }
        return rows;
    }

    @Test
    void whatDoesNotFitTheSchemaGoesToTheDeadLetters() throws IOException {
        TestShard shard = new TestShard(3);
        ShardDelivery delivery =
                shard.hold(new SimulatedEnvironment(1), TestShard.parquetTarget("n integer"), Steps.NONE, MEMORY);
        shard.records.forEach(delivery::take);
        delivery.take(TestShard.record(7, 0, "{\"n\": \"many\"}"));
        delivery.cutEarly();

        assertThat(rows(shard)).containsExactly("n: 0", "n: 1", "n: 2");
        assertThat(shard.store.objects.entrySet())
                .filteredOn(object -> object.getKey().startsWith("dead/"))
                .singleElement()
                .satisfies(object -> assertThat(object.getValue())
                        .contains("\"errorCode\":\"INVALID_SCHEMA\"")
                        .contains("column 'n': \\\"many\\\" is not a number"));
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(1);
    }

    /** Otherwise a record that fits the new schema alone would be in both objects. */
    @Test
    void anInterruptedFileIsWrittenAgainWithItsOwnColumns() throws IOException {
        TestShard shard = new TestShard(2);
        shard.records.add(TestShard.record(5, 0, "{\"n\": \"many\"}"));
        int[] steps = {0};
        ShardDelivery before = shard.hold(
                new SimulatedEnvironment(1),
                TestShard.parquetTarget("n integer"),
                () -> {
                    if (++steps[0] == 7) { // both objects are written, the checkpoint is not
                        throw new Killed();
                    }
                },
                MEMORY);
        shard.records.forEach(before::take);
        try {
            before.cutEarly();
        } catch (Killed expected) {
            assertThat(shard.store.files).hasSize(2);
        }
        Map<String, String> first = Map.copyOf(shard.store.objects);
        assertThat(shard.checkpoint).isNull();

        shard.records.add(TestShard.record(6, 0, "{\"n\": \"few\"}"));
        ShardDelivery after =
                shard.hold(new SimulatedEnvironment(2), TestShard.parquetTarget("n text"), Steps.NONE, MEMORY);
        shard.unread().forEach(after::take);
        after.cutEarly();

        assertThat(shard.store.objects).containsAllEntriesOf(first).hasSize(3);
        assertThat(rows(shard)).containsExactly("n: 0", "n: 1", "n: few");
    }

    @Test
    void anInterruptedOrcFileKeepsItsFormatAndLayout() {
        TestShard shard = new TestShard(2);
        Target orc = TestShard.target(new Output.Orc(
                Schema.parse("n integer"),
                OrcLayout.of(OrcOptions.newBuilder().addBloomFilterColumns("n").build())));
        ShardDelivery before = shard.hold(
                new SimulatedEnvironment(1),
                orc,
                () -> {
                    if (!shard.store.files.isEmpty()) {
                        throw new Killed();
                    }
                },
                MEMORY);
        shard.records.forEach(before::take);
        assertThatThrownBy(before::cutEarly).isInstanceOf(Killed.class);
        Map<String, String> first = Map.copyOf(shard.store.objects);
        assertThat(first.values()).singleElement().asString().startsWith("ORC");

        ShardDelivery after =
                shard.hold(new SimulatedEnvironment(2), TestShard.parquetTarget("n text"), Steps.NONE, MEMORY);
        shard.records.forEach(after::take);
        assertThat(shard.unread()).isEmpty();
        assertThat(shard.store.objects).isEqualTo(first);
    }

    /** The process is gone. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }
}
