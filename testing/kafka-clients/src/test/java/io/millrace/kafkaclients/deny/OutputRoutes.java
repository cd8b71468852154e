package io.millrace.kafkaclients.deny;

import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import java.util.Map;

/** The ways in which a user chooses where the servers write the records of its own stream. */
final class OutputRoutes {

    private OutputRoutes() {}

    static DeliverySpec.Builder delivery(String stream) {
        return DeliverySpec.newBuilder()
                .setStreamName(stream)
                .setStart(Scene.OLDEST)
                .setFormat(RecordFormat.FORMAT_BYTES)
                .setObject(folder("free", ""));
    }

    static ObjectDestination.Builder folder(String bucket, String prefix) {
        return ObjectDestination.newBuilder()
                .setBucket(bucket)
                .setNames(FirehoseNames.newBuilder().setPrefix(prefix));
    }

    /** Returns a delivery for each way to name a folder, by the name of that way. */
    static Map<String, DeliverySpec.Builder> into(String stream, String bucket, String prefix) {
        return Map.of(
                "prefix", delivery(stream).setObject(folder(bucket, prefix)),
                "template",
                        delivery(stream)
                                .setObject(ObjectDestination.newBuilder()
                                        .setBucket(bucket)
                                        .setKeyTemplate(prefix + "!{yyyy}")),
                "errors",
                        delivery(stream)
                                .setObject(ObjectDestination.newBuilder()
                                        .setBucket(bucket)
                                        .setErrorPrefix(prefix)),
                "failed",
                        delivery(stream).setHttp(endpoint("http://127.0.0.1:1").setFailed(folder(bucket, prefix))));
    }

    static HttpDestination.Builder endpoint(String url) {
        return HttpDestination.newBuilder().setUrl(url).setFailed(folder("free", ""));
    }

    static DeliverySpec.Builder table(String stream, String name, String location) {
        return delivery(stream)
                .setFormat(RecordFormat.FORMAT_JSON)
                .setHttp(endpoint("")
                        .setIceberg(IcebergTable.newBuilder().setName(name).setLocation(location)));
    }

    static boolean creates(Intruder user, String name, DeliverySpec.Builder spec) {
        return user.attempt(
                        DeliveryServiceGrpc.getCreateDeliveryMethod(),
                        CreateDeliveryRequest.newBuilder()
                                .setName(name)
                                .setSpec(spec)
                                .build())
                .isPresent();
    }

    static boolean creates(Intruder user, String name, FunctionSpec.Builder spec) {
        return user.attempt(
                        FunctionServiceGrpc.getCreateFunctionMethod(),
                        CreateFunctionRequest.newBuilder()
                                .setName(name)
                                .setSpec(spec)
                                .build())
                .isPresent();
    }
}
