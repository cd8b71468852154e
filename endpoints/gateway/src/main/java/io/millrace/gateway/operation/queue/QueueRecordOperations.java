package io.millrace.gateway.operation.queue;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.MethodDescriptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.Receipt;
import io.millrace.proto.api.v1.ReceiptOutcome;
import io.millrace.proto.api.v1.ReceiptResult;
import io.millrace.proto.api.v1.ReceiptsRequest;
import io.millrace.proto.api.v1.ReceiptsResponse;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.ReceiveMessagesResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The operations of the Kinesis API on the records of a queue and on its dead letters. */
public final class QueueRecordOperations {

    private static final String ARN = "QueueARN";
    private static final String HANDLE = "ReceiptHandle";
    private static final String VISIBILITY = "VisibilityTimeoutSeconds";
    private static final int DEFAULT_LIMIT = 10;
    private static final int DEFAULT_WAIT_SECONDS = 9;

    private final Backend backend;
    private final StreamQueues queues;

    public QueueRecordOperations(Backend backend, StreamQueues queues) {
        this.backend = backend;
        this.queues = queues;
    }

    public List<Operation> all() {
        return List.of(
                receiving("ReceiveQueueRecords", false),
                receiving("ReceiveDeadLetterQueueRecords", true),
                changing("AcknowledgeQueueRecords", QueueServiceGrpc.getDeleteMessagesMethod(), false),
                changing("AcknowledgeDeadLetterQueueRecords", QueueServiceGrpc.getDeleteMessagesMethod(), true),
                changing("UpdateQueueRecordsVisibility", QueueServiceGrpc.getChangeVisibilityMethod(), false),
                changing("UpdateDeadLetterQueueRecordsVisibility", QueueServiceGrpc.getChangeVisibilityMethod(), true),
                changing("RestoreDeadLetterQueueRecords", QueueServiceGrpc.getRestoreMessagesMethod(), true));
    }

    private Operation receiving(String name, boolean deadLetters) {
        return operation(name, (input, context) -> {
            ReceiveMessagesRequest.Builder request = ReceiveMessagesRequest.newBuilder()
                    .setDeadLetters(deadLetters)
                    .setMaxMessages(input.number("Limit", DEFAULT_LIMIT))
                    .setWaitMillis(input.number("WaitTimeSeconds", DEFAULT_WAIT_SECONDS) * 1000);
            if (input.has(VISIBILITY)) {
                request.setVisibilityTimeoutSeconds(input.number(VISIBILITY, 0));
            }
            return queues.with(
                            input.text(ARN),
                            context,
                            queue -> backend.call(
                                    context,
                                    QueueServiceGrpc.getReceiveMessagesMethod(),
                                    request.setQueueName(queue.getName())
                                            .setQueueId(queue.getId())
                                            .build()))
                    .thenApply(QueueRecordOperations::records);
        });
    }

    private static ObjectNode records(ReceiveMessagesResponse response) {
        ObjectNode output = NamedOperation.output();
        ArrayNode records = output.putArray("QueueRecords");
        for (QueueMessage message : response.getMessagesList()) {
            ObjectNode record = records.addObject()
                    .put(HANDLE, message.getReceiptHandle())
                    .put("RecordId", message.getMessageId())
                    .put("Data", message.getBody().toByteArray())
                    .put("ApproximateArrivalTimestamp", message.getSentMillis())
                    .put("FirstReceiveTimestamp", message.getFirstReceiveMillis())
                    .put("ReceiveCount", message.getReceiveCount());
            if (!message.getGroupId().isEmpty()) {
                record.put("PartitionKey", message.getGroupId());
            }
        }
        return output;
    }

    private Operation changing(
            String name, MethodDescriptor<ReceiptsRequest, ReceiptsResponse> method, boolean deadLetters) {
        return operation(name, (input, context) -> {
            ReceiptsRequest.Builder request = ReceiptsRequest.newBuilder().setDeadLetters(deadLetters);
            for (Input entry : input.structures("Entries")) {
                request.addReceiptsBuilder()
                        .setReceiptHandle(entry.text(HANDLE))
                        .setVisibilityTimeoutSeconds(entry.number(VISIBILITY, 0));
            }
            return queues.with(
                            input.text(ARN),
                            context,
                            queue -> backend.call(
                                    context,
                                    method,
                                    request.setQueueName(queue.getName()).build()))
                    .thenApply(response -> results(request.getReceiptsList(), response, context));
        });
    }

    /** As at Amazon, a handle of an earlier receive succeeds without effect. */
    private static ObjectNode results(List<Receipt> receipts, ReceiptsResponse response, RequestContext context) {
        ObjectNode output = NamedOperation.output();
        ArrayNode successful = output.putArray("Successful");
        ArrayNode failed = output.putArray("Failed");
        for (int i = 0; i < receipts.size(); i++) {
            ReceiptResult result = response.getResults(i);
            ObjectNode entry = (result.hasError() ? failed : successful)
                    .addObject()
                    .put(HANDLE, receipts.get(i).getReceiptHandle());
            if (result.hasError()) {
                AwsException error = throttling(EntryErrors.translate(result.getError(), context));
                boolean isService = result.getOutcome() == ReceiptOutcome.RECEIPT_OUTCOME_FAILED;
                entry.put("ErrorCode", isService ? error.code() : ErrorCode.INVALID_ARGUMENT.kinesisException())
                        .put("ErrorMessage", error.getMessage());
            }
        }
        return output;
    }

    private static Operation operation(String name, NamedOperation.Handler handler) {
        return new NamedOperation(
                name,
                (input, context) -> handler.handle(input, context)
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                GrpcErrors.unwrap(failure) instanceof AwsException named
                                        ? throttling(named)
                                        : failure)));
    }

    /** These operations have one error for all limits, including that of records in flight. */
    private static AwsException throttling(AwsException failure) {
        return QueueDirectory.is(failure, ErrorCode.OVERLOADED) || QueueDirectory.is(failure, ErrorCode.LIMIT_EXCEEDED)
                ? new AwsException("ThrottlingException", failure.httpStatus(), String.valueOf(failure.getMessage()))
                : failure;
    }
}
