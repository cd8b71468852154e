package io.millrace.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JvmOptionsTest {

    private static final String SCRIPT =
            ". ../../deploy/dist/version-options.sh; version_options src/main/resources/io/millrace/local/jvm.options $0";

    @ParameterizedTest
    @CsvSource({
        "17, -XX:+UnlockDiagnosticVMOptions -XX:GCLockerRetryAllocationCount=100",
        "21, -XX:+UnlockDiagnosticVMOptions -XX:GCLockerRetryAllocationCount=100",
        "22, ''",
        "24, ''",
        "25, -Xlog:aot*=off:stderr",
        "26, -Xlog:aot*=off:stderr"
    })
    void localClustersAndScriptsChooseTheSameOptions(int version, String expected) throws IOException {
        Process shell = new ProcessBuilder("sh", "-euc", SCRIPT, String.valueOf(version))
                .redirectErrorStream(true)
                .start();
        List<String> ofScripts =
                new String(shell.getInputStream().readAllBytes(), UTF_8).lines().toList();

        assertThat(JvmOptions.ofVersion(version)).isEqualTo(ofScripts);
        assertThat(String.join(" ", ofScripts)).isEqualTo(expected);
    }
}
