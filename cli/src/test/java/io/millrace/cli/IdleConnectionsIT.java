package io.millrace.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The setting {@code gateway.idle-timeout} reaches the HTTP ports. */
class IdleConnectionsIT {

    /** Less than the default of the setting. */
    private static final int PATIENCE_MILLIS = 45_000;

    @Test
    void theGatewayAndTheConsoleCloseAnIdleConnection(@TempDir Path directory) throws IOException {
        try (TestCluster cluster = TestCluster.builder(directory)
                .setting("gateway.idle-timeout", "1s")
                .start()) {
            for (URI port : List.of(cluster.gateway(0), URI.create(cluster.consoleUrl()))) {
                try (Socket socket = new Socket(port.getHost(), port.getPort())) {
                    socket.setSoTimeout(PATIENCE_MILLIS);
                    socket.getOutputStream().write("GET /none HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
                    assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
                            .startsWith("HTTP/1.1 ");
                }
            }
        }
    }
}
