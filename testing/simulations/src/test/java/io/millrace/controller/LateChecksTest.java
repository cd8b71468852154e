package io.millrace.controller;

import static io.millrace.proto.api.v1.DeliveryStatus.DELIVERY_ACTIVE;
import static io.millrace.proto.api.v1.DeliveryStatus.DELIVERY_FAILED;
import static io.millrace.proto.api.v1.FunctionStatus.FUNCTION_ACTIVE;
import static io.millrace.proto.api.v1.FunctionStatus.FUNCTION_FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several servers check a new delivery or function, and their reports arrive in any order. */
class LateChecksTest {

    private ControllerCluster cluster;
    private Delivery delivery;
    private FunctionInfo function;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aFailedCheckStopsADeliveryOnlyUntilAnotherHasPassed() {
        define();

        assertThat(report(DELIVERY_FAILED, true)).isEqualTo(DELIVERY_FAILED);
        assertThat(report(DELIVERY_ACTIVE, true)).isEqualTo(DELIVERY_ACTIVE);
        assertThat(report(DELIVERY_FAILED, true)).isEqualTo(DELIVERY_ACTIVE);
        assertThat(report(DELIVERY_FAILED, false)).as("not from a check").isEqualTo(DELIVERY_FAILED);
    }

    @Test
    void aFailedCheckStopsAFunctionOnlyUntilAnotherHasPassed() {
        define();

        assertThat(checkFunction("no bucket")).isEqualTo(FUNCTION_FAILED);
        assertThat(checkFunction("")).isEqualTo(FUNCTION_ACTIVE);
        assertThat(checkFunction("no bucket")).isEqualTo(FUNCTION_ACTIVE);
    }

    private void define() {
        cluster.ready();
        var unused = cluster.admin(1)
                .createStream(CreateStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setShardCount(1)
                        .build());
        cluster.env.runFor(Duration.ofSeconds(1));
        delivery = deliveries()
                .createDelivery(CreateDeliveryRequest.newBuilder()
                        .setName("d")
                        .setSpec(DeliverySpec.newBuilder()
                                .setStreamName("s")
                                .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                                .setFormat(RecordFormat.FORMAT_JSON)
                                .setObject(ObjectDestination.newBuilder().setBucket("archive")))
                        .build());
        function = functions()
                .createFunction(CreateFunctionRequest.newBuilder()
                        .setName("f")
                        .setSpec(FunctionSpec.newBuilder().setStreamName("s").setHandler("h"))
                        .build());
    }

    private DeliveryStatus report(DeliveryStatus status, boolean fromCheck) {
        return deliveries()
                .reportDelivery(ReportDeliveryRequest.newBuilder()
                        .setName(delivery.getName())
                        .setId(delivery.getId())
                        .setVersion(delivery.getVersion())
                        .setStatus(status)
                        .setFromCheck(fromCheck)
                        .build())
                .getStatus();
    }

    private FunctionStatus checkFunction(String failure) {
        var unused = functions()
                .reportFunction(ReportFunctionRequest.newBuilder()
                        .setName(function.getName())
                        .setId(function.getId())
                        .setVersion(function.getVersion())
                        .setCheckFailure(failure)
                        .build());
        return functions()
                .describeFunction(FunctionRequest.newBuilder().setName("f").build())
                .getStatus();
    }

    private DeliveryServiceGrpc.DeliveryServiceBlockingStub deliveries() {
        return DeliveryServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }

    private FunctionServiceGrpc.FunctionServiceBlockingStub functions() {
        return FunctionServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }
}
