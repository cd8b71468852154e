package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.MirroredSettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RestoredSettingsTest {

    private static final MirroredSettings WEEK = MirroredSettings.newBuilder()
            .setRetentionMillis(Duration.ofDays(7).toMillis())
            .putConfigs("cleanup.policy", "compact,delete")
            .putConfigs("retention.bytes", "1000")
            .build();

    @Test
    void anUnfinishedStreamDeletesNothing() {
        MirroredSettings settings = RestoredSettings.whileUnfinished(WEEK);

        assertThat(settings.getRetentionMillis()).isEqualTo(TopicInfo.FOREVER.toMillis());
        assertThat(settings.getConfigsMap()).doesNotContainKey("retention.bytes");
        assertThat(settings.getCleaningUnconfirmed()).isTrue();
    }

    @Test
    void limitsThatLeaveRoomAreKept() {
        RestoredSettings restored = RestoredSettings.finished(WEEK, "orders", Duration.ofDays(6), 500);

        assertThat(restored.settings()).isEqualTo(WEEK);
        assertThat(restored.notes()).isEmpty();
    }

    @Test
    void limitsThatWouldDeleteRecordsAreRaised() {
        RestoredSettings restored = RestoredSettings.finished(WEEK, "orders", Duration.ofDays(30), 900);

        long millis = Duration.ofDays(31).plusHours(1).toMillis();
        assertThat(restored.settings().getRetentionMillis()).isEqualTo(millis);
        assertThat(restored.settings().getConfigsMap())
                .containsEntry("retention.ms", String.valueOf(millis))
                .containsEntry("retention.bytes", "1800");
        assertThat(restored.notes()).hasSize(2);
    }
}
