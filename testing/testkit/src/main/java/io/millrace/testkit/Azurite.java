package io.millrace.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Microsoft's emulator of Azure Blob Storage, on loopback and with its blobs in memory. */
public final class Azurite implements AutoCloseable {

    /** The emulator's only account. */
    public static final String ACCOUNT = "devstoreaccount1";

    /** The key that Microsoft publishes for that account. */
    public static final String KEY =
            "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

    private static final int CREATED = 201;
    private static final String VERSION = "2021-12-02";
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US);

    private final NpmServer server;
    private final String authority;
    private final Path keyFile;

    private Azurite(NpmServer server, int port, Path keyFile) {
        this.server = server;
        this.keyFile = keyFile;
        authority = "127.0.0.1:" + port;
    }

    /** Starts one with some containers, and writes the account's key to a file in a directory. */
    public static Azurite start(Path directory, String... containers) throws IOException {
        int port = TestPorts.next();
        Path keyFile = Files.writeString(directory.toAbsolutePath().resolve("azure.key"), KEY + "\n");
        Azurite azurite = new Azurite(
                NpmServer.start(
                        "azurite",
                        List.of("dist/src/blob/main.js"),
                        "successfully listens",
                        List.of(
                                "--blobHost=127.0.0.1",
                                "--blobPort=" + port,
                                "--inMemoryPersistence",
                                "--disableTelemetry",
                                "--silent")),
                port,
                keyFile);
        try {
            List.of(containers).forEach(azurite::create);
        } catch (RuntimeException e) {
            azurite.close();
            throw e;
        }
        return azurite;
    }

    /** Returns its host and port. */
    public String authority() {
        return authority;
    }

    /** Returns the options of a place, for a client that reaches the emulator at a host and port. */
    public String options(String via) {
        return "?endpoint=http://" + via + "/" + ACCOUNT + "&key-file=" + keyFile;
    }

    /** Returns a container as {@code tier.place} and {@code delivery.places} name it. */
    public String place(String container) {
        return place(container, authority);
    }

    /** Like {@link #place(String)}, through a proxy. */
    public String place(String container, String via) {
        return container + "=azure:" + ACCOUNT + options(via);
    }

    /** Returns a container and a prefix as the backup commands name them. */
    public String address(String path) {
        return "azure://" + ACCOUNT + "/" + path + options(authority);
    }

    /** The signature is that of "Authorize with Shared Key" in the service's reference. */
    private void create(String container) {
        String date = DATE.format(ZonedDateTime.now(ZoneOffset.UTC));
        String path = "/" + ACCOUNT + "/" + container;
        String signed = "PUT" + "\n".repeat(12) + "x-ms-date:" + date + "\nx-ms-version:" + VERSION + "\n/" + ACCOUNT
                + path + "\nrestype:container";
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(Base64.getDecoder().decode(KEY), "HmacSHA256"));
            String signature = Base64.getEncoder().encodeToString(mac.doFinal(signed.getBytes(StandardCharsets.UTF_8)));
            HttpResponse<String> response = HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(URI.create("http://" + authority + path + "?restype=container"))
                                    .version(HttpClient.Version.HTTP_1_1)
                                    .PUT(HttpRequest.BodyPublishers.noBody())
                                    .header("x-ms-date", date)
                                    .header("x-ms-version", VERSION)
                                    .header("Authorization", "SharedKey " + ACCOUNT + ":" + signature)
                                    .build(),
                            HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != CREATED) {
                throw new IllegalStateException("Azurite did not create " + container + ": " + response.body());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
