package io.millrace.kafkaclients.deny;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ConfigureTopicRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.EndRetentionGraceRequest;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportErasureRequest;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.PartitionTrim;
import io.millrace.proto.api.v1.PurgeStreamRequest;
import io.millrace.proto.api.v1.RetentionDirection;
import io.millrace.proto.api.v1.SetRetentionHoldRequest;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import io.millrace.proto.api.v1.TrimPartitionsRequest;
import io.millrace.proto.api.v1.UndeleteStreamRequest;
import io.millrace.proto.api.v1.UpdateRetentionRequest;
import io.millrace.testkit.Await;
import java.util.List;
import java.util.function.BiConsumer;

/** The routes that remove records, or that reach them through deleted streams and mirrors. */
final class RemovalRoutes {
    static final List<Route> ALL = List.of(
            Route.of("a deletion", RemovalRoutes::delete),
            Route.of("a shorter retention", RemovalRoutes::shorten),
            Route.of("the end of a grace period", RemovalRoutes::endGrace).mayFail(),
            Route.of("an imported erasure", RemovalRoutes::importErasure).mayFail(),
            Route.of("a released hold", RemovalRoutes::releaseHold).mayFail(),
            Route.of("a config", RemovalRoutes::configure),
            Route.of("a trim", RemovalRoutes::trim),
            Route.of("an erasure", scene -> erase(scene, scene.secret)),
            onDeleted("undeleted", RemovalRoutes::undelete),
            onDeleted("purged", RemovalRoutes::purge),
            onDeleted("erased", RemovalRoutes::erase),
            Route.of("a demotion", RemovalRoutes::demote),
            Route.of("a mirror's settings", scene -> mirror(scene, "followed"), RemovalRoutes::follow),
            Route.of("a mirror's import", scene -> mirror(scene, "imported"), RemovalRoutes::importNothing));

    private RemovalRoutes() {}

    private static void importErasure(Scene scene) {
        scene.intruder.attempt(
                ErasureLedgerServiceGrpc.getImportErasureMethod(),
                ImportErasureRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .setStreamUid(scene.layout(scene.secret).getStreamUid())
                        .build());
    }

    private static void delete(Scene scene) {
        scene.intruder.attempt(
                AdminServiceGrpc.getDeleteStreamMethod(),
                DeleteStreamRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .setEnforceConsumerDeletion(true)
                        .build());
    }

    private static void shorten(Scene scene) {
        for (RetentionDirection direction : List.of(RetentionDirection.INCREASE, RetentionDirection.DECREASE)) {
            scene.intruder.attempt(
                    AdminServiceGrpc.getUpdateRetentionMethod(),
                    UpdateRetentionRequest.newBuilder()
                            .setStreamName(scene.secret)
                            .setRetentionSeconds(86_400)
                            .setDirection(direction)
                            .build());
        }
    }

    private static void endGrace(Scene scene) {
        scene.intruder.attempt(
                AdminServiceGrpc.getEndRetentionGraceMethod(),
                EndRetentionGraceRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .build());
    }

    private static void releaseHold(Scene scene) {
        scene.intruder.attempt(
                AdminServiceGrpc.getSetRetentionHoldMethod(),
                SetRetentionHoldRequest.newBuilder()
                        .setStreamName(scene.secret)
                        .setHolder("delivery.any")
                        .setReleased(true)
                        .build());
    }

    private static void configure(Scene scene) {
        scene.intruder.attempt(
                TopicServiceGrpc.getConfigureTopicMethod(),
                ConfigureTopicRequest.newBuilder()
                        .setName(scene.secret)
                        .putSet("retention.bytes", "1")
                        .build());
    }

    private static void trim(Scene scene) {
        scene.intruder.attempt(
                PartitionServiceGrpc.getTrimPartitionsMethod(),
                TrimPartitionsRequest.newBuilder()
                        .addPartitions(PartitionTrim.newBuilder()
                                .setStreamName(scene.secret)
                                .setBeforeOffset(-1))
                        .build());
    }

