package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Route;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointRequest;
import java.util.List;
import java.util.stream.Stream;

/**
 * A delivery that gets another kind of destination when it is created again under its name. Both have the same error output.
 *
 * @param beginsWithFiles whether the first one writes files, and the later ones post to the endpoint, or the reverse
 */
record ModelSuccession(ModelEndpoint endpoint, boolean beginsWithFiles) implements ModelDestination {

    private static final ModelFiles FILES = new ModelFiles(true);

    @Override
    public Route route(Delivery.Builder delivery) {
        if (delivery.getId().equals(ModelCluster.FIRST_DELIVERY) == beginsWithFiles) {
            return FILES.route(delivery);
        }
        delivery.getSpecBuilder()
                .getHttpBuilder()
                .getFailedBuilder()
                .getNamesBuilder()
                .setErrorOutputPrefix("bad/");
        return endpoint.route(delivery);
    }

    @Override
    public EndpointAnswer call(Endpoint to, EndpointRequest request) {
        return endpoint.call(to, request);
    }

    @Override
    public List<Integer> arrived(ModelBucket bucket) {
        return Stream.concat(FILES.arrived(bucket).stream(), endpoint.arrived(bucket).stream())
                .toList();
    }

    @Override
    public void setUp(DeliveryWorld world) {
        FILES.setUp(world);
        endpoint.setUp(world);
    }

    @Override
    public boolean dropsRepeats() {
        return false;
    }

    @Override
    public String state() {
        return endpoint.state();
    }
}
