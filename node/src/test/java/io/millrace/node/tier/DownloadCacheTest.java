package io.millrace.node.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.fake.ManualEnvironment;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DownloadCacheTest {

    private static final int MIB = 1 << 20;

    @Test
    void theDownloadsOfOneStreamLeaveMemoryForAnother() {
        DownloadCache<Integer, String> cache = new DownloadCache<>(() -> 50 * MIB, new ManualEnvironment().time());

        for (int round = 1; round <= 20; round++) {
            assertThat(IntStream.range(100 * round, 100 * round + 100).mapToObj(key -> cache.begin(key, 1, MIB, true)))
                    .last()
                    .satisfies(careless -> assertThat(careless).isEmpty());
            cache.begin(round, 2, MIB, true).orElseThrow().succeed("ordinary");
        }
        assertThat(cache.weight()).isLessThanOrEqualTo(50 * MIB);
    }
}