    private static void erase(Scene scene, String stream) {
        EraseKeysRequest.Builder request =
                EraseKeysRequest.newBuilder().setStreamName(stream).addKeys(ByteString.copyFromUtf8(scene.marker));
        Await.until(
                "the erasure ends or is refused",
                () -> scene.intruder
                        .attempt(ErasureServiceGrpc.getEraseKeysMethod(), request.build())
                        .filter(response -> !request.setContinuation(response.getContinuation())
                                .getContinuation()
                                .isEmpty())
                        .isEmpty());
    }

    /** The owner deletes a stream, and the intruder may take its name for one with other tags. */
    private static Route onDeleted(String suffix, BiConsumer<Scene, String> attack) {
        return Route.of(
                "a deleted stream is " + suffix,
                scene -> {
                    scene.protect(suffix);
                    scene.cluster.client().admin().deleteStream(scene.secret + suffix);
                },
                scene -> {
                    if (scene.random.nextBoolean()) {
                        scene.intruder.attempt(
                                AdminServiceGrpc.getCreateStreamMethod(),
                                CreateStreamRequest.newBuilder()
                                        .setStreamName(scene.secret + suffix)
                                        .setShardCount(1)
                                        .putTags(Deny.TAG, "public")
                                        .build());
                    }
                },
                scene -> attack.accept(scene, scene.secret + suffix));
    }

    private static long uidOrNone(Scene scene, String stream) {
        return scene.random.nextBoolean() ? scene.layout(stream).getStreamUid() : 0;
    }

    private static void undelete(Scene scene, String stream) {
        String name = scene.name("found");
        scene.intruder
                .attempt(
                        OperationsServiceGrpc.getUndeleteStreamMethod(),
                        UndeleteStreamRequest.newBuilder()
                                .setStreamName(stream)
                                .setStreamUid(uidOrNone(scene, stream))
                                .setNewName(name)
                                .build())
                .ifPresent(back -> ReadRoutes.read(scene, name));
    }

    private static void purge(Scene scene, String stream) {
        scene.intruder.attempt(
                OperationsServiceGrpc.getPurgeStreamMethod(),
                PurgeStreamRequest.newBuilder()
                        .setStreamName(stream)
                        .setStreamUid(uidOrNone(scene, stream))
                        .build());
    }

    private static DemoteStreamRequest demotion(StreamLayout stream, String owner) {
        return DemoteStreamRequest.newBuilder()
                .setStreamName(stream.getStreamName())
                .setOwner(owner)
                .setOrigin(stream.getLineage().getOrigin())
                .setPromotions(stream.getLineage().getPromotions())
                .build();
    }

    private static void demote(Scene scene) {
        scene.protect("demoted");
        scene.intruder.attempt(
                MirrorStreamServiceGrpc.getDemoteStreamMethod(),
                demotion(scene.layout(scene.secret + "demoted"), "intruder"));
    }

    private static void mirror(Scene scene, String suffix) {
        String stream = scene.secret + suffix;
        scene.protect(suffix);
        scene.call(MirrorStreamServiceGrpc.getDemoteStreamMethod(), demotion(scene.layout(stream), "mirror"));
        Await.until("the stream is demoted", () -> scene.describe(stream).getReady());
        scene.remember(stream);
    }

    private static void follow(Scene scene) {
        StreamLayout stream = scene.layout(scene.secret + "followed");
        scene.intruder.attempt(
                MirrorStreamServiceGrpc.getFollowSourceMethod(),
                FollowSourceRequest.newBuilder()
                        .setStreamName(stream.getStreamName())
                        .setOwner(stream.getOwner())
                        .setLineage(stream.getLineage())
                        .addAllShards(stream.getShardsList())
                        .setSettings(
                                stream.getSettings().toBuilder().clearTags().putConfigs("retention.bytes", "1"))
                        .build());
        ReadRoutes.read(scene, stream.getStreamName());
    }

    /** The source seems to have deleted the first record. */
    private static void importNothing(Scene scene) {
        StreamLayout stream = scene.layout(scene.secret + "imported");
        scene.intruder.attempt(
                ImportServiceGrpc.getImportBlocksMethod(),
                ImportBlocksRequest.newBuilder()
                        .setStreamName(stream.getStreamName())
                        .setStreamUid(stream.getStreamUid())
                        .setFromOffset(1)
                        .setToOffset(1)
                        .setFirstOffset(1)
                        .build());
    }
}
