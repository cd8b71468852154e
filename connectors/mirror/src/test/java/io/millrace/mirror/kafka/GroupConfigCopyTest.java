package io.millrace.mirror.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.GroupConfigs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GroupConfigCopyTest {

    @Test
    void aRejectedConfigCostsNoOthers() {
        Map<String, String> valid = Map.of("share.heartbeat.interval.ms", "50000", "share.session.timeout.ms", "60000");
        Map<String, String> configs = new HashMap<>(valid);
        configs.putAll(
                Map.of("share.isolation.level", "read_committed", "share.delivery.count.limit", "99", "unknown", "1"));
        List<String> dropped = new ArrayList<>();

        assertThat(GroupConfigCopy.accepted(
                        configs, GroupConfigCopyTest::ofOlderCluster, (name, reason) -> dropped.add(name)))
                .isEqualTo(valid);
        assertThat(dropped).containsExactlyInAnyOrder("share.isolation.level", "share.delivery.count.limit", "unknown");
    }

    private static Optional<String> ofOlderCluster(Map<String, String> configs) {
        try {
            return Optional.ofNullable(GroupConfigs.DEFAULT
                    .changed(configs, Map.of(), List.of())
                    .values()
                    .get("share.isolation.level"));
        } catch (MillraceException contradiction) {
            return Optional.of("contradiction");
        }
    }
}
