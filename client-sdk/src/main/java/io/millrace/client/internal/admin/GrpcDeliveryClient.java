package io.millrace.client.internal.admin;

import io.millrace.client.DeliveryClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.FailedRecords;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectDestination;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RecordEnvelope;
import io.millrace.client.RemoteDestination;
import io.millrace.client.RetriedErrors;
import io.millrace.client.RetryDescription;
import io.millrace.client.SearchDestination;
import io.millrace.client.TableDescription;
import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliveryServiceGrpc.DeliveryServiceStub;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ListErrorsRequest;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.proto.api.v1.PauseDeliveryRequest;
import io.millrace.proto.api.v1.ResumeDeliveryRequest;
import io.millrace.proto.api.v1.RetryErrorsRequest;
import io.millrace.proto.api.v1.RetryErrorsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** {@link DeliveryClient} over DeliveryService. Holds no state. */
public final class GrpcDeliveryClient extends ServiceCalls<DeliveryServiceStub> implements DeliveryClient {

    private static final int PAGE = 1000;

    /** A function may take 5 minutes, and an endpoint 3. */
    private static final Duration LONGEST_RETRY = Duration.ofMinutes(15);

    /** A list of deliveries must not wait long for a bucket that is down. */
    private static final Duration LONGEST_COUNT = Duration.ofSeconds(5);

    private final BlockingCalls calls;

    public GrpcDeliveryClient(BlockingCalls calls, Duration timeout) {
        super(calls, timeout, DeliveryServiceGrpc::newStub);
        this.calls = calls;
    }

    @Override
    public DeliveryDescription create(NewDelivery delivery) {
        return DeliveryMessages.description(
                call(DeliveryMessages.create(delivery), DeliveryServiceStub::createDelivery));
    }

    @Override
    public List<DeliveryDescription> list() {
        List<Delivery> deliveries = new ArrayList<>();
        String after = "";
        ListDeliveriesResponse page;
        do {
            page = call(
                    ListDeliveriesRequest.newBuilder()
                            .setLimit(PAGE)
                            .setExclusiveStartName(after)
                            .build(),
                    DeliveryServiceStub::listDeliveries);
            deliveries.addAll(page.getDeliveriesList());
            after = deliveries.isEmpty()
                    ? ""
                    : deliveries.get(deliveries.size() - 1).getName();
        } while (page.getHasMore());
        return deliveries.stream().map(DeliveryMessages::description).toList();
    }

    @Override
    public DeliveryDescription describe(String name) {
        return DeliveryMessages.description(call(
                DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery));
    }

    @Override
    public Optional<TableDescription> describeTable(String name) {
        return Optional.of(call(
                        DescribeDeliveryRequest.newBuilder().setName(name).build(),
                        DeliveryServiceStub::describeDelivery))
                .filter(Delivery::hasTableReport)
                .map(Delivery::getTableReport)
                .map(it -> new TableDescription(
                        it.getDataFiles(), it.getDeleteFiles(), it.getCompactionFailure(), it.getWarning()));
    }

    @Override
    public Optional<RemoteDestination> describeRemote(String name) {
        Delivery present =
                call(DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery);
        return RemoteMessages.of(present.getSpec().getHttp());
    }

    @Override
    public DeliveryDescription update(String name, UnaryOperator<ObjectDestination> change) {
        Delivery present =
                call(DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery);
        return DeliveryMessages.description(
                call(DeliveryMessages.update(present, change), DeliveryServiceStub::updateDelivery));
    }

    @Override
    public DeliveryDescription update(
            String name, UnaryOperator<ObjectDestination> change, UnaryOperator<SearchDestination> searchChange) {
        Delivery present =
                call(DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery);
        return DeliveryMessages.description(
                call(DeliveryMessages.update(present, change, searchChange), DeliveryServiceStub::updateDelivery));
    }

    @Override
    public DeliveryDescription updateRemote(
            String name, UnaryOperator<ObjectDestination> change, UnaryOperator<RemoteDestination> remoteChange) {
        Delivery present =
                call(DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery);
        return DeliveryMessages.description(call(
                DeliveryMessages.updateRemote(present, change, remoteChange), DeliveryServiceStub::updateDelivery));
    }

