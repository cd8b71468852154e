package io.millrace.delivery.destination.splunk;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordFormat;
import java.time.Duration;

/** A Splunk HTTP Event Collector. Its token must have indexer acknowledgment enabled, unless the delivery waives that. */
public final class SplunkDestination implements Destination {

    private static final int MAX_SIZE_MIB = 5;
    private static final int DEFAULT_FRESHNESS_SECONDS = 60;
    private static final int MIN_ACK_SECONDS = 180;
    private static final int MAX_ACK_SECONDS = 600;

    @Override
    public String description() {
        return "Splunk";
    }

    @Override
    public String label(DeliverySpec spec) {
        return spec.getHttp().getSplunk().getAcksOptional() ? "Splunk, acknowledgments optional" : "Splunk";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().hasSplunk();
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        HttpDestination.Builder http = spec.getHttp().toBuilder();
        EndpointChecks.requireFormat(spec, RecordFormat.FORMAT_BYTES, description());
        EndpointChecks.requireWebUrl(
                spec.getHttp(), false, "the URL of a collector, like https://splunk.example.com:8088,");
        EndpointChecks.requireNoRequestOptions(spec.getHttp(), description());
        if (http.getAccessKey().isBlank()) {
            throw invalid("http.access_key", "", "be the token of the HTTP Event Collector");
        }
        int timeout = http.getSplunk().getAckTimeoutSeconds();
        if (timeout == 0) {
            http.getSplunkBuilder().setAckTimeoutSeconds(MIN_ACK_SECONDS);
        } else if (timeout < MIN_ACK_SECONDS || timeout > MAX_ACK_SECONDS) {
            throw invalid(
                    "http.splunk.ack_timeout_seconds",
                    timeout,
                    "be from " + MIN_ACK_SECONDS + " to " + MAX_ACK_SECONDS);
        }
        if (!http.hasFreshnessSeconds()) {
            http.setFreshnessSeconds(DEFAULT_FRESHNESS_SECONDS);
        }
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, http.build(), MAX_SIZE_MIB))
                .build();
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        return Routes.remote(
                delivery,
                new SplunkRecipient(
                        http.getUrl(),
                        accessKey,
                        http.getSplunk().getEvents(),
                        Duration.ofSeconds(http.getSplunk().getAckTimeoutSeconds()),
                        http.getSplunk().getAcksOptional()),
                FirehosePrefix.SPLUNK_FAILED);
    }
}
