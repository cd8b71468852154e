package io.millrace.web;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.concurrent.StallWatch;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Limits;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class WebServerTest {

    private static final class Named implements Uploads {
        @Override
        public boolean includes(String encodedPath) {
            return encodedPath.equals("/upload");
        }

        @Override
        public Answer answer(Failure failure) {
            return new Answer(400, Map.of("failure", failure.name()), new byte[0]);
        }
    }

    @Test
    void unreadExportsLoseTheirMemoryToAnotherVisitor() throws Exception {
        Stalls stalls = new Stalls();
        byte[] export = new byte[40 << 20];
        try (WebServer server = WebServer.start(
                        "web",
                        new InetSocketAddress("127.0.0.1", 0),
                        Optional.empty(),
                        request -> CompletableFuture.completedFuture(new Answer(200, Map.of(), export)),
                        Limits.DEFAULT,
                        stalls.watch());
                Socket first = get(server);
                Socket second = get(server)) {
            Await.until("the frozen visitors are ended", () -> {
                try (Socket visitor = get(server)) {
                    assertThat(visitor.getInputStream().readNBytes(11))
                            .asString()
                            .isEqualTo("TTP/1.1 503");
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                stalls.pass(StallWatch.INTERVAL);
                return stalls.ended() > 0;
            });

            try (Socket visitor = get(server)) {
                assertThat(length(visitor)).isGreaterThan(export.length);
            }
            assertThat(Math.min(length(first), length(second))).isLessThan(export.length);
        }
    }

    private static Socket get(WebServer server) throws IOException {
        Socket socket = new Socket("127.0.0.1", server.port());
        socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n".getBytes(US_ASCII));
        assertThat(socket.getInputStream().read()).isEqualTo('H');
        return socket;
    }

    private static long length(Socket socket) throws IOException {
        return socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    @ParameterizedTest
    @CsvSource({
        "/upload, 1, failure: UNANSWERED",
        "/upload, 2, failure: INCOMPLETE",
        "/upload, 11, failure: TOO_LARGE",
        "/other, 1, HTTP/1.1 503",
        "/other, 11, HTTP/1.1 413"
    })
    void theSiteExplainsTheUploadsThatFail(String path, int length, String line) throws IOException {
        try (WebServer server = WebServer.start(
                        "web",
                        new InetSocketAddress("127.0.0.1", 0),
                        Optional.empty(),
                        request -> new CompletableFuture<>(),
                        new Limits(10, 10, Duration.ofMinutes(10), Duration.ofMillis(300)),
                        new Stalls().watch(),
                        Optional.of(new Named()));
                Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.getOutputStream()
                    .write(("POST " + path + " HTTP/1.1\r\nHost: h\r\nContent-Length: " + length + "\r\n\r\nx")
                            .getBytes(US_ASCII));

            assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII))
                            .lines()
                            .takeWhile(it -> !it.isEmpty()))
                    .anyMatch(it -> it.startsWith(line));
        }
    }
}