    @Override
    public DeliveryDescription updateDecoding(String name, UnaryOperator<Optional<RecordDecoding>> change) {
        Delivery present =
                call(DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery);
        return DeliveryMessages.description(
                call(DeliveryMessages.updateDecoding(present, change), DeliveryServiceStub::updateDelivery));
    }

    @Override
    public DeliveryDescription updateEnvelope(String name, RecordEnvelope envelope) {
        Delivery present =
                call(DescribeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::describeDelivery);
        return DeliveryMessages.description(
                call(DeliveryMessages.updateEnvelope(present, envelope), DeliveryServiceStub::updateDelivery));
    }

    @Override
    public DeliveryDescription pause(String name) {
        return DeliveryMessages.description(
                call(PauseDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::pauseDelivery));
    }

    @Override
    public DeliveryDescription resume(String name) {
        return DeliveryMessages.description(
                call(ResumeDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::resumeDelivery));
    }

    @Override
    public DeliveryDescription delete(String name) {
        return DeliveryMessages.description(
                call(DeleteDeliveryRequest.newBuilder().setName(name).build(), DeliveryServiceStub::deleteDelivery));
    }

    @Override
    public DeliveryDescription forceDelete(String name) {
        return DeliveryMessages.description(call(
                DeleteDeliveryRequest.newBuilder().setName(name).setForce(true).build(),
                DeliveryServiceStub::deleteDelivery));
    }

    @Override
    public Optional<RetriedErrors> retryErrors(String name, String after) {
        RetryErrorsRequest request =
                RetryErrorsRequest.newBuilder().setName(name).setAfter(after).build();
        RetryErrorsResponse answer = calls.call(
                LONGEST_RETRY,
                (channel, left, reply) -> DeliveryErrorServiceGrpc.newStub(channel)
                        .withDeadlineAfter(left.toNanos(), TimeUnit.NANOSECONDS)
                        .retryErrors(request, reply));
        if (answer.getObject().isEmpty() && !answer.getReason().isEmpty()) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, answer.getReason());
        }
        return answer.getObject().isEmpty()
                ? Optional.empty()
                : Optional.of(new RetriedErrors(
                        answer.getObject(), answer.getDelivered(), answer.getLeft(), answer.getReason()));
    }

    @Override
    public RetryDescription startRetry(String name) {
        return retry(call(retryRequest(name, ""), DeliveryServiceStub::startDeliveryRetry))
                .orElseThrow();
    }

    @Override
    public Optional<RetryDescription> describeRetry(String name, String id) {
        return retry(read(retryRequest(name, id), DeliveryServiceStub::describeDeliveryRetry));
    }

    @Override
    public Optional<RetryDescription> stopRetry(String name) {
        return retry(call(retryRequest(name, ""), DeliveryServiceStub::stopDeliveryRetry));
    }

    private static DeliveryRetryRequest retryRequest(String name, String id) {
        return DeliveryRetryRequest.newBuilder().setName(name).setId(id).build();
    }

    private static Optional<RetryDescription> retry(DeliveryRetry retry) {
        return Optional.of(retry)
                .filter(it -> !it.getId().isEmpty())
                .map(it -> new RetryDescription(
                        it.getId(),
                        it.getServer(),
                        RetryDescription.State.valueOf(it.getState().name().replace("STATE_", "")),
                        it.getObjects(),
                        it.getDelivered(),
                        it.getLeft(),
                        it.getReason(),
                        it.getFailure()));
    }

    @Override
    public Optional<FailedRecords> countErrors(String name) {
        ListErrorsResponse listed = calls.call(
                LONGEST_COUNT,
                (channel, left, reply) -> DeliveryErrorServiceGrpc.newStub(channel)
                        .withDeadlineAfter(left.toNanos(), TimeUnit.NANOSECONDS)
                        .listErrors(ListErrorsRequest.newBuilder().setName(name).build(), reply));
        return Optional.of(listed)
                .filter(ListErrorsResponse::hasRecordCount)
                .map(it -> new FailedRecords(it.getRecordCount(), it.getMoreRecords()));
    }
}
