package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.ListPartitionOffsetsRequest;
import io.millrace.proto.api.v1.ListPartitionProducersRequest;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionFetch;
import io.millrace.proto.api.v1.PartitionOffsetQuery;
import io.millrace.proto.api.v1.PartitionProducersQuery;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.PartitionTrim;
import io.millrace.proto.api.v1.SharePartitionRequest;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import io.millrace.proto.api.v1.TrimPartitionsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Declares PartitionService: the Kafka port's writes and reads. A call needs its action on every stream that it names. */
final class PartitionActions {
    private static final List<ActionRule<?>> RULES = List.of(
            streams(
                            "AppendBatches",
                            "kinesis:PutRecords",
                            List.of("firehose:PutRecordBatch"),
                            (AppendBatchesRequest request) ->
                                    request.getBatchesList().stream().map(PartitionBatch::getStreamName))
                    .also(
                            TransactionActions.WRITE,
                            (request, names) ->
                                    TransactionActions.toWrite(Stream.of(request.getTransactionalId()), names)),
            streams(
                    "FetchBatches",
                    "kinesis:GetRecords",
                    List.of(),
                    (FetchBatchesRequest request) ->
                            request.getPartitionsList().stream().map(PartitionFetch::getStreamName)),
            ActionRules.<ShareRecordsRequest>rule(
                            "ShareRecords",
                            KafkaGroupActions.JOIN,
                            (request, names) -> names.group(request.getGroupName()))
                    .also(
                            "kinesis:GetRecords",
                            (request, names) -> request.getPartitionsList().stream()
                                    .map(SharePartitionRequest::getStreamName)
                                    .distinct()
                                    .map(name -> new Permission("kinesis:GetRecords", names.stream(name)))
                                    .toList()),
            streams(
                    "ListPartitionOffsets",
                    "kinesis:GetShardIterator",
                    List.of(),
                    (ListPartitionOffsetsRequest request) ->
                            request.getPartitionsList().stream().map(PartitionOffsetQuery::getStreamName)),
            streams(
                    "ListPartitionProducers",
                    "kinesis:GetRecords",
                    List.of(),
                    (ListPartitionProducersRequest request) ->
                            request.getPartitionsList().stream().map(PartitionProducersQuery::getStreamName)),
            streams(
                            "TrimPartitions",
                            "kinesis:DecreaseStreamRetentionPeriod",
                            List.of(ActionRules.UPDATE_DESTINATION),
                            (TrimPartitionsRequest request) ->
                                    request.getPartitionsList().stream().map(PartitionTrim::getStreamName))
                    .inAclsLike("kinesis:DecreaseStreamRetentionPeriod", "kinesis:DeleteStream"));

    static final PublicService SERVICE = new PublicService(
            PartitionServiceGrpc.getServiceDescriptor(),
            PublicService.Handler.NODE,
            RULES,
            Set.of("AppendBatches", "FetchBatches", "ShareRecords", "ListPartitionOffsets"));

    private PartitionActions() {}

    /** @param onOwner the actions that the call also needs on a delivery that owns one of the streams */
    private static <M extends Message> ActionRule<M> streams(
            String method, String action, List<String> onOwner, Function<M, Stream<String>> streams) {
        return ActionRules.<M>stream(
                        method,
                        action,
                        request -> streams.apply(request).findFirst().orElse(""))
                .and(onOwner, (request, names) -> {
                    List<String> all = streams.apply(request).distinct().toList();
                    List<Permission> more = new ArrayList<>();
                    all.stream().skip(1).forEach(name -> more.add(new Permission(action, names.stream(name))));
                    all.forEach(name ->
                            onOwner.forEach(owners -> more.addAll(IndirectPermissions.onOwner(owners, name, names))));
                    return more;
                });
    }
}
