package io.millrace.node.replica.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.replica.offline.RecordFiles.Range;
import io.millrace.node.store.log.EntryFiles;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RecordFilesTest {
    @Test
    void returnsTheRangesThatWereAddedAndJoinsThoseThatTouch() {
        RecordFiles files = new RecordFiles(List.of(name(0)));
        files.add(name(0), -5, 0, 127, 30);
        files.add(name(0), -5, 127, 128, 20);
        files.add(name(0), -5, 1L << 62, Long.MAX_VALUE / 2 + 9, 40);
        files.add(name(0), 7, 128, 300, 50);
        files.add(name(0), 8, 300, 301, 50);

        assertThat(files.rangesIn(name(0)))
                .containsExactly(
                        new Range(-5, 0, 128),
                        new Range(-5, 1L << 62, (1L << 62) + 8),
                        new Range(7, 128, 300),
                        new Range(8, 300, 301));
        assertThat(files.offsetsIn(name(0))).isEqualTo(128 + 8 + 172 + 1);
        assertThat(files.oldestArrivalMillis(name(0))).isEqualTo(20);
        assertThat(files.rangesIn(RecordFiles.OTHERS)).isEmpty();
    }

    @Test
    void aLogFileWith64PartitionsTakesLessThanAKilobyte() {
        List<String> names =
                LongStream.range(0, 20_000).mapToObj(RecordFilesTest::name).toList();
        long before = usedHeap();
        RecordFiles files = new RecordFiles(names);
        for (long shard = 0; shard < 64; shard++) {
            for (int i = 0; i < names.size(); i++) {
                files.add(names.get(i), shard << 40, 1_000_000_000 + 250L * i, 1_000_000_250 + 250L * i, i);
            }
        }
        long perFile = (usedHeap() - before) / names.size();

        LoggerFactory.getLogger(getClass()).warn("A file takes {} bytes", perFile);
        assertThat(perFile).isLessThan(1000);
        assertThat(files.rangesIn(names.get(9))).hasSize(64);
    }

    private static String name(long index) {
        return "entries/" + EntryFiles.name(index, index);
    }

    private static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
