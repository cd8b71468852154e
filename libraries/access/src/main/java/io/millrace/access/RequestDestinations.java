package io.millrace.access;

import com.google.protobuf.Message;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.api.v1.UpdateFunctionRequest;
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
        return present(
                bucket(spec.getObject().getBucket()),
                bucket(spec.getBackup().getBucket()),
                bucket(http.getFailed().getBucket()),
                origin(http.getUrl()),
                http.hasIceberg() ? "iceberg:" + http.getIceberg().getName() : "",
                http.getIceberg().getLocation().replaceFirst("^s3[an]?://([^/]*).*", "s3://$1"));
    }

    private static List<String> of(FunctionSpec spec) {
        return present(origin(spec.getUrl()), bucket(spec.getOnFailure().getBucket()));
    }

    private static List<String> present(String... values) {
        return Stream.of(values).filter(it -> !it.isEmpty()).distinct().toList();
    }

    private static String bucket(String name) {
        return name.isEmpty() ? "" : "s3://" + name;
    }

    /** Only the host counts, so that a user name or a path cannot make a URL match the pattern of another host. */
    private static String origin(String url) {
        return url.isEmpty()
                ? ""
                : EndpointUrls.hidden(url)
                        .replaceFirst("^([^/]*://)(?:[^/]*@)?([^/]*).*", "$1$2")
                        .toLowerCase(Locale.ROOT);
    }
}
