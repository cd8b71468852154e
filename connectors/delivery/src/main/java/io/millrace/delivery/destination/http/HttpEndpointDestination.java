package io.millrace.delivery.destination.http;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordFormat;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;

/** An HTTP endpoint that receives records as Amazon Data Firehose sends them. */
public final class HttpEndpointDestination implements Destination {

    private static final int MAX_SIZE_MIB = 64;

    @Override
    public String description() {
        return "an HTTP endpoint";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.hasHttp();
    }

    @Override
    public boolean isFallback() {
        return true;
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        EndpointChecks.requireFormat(spec, RecordFormat.FORMAT_BYTES, description());
        EndpointChecks.requireWebUrl(spec.getHttp(), true, "a URL like https://hooks.example.com/records");
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, spec.getHttp(), MAX_SIZE_MIB))
                .build();
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        Map<String, String> attributes = new LinkedHashMap<>();
        http.getAttributesList().forEach(it -> attributes.put(it.getName(), it.getValue()));
        return Routes.remote(
                delivery,
                HttpRecipient.of(URI.create(http.getUrl()), arn, accessKey, attributes, http.getGzip()),
                FirehosePrefix.HTTP_ENDPOINT_FAILED);
    }
}
