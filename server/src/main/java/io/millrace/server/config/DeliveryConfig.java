package io.millrace.server.config;

import io.millrace.objectstore.Place;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.NamedFunction;
import java.time.Duration;
import java.util.List;

/** Deliveries of streams to buckets. */
public record DeliveryConfig(
        @Setting(
                doc =
                        "Maps bucket names to storage locations. The first matching entry is used, and no other"
                                + " store is ever contacted. `BUCKET=/directory` writes files under `/directory/BUCKET`,"
                                + " which all servers must share. `BUCKET=https://store:9000` selects an S3-compatible"
                                + " store, and `BUCKET=amazon:REGION` selects Amazon S3. A leading or trailing `*` in BUCKET is a"
                                + " wildcard, and an entry without `BUCKET=` matches all buckets. Options follow a `?` and"
                                + " are separated by `&`: `region=NAME`, `path-style=false`, and `profile=NAME` to use"
                                + " credentials from an AWS profile. Otherwise, credentials come from the server's"
                                + " environment. `CONTAINER=azure:ACCOUNT` selects Azure Blob Storage, with the options"
                                + " `credential=key`, `workload-identity` or `managed-identity`, `key-file=/PATH` and `endpoint=URL`.")
        List<Place> places,

        @Setting(
                doc = "The hosts that servers may contact on behalf of users, such as HTTP endpoints. An empty"
                        + " list allows none. An entry is `HOST`, `*.DOMAIN`, or `*` for all public hosts, and"
                        + " allows HTTPS on port 443. Append `:PORT` or `:*` to allow other ports, and prefix"
                        + " `http://` to allow requests without TLS. Local and private network addresses are allowed"
                        + " only if they are also listed explicitly, for example `10.1.2.3`, `10.0.0.0/8` or"
                        + " `[::1]`.")
        List<AllowedHost> allowedHosts,

        @Setting(
                doc = "The named handlers of functions and of Firehose transformations, each in the form"
                        + " `NAME=URL`. A caller refers to a handler by `NAME` or by the ARN of a Lambda"
                        + " function with that name. These URLs do not need an entry in `delivery.allowed-hosts`.")
        List<NamedFunction> functions,

        @Setting(
                doc = "The memory for objects that this server is buffering and writing. When half of it is in"
                        + " use, the largest object is written early.",
                fallback = "256MiB")
        DataSize memory,

        @Setting(
                doc = "The longest time for which a delivery buffers a record, whatever its own interval is. A test can"
                        + " lower it to see deliveries at once.",
                fallback = "15m")
        Duration maxFreshness,

        IcebergConfig iceberg) {

    /** Room for the largest record, and for it as a dead letter. */
    private static final DataSize MIN = DataSize.mib(32);

    private static final DataSize MAX = DataSize.mib(1024 * 1024);

    public DeliveryConfig {
        places = List.copyOf(places);
        allowedHosts = List.copyOf(allowedHosts);
        functions = List.copyOf(functions);
        Check.between(Duration.ofSeconds(1), Duration.ofMinutes(15), "max-freshness", maxFreshness);
        Check.between(MIN, MAX, "memory", memory);
    }
}
