package io.millrace.mirror.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import java.util.List;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.junit.jupiter.api.Test;

class SourceTopicTest {
    @Test
    void aTopicThatIsCompactedByDefaultDoesNotExpire() {
        assertThat(TopicConfigs.retention(withDefaultPolicy("compact").info())).isEqualTo(TopicInfo.FOREVER);
        assertThat(withDefaultPolicy("delete").configs()).isEmpty();
    }

    private static SourceTopic withDefaultPolicy(String policy) {
        return SourceTopic.of(
                new TopicDescription("table", false, List.of()),
                List.of(new ConfigEntry(
                        TopicConfigs.CLEANUP_POLICY,
                        policy,
                        ConfigEntry.ConfigSource.DEFAULT_CONFIG,
                        false,
                        false,
                        List.of(),
                        ConfigEntry.ConfigType.LIST,
                        null)));
    }
}
