package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.tls.TlsFiles;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.VanishingServer;
import java.io.ByteArrayInputStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpConfigurationOption;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;

class WatchedUploadsTest {
    /** More than the buffers of both sockets. */
    private static final int BYTES = 64 << 20;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void anUploadToAStoreThatVanishesEnds(String scheme) throws Exception {
        ByteArrayInputStream body = new ByteArrayInputStream(new byte[BYTES]);
        try (VanishingServer store = new VanishingServer(sockets(scheme), "HTTP/1.1 100 Continue\r\n\r\n");
                SdkHttpClient client = new WatchedUploads(
                        UrlConnectionHttpClient.builder()
                                .buildWithDefaults(AttributeMap.builder()
                                        .put(SdkHttpConfigurationOption.TRUST_ALL_CERTIFICATES, true)
                                        .build()),
                        Duration.ofSeconds(1))) {
            HttpExecuteRequest put = HttpExecuteRequest.builder()
                    .request(SdkHttpRequest.builder()
                            .method(SdkHttpMethod.PUT)
                            .uri(URI.create(scheme + "://127.0.0.1:" + store.port() + "/bucket/key"))
                            .putHeader("Content-Length", Integer.toString(BYTES))
                            .putHeader("Expect", "100-continue")
                            .build())
                    .contentStreamProvider(() -> body)
                    .build();

            // On a busy machine, the first attempts may end during the handshake.
            Await.until("an upload has begun", () -> {
                assertThatThrownBy(client.prepareRequest(put)::call)
                        .isInstanceOf(SocketTimeoutException.class)
                        .hasMessage("Write timed out");
                return body.available() < BYTES;
            });

            assertThat(body.available()).isPositive();
        }
    }

    private ServerSocketFactory sockets(String scheme) throws Exception {
        if (scheme.equals("http")) {
            return ServerSocketFactory.getDefault();
        }
        Path certificate = directory.resolve("tls.crt");
        Path key = directory.resolve("tls.key");
        new TestAuthority("authority")
                .certify("store", Instant.parse("2100-01-01T00:00:00Z"))
                .write(certificate, key);
        TlsFiles files = new TlsFiles(
                new TlsFiles.Paths(Optional.of(certificate), Optional.of(key), Optional.empty()),
                new SimulatedEnvironment(1).time());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(new KeyManager[] {files.keys().orElseThrow()}, null, null);
        return tls.getServerSocketFactory();
    }
}
