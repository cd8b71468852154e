package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.consumer;
import static io.millrace.access.service.ActionRules.ownable;
import static io.millrace.access.service.ActionRules.rule;
import static io.millrace.access.service.ActionRules.stream;

import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.WatchStreamMapRequest;
import java.util.List;
import java.util.Set;

/** Declares StreamService: writes, reads and subscriptions. */
final class StreamActions {

    private static final List<String> PUTS = List.of("firehose:PutRecord", "firehose:PutRecordBatch");

    private static final List<ActionRule<?>> RULES = List.of(
            ownable("PutRecord", "kinesis:PutRecord", PUTS.get(0), PutRecordRequest::getStreamName),
            ownable("PutRecords", "kinesis:PutRecords", PUTS.get(1), PutRecordsRequest::getStreamName),
            rule("PutToDelivery", PUTS.get(0), StreamActions::puttingTo)
                    .choosing(PUTS, request -> List.of(PUTS.get(request.getBatch() ? 1 : 0))),
            ownable("AppendBlocks", "kinesis:PutRecords", PUTS.get(1), AppendBlocksRequest::getStreamName)
                    .also(
                            TransactionActions.WRITE,
                            (request, names) -> TransactionActions.toWrite(
                                    request.getBlocksList().stream()
                                            .map(block -> block.getTransaction().getTransactionalId()),
                                    names)),
            stream("GetShardIterator", "kinesis:GetShardIterator", GetShardIteratorRequest::getStreamName),
            rule("GetRecords", "kinesis:GetRecords", StreamActions::streamOfIterator),
            consumer(
                    "Subscribe",
                    "kinesis:SubscribeToShard",
                    SubscribeRequest::getStreamName,
                    SubscribeRequest::getConsumerName),
            stream("WatchStreamMap", "kinesis:ListShards", WatchStreamMapRequest::getStreamName));

    static final PublicService SERVICE = new PublicService(
            StreamServiceGrpc.getServiceDescriptor(),
            Handler.NODE,
            RULES,
            Set.of(
                    "PutRecord",
                    "PutRecords",
                    "PutToDelivery",
                    "AppendBlocks",
                    "GetShardIterator",
                    "GetRecords",
                    "Subscribe",
                    "WatchStreamMap"));

    private StreamActions() {}

    private static String streamOfIterator(GetRecordsRequest request, ResourceNames names) {
        return names.streamOf(request.getShardIterator());
    }

    private static String puttingTo(PutToDeliveryRequest request, ResourceNames names) {
        return names.deliveryStream(request.getDeliveryName());
    }
}
