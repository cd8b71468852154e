package io.millrace.node.job.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SizeIndexTest {

    @Test
    void keepsAtLeastTheLimitAndLittleMore() {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            long limit = 1 + random.nextInt(200_000);
            SizeIndex index = new SizeIndex(limit, 0);
            int[] sizes = random.ints(2000, 32, 600).toArray();
            for (int end = 1; end <= sizes.length; end++) {
                index.add(3L * (end - 1), 3L * end, sizes[end - 1]);
                if (end % 100 == 0) {
                    long wanted = random.nextBoolean() ? limit : random.nextInt((int) limit);
                    long kept = Arrays.stream(sizes, (int) (index.keepFrom(wanted) / 3), end)
                            .sum();
                    assertThat(kept)
                            .as("seed %d", seed)
                            .isBetween(Math.min(wanted, index.bytes()), wanted + limit / 256 + 600);
                }
            }
        }
    }
}
