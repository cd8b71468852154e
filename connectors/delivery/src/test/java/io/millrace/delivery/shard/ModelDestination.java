package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Route;
import io.millrace.delivery.format.RecordStep;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointRequest;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Where a {@link DeliveryWorld} delivers to. Each call of a delivery to it passes a gate. */
interface ModelDestination extends EndpointCalls {

    /** Completes the definition of the delivery, which has its name, ID and version, and returns its route. */
    Route route(Delivery.Builder delivery);

    /** Returns the records that a reader finds, with any repeats. */
    List<Integer> arrived(ModelBucket bucket);

    /** Creates what must exist before the first record, offers the destination's own events, and allows its exemptions. */
    void setUp(DeliveryWorld world);

    /** Returns the steps of this version of the delivery that follow those of the world. */
    default List<RecordStep> lastSteps(int version) {
        return List.of();
    }

    /** Returns the contents of the bucket. It is called once. */
    default NavigableMap<String, byte[]> objects() {
        return new TreeMap<>();
    }

    /** Returns whether each record replaces the earlier ones of its key, and errors are not retried. */
    default boolean isKeyed() {
        return false;
    }

    /** Returns how many keys the records of such a destination take turns to change. */
    default int keys() {
        return 1;
    }

    /** Returns whether the destination can recognize a record that a retry of errors sends again. */
    default boolean dropsRepeats() {
        return true;
    }

    /** Returns all that the destination has outside of the bucket, for a milestone. */
    String state();

    @Override
    default EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
        throw new UnsupportedOperationException("the destination has no endpoint");
    }

    @Override
    default List<InetAddress> addresses(URI url) {
        return List.of(InetAddress.getLoopbackAddress());
    }

    @Override
    default void closeLater(Duration delay, Runnable close) {}

    static EndpointException noResponse() {
        return new EndpointException(EndpointException.Kind.TIMEOUT, "no response");
    }
}
