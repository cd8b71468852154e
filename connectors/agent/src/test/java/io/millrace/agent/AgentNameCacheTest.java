package io.millrace.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.NameCacheProbe;
import org.junit.jupiter.api.Test;

class AgentNameCacheTest {

    @Test
    void theOptionOfTheLauncherReachesTheJvm() throws Exception {
        assertThat(NameCacheProbe.run(AgentMain.class, "-Dnetworkaddress.cache.ttl=1"))
                .contains("known 1 s, unknown 1 s");
    }
}
