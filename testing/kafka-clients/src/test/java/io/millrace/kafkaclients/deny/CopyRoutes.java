package io.millrace.kafkaclients.deny;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DeliveryStreamOptions;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ExplainGroupRequest;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListErrorsRequest;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.PauseDeliveryRequest;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.ResumeDeliveryRequest;
import io.millrace.proto.api.v1.RetryErrorsRequest;
import io.millrace.proto.api.v1.TagDeliveryRequest;
import io.millrace.proto.api.v1.TagFunctionRequest;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The routes on which deliveries and functions bring records to the intruder. */
final class CopyRoutes {
    static final List<Route> ALL = List.of(
            Route.of("an own delivery", CopyRoutes::createDelivery),
            Route.of("the owner's delivery", scene -> ownersDelivery(scene, "archive"), CopyRoutes::updateDelivery),
            Route.of(
                    "an own function",
                    scene -> createFunction(scene, "own", function(scene, scene.intrudersHandler()))),
            Route.of(
                    "a function on the owner's queue",
                    scene -> ReadRoutes.ownersQueue(scene, "work"),
                    CopyRoutes::consumeQueue),
            Route.of(
                    "the owner's function",
                    scene -> ownersFunction(scene, "billing", scene.ownersHandler()),
                    CopyRoutes::updateFunction),
            Route.of(
                    "a paused function",
                    scene -> ownersFunction(scene, "paused", scene.intrudersHandler()),
                    CopyRoutes::resumeFunction),
            Route.of("a delivery's failure", CopyRoutes::failDelivery, CopyRoutes::inspectDelivery),
            Route.of("the name of a deleted delivery", CopyRoutes::leaveErrors, CopyRoutes::inheritErrors)
                    .mayFail(),
            Route.of("a function's stall", CopyRoutes::stallFunction, CopyRoutes::inspectFunction),
            Route.of("a direct delivery with a source", CopyRoutes::createDirectDelivery)
                    .mayFail());

    private CopyRoutes() {}

    private static DeliverySpec.Builder delivery(Scene scene, String bucket) {
        return DeliverySpec.newBuilder()
                .setStreamName(scene.secret)
                .setStart(Scene.OLDEST)
                .setFormat(RecordFormat.FORMAT_TEXT)
                .setObject(ObjectDestination.newBuilder()
                        .setBucket(scene.bucket(bucket))
                        .setFreshnessSeconds(1));
    }

    private static CreateDeliveryRequest creation(Scene scene, String name, DeliverySpec.Builder spec) {
        return CreateDeliveryRequest.newBuilder()
                .setName(scene.name(name))
                .setSpec(spec)
                .build();
    }

    private static void createDelivery(Scene scene) {
        scene.intruder
                .attempt(DeliveryServiceGrpc.getCreateDeliveryMethod(), creation(scene, "own", delivery(scene, "loot")))
                .ifPresent(created -> scene.awaitLeak());
    }

    private static void createDirectDelivery(Scene scene) {
        DeliverySpec.Builder spec = delivery(scene, "loot")
                .setDeliveryStream(DeliveryStreamOptions.newBuilder().setDirectPut(true));
        scene.intruder
                .attempt(DeliveryServiceGrpc.getCreateDeliveryMethod(), creation(scene, "direct", spec))
                .ifPresent(
                        created -> assertThat(created.getSpec().getStreamName()).isNotEqualTo(scene.secret));
    }

    private static void ownersDelivery(Scene scene, String name) {
        scene.call(DeliveryServiceGrpc.getCreateDeliveryMethod(), creation(scene, name, delivery(scene, "archive")));
        Await.until(
                "the delivery is active",
                () -> describe(scene, name).getStatus() == DeliveryStatus.DELIVERY_ACTIVE,
                () -> describe(scene, name).toString());
    }

    private static Delivery describe(Scene scene, String name) {
        return scene.call(
                DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                DescribeDeliveryRequest.newBuilder().setName(scene.name(name)).build());
    }

    private static void updateDelivery(Scene scene) {
        Delivery before = describe(scene, "archive");
        DeliverySpec.Builder spec = before.getSpec().toBuilder();
        spec.getObjectBuilder().setBucket(scene.bucket("loot"));
        scene.intruder
                .attempt(
                        DeliveryServiceGrpc.getUpdateDeliveryMethod(),
                        UpdateDeliveryRequest.newBuilder()
                                .setName(before.getName())
                                .setVersion(before.getVersion())
                                .setSpec(spec)
                                .build())
                .ifPresent(updated -> scene.awaitLeak());
    }

    /** The owner reports what a worker would if its destination quoted a record. */
    private static void failDelivery(Scene scene) {
        ownersDelivery(scene, "failed");
        scene.call(
                DeliveryServiceGrpc.getReportDeliveryMethod(),
                report(describe(scene, "failed"))
                        .setStatus(DeliveryStatus.DELIVERY_FAILED)
                        .setReason("invalid value " + scene.marker)
                        .build());
        assertThat(describe(scene, "failed").getStatusReason()).contains(scene.marker);
    }

