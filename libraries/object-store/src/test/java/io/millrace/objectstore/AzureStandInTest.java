package io.millrace.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.util.Context;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.millrace.objectstore.ObjectStore.Traits;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/**
 * What Azurite cannot do, against a server on loopback that responds as the service's reference says. The transport sends every
 * request to that server, whatever its host, which becomes the first segment of the path.
 */
class AzureStandInTest {

    private static final String BLOBS = "/account.blob.core.windows.net/archive";
    private static final Map<String, String> KEY = Map.of("AZURE_STORAGE_KEY", "a2V5");

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private AzureConnection connection;
    private Duration timeout = Duration.ofMinutes(1);

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
    }

    @AfterEach
    void stop() {
        connection.close();
        server.stop(0);
    }

    private ObjectStore store(String options, Map<String, String> variables, HttpHandler blobs) {
        server.createContext(BLOBS, blobs);
        AzureAccount account =
                (AzureAccount) Place.parse("azure:account" + options).target();
        connection = new AzureConnection(account, variables, timeout, real -> new HttpClient() {
            @Override
            public Mono<HttpResponse> send(HttpRequest request) {
                return send(request, Context.NONE);
            }

            @Override
            public Mono<HttpResponse> send(HttpRequest request, Context context) {
                return real.send(local(request), context);
            }

            @Override
            public HttpResponse sendSync(HttpRequest request, Context context) {
                return real.sendSync(local(request), context);
            }
        });
        return connection.bucket("archive", ObjectStoreContractTest.REMEDIES);
    }

    private HttpRequest local(HttpRequest request) {
        URL url = request.getUrl();
        requests.add(request.getHttpMethod() + " " + url.getHost() + url.getFile());
        return request.copy()
                .setUrl("http://127.0.0.1:" + server.getAddress().getPort() + "/" + url.getHost() + url.getFile());
    }

    @Test
    void aWorkloadIdentityKeepsItsTokenUntilThatExpires(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "first-assertion");
        List<String> forms = new CopyOnWriteArrayList<>();
        server.createContext("/login.test", exchange -> {
            forms.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            send(
                    exchange,
                    200,
                    "{\"token_type\":\"Bearer\",\"access_token\":\"token-%d\",\"expires_in\":%d}"
                            .formatted(forms.size(), forms.size() == 1 ? 0 : 3600));
        });
        List<String> tokens = new CopyOnWriteArrayList<>();
        ObjectStore store = store(
                "?credential=workload-identity",
                Map.of(
                        "AZURE_FEDERATED_TOKEN_FILE", file.toString(),
                        "AZURE_TENANT_ID", "tenant",
                        "AZURE_CLIENT_ID", "client",
                        "AZURE_AUTHORITY_HOST", "https://login.test/"),
                exchange -> {
                    tokens.add(exchange.getRequestHeaders().getFirst("Authorization"));
                    fail(exchange, 404, "BlobNotFound");
                });

        assertThat(store.exists("a")).isFalse();
        Files.writeString(file, "second-assertion");
        assertThat(store.read("a")).isEmpty();
        assertThat(connection.bucket("archive", problem -> "").exists("a")).isFalse();

        assertThat(tokens).containsExactly("Bearer token-1", "Bearer token-2", "Bearer token-2");
        assertThat(forms.get(0)).contains("client_assertion=first-assertion", "client_id=client", "storage.azure.com");
        assertThat(forms.get(1)).contains("client_assertion=second-assertion");
        assertThat(requests).allMatch(request -> request.matches("\\w+ (login.test/tenant|account.blob).*"));
    }

    @Test
    void aManagedIdentityAsksItsMachineOnce() {
        // The library caches tokens for the whole process.
        String client = UUID.randomUUID().toString();
        server.createContext(
                "/",
                exchange -> send(
                        exchange,
                        200,
                        "{\"access_token\":\"machine\",\"expires_on\":\"%d\"}"
                                .formatted(Instant.now().getEpochSecond() + 86_400)));
        ObjectStore store = store("?credential=managed-identity", Map.of("AZURE_CLIENT_ID", client), exchange -> {
            assertThat(exchange.getRequestHeaders().getFirst("Authorization")).isEqualTo("Bearer machine");
            fail(exchange, 403, "AuthorizationPermissionMismatch");
        });

        for (int call = 0; call < 2; call++) {
            assertThatThrownBy(() -> store.exists("a")).hasMessageContaining("Storage Blob Data Contributor");
        }
        assertThat(requests)
                .filteredOn(request -> !request.contains("account.blob"))
                .singleElement()
                .asString()
                .contains("/metadata/identity/oauth2/token", "client_id=" + client);
    }

    @Test
    void anIdentityWithoutATokenIsNamed() {
        server.createContext(
                "/", exchange -> send(exchange, 400, "{\"error\":\"invalid_request\",\"error_description\":\"none\"}"));
        ObjectStore store = store(
                "?credential=managed-identity",
                Map.of("AZURE_CLIENT_ID", UUID.randomUUID().toString(), "AZURE_STORAGE_KEY", "a2V5"),
                exchange -> send(exchange, 200, ""));

        assertThatThrownBy(() -> store.exists("a")).hasMessageContainingAll("got no token", "assign an identity");
        assertThat(requests).noneMatch(request -> request.contains("account.blob"));
    }

    @Test
    void aStalledDownloadResumesUnlessTheBlobWasReplaced() throws IOException {
        timeout = Duration.ofSeconds(1);
        ObjectStore store = store("", KEY, exchange -> {
            String range = exchange.getRequestHeaders().getFirst("x-ms-range");
            if (range.equals("bytes=2-9")) {
                exchange.getResponseHeaders().add("ETag", "\"one\"");
                exchange.sendResponseHeaders(206, 8);
                exchange.getResponseBody().write("234".getBytes(UTF_8));
                exchange.getResponseBody().flush();
            } else if (exchange.getRequestURI().getPath().endsWith("replaced")) {
                assertThat(exchange.getRequestHeaders().getFirst("If-Match")).contains("one");
                fail(exchange, 412, "ConditionNotMet");
            } else {
                assertThat(range).isEqualTo("bytes=5-9");
                send(exchange, 206, "56789");
            }
        });

        try (InputStream in = store.read("a", 2, 8).orElseThrow()) {
            assertThat(in.readAllBytes()).asString(UTF_8).isEqualTo("23456789");
        }
        try (InputStream in = store.read("replaced", 2, 8).orElseThrow()) {
            assertThatThrownBy(in::readAllBytes).hasMessageContaining("ConditionNotMet");
        }
    }

    @Test
    void anUploadIsRepeatedFromItsStart() {
        List<String> bodies = new CopyOnWriteArrayList<>();
        ObjectStore store = store("", KEY, exchange -> {
            bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8) + " "
                    + exchange.getRequestHeaders().getFirst("Content-MD5"));
            if (bodies.size() == 1) {
                fail(exchange, 503, "ServerBusy");
            } else {
                exchange.getResponseHeaders().add("x-ms-request-server-encrypted", "true");
                send(exchange, 201, "");
            }
        });

        store.write("a", ObjectStoreContractTest.text("abc"), Traits.NONE);

        assertThat(bodies).hasSize(2).containsOnly("abc kAFQmDzST7DWlj99KOF/cg==");
    }

    @Test
    void aFrozenStoreEndsInAnError() {
        timeout = Duration.ofMillis(100);
        ObjectStore store = store("", KEY, exchange -> {});

        assertThatThrownBy(() -> store.write("a", ObjectStoreContractTest.text("a"), Traits.NONE))
                .hasMessageStartingWith("no response from https://account.blob.core.windows.net (HttpTimeoutException")
                .hasMessageEndingWith("fix NO_RESPONSE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"success", "failed"})
    void aCopyCountsOnlyOnceItHasSucceeded(String end) {
        AtomicInteger polls = new AtomicInteger();
        ObjectStore store = store("", KEY, exchange -> {
            boolean isPoll = exchange.getRequestMethod().equals("HEAD");
            exchange.getResponseHeaders().add("x-ms-copy-id", "1");
            exchange.getResponseHeaders().add("ETag", "\"one\"");
            exchange.getResponseHeaders().add("Last-Modified", "Thu, 01 Jan 2026 00:00:00 GMT");
            exchange.getResponseHeaders()
                    .add("x-ms-copy-status", isPoll && polls.incrementAndGet() > 1 ? end : "pending");
            send(exchange, isPoll ? 200 : 202, "");
        });

        if (end.equals("success")) {
            assertThat(store.copy("a", "b")).isTrue();
        } else {
            assertThatThrownBy(() -> store.copy("a", "b")).hasMessageContaining("has not succeeded: failed");
            assertThat(requests).last().asString().startsWith("DELETE").endsWith("/b");
        }
        assertThat(polls).hasValue(2);
    }

    @Test
    void aCopyThatOverlapsItsFirstAttemptMayBeRepeated() {
        ObjectStore store = store("", KEY, exchange -> fail(exchange, 409, "PendingCopyOperation"));

        assertThatThrownBy(() -> store.copy("a", "b"))
                .isInstanceOfSatisfying(
                        ObjectStoreException.class, e -> assertThat(e.problem()).isEqualTo(Problem.BUSY));
    }

    @Test
    void anArchivedBlobIsNotCopiedAndSaysSo() {
        ObjectStore store = store("", KEY, exchange -> fail(exchange, 409, "BlobArchived"));

        assertThat(store.copy("a", "b")).isFalse();
        assertThatThrownBy(() -> store.read("a"))
                .isInstanceOfSatisfying(
                        ObjectStoreException.class, e -> assertThat(e.problem()).isEqualTo(Problem.ARCHIVED));
    }

    @Test
    void theDirectoriesOfAHierarchicalAccountAreNoObjects() {
        String folder = "<Metadata><hdi_isfolder>true</hdi_isfolder></Metadata>";
        List<String> blobs =
                new CopyOnWriteArrayList<>(List.of("a", "a/empty", "a/empty/deep", "a/full", "a/full/1", "ab"));
        ObjectStore store = store("", KEY, exchange -> {
            if (exchange.getRequestMethod().equals("DELETE")) {
                blobs.remove(exchange.getRequestURI().getPath().substring(BLOBS.length() + 1));
                send(exchange, 202, "");
                return;
            }
            String query = exchange.getRequestURI().getQuery();
            String prefix = query.replaceFirst(".*prefix=([^&]*).*", "$1");
            list(
                    exchange,
                    "",
                    blobs.stream()
                            .filter(name -> name.startsWith(prefix))
                            .map(name -> blob(name, query.contains("metadata") && !name.endsWith("1") ? folder : ""))
                            .toArray(String[]::new));
        });

        assertThat(store.list("a/", "", 10)).containsExactly("a/full/1");
        store.deleteEmptyFolders("a/");
        assertThat(blobs).containsExactly("a", "a/full", "a/full/1", "ab");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oldVersionsAreDeletedAcrossPagesButSoftDeletionIsReported(boolean softly) {
        String current = "<VersionId>2</VersionId><IsCurrentVersion>true</IsCurrentVersion>";
        List<String> old = new CopyOnWriteArrayList<>(List.of(blob("b", "<VersionId>1</VersionId>")));
        ObjectStore store = store("", KEY, exchange -> {
            String query = exchange.getRequestURI().getQuery();
            if (exchange.getRequestMethod().equals("DELETE")) {
                assertThat(query).isEqualTo("versionid=1");
                old.set(0, softly ? blob("b", "<VersionId>1</VersionId><Deleted>true</Deleted>") : "");
                send(exchange, 202, "");
            } else if (query.contains("restype=account")) {
                fail(exchange, 403, "AuthorizationPermissionMismatch");
            } else if (query.contains("marker=next")) {
                assertThat(query).contains("deleted", "versions", "snapshots");
                list(exchange, "", old.get(0), blob("b", current));
            } else {
                list(exchange, "next", blob("a", current));
            }
        });

        assertThat(store.deleteOldVersions("", "")).contains("next");
        assertThat(store.findOldVersions("", "next").found()).isTrue();
        assertThat(store.deleteOldVersions("", "next")).contains("next");
        if (softly) {
            assertThatThrownBy(() -> store.deleteOldVersions("", "next")).hasMessageContaining("soft-deleted blob b");
            assertThat(store.mayKeepVersions()).isTrue();
        } else {
            assertThat(store.deleteOldVersions("", "next")).isEmpty();
        }
    }

    @Test
    void aHierarchicalAccountIsSearchedForSoftDeletedBlobsOnly() {
        ObjectStore store = store("", KEY, exchange -> {
            if (exchange.getRequestURI().getQuery().contains("snapshots")) {
                fail(exchange, 400, "FeatureNotYetSupportedForHierarchicalNamespaceAccounts");
            } else {
                list(exchange, "", blob("a", "<Deleted>true</Deleted>"));
            }
        });

        assertThat(store.findOldVersions("", "").found()).isTrue();
    }

    @Test
    void anImmutabilityPolicyIsALockThatCannotBeExtended() {
        ObjectStore store = store("", KEY, exchange -> {
            exchange.getResponseHeaders().add("x-ms-has-immutability-policy", "true");
            exchange.getResponseHeaders().add("x-ms-has-legal-hold", "false");
            send(exchange, 200, "");
        });

        assertThatThrownBy(() -> store.lock("a"))
                .isInstanceOfSatisfying(
                        ObjectStoreException.class, e -> assertThat(e.problem()).isEqualTo(Problem.DENIED));
    }

    private static String blob(String name, String elements) {
        return "<Blob><Name>" + name + "</Name>" + elements
                + "<Properties><Content-Length>0</Content-Length></Properties></Blob>";
    }

    private static void list(HttpExchange exchange, String next, String... blobs) throws IOException {
        exchange.getResponseHeaders().add("Content-Type", "application/xml");
        send(
                exchange,
                200,
                "<EnumerationResults><Blobs>" + String.join("", blobs) + "</Blobs><NextMarker>" + next
                        + "</NextMarker></EnumerationResults>");
    }

    private static void fail(HttpExchange exchange, int status, String code) throws IOException {
        exchange.getResponseHeaders().add("x-ms-error-code", code);
        send(exchange, status, "");
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        if (body.length > 0) {
            exchange.getResponseBody().write(body);
        }
        exchange.close();
    }
}
