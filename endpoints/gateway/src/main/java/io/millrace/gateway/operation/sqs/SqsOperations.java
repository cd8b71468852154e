package io.millrace.gateway.operation.sqs;

import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import io.millrace.gateway.operation.queue.QueueDirectory;
import java.util.List;
import java.util.stream.Stream;

/** The operations of the SQS API. Their failures may bear the names of Kinesis errors, which {@link SqsError#of} translates. */
public final class SqsOperations {

    /** The member in which the gateway adds the scheme and host of a request to its input, for the URLs of queues. */
    public static final String ENDPOINT = "Endpoint";

    /** The member that the gateway adds to every input: the header X-Amzn-Trace-Id, or an empty string. */
    public static final String TRACE_ID = "traceId";

    private final Backend backend;
    private final SqsQueues queues;
    private final StrictQueues strict;

    public SqsOperations(Backend backend, QueueDirectory directory, StrictQueues strict) {
        this.strict = strict;
        this.backend = backend;
        this.queues = new SqsQueues(directory);
    }

    public List<Operation> all() {
        return Stream.of(
                        new SqsQueueOperations(backend, queues, strict).all(),
                        new SqsSendOperations(backend, queues).all(),
                        new SqsReceiveOperations(backend, queues).all(),
                        new SqsMoveOperations(backend, queues).all(),
                        List.of(unsupported("AddPermission"), unsupported("RemovePermission")))
                .flatMap(List::stream)
                .<Operation>map(operation -> new OfService(ServiceModel.sqs(), operation))
                .toList();
    }

    private static NamedOperation unsupported(String operation) {
        return new NamedOperation(operation, (input, context) -> {
            throw SqsError.UNSUPPORTED.exception(
                    operation + " is not supported, because it concerns other accounts and a cluster has"
                            + " only one. Give a user a policy, or set the queue's Policy attribute.");
        });
    }

    /** Returns an optional number, which must be in a range. */
    static int number(Input input, String member, int fallback, int min, int max) {
        int value = input.number(member, fallback);
        if (value < min || value > max) {
            throw SqsError.invalid(
                    member,
                    value,
                    min == 0
                            ? "Must be >= 0 and <= " + max + ", if provided."
                            : "Must be between " + min + " and " + max + ", if provided.");
        }
        return value;
    }
}