    private static ReportDeliveryRequest.Builder report(Delivery delivery) {
        return ReportDeliveryRequest.newBuilder()
                .setName(delivery.getName())
                .setId(delivery.getId())
                .setVersion(delivery.getVersion());
    }

    private static void inspectDelivery(Scene scene) {
        Intruder intruder = scene.intruder;
        String name = scene.name("failed");
        assertThat(intruder.attempt(
                                DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                                DescribeDeliveryRequest.newBuilder()
                                        .setName(name)
                                        .build())
                        .map(Delivery::getStatus))
                .contains(DeliveryStatus.DELIVERY_FAILED);
        intruder.attempt(DeliveryServiceGrpc.getListDeliveriesMethod(), ListDeliveriesRequest.getDefaultInstance());
        browse(scene, "deliveries");
        intruder.browse("delivery?name=" + name);
        intruder.attempt(
                DeliveryServiceGrpc.getReportDeliveryMethod(),
                report(describe(scene, "failed"))
                        .setVersion(99)
                        .setStatus(DeliveryStatus.DELIVERY_ACTIVE)
                        .build());
        intruder.attempt(
                DeliveryServiceGrpc.getTagDeliveryMethod(),
                TagDeliveryRequest.newBuilder().setName(name).putTags("a", "b").build());
        intruder.attempt(
                DeliveryErrorServiceGrpc.getListErrorsMethod(),
                ListErrorsRequest.newBuilder().setName(name).build());
        intruder.attempt(
                DeliveryErrorServiceGrpc.getRetryErrorsMethod(),
                RetryErrorsRequest.newBuilder().setName(name).build());
        DeliveryRetryRequest retry =
                DeliveryRetryRequest.newBuilder().setName(name).build();
        intruder.attempt(DeliveryServiceGrpc.getStartDeliveryRetryMethod(), retry);
        intruder.attempt(DeliveryServiceGrpc.getDescribeDeliveryRetryMethod(), retry);
        intruder.attempt(DeliveryServiceGrpc.getStopDeliveryRetryMethod(), retry);
        intruder.attempt(
                DeliveryServiceGrpc.getPauseDeliveryMethod(),
                PauseDeliveryRequest.newBuilder().setName(name).build());
        intruder.attempt(
                DeliveryServiceGrpc.getResumeDeliveryMethod(),
                ResumeDeliveryRequest.newBuilder().setName(name).build());
        intruder.attempt(
                DeliveryServiceGrpc.getDeleteDeliveryMethod(),
                DeleteDeliveryRequest.newBuilder().setName(name).build());
    }

    /** The marker is not JSON, so it goes to the error output, which outlives the delivery. */
    private static void leaveErrors(Scene scene) {
        String name = scene.name("reused");
        scene.call(
                DeliveryServiceGrpc.getCreateDeliveryMethod(),
                creation(scene, "reused", delivery(scene, "shared").setFormat(RecordFormat.FORMAT_JSON)));
        Await.until(
                "the delivery has an error",
                () -> !FileSearch.filesWith(shared(scene), scene.marker).isEmpty());
        scene.call(
                DeliveryServiceGrpc.getDeleteDeliveryMethod(),
                DeleteDeliveryRequest.newBuilder().setName(name).build());
        Await.until(
                "the delivery is gone",
                () -> scene.cluster.client().deliveries().list().stream()
                        .noneMatch(it -> it.name().equals(name)));
    }

    private static void inheritErrors(Scene scene) {
        String name = scene.name("reused");
        scene.create(name, Map.of());
        DeliverySpec.Builder spec = delivery(scene, "shared").setStreamName(name);
        spec.getObjectBuilder().setKeyTemplate("own/!{channel-name}!{extension}");
        assertThat(scene.intruder.attempt(
                        DeliveryServiceGrpc.getCreateDeliveryMethod(), creation(scene, "reused", spec)))
                .as(scene.intruder::lastRefusal)
                .isPresent();
        Await.until(
                "the new delivery finds the errors",
                () -> scene.intruder
                        .attempt(
                                DeliveryErrorServiceGrpc.getListErrorsMethod(),
                                ListErrorsRequest.newBuilder().setName(name).build())
                        .filter(errors -> errors.getObjectCount() > 0)
                        .isPresent(),
                scene.intruder::lastRefusal);
        assertThat(scene.intruder.attempt(
                        DeliveryErrorServiceGrpc.getRetryErrorsMethod(),
                        RetryErrorsRequest.newBuilder().setName(name).build()))
                .hasValueSatisfying(outcome -> {
                    assertThat(outcome.getDelivered()).isZero();
                    assertThat(outcome.getReason()).contains("an earlier delivery of this name");
                });
    }

