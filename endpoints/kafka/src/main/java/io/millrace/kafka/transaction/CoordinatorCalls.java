package io.millrace.kafka.transaction;

import io.grpc.MethodDescriptor;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.KafkaErrors;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.RequestOrders;
import io.millrace.kafka.api.TransactionalIds;
import io.millrace.proto.api.v1.TransactionError;
import io.millrace.proto.api.v1.TransactionResponse;
import io.millrace.proto.api.v1.TransactionalProducer;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the transaction coordinator for a producer, and translates failures to the errors that producers act on. */
final class CoordinatorCalls {

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorCalls.class);

    /** The responses have no field for a message, so the cause of these errors is logged. */
    private static final Set<Errors> LOGGED =
            Set.of(Errors.INVALID_REQUEST, Errors.INVALID_TRANSACTION_TIMEOUT, Errors.POLICY_VIOLATION);

    private CoordinatorCalls() {}

    /**
     * Checks that the caller may use a transactional ID, and gives the request its place in the producer's order. Call
     * this on the thread of the connection.
     */
    static TransactionalProducer admit(RequestContext context, String id, long producerId, short epoch) {
        TransactionalIds.requireWrite(context, id);
        return TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setEpoch(epoch)
                .setOrder(RequestOrders.next(context))
                .build();
    }

    /**
     * Calls the coordinator. If the request is rejected as a whole, the future fails with Kafka's exception.
     *
     * @param denied the error for a missing permission
     * @param translate replaces errors that the request's version does not have
     */
    static <Q> CompletableFuture<TransactionResponse> call(
            RequestContext context,
            MethodDescriptor<Q, TransactionResponse> method,
            Q request,
            Errors denied,
            UnaryOperator<Errors> translate) {
        return translated(context, ControllerCalls.retryingOnConnection(context, method, request), denied, translate);
    }

    /** Like {@link #call}, for a call that has been made. */
    static CompletableFuture<TransactionResponse> translated(
            RequestContext context,
            CompletableFuture<TransactionResponse> call,
            Errors denied,
            UnaryOperator<Errors> translate) {
        return call.handle((response, failure) -> {
            if (failure != null) {
                throw rejection(context, errorOf(failure, denied), KafkaErrors.message(failure));
            }
            if (!response.hasError()) {
                return response;
            }
            TransactionError error = response.getError();
            if (error.getCode().equals(RequestOrders.STALE_CONNECTION)) {
                // If the producer still uses this connection, it repeats the request on a new one.
                context.client().close(error.getMessage());
                throw Errors.NOT_COORDINATOR.exception(error.getMessage());
            }
            throw rejection(context, translate.apply(Errors.valueOf(error.getCode())), error.getMessage());
        });
    }

    /** Returns a translation for a request that has the error PRODUCER_FENCED from the given version on. */
    static UnaryOperator<Errors> fencedSince(RequestContext context, int version) {
        return error ->
                error == Errors.PRODUCER_FENCED && context.version() < version ? Errors.INVALID_PRODUCER_EPOCH : error;
    }

    /** Returns the code for a failed call. An unknown outcome gets one that clients retry, never a definite failure. */
    static Errors errorOf(Throwable failure, Errors denied) {
        Throwable cause = GrpcErrors.unwrap(failure);
        if (cause instanceof MillraceException known) {
            return switch (known.code()) {
                case ACCESS_DENIED, UNAUTHENTICATED -> denied;
                case VALIDATION, INVALID_ARGUMENT, LIMIT_EXCEEDED, UNSUPPORTED -> Errors.INVALID_REQUEST;
                default -> Errors.COORDINATOR_NOT_AVAILABLE;
            };
        }
        if (!KafkaErrors.isExpected(cause)) {
            LOG.error("A transaction request has failed", cause);
        }
        return KafkaErrors.of(cause);
    }

    private static ApiException rejection(RequestContext context, Errors error, String message) {
        if (LOGGED.contains(error)) {
            LOG.warn(
                    "A transaction request from {} was rejected with {}: {}",
                    context.caller().getSourceIp(),
                    error,
                    message.replaceAll("\\p{Cntrl}", " "));
        }
        return error.exception(message);
    }
}
