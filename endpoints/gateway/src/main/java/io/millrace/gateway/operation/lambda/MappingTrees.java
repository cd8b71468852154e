package io.millrace.gateway.operation.lambda;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.function.Functions;
import io.millrace.common.queue.QueueArns;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.StartType;

/** Shows functions as event source mappings. */
final class MappingTrees {

    private MappingTrees() {}

    static ObjectNode mapping(FunctionInfo function, RequestContext context) {
        FunctionSpec spec = function.getSpec();
        boolean readsStream = spec.getQueueName().isEmpty();
        String byUser = readsStream ? "User action" : "USER_INITIATED";
        ObjectNode mapping = NamedOperation.output()
                .put("UUID", function.getId())
                .put("EventSourceMappingArn", Functions.arn(context.region(), context.accountId(), function.getName()))
                .put("FunctionArn", Functions.handlerArn(context.region(), context.accountId(), function))
                .put("LastModified", function.getUpdatedMillis())
                .put("State", state(function))
                .put(
                        "StateTransitionReason",
                        function.getStatusReason().isEmpty() ? byUser : function.getStatusReason())
                .put("BatchSize", spec.getBatchSize())
                .put("MaximumBatchingWindowInSeconds", spec.getBatchWindowSeconds());
        // Lambda has no result for a queue, but a problem should not go unseen.
        if (readsStream || result(function).startsWith("PROBLEM")) {
            mapping.put("LastProcessingResult", result(function));
        }
        ArrayNode responseTypes = mapping.putArray("FunctionResponseTypes");
        if (spec.getPartialResponses()) {
            responseTypes.add("ReportBatchItemFailures");
        }
        if (spec.getFiltersCount() > 0) {
            ArrayNode filters = mapping.putObject("FilterCriteria").putArray("Filters");
            spec.getFiltersList().forEach(filter -> filters.addObject().put("Pattern", filter));
        }
        if (spec.getMaxConcurrency() > 0) {
            mapping.putObject("ScalingConfig").put("MaximumConcurrency", spec.getMaxConcurrency());
        }
        return readsStream
                ? ofStream(mapping, function, context)
                : mapping.put("EventSourceArn", queue(spec.getQueueName(), context));
    }

    private static ObjectNode ofStream(ObjectNode mapping, FunctionInfo function, RequestContext context) {
        FunctionSpec spec = function.getSpec();
        String consumer = spec.getConsumerName().isEmpty()
                ? ""
                : "/consumer/" + spec.getConsumerName() + ":" + function.getConsumerCreatedMillis() / 1000;
        mapping.put("EventSourceArn", stream(spec.getStreamName(), context) + consumer)
                .put("StartingPosition", spec.getStart().getType().name())
                .put("ParallelizationFactor", spec.getParallelization())
                .put("MaximumRecordAgeInSeconds", spec.getMaxAgeSeconds() == 0 ? -1 : spec.getMaxAgeSeconds())
                .put("MaximumRetryAttempts", spec.hasMaxRetries() ? spec.getMaxRetries() : -1)
                .put("BisectBatchOnFunctionError", spec.getBisect())
                .put("TumblingWindowInSeconds", spec.getTumblingWindowSeconds());
        if (spec.getStart().getType() == StartType.AT_TIMESTAMP) {
            mapping.put("StartingPositionTimestamp", spec.getStart().getTimestampMillis());
        }
        FailureDestination destination = spec.getOnFailure();
        String arn = switch (destination.getDestinationCase()) {
            case STREAM_NAME -> stream(destination.getStreamName(), context);
            case QUEUE_NAME -> queue(destination.getQueueName(), context);
            case BUCKET -> "arn:aws:s3:::" + destination.getBucket();
            case DESTINATION_NOT_SET -> "";
        };
        if (!arn.isEmpty()) {
            mapping.putObject("DestinationConfig").putObject("OnFailure").put("Destination", arn);
        }
        return mapping;
    }

    private static String stream(String name, RequestContext context) {
        return "arn:aws:kinesis:" + context.region() + ":" + context.accountId() + ":stream/" + name;
    }

    private static String queue(String name, RequestContext context) {
        return new QueueArns(context.region(), context.accountId()).standalone(name);
    }

    private static String state(FunctionInfo function) {
        return switch (function.getStatus()) {
            case FUNCTION_CREATING -> "Creating";
            case FUNCTION_ACTIVE -> "Enabled";
            case FUNCTION_UPDATING -> "Updating";
            case FUNCTION_DELETING -> "Deleting";
            case FUNCTION_PAUSED, FUNCTION_FAILED, FUNCTION_STATUS_UNSPECIFIED, UNRECOGNIZED -> "Disabled";
        };
    }

    private static String result(FunctionInfo function) {
        if (function.getBlockedCount() > 0) {
            return "PROBLEM: " + function.getBlocked(0).getReason();
        }
        if (!function.getStatusReason().isEmpty()) {
            return "PROBLEM: " + function.getStatusReason();
        }
        return function.getCounts().getRead() == 0 ? "No records processed" : "OK";
    }
}
