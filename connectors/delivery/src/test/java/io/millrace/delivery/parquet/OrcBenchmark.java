package io.millrace.delivery.parquet;

import io.millrace.delivery.format.Compression;
import java.lang.management.ManagementFactory;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;

/** Converts the retail data from JSON to files with Snappy, and prints the rows per second of one thread's CPU time. Run it in its module. */
public final class OrcBenchmark {
    private OrcBenchmark() {}

    public static void main(String[] arguments) throws Exception {
        ColumnarSample retail = ColumnarSample.retail();
        ColumnarSample sample = new ColumnarSample(
                retail.schema(),
                Collections.nCopies(10, retail.records()).stream()
                        .flatMap(List::stream)
                        .toList());
        for (int round = 1; round <= 20; round++) {
            double parquet = sample.records().size() / seconds(sample::parquet);
            double orc =
                    sample.records().size() / seconds(() -> sample.orc(Compression.SNAPPY, ColumnarSample.DEFAULTS));
            System.out.printf("Parquet %,9.0f rows/s, ORC %,9.0f rows/s, ratio %.2f%n", parquet, orc, orc / parquet);
        }
    }

    private static double seconds(Callable<byte[]> work) throws Exception {
        long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        var unused = work.call();
        return (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start) / 1e9;
    }
}
