package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.DestinationRules;
import io.millrace.common.delivery.Destinations;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListErrorsRequest;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.TableReport;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The data of the pages about deliveries. URLs never have their paths or queries, which may contain tokens. */
final class DeliveryPages {

    private DeliveryPages() {}

    static ObjectNode list(Visible visible) {
        visible.require(DeliveryServiceGrpc.getListDeliveriesMethod(), ListDeliveriesRequest.getDefaultInstance());
        return Json.object().set("deliveries", Json.array(visible.deliveries(), delivery -> row(delivery, visible)));
    }

    static CompletableFuture<ListErrorsResponse> listErrors(Viewer server, String name) {
        return server.later(
                DeliveryErrorServiceGrpc.getListErrorsMethod(),
                ListErrorsRequest.newBuilder().setName(name).build());
    }

    /** @param watched the ID of the retry that the page has seen running, or an empty string */
    static ObjectNode delivery(Visible visible, String name, String watched) {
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
        if (delivery.hasTableReport()) {
            TableReport table = delivery.getTableReport();
            json.putObject("table")
                    .put("dataFiles", table.getDataFiles())
                    .put("deleteFiles", table.getDeleteFiles())
                    .put("compactionFailure", table.getCompactionFailure())
                    .put("warning", table.getWarning());
        }
        addRetry(json, visible, name, watched);
        return json.set(
                "steps",
                Json.texts(spec.getProcessorsList().stream()
                        .filter(step -> !step.getDisabled())
                        .map(step -> step.getStep().name())
                        .toList()));
    }

    private static void addRetry(ObjectNode json, Visible visible, String name, String watched) {
        try {
            retry(visible, name, "")
                    .filter(it -> watched.isEmpty() || it.getId().equals(watched) || Deliveries.isRunning(it))
                    .or(() -> watched.isEmpty() ? Optional.empty() : retry(visible, name, watched))
                    .filter(it -> !it.getId().isEmpty())
                    .ifPresent(it -> json.putObject("retry")
                            .put("id", it.getId())
                            .put("state", it.getState().name().replace("STATE_", ""))
                            .put("server", it.getServer())
                            .put("startedMillis", it.getStartedMillis())
                            .put("objects", it.getObjects())
                            .put("delivered", it.getDelivered())
                            .put("left", it.getLeft())
                            .put("reason", it.getReason())
                            .put("failure", it.getFailure()));
        } catch (MillraceException e) {
            // No retry can run during an upgrade, for which these two codes stand.
            if (e.code() != ErrorCode.RESOURCE_IN_USE && e.code() != ErrorCode.UNSUPPORTED) {
                json.put("retryProblem", Wording.of(e));
            }
        }
    }

    private static Optional<DeliveryRetry> retry(Visible visible, String name, String id) {
        return visible.lookIfAllowed(
                DeliveryServiceGrpc.getDescribeDeliveryRetryMethod(),
                DeliveryRetryRequest.newBuilder().setName(name).setId(id).build());
    }

    /** A delivery that no server runs is stalled too, although nobody knows since when. */
    static boolean isStalled(Delivery delivery) {
        return delivery.getStalledSinceMillis() > 0
                || delivery.getStatusReason().startsWith("Stalled");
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
                .put("isStalled", isStalled(delivery))
                .put("stalledSinceMillis", delivery.getStalledSinceMillis())
                .put("stream", spec.getStreamName())
                .put("kind", destination.map(it -> it.label(spec)).orElse("Unknown"))
                .put("to", destination.map(it -> it.address(spec)).orElse(""))
                .put("freshnessSeconds", Math.max(1, freshness))
                .put("group", group);
        json.set("may", visible.rights().onDelivery(delivery.getName()));
        visible.failedRecords(delivery)
                .ifPresent(count -> json.putObject("failed")
                        .put("records", count.records())
                        .put("isLowerBound", count.isLowerBound()));
        visible.lag(group).ifPresent(lag -> json.set("lag", GroupPages.lag(lag)));
        return json;
    }
}
