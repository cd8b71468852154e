package io.millrace.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.limits.Pressure;
import io.millrace.gateway.GatewaySettings.Limits;
import io.millrace.gateway.RecordedOperation;
import io.millrace.gateway.TestGateway;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.operation.AwsException;
import io.millrace.testkit.Await;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What strangers cannot make the gateway do. */
@Timeout(120)
class BoundsTest {

    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;
    private static final int READ_BYTES = 30 * MIB;
    private static final String READ_BODY = "{\"ShardIterator\":\"i\"}";
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final String HEAD =
            "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.1\r\n"
                    + "X-Amz-Target: Kinesis_20131202.ListStreams\r\n";

    private TestGateway gateway;

    @AfterEach
    void close() {
        gateway.close();
    }

    @Test
    void refusesLargeBodies() throws Exception {
        start(64 * KIB, 128 * KIB, 100, LONG, LONG);
        byte[] large = new byte[64 * KIB + 1];

        HttpResponse<byte[]> declared =
                gateway.send(gateway.json("ListStreams", new String(large, StandardCharsets.US_ASCII)));
        assertThat(declared.statusCode()).isEqualTo(400);
        assertThat(TestGateway.text(declared))
                .isEqualTo(
                        "{\"__type\":\"InvalidArgumentException\",\"message\":\"The request has more than 65536 bytes; put"
                                + " fewer or smaller records into one call.\"}");
        HttpResponse<byte[]> chunked = gateway.send(gateway.cbor("ListStreams", large)
                .POST(BodyPublishers.fromPublisher(BodyPublishers.ofByteArray(large))));
        assertThat(chunked.statusCode()).isEqualTo(400);
        assertThat(new CBORMapper().readTree(chunked.body()).get("__type").asText())
                .isEqualTo("InvalidArgumentException");
        assertThat(gateway.send(gateway.json("ListStreams", "{}")).statusCode()).isEqualTo(200);
        Await.until("bodies given back", () -> held() == 0);
    }

