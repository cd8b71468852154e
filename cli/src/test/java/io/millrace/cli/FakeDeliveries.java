package io.millrace.cli;

import io.millrace.client.DeliveryClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryDescription.Status;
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
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Deliveries in memory. The look at a bucket is over when one has been described twice, the end when it was listed. For one thread. */
public final class FakeDeliveries implements DeliveryClient {

    public final Map<String, NewDelivery> made = new TreeMap<>();
    public final Map<String, DeliveryDescription> deliveries = new TreeMap<>();

    /** What comes of the look, and why; CREATING: nobody looks. */
    public Status outcome = Status.ACTIVE;

    public String reason = "";
    private int looks;

    @Override
    public DeliveryDescription create(NewDelivery delivery) {
        made.put(delivery.name(), delivery);
        return put(new DeliveryDescription(
                delivery.name(),
                "id",
                1,
                Instant.EPOCH,
                Status.CREATING,
                outcome == Status.CREATING ? reason : "",
                delivery.stream(),
                delivery.start(),
                delivery.format(),
                delivery.destination(),
                "",
                "",
                Optional.empty(),
                RecordEnvelope.AUTO));
    }

    private DeliveryDescription put(DeliveryDescription delivery) {
        looks = 0;
        deliveries.put(delivery.name(), delivery);
        return delivery;
    }

    @Override
    public List<DeliveryDescription> list() {
        List<DeliveryDescription> all = List.copyOf(deliveries.values());
        deliveries.values().removeIf(it -> it.status() == Status.DELETING);
        return all;
    }

    @Override
    public DeliveryDescription describe(String name) {
        DeliveryDescription it = Optional.ofNullable(deliveries.get(name))
                .orElseThrow(() -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no delivery " + name));
        boolean begins = it.status() == Status.CREATING || it.status() == Status.UPDATING;
        return begins && ++looks == 2 ? put(at(it, outcome, reason)) : it;
    }

    private static DeliveryDescription at(DeliveryDescription it, Status status, String reason) {
        return new DeliveryDescription(
                it.name(),
                it.id(),
                it.version(),
                it.created(),
                status,
                reason,
                it.stream(),
                it.start(),
                it.format(),
                it.destination(),
                "",
                "",
                Optional.empty(),
                RecordEnvelope.AUTO);
    }

    @Override
    public DeliveryDescription update(String name, UnaryOperator<ObjectDestination> change) {
        DeliveryDescription it = describe(name);
        return put(new DeliveryDescription(
                it.name(),
                it.id(),
                it.version() + 1,
                it.created(),
                Status.UPDATING,
                "",
                it.stream(),
                it.start(),
                it.format(),
                change.apply(it.destination()),
                "",
                "",
                Optional.empty(),
                RecordEnvelope.AUTO));
    }

    @Override
    public DeliveryDescription update(
            String name, UnaryOperator<ObjectDestination> change, UnaryOperator<SearchDestination> searchChange) {
        return updateRemote(name, change, remote -> searchChange.apply((SearchDestination) remote));
    }

    @Override
    public DeliveryDescription updateRemote(
            String name, UnaryOperator<ObjectDestination> change, UnaryOperator<RemoteDestination> remoteChange) {
        NewDelivery before = made.get(name);
        made.put(
                name,
                new NewDelivery(
                        name,
                        before.stream(),
                        before.start(),
                        before.format(),
                        before.schema(),
                        before.destination(),
                        before.remote().map(remoteChange),
                        before.tags()));
        return update(name, change);
    }

    @Override
    public DeliveryDescription pause(String name) {
        return put(at(describe(name), Status.PAUSED, ""));
    }

    @Override
    public DeliveryDescription resume(String name) {
        return put(at(describe(name), Status.UPDATING, ""));
    }

    /** Objects among the errors, by their order. */
    public final List<RetriedErrors> errors = new ArrayList<>();

    @Override
    public Optional<RetriedErrors> retryErrors(String name, String after) {
        throw new UnsupportedOperationException();
    }

    /** How the next retry ends. */
    public RetryDescription.State retryEnd = RetryDescription.State.COMPLETED;

    @Override
    public RetryDescription startRetry(String name) {
        return new RetryDescription("1", "a", RetryDescription.State.RUNNING, 0, 0, 0, "", "");
    }

    @Override
    public Optional<RetryDescription> describeRetry(String name, String id) {
        return Optional.of(new RetryDescription(
                id,
                "a",
                retryEnd,
                errors.size(),
                errors.stream().mapToLong(RetriedErrors::delivered).sum(),
                errors.stream().mapToLong(RetriedErrors::left).sum(),
                errors.isEmpty() ? "" : errors.getLast().reason(),
                ""));
    }

    @Override
    public Optional<RetryDescription> stopRetry(String name) {
        return Optional.empty();
    }

    @Override
    public Optional<TableDescription> describeTable(String name) {
        return Optional.empty();
    }

    /** Gets the name of each delivery whose errors are counted. */
    public Consumer<String> beforeCount = name -> {};

    @Override
    public Optional<FailedRecords> countErrors(String name) {
        beforeCount.accept(name);
        return Optional.of(
                new FailedRecords(errors.stream().mapToLong(RetriedErrors::left).sum(), false));
    }

    @Override
    public DeliveryDescription delete(String name) {
        return put(at(describe(name), Status.DELETING, ""));
    }

    @Override
    public Optional<RemoteDestination> describeRemote(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public DeliveryDescription updateDecoding(String name, UnaryOperator<Optional<RecordDecoding>> change) {
        throw new UnsupportedOperationException();
    }

    @Override
    public DeliveryDescription updateEnvelope(String name, RecordEnvelope envelope) {
        throw new UnsupportedOperationException();
    }

    @Override
    public DeliveryDescription forceDelete(String name) {
        throw new UnsupportedOperationException();
    }
}
