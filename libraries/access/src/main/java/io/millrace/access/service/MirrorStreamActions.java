package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;
import static io.millrace.access.service.IndirectPermissions.UPDATE_DESTINATION;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import java.util.List;
import java.util.Optional;

/** Declares MirrorStreamService. Demoting has an action of its own, because it stops the producers of any stream. */
final class MirrorStreamActions {

    static final String MIRROR = "millrace:MirrorStream";

    private static final List<Call<?>> CALLS = List.of(
            harmless(MirrorStreamServiceGrpc.getDescribeLayoutMethod())
                    .needsOnKeptStream("kinesis:ListShards", it -> it.getStreamName(), MirrorStreamActions::deletedUid)
                    .needsOnKeptStream(
                            "kinesis:ListTagsForStream", it -> it.getStreamName(), MirrorStreamActions::deletedUid)
                    .carriesData()
                    .logs("stream_name deleted_uid"),
            // A demoted stream takes the tags and retention of its source, and a rejoin saves its records under another
            // name.
            call(MirrorStreamServiceGrpc.getFollowSourceMethod(), Effect.READS, Effect.DESTROYS)
                    .needsOnStream(MIRROR, it -> it.getStreamName())
                    .needsSome(
                            List.of(OriginActions.FORGET),
                            it -> it.getOrigins().hasDigest() ? List.of(OriginActions.FORGET) : List.of(),
                            (it, names) -> names.stream(it.getStreamName()))
                    .ignoringOrigins()
                    .needsToTakeName(it -> it.getStreamName())
                    .settingTags(it -> it.getSettings().getTagsMap())
                    .logs("stream_name partition_count !owner !copied_shards !idle_partitions !next_shard_number")
                    .logs("!next_uid !stream_uid")
                    .logsIn("Lineage", "!origin !promotions !promoted_at !gap !new_partition_offset")
                    .logsIn("MirroredSettings", "retention_millis max_record_size_kib encryption_key_id !tags !mode")
                    .logsIn("MirroredSettings", "!partitioning !topic !configs !cleaning_unconfirmed")
                    .logsIn("MirroredSettings", "!record_distribution")
                    .logsIn("KeyPlacementState", "!hash !next !routed !candidates !inherited !former_counts")
                    .logsIn("StreamOrigins", "!digest")
                    .logsIn("StreamOrigin", "kind stream_name !stream_uid !cluster_id !queue !mirrored")
                    .logsIn("KeptRules", "!tags !resource_policy !region !account !policies")
                    .logsIn("KeptIdentity", "!name !policies !groups")
                    .logsIn("KeptAcl", "!identity")
                    .logsIn("Barrier", "!first_shard !before !after")
                    .logsIn("LayoutShard", "!number !parents !epoch_seconds !created_millis !closed !partition")
                    .logsIn("LayoutShard", "!base_offset !shard_uid"),
            call(MirrorStreamServiceGrpc.getDemoteStreamMethod(), Effect.READS)
                    .needsOnStream("millrace:DemoteStream", it -> it.getStreamName())
                    .ignoringOrigins()
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getStreamName())
                    .logs("stream_name promotions successor !owner !origin"),
            harmless(MirrorStreamServiceGrpc.getPromoteStreamMethod())
                    .needsOnStream(MIRROR, it -> it.getStreamName())
                    .logs("stream_name promotions gap !owner !promoted_at !stream_uid"),
            harmless(MirrorStreamServiceGrpc.getImportCheckpointsMethod())
                    .needsOnStream(MIRROR, it -> it.getStream().getStreamName())
                    .needsOnGroup("millrace:ResetGroup", it -> it.getGroupName())
                    .carriesData()
                    .logs("group_name")
                    .logsIn("ImportedCheckpoint", "!shard_number !before_start"),
            harmless(MirrorStreamServiceGrpc.getReportMirrorMethod())
                    .needsOnStream(MIRROR, it -> it.getStreamName())
                    .carriesData()
                    .logs("stream_name mirror_name !lag_millis !problem !delayed_change"),
            harmless(MirrorStreamServiceGrpc.getListMirrorsMethod())
                    .needsOnCluster("millrace:ClusterStatus")
                    .carriesData()
                    .logs("stream_name"));

    static final PublicService SERVICE =
            new PublicService(MirrorStreamServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, CALLS);

    private MirrorStreamActions() {}

    private static Optional<Long> deletedUid(DescribeLayoutRequest request) {
        return Optional.of(request.getDeletedUid()).filter(uid -> uid != 0);
    }
}
