package io.millrace.kafka.group;

import io.millrace.common.net.Endpoint;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TransactionalIds;
import io.millrace.kafka.metadata.TopicDirectory;
import io.millrace.proto.api.v1.Broker;
import io.millrace.proto.api.v1.Brokers;
import io.millrace.proto.api.v1.DescribeBrokersRequest;
import io.millrace.proto.api.v1.KafkaGroupError;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;

/**
 * Serves FindCoordinator. Every broker can serve every group and transactional ID, because it forwards to the leading
 * controller. Clients are sent to the broker on that controller's server, which saves a hop.
 */
public final class CoordinatorLookup {

    private static final int FIRST_BATCHED_VERSION = 4;

    private CoordinatorLookup() {}

    static CompletableFuture<FindCoordinatorResponseData> find(
            TopicDirectory directory, RequestContext context, FindCoordinatorRequestData request) {
        boolean transactions = request.keyType() == FindCoordinatorRequest.CoordinatorType.TRANSACTION.id();
        if (!transactions && request.keyType() != FindCoordinatorRequest.CoordinatorType.GROUP.id()) {
            KafkaGroupError unsupported =
                    GroupCalls.error(Errors.INVALID_REQUEST, "Only groups and transactional IDs have coordinators.");
            return CompletableFuture.completedFuture(respond(context, request, key -> failed(unsupported)));
        }
        return directory
                .coordinators(context)
                .handle((brokers, failure) ->
                        failure == null ? coordinator(context, brokers) : failed(GroupCalls.errorOf(failure)))
                .thenApply(found -> respond(
                        context,
                        request,
                        key -> (transactions ? transactionDenial(context, key) : groupDenial(context, key))
                                .map(CoordinatorLookup::failed)
                                .orElseGet(found::duplicate)));
    }

    private static Optional<KafkaGroupError> groupDenial(RequestContext context, String group) {
        return mayDescribe(context, group)
                ? Optional.empty()
                : Optional.of(GroupCalls.error(
                        Errors.GROUP_AUTHORIZATION_FAILED,
                        "The caller does not have the permission millrace:DescribeGroup for the group '" + group
                                + "'."));
    }

    private static Optional<KafkaGroupError> transactionDenial(RequestContext context, String id) {
        return TransactionalIds.mayDescribe(context, id)
                ? Optional.empty()
                : Optional.of(GroupCalls.error(
                        Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                        "The caller does not have the permission millrace:DescribeTransaction for the transactional ID '"
                                + id + "'."));
    }

    /** Returns whether this broker is the one to which clients are sent. */
    public static boolean isCoordinator(RequestContext context, Brokers brokers) {
        return chosen(context, brokers)
                .filter(broker ->
                        broker.getNodeId().equals(context.backend().self().value()))
                .isPresent();
    }

    static boolean mayDescribe(RequestContext context, String group) {
        return context.allows(
                KafkaGroupServiceGrpc.getDescribeKafkaGroupMethod(),
                KafkaGroupRequest.newBuilder().setGroupName(group).build());
    }

    public static CompletableFuture<Brokers> brokers(RequestContext context) {
        return ControllerCalls.retrying(
                context, TopicServiceGrpc.getDescribeBrokersMethod(), DescribeBrokersRequest.getDefaultInstance());
    }

    /** Returns the broker that coordinates groups for the clients of this listener. */
    static Optional<Broker> chosen(RequestContext context, Brokers brokers) {
        return brokers.getBrokersList().stream()
                .filter(broker -> broker.containsAddresses(context.client().listener()))
                .min(Comparator.comparing(broker -> broker.getId() != brokers.getControllerId()));
    }

    private static FindCoordinatorResponseData.Coordinator coordinator(RequestContext context, Brokers brokers) {
        return chosen(context, brokers)
                .map(broker -> {
                    Endpoint address = Endpoint.parse(
                            broker.getAddressesOrThrow(context.client().listener()), Endpoint.KAFKA_PORT);
                    return new FindCoordinatorResponseData.Coordinator()
                            .setNodeId(broker.getId())
                            .setHost(address.host())
                            .setPort(address.port());
                })
                .orElseGet(() ->
                        failed(GroupCalls.error(Errors.COORDINATOR_NOT_AVAILABLE, "No broker has registered yet.")));
    }

    private static FindCoordinatorResponseData.Coordinator failed(KafkaGroupError error) {
        return new FindCoordinatorResponseData.Coordinator()
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(GroupCalls.code(error))
                .setErrorMessage(error.getMessage());
    }

    private static FindCoordinatorResponseData respond(
            RequestContext context,
            FindCoordinatorRequestData request,
            Function<String, FindCoordinatorResponseData.Coordinator> lookup) {
        if (context.version() >= FIRST_BATCHED_VERSION) {
            return new FindCoordinatorResponseData()
                    .setCoordinators(request.coordinatorKeys().stream()
                            .map(key -> lookup.apply(key).setKey(key))
                            .toList());
        }
        FindCoordinatorResponseData.Coordinator found = lookup.apply(request.key());
        return new FindCoordinatorResponseData()
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }
}
