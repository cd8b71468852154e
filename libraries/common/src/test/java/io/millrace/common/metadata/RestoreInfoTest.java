package io.millrace.common.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RestoreInfoTest {

    @Test
    void aChosenGapAppliesOnlyToOffsets() {
        RestoreInfo pending = new RestoreInfo("restoring-1", 1000, 0);
        RestoreInfo chosen = pending.withGap(5).startedAt(2000);

        assertThat(chosen.skippedOffsets()).isEqualTo(5);
        assertThat(chosen.skippedUids()).isEqualTo(pending.startedAt(2000).skippedUids());
    }
}
