package io.millrace.common.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import org.junit.jupiter.api.Test;

class ClusterInfoTest {
    @Test
    void onlyAServerThatKnowsTheFeatureLevelAdvisesFinalizingTheUpgrade() {
        assertThat(rejection(new ClusterInfo("id", "", 1, FeatureLevels.COMPACTION - 1)))
                .hasMessageContaining("finalize-upgrade");

        MillraceException starting = rejection(ClusterInfo.NONE);
        assertThat(starting).hasMessageContaining("is starting");
        assertThat(starting.code()).isEqualTo(ErrorCode.NO_LEADER);
    }

    private static MillraceException rejection(ClusterInfo cluster) {
        return assertThrows(MillraceException.class, () -> cluster.require(FeatureLevels.COMPACTION, "erasures"));
    }
}
