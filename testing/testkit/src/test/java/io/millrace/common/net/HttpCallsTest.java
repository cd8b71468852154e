package io.millrace.common.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.testkit.Await;
import io.millrace.testkit.VanishingServer;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.Test;

class HttpCallsTest {

    @Test
    void aResponseThatStopsInItsBodyEndsTheCallAndItsConnection() throws IOException {
        try (VanishingServer server = new VanishingServer(
                ServerSocketFactory.getDefault(), "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf")) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port()))
                    .build();

            assertThatThrownBy(() -> HttpCalls.send(
                            HttpCalls.client(Await.LIMIT).build(),
                            request,
                            BodyHandlers.ofString(),
                            Duration.ofSeconds(2)))
                    .isInstanceOf(HttpTimeoutException.class);

            Socket connection = server.connections().get(0);
            connection.setSoTimeout((int) Await.LIMIT.toMillis());
            assertThat(connection.getInputStream().read()).isEqualTo(-1);
        }
    }
}
