package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.millrace.access.service.PublicService;
import io.millrace.access.service.PublicServices;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.DiagnosticsServiceGrpc;
import io.millrace.proto.internal.v1.IdentityServiceGrpc;
import io.millrace.proto.internal.v1.MembershipServiceGrpc;
import io.millrace.proto.internal.v1.MoveServiceGrpc;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.OutputErasureServiceGrpc;
import io.millrace.proto.internal.v1.PurgeServiceGrpc;
import io.millrace.proto.internal.v1.QueueTransferServiceGrpc;
import io.millrace.proto.internal.v1.RetryRunnerServiceGrpc;
import io.millrace.proto.internal.v1.SettingsServiceGrpc;
import io.millrace.proto.internal.v1.ShareGroupServiceGrpc;
import io.millrace.proto.internal.v1.SweepServiceGrpc;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.server.grpc.GrpcEndpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every method of every service over a real port: who gets in with which proof, by the lines of permissions.txt. */
class PermissionTableTest {

    private static final List<ServiceDescriptor> OPEN =
            PublicServices.all().stream().map(PublicService::descriptor).toList();

    private static final List<ServiceDescriptor> INTERNAL = List.of(
            AuditServiceGrpc.getServiceDescriptor(),
            CheckpointServiceGrpc.getServiceDescriptor(),
            ControllerServiceGrpc.getServiceDescriptor(),
            MembershipServiceGrpc.getServiceDescriptor(),
            NodeServiceGrpc.getServiceDescriptor(),
            OutputErasureServiceGrpc.getServiceDescriptor(),
            RetryRunnerServiceGrpc.getServiceDescriptor(),
            PurgeServiceGrpc.getServiceDescriptor(),
            SweepServiceGrpc.getServiceDescriptor(),
            MoveServiceGrpc.getServiceDescriptor(),
            TierServiceGrpc.getServiceDescriptor(),
            QueueTransferServiceGrpc.getServiceDescriptor(),
            IdentityServiceGrpc.getServiceDescriptor(),
            DiagnosticsServiceGrpc.getServiceDescriptor(),
            SettingsServiceGrpc.getServiceDescriptor(),
            ShareGroupServiceGrpc.getServiceDescriptor());

    private static final String REACHED = "reached";

    private final GuardedPort port = new GuardedPort();
    private GrpcEndpoint endpoint;

    @BeforeEach
    void open() throws IOException {
        endpoint = port.open(
                OPEN.stream().map(PermissionTableTest::stub).toList(),
                INTERNAL.stream().map(PermissionTableTest::stub).toList());
    }

    @AfterEach
    void close() {
        port.close();
    }

    /** Who adds a method decides who may call it. */
    @Test
    void everyMethodHasALine() {
        assertThat(lines().keySet())
                .containsExactlyInAnyOrderElementsOf(Stream.concat(OPEN.stream(), INTERNAL.stream())
                        .flatMap(service -> service.getMethods().stream())
                        .map(MethodDescriptor::getFullMethodName)
                        .toList());
    }

    @Test
    void everyMethodAsksWhoIsThere() {
        Map<String, String> lines = lines();
        for (ServiceDescriptor service :
                Stream.concat(OPEN.stream(), INTERNAL.stream()).toList()) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                // So that no refusal waits.
                port.env.runFor(FailedAuthentications.PAUSE);
                String name = method.getFullMethodName();
                String who = lines.get(name);
                boolean internal = who.equals("servers");
                String unknown = (internal ? ErrorCode.ACCESS_DENIED : ErrorCode.UNAUTHENTICATED).name();
                assertThat(call(port.strangers(endpoint), method, new Metadata()))
                        .as("%s without proof", name)
                        .isEqualTo(unknown);
                assertThat(call(port.strangers(endpoint), method, signed(name, "ADMIN", "wrong", 0)))
                        .as("%s with a wrong proof", name)
                        .isEqualTo(unknown);
                assertThat(call(port.strangers(endpoint), method, signed(name, "ADMIN", "secret", -3_600)))
                        .as("%s with an expired proof", name)
                        .isEqualTo(unknown);
                assertThat(call(port.strangers(endpoint), method, signed(name, "NOBODY", "secret", 0)))
                        .as("%s without the right", name)
                        .isEqualTo(who.equals("anybody") ? REACHED : ErrorCode.ACCESS_DENIED.name());
                assertThat(call(port.strangers(endpoint), method, signed(name, "ADMIN", "secret", 0)))
                        .as("%s with the right", name)
                        .isEqualTo(internal ? ErrorCode.ACCESS_DENIED.name() : REACHED);
                assertThat(call(port.servers(endpoint), method, new Metadata()))
                        .as("%s of a server", name)
                        .isEqualTo(REACHED);
            }
        }
    }

    private Metadata signed(String method, String id, String secret, long secondsAhead) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of(CallSignature.HEADER, Metadata.ASCII_STRING_MARSHALLER),
                CallSignature.of(id, secret, method, port.nowSeconds() + secondsAhead)
                        .text());
        return headers;
    }

    /** Answers every call with a text that no real service has. */
    private static ServerServiceDefinition stub(ServiceDescriptor descriptor) {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor);
        descriptor.getMethods().forEach(method -> add(service, method));
        return service.build();
    }

    private static <Q, A> void add(ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
        service.addMethod(method, (call, headers) -> {
            call.request(1);
            return new Answering<>(call);
        });
    }

    private static final class Answering<Q, A> extends ServerCall.Listener<Q> {

        private final ServerCall<Q, A> call;

        Answering(ServerCall<Q, A> call) {
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            call.sendHeaders(new Metadata());
            call.sendMessage(
                    ((PrototypeMarshaller<A>) call.getMethodDescriptor().getResponseMarshaller())
                            .getMessagePrototype());
            call.close(Status.OK, new Metadata());
        }
    }

    /** The error's code, or {@link #REACHED}. */
    private <Q, A> String call(Channel channel, MethodDescriptor<Q, A> method, Metadata headers) {
        CompletableFuture<String> ended = new CompletableFuture<>();
        ClientCall<Q, A> call = ClientInterceptors.intercept(
                        channel, MetadataUtils.newAttachHeadersInterceptor(headers))
                .newCall(method, CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ended.complete(
                                status.isOk()
                                        ? REACHED
                                        : GrpcErrors.fromStatus(status.asRuntimeException(trailers))
                                                .code()
                                                .name());
                    }
                },
                new Metadata());
        call.sendMessage(request(method));
        call.halfClose();
        call.request(2);
        return ended.join();
    }

    /** A request that names what it touches, as far as its type says. */
    @SuppressWarnings("unchecked")
    private <Q> Q request(MethodDescriptor<Q, ?> method) {
        Message prototype = (Message) ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype();
        if (prototype instanceof WorkerMessage) {
            return (Q) WorkerMessage.newBuilder()
                    .setJoin(JoinGroup.newBuilder().setGroupName("billing"))
                    .build();
        }
        Message.Builder request = prototype.newBuilderForType();
        for (FieldDescriptor field : prototype.getDescriptorForType().getFields()) {
            if (field.getName().equals("shard_iterator")) {
                request.setField(field, port.iterator());
            }
        }
        return (Q) request.build();
    }

    private static Map<String, String> lines() {
        Map<String, String> lines = new TreeMap<>();
        try (InputStream in =
                Objects.requireNonNull(PermissionTableTest.class.getResourceAsStream("permissions.txt"))) {
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" "))
                    .forEach(parts -> lines.put(parts[1], parts[0]));
            return lines;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
