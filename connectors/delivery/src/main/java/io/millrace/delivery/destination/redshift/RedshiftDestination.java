package io.millrace.delivery.destination.redshift;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.delivery.destination.bucket.BucketDestination;
import io.millrace.delivery.destination.postgres.Database;
import io.millrace.delivery.destination.postgres.DatabaseUrl;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import java.util.Optional;

/** A table of Amazon Redshift, which loads the objects that the delivery has written to S3. */
public final class RedshiftDestination implements Destination {
    private static final int MAX_SIZE_MIB = 128;
    private static final int DEFAULT_PORT = 5439;

    @Override
    public String description() {
        return "Redshift";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().hasRedshift();
    }

    @Override
    public boolean allowsBackup(DeliverySpec spec) {
        return true;
    }

    @Override
    public boolean needsSchema(DeliverySpec spec) {
        return false;
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        EndpointChecks.requireNoRequestOptions(http, description());
        if (Deliveries.isColumnar(spec.getFormat())) {
            throw invalid("format", spec.getFormat(), "be FORMAT_JSON, FORMAT_TEXT or FORMAT_BYTES for Redshift");
        }
        if (http.getAllRecords()) {
            throw invalid("http.all_records", true, "be false for Redshift; use a backup for the original records");
        }
        ObjectCompression compression = http.getFailed().getCompression();
        if (compression != ObjectCompression.COMPRESSION_NONE && compression != ObjectCompression.COMPRESSION_GZIP) {
            throw invalid("compression", compression, "be none or GZIP for Redshift");
        }
        if (EndpointUrls.isHidden(http.getUrl()) || url(http).isEmpty()) {
            throw invalid(
                    "http.url",
                    EndpointUrls.hidden(http.getUrl()),
                    "be like redshift://cluster.example.com:5439/shop, without a user or a password, and with no other"
                            + " option than ?sslmode=disable or ?sslmode=verify-full");
        }
        if (!http.getRedshift().getUser().matches("\\P{Cntrl}{1,127}")) {
            throw invalid(
                    "http.redshift.user",
                    http.getRedshift().getUser(),
                    "have 1 to 127 characters and no control characters");
        }
        var unused = CopyCommand.of(http);
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, http, MAX_SIZE_MIB))
                .build();
    }

    /** Amazon's driver takes options after semicolons, such as a password, which must not become a part of the database's name. */
    private static Optional<DatabaseUrl> url(HttpDestination http) {
        return DatabaseUrl.parse(http.getUrl(), "redshift|postgresql", DEFAULT_PORT)
                .filter(url -> !url.database().contains(";"));
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        DeliverySpec spec = delivery.getSpec();
        HttpDestination http = spec.getHttp();
        ObjectDestination.Builder bucket = http.getFailed().toBuilder()
                .setSizeMib(http.getSizeMib())
                .setFreshnessSeconds(http.getFreshnessSeconds());
        Route objects = new BucketDestination()
                .route(
                        delivery.toBuilder()
                                .setSpec(spec.toBuilder().setObject(bucket))
                                .build(),
                        arn,
                        "");
        Database database =
                new Database(url(http).orElseThrow(), http.getRedshift().getUser(), accessKey);
        String prefix = bucket.getNames().getPrefix();
        String errorPrefix = bucket.getNames().getErrorOutputPrefix();
        // A later delivery of the same name has another ledger, so it must not find these manifests.
        String own = delivery.getName() + "-" + delivery.getId() + "/";
        return objects.withOutput(new Output.Staged(
                objects.output().format(),
                new RedshiftWarehouse(database, CopyCommand.of(http), delivery.getId()),
                Routes.retryDuration(http),
                fixedPart(prefix) + "manifests/" + own,
                fixedPart(errorPrefix.isEmpty() ? prefix : errorPrefix) + "errors/" + own));
    }

    /** Returns a prefix up to the folder that has its first expression. */
    private static String fixedPart(String prefix) {
        int expression = prefix.indexOf("!{");
        return expression < 0 ? prefix : prefix.substring(0, prefix.lastIndexOf('/', expression) + 1);
    }
}
