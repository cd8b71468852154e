package io.millrace.access;

import com.google.protobuf.Message;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.function.Functions;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The values of the condition key {@code millrace:Destinations}: where a call has the servers write. Pure. */
public final class RequestDestinations {

    private RequestDestinations() {}

    /** Returns nothing for a call that defines no delivery or function. */
    public static List<String> of(Message request) {
        if (request instanceof CreateDeliveryRequest create) {
            return of(create.getSpec());
        }
        if (request instanceof UpdateDeliveryRequest update) {
            return of(update.getSpec());
        }
        if (request instanceof CreateFunctionRequest create) {
            return of(create.getSpec());
        }
        return request instanceof UpdateFunctionRequest update ? of(update.getSpec()) : List.of();
    }

    private static List<String> of(DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        IcebergTable table = http.getIceberg();
        return present(Stream.concat(
                Stream.of(
                        bucket(spec.getObject().getBucket()),
                        bucket(spec.getBackup().getBucket()),
                        bucket(http.getFailed().getBucket()),
                        origin(http.getUrl()),
                        http.hasIceberg() ? "iceberg:" + table.getName() : "",
                        table.getLocation().replaceFirst("^s3[an]?://([^/]*).*", "s3://$1"),
                        bucket(Deliveries.tableBucket(table).orElse("")),
                        origin(table.getOauthUrl())),
                spec.getProcessorsList().stream().map(it -> handler(it.getFunction()))));
    }

    private static List<String> of(FunctionSpec spec) {
        return present(Stream.of(
                origin(spec.getUrl()),
                handler(spec.getHandler()),
                bucket(spec.getOnFailure().getBucket())));
    }

    private static List<String> present(Stream<String> values) {
        return values.filter(it -> !it.isEmpty()).distinct().toList();
    }

    private static String handler(String function) {
        return function.isEmpty() ? "" : "handler:" + Functions.handlerName(function);
    }

    private static String bucket(String name) {
        return name.isEmpty() ? "" : "s3://" + name;
    }

    /** Only the host counts, so that a user name or a path cannot make a URL match the pattern of another host. */
    private static String origin(String url) {
        try {
            URI parsed = new URI(url);
            String port = parsed.getPort() < 0 ? "" : ":" + parsed.getPort();
            return url.isEmpty() ? "" : (parsed.getScheme() + "://" + parsed.getHost() + port).toLowerCase(Locale.ROOT);
        } catch (URISyntaxException malformed) {
            return EndpointKeys.HIDDEN;
        }
    }
}
