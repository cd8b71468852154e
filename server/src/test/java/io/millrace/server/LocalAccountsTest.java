package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.metadata.RestoreInfo;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalAccountsTest {

    private static final String SECRET = "the secret of this test";

    @TempDir
    Path data;

    @Test
    void aNewServerOnLoopbackMustSayWhoMayCall() {
        assertThatThrownBy(() -> LocalAccounts.keepOut(config(Map.of())))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("set it to required and set cluster.secret, or to optional");
        assertThatThrownBy(() -> LocalAccounts.keepOut(config(Map.of("cluster.secret", SECRET))))
                .hasMessageContaining("set it to required, or to optional");

        assertThat(LocalAccounts.check(config(Map.of("security.authentication", "optional"))))
                .isEmpty();
        assertThat(LocalAccounts.check(config(Map.of("security.authentication", "required", "cluster.secret", SECRET))))
                .isEmpty();
        assertThat(LocalAccounts.check(config(Map.of(
                        "listen.host",
                        "0.0.0.0",
                        "listen.advertised-host",
                        "127.0.0.1",
                        "listen.insecure",
                        "true",
                        "cluster.secret",
                        SECRET))))
                .isEmpty();
    }

    @Test
    void aNewDirectoryIsClosedToOtherAccounts() throws IOException {
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));

        LocalAccounts.keepOut(config(Map.of("security.authentication", "required", "cluster.secret", SECRET)));

        assertThat(Files.getPosixFilePermissions(data)).isEqualTo(PosixFilePermissions.fromString("rwxr-x---"));
    }

    @Test
    void aRestoredServerIsTreatedAsANewOne() throws IOException {
        ServerConfig config = config(Map.of());
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));

        try (DataDirectory directory =
                DataDirectory.openForRestore(data, config.node().id())) {
            directory.restoreBegins();
            assertThat(Files.getPosixFilePermissions(data)).isEqualTo(PosixFilePermissions.fromString("rwxr-x---"));
            directory.joined(RestoreInfo.PROVISIONAL_PREFIX + "1", config.node().id());
            directory.restoreEnds();
        }

        assertThatThrownBy(() -> LocalAccounts.keepOut(config))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("set it to required");
    }

    @Test
    void aServerWithDataKeepsRunningAsItIsWithAWarning() throws IOException {
        ServerConfig config = config(Map.of());
        try (DataDirectory directory = DataDirectory.open(data, config.node().id())) {
            directory.joined("a cluster", config.node().id());
        }
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));

        LocalAccounts.keepOut(config);

        assertThat(LocalAccounts.check(config).orElseThrow()).contains("every account of this machine");
        assertThat(Files.getPosixFilePermissions(data)).isEqualTo(PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private ServerConfig config(Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        all.put("data.dir", data.toString());
        return ConfigLoader.of(all);
    }
}
