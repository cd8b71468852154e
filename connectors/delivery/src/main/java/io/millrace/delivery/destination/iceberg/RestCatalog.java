package io.millrace.delivery.destination.iceberg;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.TableSink;
import io.millrace.workers.http.EndpointAnswer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.PartitionSpecParser;
import org.apache.iceberg.Schema;
import org.apache.iceberg.SchemaParser;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.UpdateRequirements;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.rest.requests.UpdateTableRequest;
import org.apache.iceberg.rest.requests.UpdateTableRequestParser;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A table in a REST catalog. Of the settings that the catalog sends, only those for its own paths are used, so it cannot
 * name other hosts, credentials or classes.
 */
final class RestCatalog implements TableCatalog {

    private static final Logger LOG = LoggerFactory.getLogger(RestCatalog.class);

    /** The paths of the catalog's namespaces, and of the table's. */
    private record Paths(String namespaces, String tables) {}

    private final RestCalls calls;
    private final TableDefinition table;
    private final String warehouse;
    private final Supplier<String> location;
    private final AtomicBoolean wasLarge = new AtomicBoolean();
    private volatile @Nullable Paths paths;

    RestCatalog(CatalogSettings settings, TableDefinition table, String bucket, TableSink.Context context) {
        calls = new RestCalls(settings, context);
        this.table = table;
        warehouse = settings.warehouse();
        // Glue does not choose one.
        location = table.catalog() == CatalogKind.GLUE
                ? () -> table.location(context.places(), bucket)
                : table.options()::getLocation;
    }

    private Paths paths() {
        Paths known = paths;
        if (known == null) {
            JsonNode config = RestCalls.json(
                    "return its configuration",
                    calls.get("config" + (warehouse.isEmpty() ? "" : "?warehouse=" + RestCalls.encode(warehouse))));
            String prefix = setting(config, "prefix", "").replaceAll("^/+|/+$", "");
            String namespaces = (prefix.isEmpty() ? "" : prefix + "/") + "namespaces";
            String namespace = table.namespace().stream()
                    .map(RestCalls::encode)
                    .collect(Collectors.joining(setting(config, "namespace-separator", "%1F")));
            known = new Paths(namespaces, namespaces + "/" + namespace + "/tables");
            paths = known;
        }
        return known;
    }

    /** Some catalogs encode these settings for a path, and others do not. */
    private static String setting(JsonNode config, String name, String fallback) {
        String value = config.path("overrides")
                .path(name)
                .asText(config.path("defaults").path(name).asText(fallback));
        return Pattern.compile("[^\\w.~/:%-]|%(?!\\p{XDigit}{2})")
                .matcher(value)
                .replaceAll(character -> RestCalls.encode(character.group()));
    }

    private String tablePath() {
        return paths().tables() + "/" + RestCalls.encode(table.name());
    }

    @Override
    public Optional<TableMetadata> load() {
        EndpointAnswer answer = calls.get(tablePath());
        AmazonTables.sizeWarning(table.catalog(), answer.body().length())
                .filter(warning -> !wasLarge.getAndSet(true))
                .ifPresent(
                        warning -> LOG.warn("The table {} {}", table.options().getName(), warning));
        return answer.status() == HTTP_NOT_FOUND
                ? Optional.empty()
                : Optional.of(TableMetadataParser.fromJson(
                        RestCalls.json("load the table", answer).path("metadata")));
    }

    @Override
    public void create(Schema schema, PartitionSpec partitions, Map<String, String> properties) {
        ObjectNode request =
                JsonNodeFactory.instance.objectNode().put("name", table.name()).put("stage-create", false);
        if (!location.get().isEmpty()) {
            request.put("location", location.get());
        }
        request.putRawValue("schema", new RawValue(SchemaParser.toJson(schema)));
        request.putRawValue("partition-spec", new RawValue(PartitionSpecParser.toJson(partitions)));
        properties.forEach(request.putObject("properties")::put);
        // The namespace may exist without the right to create it, so its response matters only if the table fails.
        EndpointAnswer namespace = createNamespace();
        EndpointAnswer answer = calls.post(paths().tables(), request.toString());
        if ((answer.status() == HTTP_NOT_FOUND || answer.status() / 100 == 5) && namespace.status() != HTTP_CONFLICT) {
            RestCalls.requireSuccess("create the namespace", namespace);
        }
        RestCalls.requireSuccess("create the table", answer);
    }

    /** Returns the response for the innermost level. An outer one may exist without the right to create it. */
    private EndpointAnswer createNamespace() {
        for (int depth = 1; ; depth++) {
            ObjectNode request = JsonNodeFactory.instance.objectNode();
            table.namespace().subList(0, depth).forEach(request.putArray("namespace")::add);
            request.putObject("properties");
            EndpointAnswer answer = calls.post(paths().namespaces(), request.toString());
            if (depth == table.namespace().size()) {
                return answer;
            }
        }
    }

    @Override
    public boolean commit(TableMetadata base, TableMetadata next) {
        UpdateTableRequest request = UpdateTableRequest.create(
                TableIdentifier.parse(table.options().getName()),
                UpdateRequirements.forUpdateTable(base, next.changes()),
                next.changes());
        EndpointAnswer answer = calls.post(tablePath(), UpdateTableRequestParser.toJson(request));
        if (answer.status() == HTTP_CONFLICT) {
            return false;
        }
        RestCalls.requireSuccess("confirm the commit", answer);
        return true;
    }
}
