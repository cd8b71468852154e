package io.millrace.delivery.destination.iceberg;

import static io.millrace.common.delivery.FieldChecks.checkLength;
import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.postgres.DatabaseUrl;
import io.millrace.delivery.row.KeyColumns;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.proto.api.v1.RecordStep;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** An Apache Iceberg table, in which each record inserts, updates or deletes a row exactly once. */
public final class IcebergDestination implements Destination {

    private static final int DEFAULT_SIZE_MIB = 64;
    private static final int MAX_SIZE_MIB = 128;
    /** Without dots and slashes, so that the parts are safe in paths and URLs. */
    private static final String PART = "[\\p{L}\\p{N}_$-]{1,255}";

    private static final Pattern NAME = Pattern.compile("(?:" + PART + "\\.){1,8}" + PART);
    private static final Pattern KEY_COLUMN = Pattern.compile("\\P{Cntrl}{1,255}");
    private static final Pattern LOCATION = Pattern.compile("|(?:s3[an]?://|file:/|/)[^\\p{Cntrl}?#]{1,512}");
    private static final Pattern OAUTH_URL =
            Pattern.compile("|https?://[A-Za-z0-9.:\\[\\]-]{1,300}(?:/[\\w./~-]{0,700})?");
    private static final Set<ObjectCompression> CODECS = Set.of(
            ObjectCompression.COMPRESSION_NONE,
            ObjectCompression.COMPRESSION_GZIP,
            ObjectCompression.COMPRESSION_ZSTD,
            ObjectCompression.COMPRESSION_SNAPPY);

    @Override
    public String description() {
        return "an Iceberg table";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().hasIceberg();
    }

    @Override
    public String address(DeliverySpec spec) {
        String url = spec.getHttp().getUrl();
        return spec.getHttp().getIceberg().getName() + (url.isEmpty() ? "" : " in " + EndpointUrls.hidden(url));
    }

    @Override
    public boolean isTable() {
        return true;
    }

    /** The schema is optional, because an existing table has its own columns. */
    @Override
    public boolean needsSchema(DeliverySpec spec) {
        return !spec.getSchemaName().isEmpty();
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        EndpointChecks.requireFormat(spec, RecordFormat.FORMAT_JSON, description());
        EndpointChecks.requireNoRequestOptions(http, description());
        if (http.getAllRecords()) {
            throw invalid(
                    "http.all_records", true, "be false for an Iceberg table; use a second delivery for a backup");
        }
        for (RecordProcessor processor : spec.getProcessorsList()) {
            if (processor.getStep() == RecordStep.CALL_FUNCTION || processor.getStep() == RecordStep.EXTRACT_KEYS) {
                throw invalid(
                        "processors.step",
                        processor.getStep(),
                        "not be a Lambda or MetadataExtraction processor, which Iceberg tables do not support");
            }
        }
        checkCatalog(http);
        checkTable(http.getIceberg());
        PrimaryKey.of(spec)
                .check("http.iceberg", KEY_COLUMN.asMatchPredicate(), "1 to 255 characters and no control characters");
        HttpDestination sized = http.getSizeMib() == 0
                ? http.toBuilder().setSizeMib(DEFAULT_SIZE_MIB).build()
                : http;
        return spec.toBuilder()
                .setHttp(EndpointChecks.checked(name, sized, MAX_SIZE_MIB))
                .build();
    }

    private static void checkCatalog(HttpDestination http) {
        IcebergTable table = http.getIceberg();
        boolean namesOauth = !(table.getOauthUrl() + table.getOauthScope()).isEmpty();
        if (http.getUrl().isEmpty()) {
            if (namesOauth || !(table.getUser() + table.getWarehouse() + http.getAccessKey()).isEmpty()) {
                throw invalid("http.url", "", "be the URL of the catalog if credentials or a warehouse are specified");
            }
            return;
        }
        boolean isDatabase = DatabaseUrl.parse(http.getUrl()).isPresent() && !EndpointUrls.isHidden(http.getUrl());
        if (!isDatabase) {
            EndpointChecks.requireWebUrl(
                    http, false, "a URL like https://catalog.example.com or postgresql://db.example.com:5432/lake");
        } else if (table.getUser().isEmpty()) {
            throw invalid("http.iceberg.user", "", "be the user for a catalog in PostgreSQL");
        }
        if (!OAUTH_URL.matcher(table.getOauthUrl()).matches()) {
            throw invalid(
                    "http.iceberg.oauth_url",
                    EndpointUrls.hidden(table.getOauthUrl()),
                    "be a URL like https://login.example.com/token, without a user or a query");
        }
        if (namesOauth && (isDatabase || table.getUser().isEmpty())) {
            throw invalid(
                    "http.iceberg.oauth_url and oauth_scope",
                    table.getOauthUrl() + " " + table.getOauthScope(),
                    "be empty except for a REST catalog with a client ID as the user");
        }
    }

    private static void checkTable(IcebergTable table) {
        if (!NAME.matcher(table.getName()).matches()) {
            throw invalid(
                    "http.iceberg.name", table.getName(), "be NAMESPACE.TABLE, with letters, digits, '_', '$' and '-'");
        }
        if (!LOCATION.matcher(table.getLocation()).matches()) {
            throw invalid(
                    "http.iceberg.location",
                    table.getLocation(),
                    "be like s3://BUCKET/PATH or file:///DIRECTORY/BUCKET/PATH");
        }
        if (!CODECS.contains(table.getCompression())) {
            throw invalid("http.iceberg.compression", table.getCompression(), "be NONE, GZIP, ZSTD or SNAPPY");
        }
        checkLength("http.iceberg.user", table.getUser());
        checkLength("http.iceberg.warehouse", table.getWarehouse());
        checkLength("http.iceberg.oauth_scope", table.getOauthScope());
        checkLength("http.iceberg.catalog_arn", table.getCatalogArn());
        checkLength("http.iceberg.schema_arn", table.getSchemaArn());
        PartitionTerms.check(table.getPartitionByList());
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        IcebergTable table = http.getIceberg();
        Optional<Schema> columns =
                needsSchema(delivery.getSpec()) ? Optional.of(Routes.schema(delivery)) : Optional.empty();
        columns.ifPresent(schema -> KeyColumns.of(schema, table.getKeyColumnsList()));
        CatalogSettings own = new CatalogSettings(
                http.getUrl(),
                table.getUser(),
                accessKey,
                table.getWarehouse(),
                table.getOauthUrl(),
                table.getOauthScope());
        return Routes.remote(
                delivery,
                new Output.Table((route, context) -> {
                    CatalogSettings catalog = own.url().isEmpty() ? context.catalog() : own;
                    TableDefinition definition = new TableDefinition(delivery, columns, catalog.kind());
                    return new IcebergSink(
                            definition,
                            catalog(catalog, definition, route, context),
                            catalog.isManaged(),
                            route,
                            context);
                }),
                FirehosePrefix.ICEBERG_FAILED);
    }

    private static TableCatalog catalog(
            CatalogSettings settings, TableDefinition table, Route route, TableSink.Context context) {
        if (settings.url().isEmpty()) {
            throw new IllegalArgumentException(
                    "the delivery names no catalog, and the servers have none; set delivery.iceberg.catalog, or specify"
                            + " the URL of a catalog");
        }
        return DatabaseUrl.parse(settings.url())
                .<TableCatalog>map(url -> new PostgresCatalog(url, settings, table, route.bucket(), context))
                .orElseGet(() -> new RestCatalog(settings, table, route.bucket(), context));
    }
}