    /** As most clients do, whose kernel would drop the answer if the connection were closed meanwhile. */
    @Test
    void whoSendsALargeBodyToItsEndGetsItsAnswer() throws Exception {
        start(MIB, 2 * MIB, 100, LONG, LONG);
        try (Socket writer = sendPart(3 * MIB, 3 * MIB)) {
            assertThat(writer.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 400");
        }
    }

    @Test
    void closesConnectionsWithEndlessBodies() throws Exception {
        start(64 * KIB, 128 * KIB, 100, LONG, LONG);
        try (Socket endless = sendPart(1, Integer.MAX_VALUE)) {
            byte[] more = new byte[64 * KIB];
            Await.until("closed", () -> {
                try {
                    endless.getOutputStream().write(more);
                    return false;
                } catch (IOException closed) {
                    return true;
                }
            });
        }
    }

    @Test
    void refusesBodiesBeyondItsMemory() throws Exception {
        start(64 * KIB, 128 * KIB, 100, LONG, LONG);
        List<Socket> holders = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            holders.add(sendPart(60 * KIB, 63 * KIB));
        }
        Await.until("bodies held", () -> held() >= 2 * 60 * KIB);

        HttpResponse<byte[]> refused =
                gateway.send(gateway.json("ListStreams", "{\"x\":\"" + "a".repeat(20 * KIB) + "\"}"));
        assertThat(refused.statusCode()).isEqualTo(503);
        assertThat(TestGateway.text(refused)).startsWith("{\"__type\":\"ServiceUnavailable\",\"message\":");
        assertThat(gateway.send(gateway.json("ListStreams", "{}")).statusCode()).isEqualTo(200);

        for (Socket holder : holders) {
            holder.close();
        }
        Await.until("bodies given back", () -> held() == 0);
        assertThat(gateway.send(gateway.json("ListStreams", "{\"x\":\"" + "a".repeat(20 * KIB) + "\"}"))
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void aResponseWhoseClientHasLeftHoldsNoMemory() throws Exception {
        CompletableFuture<ObjectNode> late = new CompletableFuture<>();
        RecordedOperation operation = new RecordedOperation("ListStreams").answeringBy(input -> late);
        gateway = new TestGateway(operation);
        try (Socket impatient = open()) {
            impatient
                    .getOutputStream()
                    .write((HEAD + "Content-Length: 2\r\n\r\n{}").getBytes(StandardCharsets.ISO_8859_1));
            Await.until("the gateway waits for the operation", () -> late.getNumberOfDependents() > 0);
            assertThat(held()).isPositive();
        }
        Await.until("the gateway has seen the client leave", () -> held() == 0);

        late.complete(JsonNodeFactory.instance.objectNode().put("NextToken", "x".repeat(KIB)));

        Await.until("the response is released", () -> held() == 0);
    }

    @Test
    void aBodyThatStopsHalfwayLosesItsMemoryToOneThatContinues() throws Exception {
        start(MIB, MIB, 100, LONG, LONG);
        try (Socket slow = sendPart(100 * KIB, 400 * KIB);
                Socket frozen = sendPart(600 * KIB, MIB)) {
            Await.until("both bodies are held", () -> held() == 700 * KIB);
            for (int sent = 800; sent <= 900; sent += 100) {
                gateway.stalls().pass(StallWatch.PATIENCE.minusMillis(100));
                slow.getOutputStream().write(new byte[100 * KIB]);
                int expected = sent * KIB;
                Await.until("the slow body has grown", () -> held() == expected);
            }
            assertThat(gateway.stalls().ended()).isZero();

            gateway.stalls().pass(StallWatch.INTERVAL);

            assertThat(isClosed(frozen)).isTrue();
            slow.getOutputStream().write(new byte[100 * KIB]);
            assertThat(slow.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 400");
            assertThat(gateway.stalls().ended()).isOne();
        }
    }

    @Test
    void anUnreadResponseLosesItsMemoryToOneThatIsReadSlowly() throws Exception {
        startWithLargeReads(50 * MIB);
        try (Socket slow = sendRead();
                Socket frozen = sendRead()) {
            Await.until("both responses are held", () -> held() >= 2 * READ_BYTES);
            assertThat(getRecords().statusCode()).isEqualTo(503);
            assertThat(gateway.send(gateway.json("ListStreams", "{}")).statusCode())
                    .isEqualTo(200);

            gateway.stalls().pass(StallWatch.PATIENCE.minusMillis(100));
            // This is more than the sockets hold, so the server has seen progress.
            slow.getInputStream().skipNBytes(READ_BYTES / 2);
            assertThat(getRecords().statusCode()).isEqualTo(503);
            gateway.stalls().pass(StallWatch.INTERVAL);

            assertThat(gateway.stalls().ended()).isOne();
            assertThat(frozen.getInputStream().transferTo(OutputStream.nullOutputStream()))
                    .isLessThan(READ_BYTES);
            assertThat(getRecords().body()).hasSizeGreaterThan(READ_BYTES);
            slow.getInputStream().skipNBytes(READ_BYTES / 2);
        }
    }

    @Test
    void aStreamOfHttp2WithoutAWindowIsResetAndItsConnectionGoesOn() throws Exception {
        startWithLargeReads(20 * MIB);
        try (Socket client = open()) {
            client.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            sendFrame(client, Http2FrameTypes.SETTINGS, 0, 0, "");
            // The method POST, the scheme http and the path / are entries of HPACK's static table.
            StringBuilder head = new StringBuilder("\u0083\u0086\u0084");
            for (String[] field : new String[][] {
                {":authority", "localhost"},
                {"content-type", "application/x-amz-json-1.1"},
                {"x-amz-target", "Kinesis_20131202.GetRecords"}
            }) {
                head.append((char) 0);
                for (String text : field) {
                    head.append((char) text.length()).append(text);
                }
            }
            sendFrame(client, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, 1, head.toString());
            sendFrame(client, Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, READ_BODY);
            awaitFrame(client, Http2FrameTypes.DATA);
            sendFrame(client, Http2FrameTypes.PING, 0, 0, "12345678");
            awaitFrame(client, Http2FrameTypes.PING);

            gateway.stalls().pass(StallWatch.PATIENCE.minusMillis(100));
            assertThat(getRecords().statusCode()).isEqualTo(503);
            gateway.stalls().pass(StallWatch.INTERVAL);

            awaitFrame(client, Http2FrameTypes.RST_STREAM);
            sendFrame(client, Http2FrameTypes.PING, 0, 0, "12345678");
            awaitFrame(client, Http2FrameTypes.PING);
            Await.until("the response is released", () -> held() == 0);
        }
    }

    private static void sendFrame(Socket socket, int type, int flags, int stream, String payload) throws IOException {
        socket.getOutputStream()
                .write(ByteBuffer.allocate(9 + payload.length())
                        .putInt(payload.length() << 8 | type)
                        .put((byte) flags)
                        .putInt(stream)
                        .put(payload.getBytes(StandardCharsets.ISO_8859_1))
                        .array());
    }

    private static void awaitFrame(Socket socket, int type) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int start;
        do {
            start = in.readInt();
            in.skipNBytes(5L + (start >>> 8));
        } while ((start & 0xff) != type);
    }

    private void startWithLargeReads(int memory) {
        RecordedOperation read = new RecordedOperation("GetRecords")
                .answeringBy(input -> CompletableFuture.completedFuture(
                        JsonNodeFactory.instance.objectNode().put("NextShardIterator", "x".repeat(READ_BYTES))));
        Limits limits = new Limits(KIB, memory, 100, LONG, LONG, LONG, Duration.ofSeconds(1));
        gateway = new TestGateway(
                TestGateway.settings(Authenticator.acceptingAny(), limits),
                List.of(read, new RecordedOperation("ListStreams")),
                List.of());
    }

    private Socket sendRead() throws IOException {
        Socket socket = open();
        socket.setReceiveBufferSize(64 * KIB);
        socket.getOutputStream()
                .write((HEAD.replace("ListStreams", "GetRecords") + "Content-Length: " + READ_BODY.length() + "\r\n\r\n"
                                + READ_BODY)
                        .getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    @Test
    void aConnectionBeyondItsNumberReplacesTheOneThatHasWaitedLongest() throws Exception {
        start(64 * KIB, 128 * KIB, 2, LONG, LONG);
        try (Socket first = open();
                Socket second = open()) {
            exchange(second);
            try (Socket third = open()) {
                exchange(third);
                assertThat(isClosed(first)).isTrue();
                assertThat(gateway.stalls().watch().pressures().count(Pressure.CONNECTIONS))
                        .isOne();
            }
            exchange(second);
        }
    }

    @Test
    void answersNoOneWhoTakesTooLongForABody() throws Exception {
        start(64 * KIB, 128 * KIB, 100, Duration.ofMillis(300), LONG);
        try (Socket slow = sendPart(1, 10)) {
            assertThat(slow.getInputStream().readAllBytes())
                    .asString()
                    .startsWith("HTTP/1.1 408")
                    .contains("{\"__type\":\"RequestTimeout\",");
        }
        Await.until("bodies given back", () -> held() == 0);
    }

    @Test
    void closesIdleConnections() throws Exception {
        // The first exchange of a gateway on a busy machine takes longer than one thinks.
        start(64 * KIB, 128 * KIB, 100, LONG, Duration.ofSeconds(2));
        try (Socket silent = open();
                Socket used = open()) {
            exchange(used);
            assertThat(isClosed(silent)).isTrue();
            assertThat(isClosed(used)).isTrue();
        }
    }

    @Test
    void closesConnectionsWhoseHeadNeverEnds() throws Exception {
        start(64 * KIB, 128 * KIB, 100, LONG, Duration.ofMillis(300));
        try (Socket dripping = open()) {
            OutputStream out = dripping.getOutputStream();
            out.write(HEAD.getBytes(StandardCharsets.ISO_8859_1));
            dripping.setSoTimeout(20);
            Await.until("closed in spite of dripping", () -> dripped(dripping, out));
        }
    }

    @Test
    void refusesLargeHeads() throws Exception {
        start(64 * KIB, 128 * KIB, 100, LONG, LONG);
        try (Socket flood = open()) {
            flood.getOutputStream()
                    .write((HEAD + "X-Flood: " + "a".repeat(100 * KIB) + "\r\n\r\n")
                            .getBytes(StandardCharsets.ISO_8859_1));
            assertThat(flood.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 431");
        }
    }

    /** Who guesses secrets. */
    @Test
    void servesOthersWhileARefusalWaits() throws Exception {
        Limits limits = new Limits(KIB, KIB, 100, LONG, LONG, LONG, Duration.ofMillis(100));
        Authenticator authenticator = request -> {
            if (request.userAgent().equals("guesser")) {
                throw new AwsException("InvalidSignatureException", 400, "").after(LONG);
            }
            return Authenticator.ANONYMOUS;
        };
        gateway = new TestGateway(
                TestGateway.settings(authenticator, limits), List.of(new RecordedOperation("ListStreams")), List.of());
        try (Socket guesser = open()) {
            guesser.getOutputStream()
                    .write((HEAD + "User-Agent: guesser\r\nContent-Length: 2\r\n\r\n{}")
                            .getBytes(StandardCharsets.ISO_8859_1));
            Await.until("the guess was refused", () -> refusals() == 1);
            for (int i = 0; i < 20; i++) {
                assertThat(gateway.send(gateway.json("ListStreams", "{}")).statusCode())
                        .isEqualTo(200);
            }
            assertThat(guesser.getInputStream().available()).isZero();
        }
    }

    private double refusals() {
        String[] labels = {"operation", "error"};
        Double count = gateway.metrics().getSampleValue("millrace_gateway_requests_total", labels, new String[] {
            "ListStreams", "InvalidSignatureException"
        });
        return count == null ? 0 : count;
    }

    private void start(int request, long inFlight, int connections, Duration requestTime, Duration idle) {
        Limits limits = new Limits(request, inFlight, connections, requestTime, LONG, idle, Duration.ofSeconds(1));
        gateway = new TestGateway(
                TestGateway.settings(Authenticator.acceptingAny(), limits),
                List.of(new RecordedOperation("ListStreams")),
                List.of());
    }

    private HttpResponse<byte[]> getRecords() throws Exception {
        return gateway.send(gateway.json("GetRecords", READ_BODY));
    }

    private double held() {
        return gateway.metrics().getSampleValue("millrace_gateway_bytes_in_flight");
    }

    private Socket open() throws IOException {
        Socket socket = new Socket("127.0.0.1", gateway.port());
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }

    private Socket sendPart(int bytes, int declared) throws IOException {
        Socket socket = open();
        socket.getOutputStream()
                .write((HEAD + "Content-Length: " + declared + "\r\n\r\n" + "a".repeat(bytes))
                        .getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    private static void exchange(Socket socket) throws IOException {
        socket.getOutputStream().write((HEAD + "Content-Length: 2\r\n\r\n{}").getBytes(StandardCharsets.ISO_8859_1));
        StringBuilder answer = new StringBuilder();
        while (!answer.toString().endsWith("\r\n\r\n{}")) {
            answer.append((char) socket.getInputStream().read());
        }
        assertThat(answer.toString()).startsWith("HTTP/1.1 200");
    }

    private static boolean isClosed(Socket socket) {
        try {
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    /** Sends one more byte of a header; true when the other side has closed. */
    private static boolean dripped(Socket socket, OutputStream out) {
        try {
            out.write('a');
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }
}
