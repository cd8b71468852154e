package io.millrace.delivery.shard;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.catalog.Namespace;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.exceptions.AlreadyExistsException;
import org.apache.iceberg.exceptions.BadRequestException;
import org.apache.iceberg.exceptions.CommitFailedException;
import org.apache.iceberg.exceptions.NoSuchNamespaceException;
import org.apache.iceberg.exceptions.NoSuchTableException;
import org.apache.iceberg.exceptions.ServiceFailureException;
import org.apache.iceberg.inmemory.InMemoryCatalog;
import org.apache.iceberg.rest.CatalogHandlers;
import org.apache.iceberg.rest.RESTCatalogProperties;
import org.apache.iceberg.rest.RESTSerializers;
import org.apache.iceberg.rest.requests.CreateNamespaceRequest;
import org.apache.iceberg.rest.requests.CreateTableRequest;
import org.apache.iceberg.rest.requests.UpdateTableRequest;

/** A REST catalog that answers with Iceberg's own handlers. Its paths have the prefix {@code lake%7C1}. */
final class MemoryCatalog implements EndpointCalls {

    private static final Pattern PATH = Pattern.compile("/api/v1/lake%7C1/namespaces(?:/([^/]+)/tables(?:/([^/]+))?)?");
    private static final ObjectMapper JSON = new ObjectMapper()
            .setVisibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .setPropertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE);

    static {
        RESTSerializers.registerAll(JSON);
    }

    final InMemoryCatalog tables = new InMemoryCatalog();
    StrictCatalog rules = StrictCatalog.STANDARD;

    MemoryCatalog() {
        tables.initialize("test", Map.of("warehouse", "s3://lake"));
    }

    @Override
    public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
        if (endpoint.url().getPath().equals("/api/v1/config")) {
            return answer(
                    200,
                    "{\"defaults\": {\"prefix\": \"lake|1\"}, \"overrides\": {\"uri\": \"https://other.example\"}}");
        }
        Matcher path = PATH.matcher(endpoint.url().getRawPath());
        try {
            return path.matches()
                    ? answer(200, JSON.writeValueAsString(handle(path, request)))
                    : answer(400, "unknown path");
        } catch (NoSuchTableException | NoSuchNamespaceException e) {
            return error(404, e);
        } catch (CommitFailedException | AlreadyExistsException e) {
            return error(409, e);
        } catch (BadRequestException e) {
            return error(400, e);
        } catch (ServiceFailureException e) {
            return error(500, e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Object handle(Matcher path, EndpointRequest request) throws IOException {
        InputStream body = request.body().open();
        if (path.group(1) == null) {
            return CatalogHandlers.createNamespace(tables, JSON.readValue(body, CreateNamespaceRequest.class));
        }
        Namespace namespace = Namespace.of(
                URLDecoder.decode(path.group(1), StandardCharsets.UTF_8).split("\u001f", -1));
        if (path.group(2) == null) {
            CreateTableRequest creation = JSON.readValue(body, CreateTableRequest.class);
            rules.checkCreation(creation);
            return CatalogHandlers.createTable(tables, namespace, creation);
        }
        TableIdentifier table = TableIdentifier.of(namespace, path.group(2));
        rules.checkAccess(
                () -> ((BaseTable) tables.loadTable(table)).operations().current());
        return request.isGet()
                ? CatalogHandlers.loadTable(tables, table, RESTCatalogProperties.SnapshotMode.ALL)
                : CatalogHandlers.updateTable(tables, table, JSON.readValue(body, UpdateTableRequest.class));
    }

    private static EndpointAnswer error(int status, Exception e) {
        ObjectNode body = JSON.createObjectNode();
        body.putObject("error").put("message", e.getMessage());
        return answer(status, body.toString());
    }

    static EndpointAnswer answer(int status, String body) {
        return new EndpointAnswer(status, "application/json", "", body);
    }
}
