package io.millrace.server.config;

import io.millrace.delivery.http.AllowedHost;
import io.millrace.delivery.http.NamedFunction;
import io.millrace.delivery.sink.Place;
import java.util.List;

/** Deliveries of streams to buckets. */
public record DeliveryConfig(
        @Setting(
                doc = "Where buckets are; the first place that has one counts, and no other store is ever called."
                        + " `BUCKET=/directory`: files below `/directory/BUCKET`, on what all servers share. `BUCKET=https://store:9000`: a store"
                        + " that speaks S3. `BUCKET=amazon:REGION`: Amazon S3. `*` at the end of BUCKET stands for anything; without `BUCKET=` the"
                        + " place has all. Behind `?`, with `&` between them: `region=NAME`, `path-style=false`, `profile=NAME` for credentials of"
                        + " the AWS tools' files. Other credentials come from the server's environment.")
        List<Place> places,

        @Setting(
                doc =
                        "Hosts that servers may call for users, such as HTTP endpoints; empty: none. `HOST`, `*.DOMAIN`, or `*` for all public ones,"
                                + " with https on port 443; `:PORT` or `:*` behind it allows others, `http://` before it calls without TLS. Addresses of this"
                                + " machine and of private networks are called only if they are named too: `10.1.2.3`, `10.0.0.0/8`, `[::1]`.")
        List<AllowedHost> allowedHosts,

        @Setting(
                doc =
                        "Functions that transform records of delivery streams: `NAME=URL`. A delivery stream names one as `NAME`, or by the ARN of a"
                                + " Lambda function of that name. What the URLs lead to needs no entry in `delivery.allowed-hosts`.")
        List<NamedFunction> functions,

        @Setting(
                doc =
                        "Memory for the objects that this server gathers and writes. With half of it in use, the largest is written early.",
                fallback = "256MiB")
        DataSize memory) {

    /** Room for the largest record, and for it as a dead letter. */
    private static final DataSize MIN = DataSize.mib(32);

    private static final DataSize MAX = DataSize.mib(1024 * 1024);

    public DeliveryConfig {
        places = List.copyOf(places);
        allowedHosts = List.copyOf(allowedHosts);
        functions = List.copyOf(functions);
        Check.between(MIN, MAX, "memory", memory);
    }
}
