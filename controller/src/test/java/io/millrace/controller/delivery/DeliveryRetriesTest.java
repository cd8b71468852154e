package io.millrace.controller.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.internal.v1.ControlRetriesRequest;
import io.millrace.proto.internal.v1.ControlRetriesResponse;
import io.millrace.proto.internal.v1.RetryRunnerServiceGrpc.RetryRunnerServiceImplBase;
import io.millrace.proto.storage.v1.DefinitionState;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryRetriesTest {

    private static final DefinitionState DELIVERY = DefinitionState.newBuilder()
            .setName("lake")
            .setId("id")
            .setVersion(2)
            .build();

    /** A server whose retries never end. */
    private static final class Runner extends RetryRunnerServiceImplBase {

        final ControlRetriesResponse.Builder state =
                ControlRetriesResponse.newBuilder().setVersion(2);

        @Override
        public synchronized void controlRetries(
                ControlRetriesRequest request, StreamObserver<ControlRetriesResponse> caller) {
            if (request.getAction() == ControlRetriesRequest.Action.ACTION_START) {
                state.addRetriesBuilder().setId(request.getRetryId()).setState(DeliveryRetry.State.STATE_RUNNING);
            }
            caller.onNext(state.build());
            caller.onCompleted();
        }
    }

    private record Running(Runner runner, Server server, ManagedChannel channel) {}

    private final Map<String, Running> servers = new HashMap<>();

    @BeforeEach
    void start() throws IOException {
        for (String id : List.of("a", "b")) {
            String name = InProcessServerBuilder.generateName();
            Runner runner = new Runner();
            Server server = InProcessServerBuilder.forName(name)
                    .addService(runner)
                    .build()
                    .start();
            servers.put(
                    id,
                    new Running(
                            runner,
                            server,
                            InProcessChannelBuilder.forName(name).build()));
        }
    }

    @AfterEach
    void stop() {
        for (Running running : servers.values()) {
            running.channel().shutdownNow();
            running.server().shutdownNow();
        }
    }

    private Running server(String id) {
        return Objects.requireNonNull(servers.get(id));
    }

    /** Returns a new leader that takes these servers for alive. */
    private DeliveryRetries leader(String... alive) {
        return new DeliveryRetries(
                () -> Stream.of(alive).map(DeliveryRetriesTest::node).toList(),
                id -> server(id).channel());
    }

    private static NodeInfo node(String id) {
        return new NodeInfo(new NodeId(id), "zone", id, "", 1, "");
    }

    @Test
    void aNewLeaderJoinsTheRetryOfAnyServer() {
        DeliveryRetry first =
                leader("a").start(DELIVERY, "1", Callers.ANONYMOUS).join();

        assertThat(leader("a", "b").start(DELIVERY, "2", Callers.ANONYMOUS).join())
                .isEqualTo(first);
        assertThat(leader("b", "a").start(DELIVERY, "3", Callers.ANONYMOUS).join())
                .isEqualTo(first);
    }

    @Test
    void noRetryStartsWhileAServerThatMayRunOneDoesNotRespond() {
        server("a").server().shutdownNow();

        assertThatThrownBy(leader("a", "b").start(DELIVERY, "1", Callers.ANONYMOUS)::join)
                .hasMessageContaining("Server a does not say");
        assertThat(server("b").runner().state.getRetriesCount()).isZero();
    }

    @Test
    void aServerWithAnOlderDefinitionDoesNotRetry() {
        server("a").runner().state.setVersion(1);

        assertThatThrownBy(leader("a").start(DELIVERY, "1", Callers.ANONYMOUS)::join)
                .hasMessageContaining("is ready to retry");
    }
}
