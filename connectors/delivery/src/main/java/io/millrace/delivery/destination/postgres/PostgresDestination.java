package io.millrace.delivery.destination.postgres;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordFormat;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;

/** A table of PostgreSQL, in which each record inserts, updates or deletes a row exactly once. */
public final class PostgresDestination implements Destination {

    private static final int MAX_SIZE_MIB = 64;

    /** An index of PostgreSQL has no more. */
    private static final int MAX_KEY_COLUMNS = 32;

    /** A batch is never given up, because a commit whose response was lost would put its rows in the error output too. */
    private static final Duration WITHOUT_END = ChronoUnit.CENTURIES.getDuration();

    @Override
    public String description() {
        return "PostgreSQL";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().hasPostgres();
    }

    @Override
    public boolean needsSchema(DeliverySpec spec) {
        return true;
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec, ClusterInfo cluster) {
        cluster.require(FeatureLevels.POSTGRESQL, "deliveries to PostgreSQL");
        HttpDestination http = spec.getHttp();
        EndpointChecks.requireFormat(spec, RecordFormat.FORMAT_JSON, description());
        EndpointChecks.requireNoRequestOptions(http, description());
        if (spec.hasDeliveryStream()) {
            throw invalid("delivery_stream", "", "not be set, because the Firehose API has no PostgreSQL destination");
        }
        if (http.hasRetrySeconds()) {
            throw invalid(
                    "http.retry_seconds",
                    http.getRetrySeconds(),
                    "not be set, because PostgreSQL is retried indefinitely");
        }
        if (EndpointUrls.isHidden(http.getUrl())
                || DatabaseUrl.parse(http.getUrl()).isEmpty()) {
            throw invalid(
                    "http.url",
                    EndpointUrls.hidden(http.getUrl()),
                    "be like postgresql://db.example.com:5432/shop, without a user or a password, and with no other"
                            + " option than ?sslmode=disable or ?sslmode=verify-full");
        }
        if (Table.parse(http.getPostgres().getName()).isEmpty()) {
            throw invalid(
                    "http.postgres.name",
                    http.getPostgres().getName(),
                    "be TABLE or NAMESPACE.TABLE, each with 1 to 63 bytes and no control characters");
        }
        if (!Table.isIdentifier(http.getPostgres().getUser())) {
            throw invalid(
                    "http.postgres.user", http.getPostgres().getUser(), "have 1 to 63 bytes and no control characters");
        }
        checkKey(http.getPostgres().getKeyColumnsList(), cluster);
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, http, MAX_SIZE_MIB).toBuilder()
                        .clearRetrySeconds())
                .build();
    }

    private static void checkKey(List<String> columns, ClusterInfo cluster) {
        if (columns.isEmpty()) {
            return;
        }
        cluster.require(FeatureLevels.POSTGRESQL_KEYS, "updates and deletes in PostgreSQL");
        if (columns.size() > MAX_KEY_COLUMNS
                || Set.copyOf(columns).size() < columns.size()
                || !columns.stream().allMatch(Table::isIdentifier)) {
            throw invalid(
                    "http.postgres.key_columns",
                    String.join(",", columns),
                    "be at most " + MAX_KEY_COLUMNS
                            + " different names, each with 1 to 63 bytes and no control characters");
        }
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        Database database = new Database(
                DatabaseUrl.parse(http.getUrl()).orElseThrow(),
                http.getPostgres().getUser(),
                accessKey);
        Table table = Table.parse(http.getPostgres().getName()).orElseThrow();
        Layout layout =
                Layout.of(table, Routes.schema(delivery), http.getPostgres().getKeyColumnsList());
        return Routes.remote(
                delivery,
                new PostgresRecipient(delivery.getName(), database, layout, changes(delivery)),
                FirehosePrefix.POSTGRESQL_FAILED,
                WITHOUT_END);
    }

    private static PostgresRecipient.Changes changes(Delivery delivery) {
        if (delivery.getColumnsFromSubject()) {
            return PostgresRecipient.Changes.ADD_AND_WIDEN_COLUMNS;
        }
        return delivery.getSpec().hasDecoding()
                ? PostgresRecipient.Changes.ADD_COLUMNS
                : PostgresRecipient.Changes.NONE;
    }
}
