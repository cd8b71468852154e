package io.millrace.chaos.accounting;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class GrowthTest {
    @Test
    void aLeakIsSteadyGrowth() {
        Growth growth = Growth.of(List.of(10L, 12L, 14L, 16L, 18L, 20L, 22L, 24L, 26L));

        assertThat(growth).isEqualTo(new Growth(12, 18, 24, 26));
        assertThat(growth.isSteady()).isTrue();
    }

    @Test
    void aWarmUpAndAPeakAreNot() {
        assertThat(Growth.of(List.of(1L, 5L, 20L, 20L, 21L, 20L, 20L, 90L, 21L)).isSteady())
                .isFalse();
    }
}
