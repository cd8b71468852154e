package io.millrace.delivery.destination.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.node.MissingNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointException.Kind;
import io.millrace.workers.http.HostException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.hc.client5.http.DnsResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Against an endpoint on loopback that this test starts, which answers as the path says. */
class HttpRecipientTest {

    private static final String ID = "0f8fad5b-d9cb-469f-a165-70867728950e";
    private static final String GOOD = "{\"requestId\": \"" + ID + "\", \"timestamp\": 1}";

    private final SystemEnvironment environment = new SystemEnvironment();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<HttpExchange> asked = new CopyOnWriteArrayList<>();
    private final List<String> bodies = new CopyOnWriteArrayList<>();
    private final CountDownLatch end = new CountDownLatch(1);
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", this::answer);
        server.start();
    }

    @AfterEach
    void stop() {
        end.countDown();
        server.stop(0);
        threads.shutdownNow();
        environment.close();
    }

    private void answer(HttpExchange exchange) throws IOException {
        asked.add(exchange);
        bodies.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        String type = "application/json";
        int status = 200;
        String body = GOOD;
        switch (exchange.getRequestURI().getPath()) {
            case "/wrong-id" -> body = GOOD.replace("0f8f", "1f8f");
            case "/no-id" -> body = "{}";
            case "/no-json" -> body = "OK";
            case "/empty" -> body = "";
            case "/text" -> type = "text/plain";
            case "/charset" -> type = "Application/JSON; charset=utf-8";
            case "/encoded" -> exchange.getResponseHeaders().set("Content-Encoding", "gzip");
            case "/created" -> status = 201;
            case "/too-large" -> status = 413;
            case "/broken" -> {
                status = 500;
                body = "{\"errorMessage\": \"no room\"}";
            }
            case "/elsewhere" -> {
                status = 302;
                exchange.getResponseHeaders().set("Location", "/good");
            }
            case "/hooks/PATHTOKEN" -> {
                status = 404;
                body = "Cannot POST " + exchange.getRequestURI() + "; unknown token PATHTOKEN, QUERY/TOKEN, "
                        + exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Access-Key");
            }
            case "/endless" -> body = " ".repeat(2 << 20) + GOOD;
            case "/silent" -> {
                exchange.close();
                return;
            }
            case "/slow" -> await(end);
            default -> {
                // good
            }
        }
        exchange.getResponseHeaders().set("Content-Type", type);
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private EndpointCaller caller(Duration longest, DnsResolver names, String... allowed) {
        return new EndpointCaller(
                new AllowedHosts(Stream.of(allowed).map(AllowedHost::parse).toList()),
                names,
                environment.timers(),
                longest,
                4);
    }

    /** No name is looked up: all are this machine's. */
    private static final class Loopback implements DnsResolver {

        @Override
        public InetAddress[] resolve(String host) {
            return new InetAddress[] {InetAddress.getLoopbackAddress()};
        }

        @Override
        public String resolveCanonicalHostname(String host) {
            return host;
        }
    }

    private Endpoint endpoint(String host, String path, Compression compression) {
        return HttpRecipient.of(
                        URI.create("http://" + host + ":" + server.getAddress().getPort() + path),
                        "arn:d",
                        "key",
                        Map.of("team", "Köln"),
                        compression == Compression.GZIP)
                .endpoint();
    }

    private static void send(EndpointCaller caller, Endpoint endpoint, String id, ObjectBytes body) {
        Recipient.Batch batch = new Recipient.Batch(
                id,
                MissingNode.getInstance(),
                new ObjectBytes(),
                1,
                OptionalLong.empty(),
                new Recipient.Source("id", false, List.of()));
        assertThat(new HttpRecipient(endpoint)
                        .send(caller, batch, body, () -> 0)
                        .left()
                        .length())
                .isZero();
    }

    private static ObjectBytes body(String text) {
        ObjectBytes body = new ObjectBytes();
        body.write(text.getBytes(StandardCharsets.UTF_8));
        return body;
    }

    private void post(String path, Duration longest) {
        try (EndpointCaller caller = caller(longest, new Loopback(), "http://127.0.0.1:*")) {
            send(caller, endpoint("127.0.0.1", path, Compression.NONE), ID, body("{}"));
        }
    }

    @Test
    void theRequestIsThatOfAmazonDataFirehose() {
        try (EndpointCaller caller = caller(Duration.ofMinutes(1), new Loopback(), "http://127.0.0.1:*")) {
            send(caller, endpoint("127.0.0.1", "/good", Compression.NONE), ID, body("{\"a\": 1}"));
            send(caller, endpoint("127.0.0.1", "/charset", Compression.GZIP), ID, body("zipped"));
        }
        assertThat(bodies).containsExactly("{\"a\": 1}", "zipped");
        assertThat(asked).allSatisfy(exchange -> {
            assertThat(exchange.getRequestMethod()).isEqualTo("POST");
            assertThat(exchange.getRequestHeaders().getFirst("Content-Type")).isEqualTo("application/json");
            assertThat(exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Protocol-Version"))
                    .isEqualTo("1.0");
            assertThat(exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Request-Id"))
                    .isEqualTo(ID);
            assertThat(exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Source-Arn"))
                    .isEqualTo("arn:d");
            assertThat(exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Access-Key"))
                    .isEqualTo("key");
            assertThat(exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Common-Attributes"))
                    .isEqualTo("{\"commonAttributes\":{\"team\":\"K\\u00F6ln\"}}");
        });
        assertThat(asked)
                .extracting(exchange -> exchange.getRequestHeaders().getFirst("Content-Encoding"))
                .containsExactly(null, "gzip");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /wrong-id  | WRONG_ANSWER | has the requestId '1f8fad5b-
            /no-id     | WRONG_ANSWER | has no requestId
            /no-json   | WRONG_ANSWER | has no requestId
            /empty     | WRONG_ANSWER | has no requestId
            /text      | WRONG_ANSWER | has Content-Type 'text/plain'
            /encoded   | WRONG_ANSWER | has Content-Encoding gzip
            /created   | REFUSED      | status 201
            /too-large | TOO_LARGE    | status 413
            /broken    | REFUSED      | status 500: {"errorMessage": "no room"}
            /elsewhere | REFUSED      | status 302, and redirects are not followed
            /endless   | NO_ANSWER    | its response has more than 1048576 bytes
            /silent    | NO_ANSWER    | no response from the endpoint 127.0.0.1
            """)
    void onlyTheRightAnswerCounts(String path, Kind kind, String problem) {
        EndpointException e = catchThrowableOfType(EndpointException.class, () -> post(path, Duration.ofMinutes(1)));
        assertThat(e).hasMessageContaining(problem);
        assertThat(e.kind()).isEqualTo(kind);
        assertThat(asked).hasSize(1);
    }

    @Test
    void aRequestEndsWhenNobodyAnswers() {
        EndpointException e =
                catchThrowableOfType(EndpointException.class, () -> post("/slow", Duration.ofMillis(100)));
        assertThat(e.kind()).isEqualTo(Kind.TIMEOUT);
    }

    /** The name is allowed, the address that it leads to is not. */
    @Test
    void aNameDoesNotLeadToThisMachineUnlessThatIsNamed() {
        Endpoint endpoint = endpoint("hooks.example", "/good", Compression.NONE);
        try (EndpointCaller caller = caller(Duration.ofMinutes(1), new Loopback(), "http://hooks.example:*")) {
            assertThatThrownBy(() -> send(caller, endpoint, ID, body("{}")))
                    .isInstanceOf(HostException.class)
                    .hasMessageStartingWith("servers may not call the host 'hooks.example': its address is not public");
            assertThatThrownBy(() -> caller.check(endpoint.url())).isInstanceOf(HostException.class);
        }
        try (EndpointCaller caller = caller(Duration.ofMinutes(1), new Loopback(), "http://*:*")) {
            assertThatThrownBy(() -> send(caller, endpoint("127.0.0.1", "/good", Compression.NONE), ID, body("{}")))
                    .isInstanceOf(HostException.class);
        }
        assertThat(asked).isEmpty();
        try (EndpointCaller caller =
                caller(Duration.ofMinutes(1), new Loopback(), "http://hooks.example:*", "127.0.0.1")) {
            caller.check(endpoint.url());
            send(caller, endpoint, ID, body("{}"));
        }
        assertThat(asked).hasSize(1);
    }

    @Test
    void aRefusalThatQuotesSecretsIsShownWithoutThem() {
        assertThatThrownBy(() -> post("/hooks/PATHTOKEN?t=QUERY%2FTOKEN", Duration.ofMinutes(1)))
                .hasMessage("the endpoint responded with status 404: Cannot POST ***?***; unknown token ***, ***, ***");
    }
}
