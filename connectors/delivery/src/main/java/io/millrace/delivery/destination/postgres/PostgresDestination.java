package io.millrace.delivery.destination.postgres;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.PostgresTable;
import io.millrace.proto.api.v1.RecordFormat;

/** A table of PostgreSQL, in which each record inserts, updates or deletes a row exactly once. */
public final class PostgresDestination implements Destination {

    private static final int MAX_SIZE_MIB = 64;

    @Override
    public String description() {
        return "PostgreSQL";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().hasPostgres();
    }

    @Override
    public boolean isTable() {
        return true;
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        EndpointChecks.requireFormat(spec, RecordFormat.FORMAT_JSON, description());
        EndpointChecks.requireNoRequestOptions(http, description());
        if (spec.hasDeliveryStream()) {
            throw invalid("delivery_stream", "", "not be set, because the Firehose API has no PostgreSQL destination");
        }
        // A batch is never given up, because a commit whose response was lost would put its rows in the error output
        // too.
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
        PrimaryKey.of(spec).check("http.postgres", Table::isIdentifier, "1 to 63 bytes and no control characters");
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, http, MAX_SIZE_MIB))
                .build();
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        Database database = new Database(
                DatabaseUrl.parse(http.getUrl()).orElseThrow(),
                http.getPostgres().getUser(),
                accessKey);
        TombstoneKeys tombstones = PrimaryKey.of(delivery.getSpec()).newTombstoneKeys();
        return Routes.remote(
                delivery,
                new PostgresRecipient(delivery.getName(), database, layout(delivery), changes(delivery), tombstones),
                FirehosePrefix.POSTGRESQL_FAILED);
    }

    private static Layout layout(Delivery delivery) {
        PostgresTable table = delivery.getSpec().getHttp().getPostgres();
        return Layout.of(
                Table.parse(table.getName()).orElseThrow(), Routes.schema(delivery), table.getKeyColumnsList());
    }

    private static PostgresRecipient.Changes changes(Delivery delivery) {
        if (delivery.getColumnsFromSubject()) {
            return delivery.getSpec().getExactColumns()
                    ? PostgresRecipient.Changes.KEEP_EXACT
                    : PostgresRecipient.Changes.ADD_AND_WIDEN_COLUMNS;
        }
        return delivery.getSpec().hasDecoding()
                ? PostgresRecipient.Changes.ADD_COLUMNS
                : PostgresRecipient.Changes.NONE;
    }
}
