package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.common.function.Functions;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.ReportFunctionRequest;
import io.millrace.proto.api.v1.TagFunctionRequest;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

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

    private static final List<ActionRule<?>> RULES = List.of(
            function(
                            "CreateFunction",
                            CREATE,
                            (CreateFunctionRequest request) -> request.getName().isEmpty() ? "*" : request.getName())
                    .settingTags(CreateFunctionRequest::getTagsMap)
                    .and(ON_BEHALF, (request, names) -> onBehalf(request.getSpec(), names)),
            // The controller rejects any source but the stored one.
            function("UpdateFunction", UPDATE, UpdateFunctionRequest::getName)
                    .and(ON_BEHALF, (request, names) -> onBehalf(request.getSpec(), names)),
            function("DescribeFunction", "lambda:GetEventSourceMapping", FunctionRequest::getName),
            rule("ListFunctions", "lambda:ListEventSourceMappings", (request, names) -> "*"),
            function("PauseFunction", UPDATE, FunctionRequest::getName),
            function("ResumeFunction", UPDATE, FunctionRequest::getName).and(ON_BEHALF, FunctionActions::resuming),
            function("DeleteFunction", "lambda:DeleteEventSourceMapping", FunctionRequest::getName),
            function("TagFunction", TAG, TagFunctionRequest::getName)
                    .choosing(List.of(TAG, UNTAG), FunctionActions::tagging)
                    .changingTags(TagFunctionRequest::getTagsMap, TagFunctionRequest::getRemovedKeysList),
            function("ReportFunction", "millrace:ReportFunction", ReportFunctionRequest::getName));

    static final PublicService SERVICE =
            new PublicService(FunctionServiceGrpc.getServiceDescriptor(), PublicService.Handler.CONTROLLER, RULES);

    private FunctionActions() {}

    private static <M extends Message> ActionRule<M> function(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> {
            String given = name.apply(request);
            return Functions.arn(
                    names.region(),
                    names.account(),
                    Functions.find(names.lookup().definitions(), given)
                            .map(DefinitionState::getName)
                            .orElse(given));
        });
    }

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
}
