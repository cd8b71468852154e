package io.millrace.web;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Limits;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
