package io.millrace.cli.delivery;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.IcebergDestination;
import io.millrace.client.KeyFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that only deliveries to Iceberg tables have. */
final class IcebergOptions {

    @Option(
            names = "--iceberg",
            paramLabel = "NAMESPACE.TABLE",
            description =
                    "Append each record as a row to this Apache Iceberg table. With --schema, the table is created"
                            + " and extended as needed. Rejected records go to the bucket.")
    private Optional<String> table = Optional.empty();

    @Option(
            names = "--catalog",
            paramLabel = "URL",
            description = "REST catalog of the Iceberg table, or postgresql://HOST:PORT/DATABASE for a JDBC catalog"
                    + " (default: the server setting delivery.iceberg.catalog).")
    private Optional<String> catalog = Optional.empty();

    @Option(
            names = "--warehouse",
            paramLabel = "NAME",
            description = "Warehouse of a REST catalog, or the name of a JDBC catalog (default for JDBC: millrace).")
    private Optional<String> warehouse = Optional.empty();

    @Option(
            names = "--oauth-url",
            paramLabel = "URL",
            description = "Token endpoint for the client ID in --user (default: that of the REST catalog).")
    private Optional<String> oauthUrl = Optional.empty();

    @Option(names = "--oauth-scope", paramLabel = "SCOPE", description = "OAuth scope to request (default: catalog).")
    private Optional<String> oauthScope = Optional.empty();

    @Option(
            names = "--partition-by",
            paramLabel = "TERMS",
            description = "Partitioning of a new Iceberg table, such as 'day(placed), region, bucket(16, id)', or none"
                    + " (default: the day of arrival, or none in Glue and S3 Tables).")
    private Optional<String> partitionBy = Optional.empty();

    @Option(
            names = "--location",
            paramLabel = "URI",
            description =
                    "Location of a new Iceberg table, such as s3://lake/orders (default: chosen by a REST catalog,"
                            + " or NAMESPACE/TABLE in the bucket).")
    private Optional<String> location = Optional.empty();

    boolean namesTable() {
        return table.isPresent();
    }

    Map<String, Optional<?>> byName() {
        return Map.of(
                "--iceberg", table,
                "--catalog", catalog,
                "--warehouse", warehouse,
                "--oauth-url", oauthUrl,
                "--oauth-scope", oauthScope,
                "--partition-by", partitionBy,
                "--location", location);
    }

    /** Returns a destination with the options that are given. */
    IcebergDestination change(
            IcebergDestination present,
            Optional<String> user,
            String accessKey,
            List<String> keyColumns,
            KeyFormat keyFormat) {
        boolean isOtherTable =
                table.filter(name -> !name.equals(present.table())).isPresent();
        if (!isOtherTable && (partitionBy.isPresent() || location.isPresent())) {
            throw CommandFailure.usage(
                    "--partition-by and --location apply only to a new table; change the partitioning" + " of "
                            + present.table() + " with a query engine, and the delivery follows it");
        }
        IcebergDestination.Catalog before = present.catalog();
        return new IcebergDestination(
                new IcebergDestination.Catalog(
                        catalog.orElse(before.url()),
                        user.orElse(before.user()),
                        accessKey,
                        warehouse.orElse(before.warehouse()),
                        oauthUrl.orElse(before.oauthUrl()),
                        oauthScope.orElse(before.oauthScope())),
                table.orElse(present.table()),
                partitionBy.map(IcebergOptions::terms).orElse(present.partitionBy()),
                location.orElse(isOtherTable ? "" : present.location()),
                keyColumns,
                keyFormat);
    }

    /** Splits at the commas outside parentheses. */
    private static List<String> terms(String text) {
        return Stream.of(text.split(",(?![^()]*\\))", -1)).map(String::strip).toList();
    }
}
