package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import java.util.List;

/**
 * Declares ErasureLedgerService. The hashes of a stream's keys let one test guesses, so they need the permission to read the stream.
 * Whoever has that can keep a copy, and may therefore say so.
 */
final class ErasureLedgerActions {
    private static final String READ = "kinesis:GetRecords";
    private static final String MANAGE = "millrace:ManageErasures";
    private static final String FEATURE = "The ledger of erasures";

    private static final List<Call<?>> CALLS = List.of(
            harmless(ErasureLedgerServiceGrpc.getListErasuresMethod())
                    .needsComputed(List.of(READ, MANAGE), (it, names) -> follow(it.getStreamName(), names))
                    .ignoringOriginsIf(it -> it.getAfterNumber() == Long.MAX_VALUE)
                    .routine()
                    .logs("stream_name !after_number"),
            harmless(ErasureLedgerServiceGrpc.getFollowErasuresMethod())
                    .needsComputed(List.of(READ, MANAGE), (it, names) -> follow(it.getStreamName(), names))
                    .ignoringOrigins()
                    .since(FeatureLevels.ERASURE_LEDGER, FEATURE)
                    .logs("stream_name name received applied store cluster_id !stream_uid !oldest_backup_millis"),
            harmless(ErasureLedgerServiceGrpc.getForgetErasureFollowerMethod())
                    .needsOnCluster(MANAGE)
                    .since(FeatureLevels.ERASURE_LEDGER, FEATURE)
                    .logs("name"),
            call(ErasureLedgerServiceGrpc.getImportErasureMethod(), Effect.DESTROYS)
                    .needsOnStream("millrace:MirrorStream", it -> it.getStreamName())
                    .since(FeatureLevels.ERASURE_LEDGER, FEATURE)
                    .logs("stream_name !stream_uid source_cluster_id")
                    .logsIn("Erasure", "!id stream_name !stream_uid !stream_created_millis !origin !recorded_millis")
                    .logsIn("Erasure", "!with_aggregates !next_shard_number !open_shards !ends !copied_from !queue")
                    .logsIn("Erasure", "promotions !before_promotion"));

    static final PublicService SERVICE =
            new PublicService(ErasureLedgerServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, CALLS);

    private ErasureLedgerActions() {}

    private static List<Permission> follow(String stream, ResourceNames names) {
        return List.of(
                stream.isEmpty()
                        ? new Permission(MANAGE, names.cluster())
                        : new Permission(READ, names.stream(stream)));
    }
}
