package io.millrace.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.web.PageServer.Limits;
import io.millrace.web.PageServer.Page;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PageServerTest {

    private static final Duration LONG = Duration.ofMinutes(10);

    @Test
    void closesConnectionsWhoseRequestNeverEnds() throws IOException {
        try (PageServer server = start(new Limits(10, Duration.ofMillis(200), LONG));
                Socket half = send(server, "GET /pa")) {
            assertThat(half.getInputStream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void answersInsteadOfAPageThatNeverComes() throws IOException {
        try (PageServer server = start(new Limits(10, LONG, Duration.ofMillis(200)));
                Socket whole = send(server, "GET /never HTTP/1.1\r\nHost: x\r\n\r\n")) {
            assertThat(whole.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 503");
        }
    }

    /** Java's own client offers it with its first request. */
    @Test
    void staysWithTheVersionThatWasAskedFor() throws IOException {
        String offer = "GET /page HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n"
                + "HTTP2-Settings: AAEAAEAAAAIAAAABAAMAAABkAAQBAAAAAAUAAEAA\r\n\r\n";
        try (PageServer server = start(Limits.DEFAULT);
                Socket whole = send(server, offer)) {
            assertThat(whole.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
        }
    }

    /** As clients ask that take the server for a proxy. */
    @Test
    void takesTheWholeUriToo() throws IOException {
        try (PageServer server = start(Limits.DEFAULT);
                Socket whole = send(server, "GET http://x/page HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")) {
            assertThat(whole.getInputStream().readAllBytes()).asString().endsWith("\r\n\r\n/page");
        }
    }

    /** Gives each path as its page, but for one that is never ready. */
    private static PageServer start(Limits limits) throws IOException {
        return PageServer.start(
                "pages",
                new InetSocketAddress("127.0.0.1", 0),
                path -> path.equals("/never")
                        ? new CompletableFuture<>()
                        : CompletableFuture.completedFuture(new Page(200, "text/plain", path)),
                limits);
    }

    private static Socket send(PageServer server, String request) throws IOException {
        Socket socket = new Socket("127.0.0.1", server.port());
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }
}
