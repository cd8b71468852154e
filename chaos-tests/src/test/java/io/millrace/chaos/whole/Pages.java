package io.millrace.chaos.whole;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;

/** Reads pages from the programs of the history. */
final class Pages {
    private Pages() {}

    /** Throws {@link UncheckedIOException} unless the response is a success. */
    static String get(int port, String path) {
        try {
            var connection =
                    URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
            connection.setConnectTimeout((int) Await.LIMIT.toMillis());
            connection.setReadTimeout((int) Waits.LIMIT.toMillis());
            try (InputStream body = connection.getInputStream()) {
                return new String(body.readAllBytes(), UTF_8);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
