package io.millrace.console;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.GroupLagRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ListErrorsRequest;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import io.millrace.proto.api.v1.ListFunctionsResponse;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.StreamSummary;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a viewer may see of the cluster: as much as the same calls of his would show. Pages ask again every few seconds; that is done as
 * the server, so that the access log has what people do and what they are refused, not how long they look. For one request; not
 * thread-safe.
 */
final class Visible {

    private final Viewer viewer;
    private final Viewer server;
    private final Supplier<Snapshot> samples;
    private final ErrorCounts errors;
    private final Map<String, Optional<DescribeStreamLoadResponse>> loads = new HashMap<>();
    private final Map<String, Optional<Snapshot.Lag>> lags = new HashMap<>();
    private @Nullable Snapshot snapshot;
    private @Nullable List<GroupSummary> groups;
    private @Nullable InternalNames internal;
    private boolean hidesInternal;

    /**
     * For one request.
     *
     * @param server calls as a server of the cluster
     * @param samples the cluster as it is now; not asked by pages that do not show it
     */
    Visible(Viewer viewer, Viewer server, Supplier<Snapshot> samples, ErrorCounts errors) {
        this.viewer = viewer;
        this.server = server;
        this.samples = samples;
        this.errors = errors;
    }

    /** Makes the lists of this request leave out internal streams and consumer groups. */
    void hideInternal() {
        hidesInternal = true;
    }

    InternalNames internal() {
        InternalNames known = internal;
        if (known == null) {
            known = InternalNames.of(snapshot().deliveries(), snapshot().functions());
            internal = known;
        }
        return known;
    }

    boolean isListed(StreamSummary stream) {
        return !hidesInternal || !internal().hasStream(stream.getStreamName());
    }

    boolean isListed(GroupSummary group) {
        return !hidesInternal || !internal().hasGroup(group.getGroupName());
    }

    /** Returns whether the viewer may see a stream's size and traffic, which are brought up to date if so. */
    boolean mayMeasure(String stream) {
        boolean may = viewer.may(
                AdminServiceGrpc.getDescribeStreamLoadMethod(),
                DescribeStreamLoadRequest.newBuilder().setStreamName(stream).build());
        if (may) {
            var unused = snapshot();
        }
        return may;
    }

    /** Throws the service's own error unless the viewer may make a call. */
    <Q extends Message> void require(MethodDescriptor<Q, ?> method, Q request) {
        if (!viewer.may(method, request)) {
            var unused = viewer.call(method, request);
        }
    }

    /** Returns which actions the viewer may take. */
    Rights rights() {
        return new Rights(viewer);
    }

    private Snapshot snapshot() {
        Snapshot known = snapshot;
        if (known == null) {
            known = samples.get();
            snapshot = known;
        }
        return known;
    }

    /** The answer to a call that changes nothing, as the viewer would get it. */
    <Q extends Message, A> A look(MethodDescriptor<Q, A> method, Q request) {
        // A refusal has the words of the services, and is in the access log.
        return viewer.sees(method, request, (viewer.may(method, request) ? server : viewer).call(method, request));
    }

    /** As {@link #look}; empty when he may not. */
    <Q extends Message, A> Optional<A> lookIfAllowed(MethodDescriptor<Q, A> method, Q request) {
        return viewer.may(method, request)
                ? server.ifFound(method, request).map(response -> viewer.sees(method, request, response))
                : Optional.empty();
    }

    /** Returns a response for each request, or empty where a call fails. All are empty unless the viewer may make them all. */
    <Q extends Message, A> List<Optional<A>> lookAtAll(MethodDescriptor<Q, A> method, List<Q> requests) {
        if (!requests.stream().allMatch(request -> viewer.may(method, request))) {
            return Collections.nCopies(requests.size(), Optional.empty());
        }
        List<Optional<A>> responses = server.tryAll(method, requests, Function.identity());
        return IntStream.range(0, requests.size())
                .mapToObj(i -> responses.get(i).map(response -> viewer.sees(method, requests.get(i), response)))
                .toList();
    }

    /** Returns the addresses for Kafka clients by listener. Every authenticated caller may know them. */
    Map<String, String> bootstrapServers() {
        return snapshot().bootstrapServers();
    }

    Optional<ClusterStatusResponse> cluster() {
        return viewer.may(AdminServiceGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance())
                ? Optional.of(snapshot().cluster())
                : Optional.empty();
    }

