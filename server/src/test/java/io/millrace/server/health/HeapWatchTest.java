package io.millrace.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapWatchTest {

    private long usedPercent;
    private final HeapWatch watch = new HeapWatch(() -> new HeapWatch.OldGeneration(usedPercent, 100), 1L << 30);

    @Test
    void warnsOnlyWhileNoCollectionMakesRoom() {
        sample(95, HeapWatch.SAMPLES - 1);
        sample(40, 1);
        sample(85, HeapWatch.SAMPLES - 1);
        assertThat(watch.warning()).isEmpty();

        sample(90, 1);
        assertThat(watch.warning().orElseThrow()).contains("1024 MiB stays 85% full", "-Xmx2g", "4Gi");
        assertThat(watch.collect().get(0).samples.get(0).value).isEqualTo(0.85);

        // G1 may let garbage reach 80.3% of a heap of 1 GiB.
        sample(81, 1);
        assertThat(watch.warning()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"G1, 108, true", "G1, 40, false", "Serial, 76, true", "Serial, 40, false"})
    void tellsAFullHeapOfARealCollectorFromARoomyOne(String collector, int mebibytes, boolean isFull)
            throws IOException, InterruptedException {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:+Use" + collector + "GC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Filler.class.getName(),
                        Integer.toString(mebibytes))
                .redirectErrorStream(true)
                .start();
        String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(jvm.waitFor()).as(output).isZero();
        assertThat(output).contains("warns: " + isFull);
    }

    private void sample(long percent, int times) {
        usedPercent = percent;
        for (int i = 0; i < times; i++) {
            watch.sample();
        }
    }

    /** Keeps some mebibytes alive while it samples its own heap. */
    public static final class Filler {

        private Filler() {}

        public static void main(String[] arguments) {
            HeapWatch watch = new HeapWatch();
            List<byte[]> alive = new ArrayList<>();
            while (alive.size() < Integer.parseInt(arguments[0]) * 256) {
                alive.add(new byte[4096 - 16]);
            }
            System.gc();
            for (int i = 0; i < HeapWatch.SAMPLES; i++) {
                watch.sample();
            }
            System.out.println("warns: " + watch.warning().isPresent() + " with " + alive.size() + " arrays");
        }
    }
}
