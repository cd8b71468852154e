package io.millrace.access.service;

import static io.millrace.access.service.Call.call;
import static io.millrace.access.service.Call.harmless;

import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.function.Functions;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.TagFunctionRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Declares FunctionService, with the actions of Lambda's event source mappings. */
final class FunctionActions {

    private static final String CREATE = "lambda:CreateEventSourceMapping";
    private static final String UPDATE = "lambda:UpdateEventSourceMapping";
    private static final String TAG = "lambda:TagResource";
    private static final String UNTAG = "lambda:UntagResource";
    private static final QueueRules.Actions CONSUME = new QueueRules.Actions(
            List.of("sqs:ReceiveMessage", "sqs:DeleteMessage"),
            List.of("kinesis:ReceiveQueueRecords", "kinesis:AcknowledgeQueueRecords"));
    private static final String PUT = "kinesis:PutRecord";
    private static final List<String> ON_BEHALF = QueueRules.concat(
            CONSUME.all(),
            List.of(
                    IndirectPermissions.READ_SOURCE,
                    IndirectPermissions.READ_SCHEMA,
                    QueueRules.SEND,
                    PUT,
                    "firehose:PutRecord"));

    static final PublicService SERVICE = new PublicService(
            FunctionServiceGrpc.getServiceDescriptor(),
            Handler.CONTROLLER,
            call(FunctionServiceGrpc.getCreateFunctionMethod(), Effect.READS, Effect.QUOTES)
                    .affecting((it, names) -> sources(it.getSpec(), names))
                    .needs(CREATE, (it, names) -> arn(it.getName().isEmpty() ? "*" : it.getName(), names))
                    .needsComputed(ON_BEHALF, (it, names) -> onBehalf(it.getSpec(), names))
                    .settingTags(it -> it.getTagsMap())
                    .logs("name tags paused")
                    .logsIn("FunctionSpec", "stream_name queue_name consumer_name batch_size batch_window_seconds")
                    .logsIn("FunctionSpec", "parallelization max_retries max_age_seconds bisect partial_responses")
                    .logsIn("FunctionSpec", "tumbling_window_seconds deaggregate timeout_seconds max_concurrency")
                    .logsIn("FunctionSpec", "!url !handler !authorization !filters")
                    .logsIn("FailureDestination", "stream_name queue_name bucket"),
            // The controller rejects any source but the stored one.
            call(FunctionServiceGrpc.getUpdateFunctionMethod(), Effect.READS, Effect.QUOTES)
                    .affecting((it, names) -> sources(it.getSpec(), names))
                    .needs(UPDATE, (it, names) -> arn(it.getName(), names))
                    .needsComputed(ON_BEHALF, (it, names) -> onBehalf(it.getSpec(), names))
                    .logs("name version"),
            call(FunctionServiceGrpc.getDescribeFunctionMethod(), Effect.QUOTES)
                    .needs("lambda:GetEventSourceMapping", (it, names) -> arn(it.getName(), names))
                    .logs("name")
                    .routine(),
            call(FunctionServiceGrpc.getListFunctionsMethod(), Effect.QUOTES)
                    .needs("lambda:ListEventSourceMappings", (it, names) -> "*")
                    .logs("after_name")
                    .routine(),
            call(FunctionServiceGrpc.getPauseFunctionMethod(), Effect.QUOTES)
                    .needs(UPDATE, (it, names) -> arn(it.getName(), names)),
            call(FunctionServiceGrpc.getResumeFunctionMethod(), Effect.READS, Effect.QUOTES)
                    .affecting(FunctionActions::storedSources)
                    .needs(UPDATE, (it, names) -> arn(it.getName(), names))
                    .needsComputed(ON_BEHALF, FunctionActions::resuming),
            call(FunctionServiceGrpc.getDeleteFunctionMethod(), Effect.QUOTES)
                    .needs("lambda:DeleteEventSourceMapping", (it, names) -> arn(it.getName(), names)),
            call(FunctionServiceGrpc.getTagFunctionMethod(), Effect.QUOTES)
                    .needsSome(List.of(TAG, UNTAG), FunctionActions::tagging, (it, names) -> arn(it.getName(), names))
                    .changingTags(it -> it.getTagsMap(), it -> it.getRemovedKeysList())
                    .logs("name tags removed_keys"),
            harmless(FunctionServiceGrpc.getReportFunctionMethod())
                    .needs("millrace:ReportFunction", (it, names) -> arn(it.getName(), names))
                    .logs("name id version !server !check_failure")
                    .logsIn("BlockedSource", "!shard_id !since_millis !reason !server")
                    .logsIn("FunctionCounts", "!read !filtered !delivered !given_up !expired !returned")
                    .routine());

    private FunctionActions() {}

    /** If this server does not know the function yet, only a caller who may read every stream may resume it. */
    private static List<Permission> resuming(FunctionRequest request, ResourceNames names) {
        return onBehalf(
                Functions.find(names.lookup().definitions(), request.getName())
                        .map(Functions::spec)
                        .orElseGet(() ->
                                FunctionSpec.newBuilder().setStreamName("*").build()),
                names);
    }

    /** Servers read the source and write to the failure destination for the caller, who must be allowed to do both. */
    private static List<Permission> onBehalf(FunctionSpec spec, ResourceNames names) {
        List<Permission> needed = new ArrayList<>();
        if (spec.getQueueName().isEmpty()) {
            needed.add(new Permission(IndirectPermissions.READ_SOURCE, names.stream(spec.getStreamName())));
        } else {
            needed.addAll(QueueRules.on(spec.getQueueName(), CONSUME, names));
        }
        needed.addAll(IndirectPermissions.readSchemas(spec.hasDecoding(), spec.getDecoding(), "", names));
        FailureDestination destination = spec.getOnFailure();
        if (destination.hasStreamName()) {
            needed.add(new Permission(PUT, names.stream(destination.getStreamName())));
            needed.addAll(IndirectPermissions.onOwner("firehose:PutRecord", destination.getStreamName(), names));
        } else if (destination.hasQueueName()) {
            needed.add(QueueRules.send(destination.getQueueName(), names));
        }
        return needed;
    }

    private static List<String> tagging(TagFunctionRequest request) {
        if (request.getRemovedKeysCount() == 0) {
            return List.of(TAG);
        }
        return request.getTagsCount() == 0 ? List.of(UNTAG) : List.of(TAG, UNTAG);
    }

    private static String arn(String given, ResourceNames names) {
        return Functions.arn(
                names.region(),
                names.account(),
                Functions.find(names.lookup().definitions(), given)
                        .map(DefinitionState::getName)
                        .orElse(given));
    }

    static Stream<String> sources(FunctionSpec spec, ResourceNames names) {
        return spec.getQueueName().isEmpty()
                ? Stream.of(spec.getStreamName())
                : QueueRules.sources(spec.getQueueName(), names);
    }

    private static Stream<String> storedSources(FunctionRequest request, ResourceNames names) {
        return Functions.find(names.lookup().definitions(), request.getName())
                .map(function -> sources(Functions.spec(function), names))
                .orElseGet(() -> names.lookup().streamsOfUsers().stream());
    }
}
