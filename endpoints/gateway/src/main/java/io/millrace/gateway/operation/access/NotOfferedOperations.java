package io.millrace.gateway.operation.access;

import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.NamedOperation;
import java.util.List;

/** Operations of the API for what this version does not have: each says so. */
public final class NotOfferedOperations {

    private static final List<String> ON_QUEUES = List.of(
            "CreateQueue",
            "DescribeQueue",
            "UpdateQueue",
            "DeleteQueue",
            "ListQueues",
            "ReceiveQueueRecords",
            "AcknowledgeQueueRecords",
            "UpdateQueueRecordsVisibility",
            "ReceiveDeadLetterQueueRecords",
            "AcknowledgeDeadLetterQueueRecords",
            "UpdateDeadLetterQueueRecordsVisibility",
            "RestoreDeadLetterQueueRecords");

    public List<Operation> all() {
        return ON_QUEUES.stream()
                .map(name -> missing(name, "queues over streams"))
                .toList();
    }

    private static Operation missing(String operation, String what) {
        return new NamedOperation(operation, (input, context) -> {
            throw Failures.invalid(operation + " is not offered: this version of Millrace has no " + what + ".");
        });
    }
}
