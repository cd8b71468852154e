package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.DestinationRules;
import io.millrace.common.delivery.Destinations;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ObjectDestination;
import java.util.Optional;

/** The data of the pages about deliveries. URLs never have their paths or queries, which may contain tokens. */
final class DeliveryPages {

    private DeliveryPages() {}

    static ObjectNode list(Visible visible) {
        visible.require(DeliveryServiceGrpc.getListDeliveriesMethod(), ListDeliveriesRequest.getDefaultInstance());
        return Json.object().set("deliveries", Json.array(visible.deliveries(), delivery -> row(delivery, visible)));
    }

    static ObjectNode delivery(Visible visible, String name) {
        Delivery delivery = visible.look(
                DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                DescribeDeliveryRequest.newBuilder().setName(name).build());
        DeliverySpec spec = delivery.getSpec();
        ObjectDestination bucket = spec.hasHttp() ? spec.getHttp().getFailed() : spec.getObject();
        ObjectNode json = row(delivery, visible)
                .put("createdMillis", delivery.getCreatedMillis())
                .put("format", spec.getFormat().name().replace("FORMAT_", ""))
                .put("schema", spec.getSchemaName())
                .put("errorBucket", bucket.getBucket())
                .put(
                        "errorPrefix",
                        bucket.hasNames() ? bucket.getNames().getErrorOutputPrefix() : bucket.getErrorPrefix());
        return json.set(
                "steps",
                Json.texts(spec.getProcessorsList().stream()
                        .filter(step -> !step.getDisabled())
                        .map(step -> step.getStep().name())
                        .toList()));
    }

    static ObjectNode row(Delivery delivery, Visible visible) {
        DeliverySpec spec = delivery.getSpec();
        int freshness = spec.hasHttp()
                ? spec.getHttp().getFreshnessSeconds()
                : spec.getObject().getFreshnessSeconds();
        Optional<DestinationRules> destination = Destinations.find(spec);
        String group = Deliveries.group(delivery.getName());
        ObjectNode json = Json.object()
                .put("name", delivery.getName())
                .put("status", delivery.getStatus().name())
                .put("reason", delivery.getStatusReason())
                .put("stalledSinceMillis", delivery.getStalledSinceMillis())
                .put("stream", spec.getStreamName())
                .put("kind", destination.map(it -> it.label(spec)).orElse("Unknown"))
                .put("to", destination.map(it -> it.address(spec)).orElse(""))
                .put("freshnessSeconds", Math.max(1, freshness))
                .put("group", group);
        json.set("may", visible.rights().onDelivery(delivery.getName()));
        visible.lag(group).ifPresent(lag -> json.set("lag", GroupPages.lag(lag)));
        return json;
    }
}
