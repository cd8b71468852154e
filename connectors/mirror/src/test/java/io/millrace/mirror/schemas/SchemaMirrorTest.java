package io.millrace.mirror.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.SubjectSummary;
import org.junit.jupiter.api.Test;

class SchemaMirrorTest {

    @Test
    void theHighestVersionCountsOnlyIfBothClustersReportIt() {
        assertThat(SchemaMirror.looksSame(summary(1, 2), summary(1, 1))).isFalse();
        assertThat(SchemaMirror.looksSame(summary(1, 0), summary(1, 1))).isTrue();
        assertThat(SchemaMirror.looksSame(summary(1, 1), summary(1, 0))).isTrue();
        assertThat(SchemaMirror.looksSame(summary(2, 0), summary(1, 1))).isFalse();
        assertThat(SchemaMirror.looksSame(summary(1, 0), null)).isFalse();
    }

    private static SubjectSummary summary(int versions, int highest) {
        return SubjectSummary.newBuilder()
                .setVersionCount(versions)
                .setHighestVersion(highest)
                .build();
    }
}
