package io.millrace.gateway.operation.glue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryServiceGrpc.RegistryServiceImplBase;
import io.millrace.proto.api.v1.SubjectVersion;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The operations over a registry that fails for a while, in a cluster whose upgrade is not finalized. */
class GlueOperationsTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private int attempts;
    private Server server;
    private ManagedChannel channel;

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "NOT_LEADER", "THROUGHPUT_EXCEEDED", "OVERLOADED", "TIMEOUT"})
    void aLookupOutlastsAPassingFailure(ErrorCode code) throws IOException {
        assertThat(lookUp(code, 10).join().path("SchemaArn").asText()).endsWith(":schema/shop/orders");
        assertThat(attempts).isEqualTo(11);
    }

    @ParameterizedTest
    @CsvSource({
        "NO_LEADER, InternalServiceException, 500, true",
        "THROUGHPUT_EXCEEDED, ThrottlingException, 400, true",
        "ACCESS_DENIED, AccessDeniedException, 400, false"
    })
    void aLastingFailureTellsTheSdkWhetherToRetry(ErrorCode code, String exception, int status, boolean repeated)
            throws IOException {
        CompletableFuture<ObjectNode> response = lookUp(code, Integer.MAX_VALUE);

        assertThatThrownBy(response::join).cause().isInstanceOfSatisfying(AwsException.class, error -> {
            assertThat(error.code()).isEqualTo(exception);
            assertThat(error.httpStatus()).isEqualTo(status);
        });
        assertThat(attempts > 1).isEqualTo(repeated);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CreateSchema", "GetSchemaByDefinition", "GetSchemaVersion", "RegisterSchemaVersion"})
    void noIdIsHandedOutWhileAnOlderControllerMayRun(String operation) throws IOException {
        CompletableFuture<ObjectNode> response = call(operation, NamedOperation.output(), ErrorCode.INTERNAL, 0);

        assertThatThrownBy(response::join).cause().isInstanceOfSatisfying(AwsException.class, error -> {
            assertThat(error.code()).isEqualTo("InvalidInputException");
            assertThat(error).hasMessageContaining("finalize-upgrade");
        });
    }

    private CompletableFuture<ObjectNode> lookUp(ErrorCode code, int failures) throws IOException {
        return call("GetSchemaVersion", NamedOperation.output().put("SchemaVersionId", "any"), code, failures);
    }

    private CompletableFuture<ObjectNode> call(String called, ObjectNode input, ErrorCode code, int failures)
            throws IOException {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(new RegistryServiceImplBase() {
                    @Override
                    public void getRegisteredSchema(
                            GetRegisteredSchemaRequest request, StreamObserver<RegisteredSchema> caller) {
                        if (attempts++ < failures) {
                            caller.onError(GrpcErrors.toStatus(new MillraceException(code, "not now")));
                            return;
                        }
                        caller.onNext(RegisteredSchema.newBuilder()
                                .addVersions(SubjectVersion.newBuilder().setSubject("shop/orders"))
                                .build());
                        caller.onCompleted();
                    }
                })
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        ClusterInfo cluster = new ClusterInfo("cluster", "00", 1, FeatureLevels.FLOOR);
        CompletableFuture<ObjectNode> response = new GlueOperations(new Backend(channel), environment, () -> cluster)
                .all().stream()
                        .filter(operation -> operation.name().equals(called))
                        .findFirst()
                        .orElseThrow()
                        .handle(input, new RequestContext("id", "123456789012", "eu-west-1", Callers.ANONYMOUS))
                        .toCompletableFuture();
        environment.runFor(Duration.ofSeconds(20));
        assertThat(response).isDone();
        return response;
    }
}
