package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;
import static io.millrace.access.service.IndirectPermissions.UPDATE_DESTINATION;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.List;

/** Declares TopicService. A topic is a stream, so its calls need the actions of the corresponding Kinesis calls. */
final class TopicActions {
    private static final String LIST_STREAMS = "kinesis:ListStreams";
    private static final String LIST_SHARDS = "kinesis:ListShards";
    private static final String PUT_RECORDS = "kinesis:PutRecords";
    private static final String UPDATE_MODE = "kinesis:UpdateStreamMode";

    /** Configs change the retention in either direction, and the size of records. */
    private static final List<String> CONFIGURE = List.of(
            "kinesis:IncreaseStreamRetentionPeriod",
            "kinesis:DecreaseStreamRetentionPeriod",
            "kinesis:UpdateMaxRecordSize");

    private static final List<Call<?>> CALLS = List.of(
            harmless(TopicServiceGrpc.getDescribeBrokersMethod()).forAnyCaller().carriesData(),
            harmless(TopicServiceGrpc.getAllocateProducerIdsMethod()).forAnyCaller(),
            harmless(TopicServiceGrpc.getDescribeTopicsMethod())
                    .needsComputed(List.of(LIST_STREAMS, LIST_SHARDS), TopicActions::describing)
                    .carriesData()
                    .logs("names all !with_shards !without_internal !with_replica_groups"),
            harmless(TopicServiceGrpc.getCreateTopicMethod())
                    .needsOnStream("kinesis:CreateStream", it -> it.getName())
                    .needsToTakeName(it -> it.getName())
                    .logs("name partition_count configs validate_only automatic !rejection"),
            harmless(TopicServiceGrpc.getGrowTopicMethod())
                    .needsOnStream("kinesis:UpdateShardCount", it -> it.getName())
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getName())
                    .logs("name partition_count validate_only force"),
            call(TopicServiceGrpc.getConfigureTopicMethod(), Effect.DESTROYS)
                    .affectingOnlyIf(ConfigEffects::destroys)
                    .needsSome(CONFIGURE, it -> CONFIGURE, (it, names) -> names.stream(it.getName()))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getName())
                    .logs("name set reset replace validate_only confirm_cleaning"),
            harmless(TopicServiceGrpc.getSetPartitioningMethod())
                    .needsSome(
                            List.of(UPDATE_MODE, PUT_RECORDS),
                            it -> List.of(it.getFirstWrite() ? PUT_RECORDS : UPDATE_MODE),
                            (it, names) -> names.stream(it.getName()))
                    .needsOnOwner(UPDATE_DESTINATION, it -> it.getName())
                    .logs("name partitioning !first_write"));

    static final PublicService SERVICE =
            new PublicService(TopicServiceGrpc.getServiceDescriptor(), Handler.CONTROLLER, CALLS);

    private TopicActions() {}

    private static List<Permission> describing(DescribeTopicsRequest request, ResourceNames names) {
        List<Permission> needed = new ArrayList<>();
        request.getNamesList().forEach(name -> needed.add(new Permission(LIST_SHARDS, names.stream(name))));
        if (request.getAll() || request.getIdsCount() > 0 || request.getWithReplicaGroups()) {
            needed.add(new Permission(LIST_STREAMS, "*"));
        }
        return needed;
    }
}
