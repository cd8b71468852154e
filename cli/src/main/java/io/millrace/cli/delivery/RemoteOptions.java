package io.millrace.cli.delivery;

import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.EndpointDestination;
import io.millrace.client.IcebergDestination;
import io.millrace.client.KeyFormat;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RedshiftDestination;
import io.millrace.client.RemoteDestination;
import io.millrace.client.SearchDestination;
import io.millrace.client.SearchDestination.Rotation;
import io.millrace.client.SplunkDestination;
import io.millrace.client.SplunkDestination.Acknowledgments;
import io.millrace.client.SplunkDestination.EndpointType;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The remote system that gets the records of a delivery, if one is named. */
final class RemoteOptions {

    @Option(
            names = {"--opensearch", "--elasticsearch"},
            paramLabel = "URL",
            description = "Index each record as a document in this OpenSearch cluster, such as "
                    + "https://search.example.com:9200. Records that cannot be indexed go to the bucket.")
    private Optional<String> url = Optional.empty();

    @Option(
            names = "--index",
            paramLabel = "NAME",
            description = "Name of the index (default: the name of the stream).")
    private Optional<String> index = Optional.empty();

    @Option(
            names = "--rotation",
            paramLabel = "TIME",
            description = "Index rotation period: none, hour, day, week or month (default: day).")
    private Optional<Rotation> rotation = Optional.empty();

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description =
                    "User name for OpenSearch, PostgreSQL or Redshift, or the OAuth client ID for a REST catalog.")
    private Optional<String> user = Optional.empty();

    @Option(
            names = "--access-key-file",
            paramLabel = "FILE",
            description = "File that contains the user's password or, without --user, an API key or a token. Use - for"
                    + " standard input.")
    private Optional<String> accessKeyFile = Optional.empty();

    @Option(
            names = "--splunk",
            paramLabel = "URL",
            description = "Send the records to this Splunk HTTP Event Collector, such as "
                    + "https://splunk.example.com:8088. Records that cannot be indexed go to the bucket.")
    private Optional<String> splunk = Optional.empty();

    @Option(
            names = "--splunk-endpoint",
            paramLabel = "TYPE",
            description = "raw for any text, or event for records in Splunk's JSON event format (default: raw).")
    private Optional<EndpointType> splunkEndpoint = Optional.empty();

    @Option(
            names = "--splunk-acks",
            paramLabel = "MODE",
            description = "required, or optional for a collector without indexer acknowledgment, such as that of Splunk"
                    + " Cloud. Splunk can then lose records unnoticed (default: required).")
    private Optional<Acknowledgments> splunkAcks = Optional.empty();

    @Option(
            names = "--postgres",
            paramLabel = "URL",
            description =
                    "Load each record as a row into this PostgreSQL database, such as "
                            + "postgresql://db.example.com:5432/shop. Needs --schema and --user. Rejected rows go to the bucket.")
    private Optional<String> postgres = Optional.empty();

    @Option(
            names = "--table",
            paramLabel = "NAME",
            description =
                    "TABLE or NAMESPACE.TABLE in PostgreSQL or Redshift (default: the name of the stream in lower case, with"
                            + " underscores for dots and hyphens).")
    private Optional<String> table = Optional.empty();

    @Option(
            names = "--primary-key",
            paramLabel = "COLUMNS",
            description =
                    "Keep the PostgreSQL or Iceberg table current: insert, update and delete its rows by these columns, separated"
                            + " by commas (default: only insert rows).")
    private Optional<String> keyColumns = Optional.empty();

    @Option(
            names = "--key-format",
            paramLabel = "FORMAT",
            description =
                    "With --primary-key, how the keys of tombstones are encoded: text, integer (binary), schema, or auto,"
                            + " which rejects a key that could name two rows (default: auto).")
    private Optional<KeyFormat> keyFormat = Optional.empty();

    @Mixin
    private final IcebergOptions iceberg = new IcebergOptions();

    @Mixin
    private final RedshiftOptions redshift = new RedshiftOptions();

    /** Whether the records become rows of a table, whose columns a schema may name. */
    boolean isTable() {
        return isDatabase() || iceberg.namesTable();
    }

    /** Whether the records become rows in a database. */
    boolean isDatabase() {
        return postgres.isPresent();
    }

    boolean decodesKeys() {
        return keyFormat.equals(Optional.of(KeyFormat.SCHEMA));
    }

    /** Whether any of them is given. */
    boolean isGiven() {
        return accessKeyFile.isPresent() || byName().values().stream().anyMatch(Optional::isPresent);
    }

    /** Returns the format of a new delivery that names none. */
    DeliveryFormat defaultFormat() {
        return splunk.isPresent() ? DeliveryFormat.BYTES : DeliveryFormat.JSON;
    }

    /**
     * Returns the destination of a new delivery.
     *
     * @param in standard input
     */
    Optional<RemoteDestination> destination(String stream, DeliveryFormat format, InputStream in) throws IOException {
        String usualTable = stream.toLowerCase(Locale.ROOT).replaceAll("[.-]", "_");
        if (redshift.namesDatabase()) {
            return Optional.of(change(in).apply(redshift.defaults(usualTable, user, format)));
        }
        if (iceberg.namesTable()) {
            return Optional.of(change(in).apply(new IcebergDestination(IcebergDestination.Catalog.DEFAULT, "")));
        }
        if (postgres.isPresent()) {
            if (user.isEmpty()) {
                throw CommandFailure.usage(
                        "--postgres needs --user NAME, and usually --access-key-file with the password");
            }

            return Optional.of(change(in).apply(new PostgresDestination("", usualTable, "", "")));
        }
        if (splunk.isPresent()) {
            if (accessKeyFile.isEmpty()) {
                throw CommandFailure.usage("--splunk needs --access-key-file with the token of the collector");
            }
            return Optional.of(change(in).apply(new SplunkDestination("", EndpointType.RAW, "")));
        }
        if (url.isPresent()) {
            // No index has capital letters.
            String name = stream.toLowerCase(Locale.ROOT);
            return Optional.of(change(in).apply(new SearchDestination("", name, Rotation.DAY, "", "")));
        }
        if (iceberg.byName().values().stream().anyMatch(Optional::isPresent)) {
            throw CommandFailure.usage(
                    "--catalog, --warehouse, --oauth-url, --oauth-scope, --partition-by and --location"
                            + " belong to --iceberg NAMESPACE.TABLE; add that option too");
        }
        if (redshift.byName().values().stream().anyMatch(Optional::isPresent)) {
            throw CommandFailure.usage(
                    "--iam-role, --columns and --copy-options belong to --redshift URL; add that option too");
        }
        if (isGiven()) {
            throw CommandFailure.usage(
                    "--index, --rotation, --user and --access-key-file belong to --opensearch URL,"
                            + " --table to --postgres URL, --primary-key and --key-format to that or --iceberg, and --splunk-endpoint and --splunk-acks to --splunk URL; add that option too");
        }
        return Optional.empty();
    }

    /**
     * Returns the change that the options make. Omitted settings stay as they are.
     *
     * @param in standard input
     */
    UnaryOperator<RemoteDestination> change(InputStream in) throws IOException {
        Optional<String> givenKey = accessKeyFile.isPresent()
                ? Optional.of(DocumentFile.read(accessKeyFile.get(), in).strip())
                : Optional.empty();
        return present -> {
            String key = givenKey.orElse(present.accessKey());
            if (present instanceof IcebergDestination it) {
                requireOnly(
                        "an Iceberg table",
                        Stream.concat(
                                        iceberg.byName().keySet().stream(),
                                        Stream.of("--user", "--primary-key", "--key-format"))
                                .toArray(String[]::new));
                return iceberg.change(
                        it,
                        user,
                        key,
                        keyColumns.map(RemoteOptions::columns).orElse(it.keyColumns()),
                        keyFormat.orElse(it.keyFormat()));
            }
            if (present instanceof PostgresDestination it) {
                requireOnly("PostgreSQL", "--postgres", "--table", "--user", "--primary-key", "--key-format");
                return new PostgresDestination(
                        postgres.orElse(it.url()),
                        table.orElse(it.table()),
                        user.orElse(it.user()),
                        key,
                        keyColumns.map(RemoteOptions::columns).orElse(it.keyColumns()),
                        keyFormat.orElse(it.keyFormat()));
            }
            if (present instanceof RedshiftDestination it) {
                requireOnly("Redshift", "--redshift", "--table", "--user", "--iam-role", "--columns", "--copy-options");
                return redshift.change(it, table, user, key);
            }
            if (present instanceof SplunkDestination it) {
                requireOnly("Splunk", "--splunk", "--splunk-endpoint", "--splunk-acks");
                return new SplunkDestination(
                        splunk.orElse(it.url()),
                        splunkEndpoint.orElse(it.endpoint()),
                        key,
                        splunkAcks.orElse(it.acknowledgments()));
            }
            if (present instanceof EndpointDestination it) {
                requireOnly("an HTTP endpoint");
                return new EndpointDestination(it.url(), key);
            }
            SearchDestination it = (SearchDestination) present;
            requireOnly("a search index", "--opensearch", "--index", "--rotation", "--user");
            return new SearchDestination(
                    url.orElse(it.url()),
                    index.orElse(it.index()),
                    rotation.orElse(it.rotation()),
                    user.orElse(it.user()),
                    key);
        };
    }

    private static List<String> columns(String names) {
        return names.isBlank()
                ? List.of()
                : Stream.of(names.split(",", -1)).map(String::strip).toList();
    }

    private Map<String, Optional<?>> byName() {
        Map<String, Optional<?>> options = new TreeMap<>(Map.of(
                "--opensearch", url,
                "--index", index,
                "--rotation", rotation,
                "--user", user,
                "--postgres", postgres,
                "--table", table,
                "--splunk", splunk,
                "--splunk-endpoint", splunkEndpoint));
        options.put("--splunk-acks", splunkAcks);
        options.put("--primary-key", keyColumns);
        options.put("--key-format", keyFormat);
        options.putAll(iceberg.byName());
        options.putAll(redshift.byName());
        return options;
    }

    private void requireOnly(String destination, String... applicable) {
        byName().forEach((name, value) -> {
            if (value.isPresent() && !List.of(applicable).contains(name)) {
                throw CommandFailure.usage(name + " does not apply to a delivery to " + destination);
            }
        });
    }
}
