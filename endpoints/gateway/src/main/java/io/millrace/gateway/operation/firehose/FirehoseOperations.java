package io.millrace.gateway.operation.firehose;

import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.backend.OfService;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** The operations of the Firehose API. */
public final class FirehoseOperations {

    private static final int CALLER = 400;
    private static final int UNAVAILABLE = 503;

    private final Backend backend;
    private final boolean amazonCompression;

    /** @param amazonCompression whether new delivery streams compress their objects as Amazon does */
    public FirehoseOperations(Backend backend, boolean amazonCompression) {
        this.backend = backend;
        this.amazonCompression = amazonCompression;
    }

    /** Returns all operations. */
    public List<Operation> all() {
        return Stream.of(
                        new DeliveryStreamOperations(backend, amazonCompression).all(),
                        new DeliveryStreamTags(backend).all(),
                        new DeliveryStreamPuts(backend).all(),
                        new DeliveryStreamEncryption(backend).all())
                .flatMap(List::stream)
                .<Operation>map(operation -> new OfService(ServiceModel.firehose(), inItsWords(operation)))
                .toList();
    }

    private static NamedOperation inItsWords(NamedOperation operation) {
        return new NamedOperation(
                operation.name(),
                (input, context) -> operation.handle(input.tree(), context).exceptionally(failure -> {
                    throw new CompletionException(inItsWords(Failures.translate(failure, context)));
                }));
    }

    /** Firehose has fewer errors than Kinesis. Its clients try again what is unavailable, and nothing else. */
    static AwsException inItsWords(AwsException failure) {
        String message = String.valueOf(failure.getMessage());
        return switch (failure.code()) {
            case "ValidationException" -> new AwsException("InvalidArgumentException", CALLER, message);
            case "ProvisionedThroughputExceededException", "KMSThrottlingException", "InternalFailureException" ->
                new AwsException("ServiceUnavailableException", UNAVAILABLE, message);
            case "KMSNotFoundException",
                    "KMSAccessDeniedException",
                    "KMSDisabledException",
                    "KMSInvalidStateException" -> new AwsException("InvalidKMSResourceException", CALLER, message);
            default -> failure;
        };
    }
}
