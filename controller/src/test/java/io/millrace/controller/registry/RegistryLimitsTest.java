package io.millrace.controller.registry;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.controller.registry.state.RegistryState;
import io.millrace.proto.storage.v1.RegistryRecord;
import io.millrace.proto.storage.v1.StoredVersion;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RegistryLimitsTest {

    private static RegistryRecord version(int number, List<String> aliases) {
        return RegistryRecord.newBuilder()
                .setVersion(StoredVersion.newBuilder()
                        .setSubject("a")
                        .setVersion(number)
                        .addAllAliases(aliases))
                .build();
    }

    @Test
    void allVersionsTogetherHaveAtMost100000Aliases() {
        RegistryState full = RegistryState.EMPTY.apply(IntStream.rangeClosed(1, 25_000)
                .mapToObj(number -> version(number, List.of("a", "b", "c", "d")))
                .toList());

        RegistryLimits.check(full);
        assertThatThrownBy(() -> RegistryLimits.check(full.apply(List.of(version(25_001, List.of("a"))))))
                .hasMessageContaining("registry-aliases of 100000");
    }
}
