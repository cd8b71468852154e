package io.millrace.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientRequestContextCaptor;
import com.linecorp.armeria.client.Clients;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.logging.RequestLogAccess;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import io.millrace.gateway.GatewaySettings.Limits;
import io.millrace.gateway.RecordedOperation;
import io.millrace.gateway.RecordedStream;
import io.millrace.gateway.TestGateway;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.operation.EventSink;
import io.millrace.gateway.wire.EventFrames;
import io.millrace.testkit.Await;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ReconnectionsTest {

    private static final String SUBSCRIPTION =
            "{\"ConsumerARN\":\"arn:aws:kinesis:us-east-1:000000000000:stream/s/consumer/c:1\","
                    + "\"ShardId\":\"shardId-000000000000\",\"StartingPosition\":{\"Type\":\"LATEST\"}}";

    private static final Duration NEVER = Duration.ofHours(1);
    private static final Limits NO_TIMEOUTS =
            new Limits(1 << 20, 16 << 20, 100, NEVER, NEVER, NEVER, Limits.DEFAULT.closeTimeout());

    private final CompletableFuture<ObjectNode> slowOutput = new CompletableFuture<>();
    private final RecordedOperation slow = new RecordedOperation("DescribeLimits").answeringBy(input -> slowOutput);
    private final RecordedStream stream = new RecordedStream(sink -> {});
    private final TestGateway gateway = new TestGateway(
            TestGateway.settings(Authenticator.acceptingAny(), NO_TIMEOUTS),
            List.of(new RecordedOperation("ListStreams"), slow),
            List.of(stream));

    /** It has one pool of connections, and never closes one of its own accord. */
    private final ClientFactory clients = ClientFactory.builder()
            .workerGroup(CommonPools.workerGroup().next(), false)
            .idleTimeoutMillis(0)
            .connectTimeoutMillis(60_000)
            .build();

    @AfterEach
    void close() {
        clients.close();
        gateway.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aClientReconnectsOnceEachTime(String protocol) {
        Channel connection = call(protocol);
        for (int round = 0; round < 2; round++) {
            gateway.gateway().reconnectClients();

            awaitEnd(protocol, connection);
            connection = call(protocol);
            for (int i = 0; i < 3; i++) {
                assertThat(call(protocol)).isSameAs(connection);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aCallInFlightSucceeds(String protocol) {
        Sent sent = send(protocol, "DescribeLimits", "{}");
        Await.until("the call has arrived", () -> slow.calls() == 1);
        Channel old = sent.connection();

        gateway.gateway().reconnectClients();
        if (protocol.equals("h2c")) {
            Await.until("the drain is over", () -> isDrained(old));
        }
        slowOutput.complete(JsonNodeFactory.instance.objectNode());

        awaitEnd(protocol, sent.succeeded());
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aSubscriptionEndsInOrderWithItsConnection(String protocol) {
        Sent sent = send(protocol, "SubscribeToShard", SUBSCRIPTION);
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        EventSink sink = stream.opened().join();
        sink.onCancelled(() -> cancelled.complete(null));
        sink.started();
        sent.log().whenAvailable(RequestLogProperty.RESPONSE_HEADERS).join();

        gateway.gateway().reconnectClients();

        Channel old = sent.succeeded();
        assertThat(sent.response().join().content().array()).isEqualTo(EventFrames.initialResponse());
        assertThat(cancelled).isDone();
        awaitEnd(protocol, old);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aSubscriptionThatHasNotBegunIsToldToTryAgain(String protocol) {
        Sent sent = send(protocol, "SubscribeToShard", SUBSCRIPTION);
        stream.opened().join();

        gateway.gateway().reconnectClients();

        AggregatedHttpResponse response = sent.response().join();
        assertThat(response.status()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
        assertThat(response.contentUtf8()).contains("ServiceUnavailable");
    }

    private record Sent(CompletableFuture<AggregatedHttpResponse> response, RequestLogAccess log) {
        Channel connection() {
            return log.whenRequestComplete().join().channel();
        }

        /** Waits for the response, and returns its connection. */
        Channel succeeded() {
            assertThat(response.join().status()).isEqualTo(HttpStatus.OK);
            return log.whenComplete().join().channel();
        }
    }

    private Channel call(String protocol) {
        return send(protocol, "ListStreams", "{}").succeeded();
    }

    private Sent send(String protocol, String operation, String body) {
        try (ClientRequestContextCaptor captor = Clients.newContextCaptor()) {
            CompletableFuture<AggregatedHttpResponse> response = WebClient.builder(
                            protocol + "://127.0.0.1:" + gateway.port())
                    .factory(clients)
                    .responseTimeoutMillis(0)
                    .writeTimeoutMillis(0)
                    .build()
                    .prepare()
                    .post("/")
                    .header("x-amz-target", "Kinesis_20131202." + operation)
                    .content(MediaType.parse("application/x-amz-json-1.1"), body)
                    .execute()
                    .aggregate();
            return new Sent(response, captor.get().log());
        }
    }

    private void awaitEnd(String protocol, Channel connection) {
        if (protocol.equals("h1c")) {
            // Only the head of another response can announce the end.
            assertThat(call(protocol)).isSameAs(connection);
        }
        Await.until("the connection has ended", () -> !connection.isOpen());
    }

    /** The first GOAWAY allows any stream, and the one after the drain time names the last. */
    private static boolean isDrained(Channel channel) {
        Http2Connection connection =
                channel.pipeline().get(Http2ConnectionHandler.class).connection();
        return CompletableFuture.supplyAsync(
                        () -> connection.goAwayReceived()
                                && connection.local().lastStreamKnownByPeer() < Integer.MAX_VALUE,
                        channel.eventLoop())
                .join();
    }
}
