package io.millrace.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

class ConnectionArgumentsTest {

    @TempDir
    private Path configs;

    private static final class Arguments {
        @Mixin
        private final ConnectionArguments connection = new ConnectionArguments();
    }

    private Map<String, String> connect(String... arguments) {
        return CommandLine.populateCommand(new Arguments(), arguments)
                .connection
                .connect(Map.of("XDG_CONFIG_HOME", configs.toString(), "MILLRACE_CONTEXT", "open"));
    }

    @Test
    void takesAllOptionsFromAContext() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
            String endpoint = "127.0.0.1:" + server.getLocalPort();
            Path contexts = Files.createDirectories(configs.resolve("millrace"));
            Files.writeString(contexts.resolve("open.yaml"), "endpoint: " + endpoint);
            Files.writeString(contexts.resolve("secret"), "s3cret\n");
            Files.writeString(
                    contexts.resolve("prod.yaml"),
                    "endpoint: " + endpoint + "\ntls: true\naccess-key-id: ada\nsecret-access-key-file: secret");

            assertThat(connect()).isEqualTo(Map.of("endpoint", endpoint, "anonymous", "true"));
            assertThat(connect("--context", "prod"))
                    .isEqualTo(Map.of(
                            "endpoint",
                            endpoint,
                            "tls",
                            "true",
                            "access-key-id",
                            "ada",
                            "secret-access-key",
                            "s3cret"));
            assertThatThrownBy(() -> connect("--endpoint", endpoint))
                    .isInstanceOf(SqlFailure.class)
                    .hasMessageContaining("--endpoint cannot be combined with MILLRACE_CONTEXT=open");
        }
    }
}
