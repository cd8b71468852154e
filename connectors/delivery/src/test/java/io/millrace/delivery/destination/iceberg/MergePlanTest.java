package io.millrace.delivery.destination.iceberg;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.destination.iceberg.MergePlan.Candidate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MergePlanTest {

    private static final long MAX = 64 << 20;
    private static final long NOW = Duration.ofDays(1).toMillis();

    private final MergePlan plan = new MergePlan(MAX, NOW);

    private static Candidate<Integer> file(int number, long bytes) {
        return new Candidate<>(number, bytes, 300, 0, NOW, true);
    }

    @ParameterizedTest
    @ValueSource(longs = {5_000, 400_000, 7_000_000})
    void eachByteIsRewrittenAFewTimesAndFewFilesStaySmall(long size) {
        List<Candidate<Integer>> files = new ArrayList<>();
        long written = 0;
        int commits = 20_000;
        for (int i = 0; i < commits; i++) {
            files.add(file(i, size));
            for (var next = plan.next(files); !next.isEmpty(); next = plan.next(files)) {
                long bytes = next.stream().mapToLong(Candidate::bytes).sum();
                assertThat(bytes).isLessThanOrEqualTo(MAX);
                files.removeAll(next);
                files.add(file(i, bytes));
                written += bytes;
            }
            files.removeIf(file -> !plan.concerns(file));
            assertThat(files).hasSizeLessThan(35);
        }
        assertThat(written).isLessThan(7 * commits * size);
    }

    @Test
    void aFileIsRewrittenWhenAThirdIsDeleted() {
        assertThat(plan.next(List.of(new Candidate<>(1, MAX, 300, 99, NOW, true))))
                .isEmpty();
        assertThat(plan.next(List.of(new Candidate<>(1, MAX, 300, 100, NOW, true))))
                .hasSize(1);
    }

    @Test
    void aMergeIsLeftForAWhileToTheServerOfItsTenthFile() {
        List<Candidate<Integer>> files = IntStream.range(0, 12)
                .mapToObj(i -> new Candidate<>(i, 5000, 1, 0, NOW - 12 + i, i != 9))
                .toList();
        assertThat(plan.next(files)).isEmpty();
        assertThat(new MergePlan(MAX, NOW + Duration.ofMinutes(10).toMillis()).next(files))
                .hasSize(12);
    }
}
