package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.limits.Pressure;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DescribeLimitsRequest;
import io.millrace.proto.api.v1.DescribeLimitsResponse;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConsoleUnderLoadTest {

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Never lists its streams. */
    private static final class Cluster extends AdminServiceGrpc.AdminServiceImplBase {
        @Override
        public void listStreams(ListStreamsRequest request, StreamObserver<ListStreamsResponse> caller) {}

        @Override
        public void describeLimits(DescribeLimitsRequest request, StreamObserver<DescribeLimitsResponse> caller) {
            caller.onNext(DescribeLimitsResponse.getDefaultInstance());
            caller.onCompleted();
        }
    }

    @Test
    void aFloodOfSlowRequestsLeavesRoomForOthers() throws IOException {
        Server server = InProcessServerBuilder.forName("flooded")
                .addService(new Cluster())
                .build()
                .start();
        ManagedChannel channel = InProcessChannelBuilder.forName("flooded").build();
        ConsoleSettings settings = new ConsoleSettings(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                Optional.empty(),
                "",
                "",
                "",
                "",
                "",
                "",
                "",
                Duration.ofMinutes(1));
        try (SystemEnvironment environment = new SystemEnvironment()) {
            Pressures pressures = new Pressures(environment.time());
            try (Console console = Console.start(
                    settings, channel, endpoint -> channel, new KnownKeys(Map.of()), environment, pressures)) {
                List<CompletableFuture<HttpResponse<String>>> flood = Stream.generate(
                                () -> call(console, "ListStreams"))
                        .limit(160)
                        .toList();
                Await.until(
                        "the flood's share is full",
                        () -> flood.stream()
                                .anyMatch(call ->
                                        call.isDone() && call.join().body().contains("too many requests")));

                assertThat(call(console, "DescribeLimits").join().statusCode()).isEqualTo(200);

                assertThat(flood.stream().filter(CompletableFuture::isDone))
                        .as("no slow request had to end first")
                        .allMatch(call -> call.join().body().contains("OVERLOADED"));
                assertThat(pressures.warnings()).containsExactly(Pressure.CONSOLE.sentences());
            }
        } finally {
            http.shutdownNow();
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private CompletableFuture<HttpResponse<String>> call(Console console, String method) {
        return http.sendAsync(
                HttpRequest.newBuilder(
                                URI.create("http://127.0.0.1:" + console.port() + "/api/call/AdminService/" + method))
                        .header("content-type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString("{}"))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