    List<StreamSummary> streams() {
        return viewer.may(AdminServiceGrpc.getListStreamsMethod(), ListStreamsRequest.getDefaultInstance())
                ? snapshot().streams()
                : List.of();
    }

    Optional<DescribeStreamLoadResponse> load(String stream) {
        var method = AdminServiceGrpc.getDescribeStreamLoadMethod();
        DescribeStreamLoadRequest request =
                DescribeStreamLoadRequest.newBuilder().setStreamName(stream).build();
        return loads.computeIfAbsent(
                stream,
                name -> Optional.ofNullable(snapshot().loads().get(name))
                        .filter(load -> viewer.may(method, request))
                        .map(load -> viewer.sees(method, request, load)));
    }

    /** The one with the oldest unread record first. */
    List<GroupSummary> groups() {
        List<GroupSummary> known = groups;
        if (known == null) {
            known = viewer.may(GroupServiceGrpc.getListGroupsMethod(), ListGroupsRequest.getDefaultInstance())
                    ? snapshot().groups().stream()
                            .sorted(Comparator.comparingLong((GroupSummary group) -> lag(group.getGroupName())
                                            .map(Snapshot.Lag::millis)
                                            .orElse(0L))
                                    .reversed())
                            .toList()
                    : List.of();
            groups = known;
        }
        return known;
    }

    List<GroupSummary> groupsOf(String stream) {
        return groups().stream()
                .filter(group -> group.getStreamNamesList().contains(stream) && isListed(group))
                .toList();
    }

    Optional<Snapshot.Lag> lag(String group) {
        return lags.computeIfAbsent(
                group,
                name -> Optional.ofNullable(snapshot().lags().get(name))
                        .filter(lag -> viewer.may(
                                GroupServiceGrpc.getGroupLagMethod(),
                                GroupLagRequest.newBuilder().setGroupName(name).build())));
    }

    /** Without the tokens in their URLs and attributes: the snapshot was taken as a server, which sees them. */
    List<Delivery> deliveries() {
        var method = DeliveryServiceGrpc.getListDeliveriesMethod();
        ListDeliveriesRequest request = ListDeliveriesRequest.getDefaultInstance();
        if (!viewer.may(method, request)) {
            return List.of();
        }
        ListDeliveriesResponse all = ListDeliveriesResponse.newBuilder()
                .addAllDeliveries(snapshot().deliveries())
                .build();
        return viewer.sees(method, request, all).getDeliveriesList().stream()
                .map(it -> it.toBuilder()
                        .setSpec(EndpointUrls.hidden(it.getSpec()))
                        .build())
                .toList();
    }

    /** Returns the names and reports of the deliveries to Iceberg tables, which only their descriptions have. */
    List<Delivery> tables() {
        var method = DeliveryServiceGrpc.getDescribeDeliveryMethod();
        List<DescribeDeliveryRequest> requests = deliveries().stream()
                .filter(it -> it.getSpec().getHttp().hasIceberg())
                .map(it -> DescribeDeliveryRequest.newBuilder()
                        .setName(it.getName())
                        .build())
                .filter(request -> viewer.may(method, request))
                .toList();
        return server
                .tryAll(
                        method,
                        requests,
                        it -> Delivery.newBuilder()
                                .setName(it.getName())
                                .setTableReport(it.getTableReport())
                                .build())
                .stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /** Returns the number of a delivery's failed records, or empty if it is unknown or the viewer may not list them. */
    Optional<ErrorCounts.Count> failedRecords(Delivery delivery) {
        return viewer.may(
                        DeliveryErrorServiceGrpc.getListErrorsMethod(),
                        ListErrorsRequest.newBuilder()
                                .setName(delivery.getName())
                                .build())
                ? errors.of(delivery)
                : Optional.empty();
    }

    List<FunctionInfo> functions() {
        var method = FunctionServiceGrpc.getListFunctionsMethod();
        ListFunctionsRequest request = ListFunctionsRequest.getDefaultInstance();
        if (!viewer.may(method, request)) {
            return List.of();
        }
        ListFunctionsResponse all = ListFunctionsResponse.newBuilder()
                .addAllFunctions(snapshot().functions())
                .build();
        return viewer.sees(method, request, all).getFunctionsList();
    }
}
