package io.millrace.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.NameCacheProbe;
import org.junit.jupiter.api.Test;

class SqlNameCacheTest {

    @Test
    void theOptionOfTheLauncherReachesTheJvm() throws Exception {
        assertThat(NameCacheProbe.run(SqlMain.class, "-Dnetworkaddress.cache.ttl=1"))
                .contains("known 1 s, unknown 1 s");
    }
}
