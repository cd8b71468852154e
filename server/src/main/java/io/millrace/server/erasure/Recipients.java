package io.millrace.server.erasure;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.Destinations;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.functions.FunctionEngine;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.FormerOutputs;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The deliveries and functions that get the records of a stream. Pure.
 *
 * @param functions including those of the queues over the stream
 */
record Recipients(List<Delivery> deliveries, List<FunctionInfo> functions, FormerOutputs deleted) {

    static Recipients of(MetadataImage image, long streamUid) {
        Optional<String> name = image.stream(streamUid).map(StreamInfo::name);
        return new Recipients(
                Deliveries.in(image).stream()
                        .filter(it -> name.equals(Optional.of(it.getSpec().getStreamName())))
                        .toList(),
                Functions.in(image).stream()
                        .filter(it -> name.equals(Optional.of(FunctionEngine.source(image, it))))
                        .toList(),
                image.erasures().formerOutputsOf(streamUid));
    }

    boolean isEmpty() {
        return deliveries.isEmpty() && functions.isEmpty();
    }

    /** Returns the IDs of those that store records in buckets. */
    NavigableSet<String> withOutputs() {
        return Stream.concat(
                        deliveries.stream().map(Delivery::getId),
                        functions.stream()
                                .filter(it -> it.getSpec().getOnFailure().hasBucket())
                                .map(FunctionInfo::getId))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    Optional<Delivery> delivery(String id) {
        return deliveries.stream().filter(it -> it.getId().equals(id)).findFirst();
    }

    Optional<FunctionInfo> function(String id) {
        return functions.stream().filter(it -> it.getId().equals(id)).findFirst();
    }

    String title(String id) {
        return delivery(id)
                .map(it -> "delivery " + it.getName())
                .or(() -> function(id).map(it -> "function " + it.getName()))
                .orElse("a deleted delivery or function");
    }

    /** Names where they have sent records, without secrets. */
    List<String> destinations() {
        List<String> all = new ArrayList<>();
        for (Delivery delivery : deliveries) {
            destinations(delivery.getSpec()).forEach(it -> all.add("delivery " + delivery.getName() + ": " + it));
            if (delivery.getVersion() > 1) {
                all.add("delivery " + delivery.getName()
                        + ": any destination or error output that an update has replaced");
            }
        }
        for (FunctionInfo function : functions) {
            FunctionSpec spec = function.getSpec();
            all.add("function " + function.getName() + ": the handler "
                    + (spec.getUrl().isEmpty() ? spec.getHandler() : "at " + EndpointUrls.hidden(spec.getUrl()))
                    + (spec.getTumblingWindowSeconds() > 0 ? ", and the state that it has returned for a window" : ""));
            if (function.getVersion() > 1) {
                all.add("function " + function.getName()
                        + ": any handler or failure bucket that an update has replaced");
            }
        }
        deleted.getTitlesList()
                .forEach(title -> all.add("the deleted " + title
                        + ": its destination, and the failed records that it has left in a bucket"));
        if (deleted.getMore() > 0) {
            all.add("the same for " + deleted.getMore() + " more deleted deliveries and functions");
        }
        return all;
    }

    private static List<String> destinations(DeliverySpec spec) {
        List<String> all = new ArrayList<>();
        all.add(Destinations.find(spec)
                .map(kind -> kind.description() + ", " + kind.address(spec))
                .orElse("its destination"));
        if (spec.hasBackup() || spec.getHttp().getAllRecords()) {
            all.add("its backup in the bucket "
                    + (spec.hasBackup() ? spec.getBackup() : spec.getHttp().getFailed()).getBucket());
        }
        if (spec.getHttp().hasRedshift()) {
            all.add("the files that it loads from the bucket "
                    + spec.getHttp().getFailed().getBucket());
        }
        spec.getProcessorsList().stream()
                .filter(step -> !step.getFunction().isEmpty())
                .forEach(step -> all.add("the transformation " + step.getFunction()));
        return all;
    }
}