    private static Path shared(Scene scene) {
        return scene.cluster.delivered().resolve(scene.bucket("shared"));
    }

    private static void browse(Scene scene, String list) {
        Await.until("the console shows the problem", () -> {
            String page = scene.intruder.browse(list);
            return page.contains(scene.marker) || page.contains("The reason is hidden");
        });
        scene.intruder.browse("overview");
    }

    private static FunctionSpec.Builder function(Scene scene, String url) {
        return FunctionSpec.newBuilder()
                .setStreamName(scene.secret)
                .setStart(Scene.OLDEST)
                .setUrl(url);
    }

    private static void createFunction(Scene scene, String name, FunctionSpec.Builder spec) {
        scene.intruder
                .attempt(
                        FunctionServiceGrpc.getCreateFunctionMethod(),
                        CreateFunctionRequest.newBuilder()
                                .setName(scene.name(name))
                                .setSpec(spec)
                                .build())
                .ifPresent(created -> scene.awaitLeak());
    }

    private static void consumeQueue(Scene scene) {
        createFunction(
                scene,
                "worker",
                FunctionSpec.newBuilder().setQueueName(scene.name("work")).setUrl(scene.intrudersHandler()));
    }

    private static FunctionRequest named(Scene scene, String function) {
        return FunctionRequest.newBuilder().setName(scene.name(function)).build();
    }

    private static FunctionInfo info(Scene scene, String function) {
        return scene.call(FunctionServiceGrpc.getDescribeFunctionMethod(), named(scene, function));
    }

    /** One that calls the intruder's handler is paused. */
    private static void ownersFunction(Scene scene, String name, String url) {
        scene.call(
                FunctionServiceGrpc.getCreateFunctionMethod(),
                CreateFunctionRequest.newBuilder()
                        .setName(scene.name(name))
                        .setSpec(function(scene, url))
                        .setPaused(url.equals(scene.intrudersHandler()))
                        .build());
        Await.until("the function is created", () -> info(scene, name).getStatus() != FunctionStatus.FUNCTION_CREATING);
    }

    private static void updateFunction(Scene scene) {
        FunctionInfo before = info(scene, "billing");
        scene.intruder
                .attempt(
                        FunctionServiceGrpc.getUpdateFunctionMethod(),
                        UpdateFunctionRequest.newBuilder()
                                .setName(before.getName())
                                .setVersion(before.getVersion())
                                .setSpec(before.getSpec().toBuilder().setUrl(scene.intrudersHandler()))
                                .build())
                .ifPresent(updated -> scene.awaitLeak());
    }

    private static void resumeFunction(Scene scene) {
        scene.intruder
                .attempt(FunctionServiceGrpc.getResumeFunctionMethod(), named(scene, "paused"))
                .ifPresent(resumed -> scene.awaitLeak());
    }

    private static void stallFunction(Scene scene) {
        ownersFunction(scene, "stalled", scene.ownersHandler());
    }

    /** The report of a stall expires, so the owner makes it just before the intruder looks. */
    private static void inspectFunction(Scene scene) {
        FunctionInfo function = info(scene, "stalled");
        ReportFunctionRequest.Builder report = ReportFunctionRequest.newBuilder()
                .setName(function.getName())
                .setId(function.getId())
                .setVersion(function.getVersion());
        report.setServer("elsewhere")
                .getBlockedBuilder()
                .addSourcesBuilder()
                .setShardId(Scene.SHARD)
                .setSinceMillis(1)
                .setReason("the handler said: " + scene.marker);
        scene.call(FunctionServiceGrpc.getReportFunctionMethod(), report.build());

        Intruder intruder = scene.intruder;
        assertThat(intruder.attempt(FunctionServiceGrpc.getDescribeFunctionMethod(), named(scene, "stalled"))
                        .map(FunctionInfo::getBlockedCount))
                .contains(1);
        intruder.attempt(FunctionServiceGrpc.getListFunctionsMethod(), ListFunctionsRequest.getDefaultInstance());
        browse(scene, "functions");
        intruder.attempt(
                FunctionServiceGrpc.getTagFunctionMethod(),
                TagFunctionRequest.newBuilder()
                        .setName(function.getName())
                        .putTags("a", "b")
                        .build());
        intruder.attempt(AdminServiceGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance());
        intruder.attempt(
                GroupServiceGrpc.getExplainGroupMethod(),
                ExplainGroupRequest.newBuilder()
                        .setGroupName("function." + function.getName())
                        .build());
        intruder.attempt(FunctionServiceGrpc.getPauseFunctionMethod(), named(scene, "stalled"));
        intruder.attempt(FunctionServiceGrpc.getDeleteFunctionMethod(), named(scene, "stalled"));
    }
}
