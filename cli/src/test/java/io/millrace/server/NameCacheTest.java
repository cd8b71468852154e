package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.NameCacheProbe;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class NameCacheTest {

    /** What launchers, image and local clusters give to the JVM. */
    private static final Path OPTIONS = Path.of("../tools/support/src/main/resources/io/millrace/local/jvm.options");

    @Test
    void theProgramForgetsAddressesAfterASecond() throws Exception {
        assertThat(NameCacheProbe.run(MillraceMain.class, "@" + OPTIONS.toAbsolutePath()))
                .contains("known 1 s, unknown 1 s");
    }
}
