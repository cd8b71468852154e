package io.millrace.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.formats.registry.RestRegistry;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.schemas.RestSource;
import io.millrace.mirror.schemas.SchemaCopy;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Copies from a mock of Confluent's registry, as a migration from Kafka does. */
class RegistryCopyIT {
    /** Its version and variant bits happen to be those of Millrace's own GUIDs. */
    private static final UUID GUID = UUID.fromString("0f1e2d3c-4b5a-5978-8796-a5b4c3d2e1f0");

    @SharedCluster
    static TestCluster cluster;

    @Test
    void aSchemaInTwoSubjectsKeepsItsGuid() throws IOException {
        HttpServer mock = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        mock.createContext("/subjects", exchange -> {
            String guid = exchange.getRequestHeaders().containsKey("Confluent-Accept-Unknown-Properties")
                    ? "\"guid\": \"" + GUID + "\", "
                    : "";
            String path = exchange.getRequestURI().getPath();
            String schema = path.endsWith("/c/versions/3")
                    ? "4712, \"schema\": \"[\\\"long\\\"]\""
                    : "4711, \"schema\": \"[\\\"int\\\"]\"";
            String body = path.endsWith("/versions") ? "[3, 4]" : "{" + guid + "\"id\": " + schema + "}";
            exchange.sendResponseHeaders(200, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        });
        mock.createContext("/config", exchange -> {
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write("{}".getBytes(UTF_8));
            exchange.close();
        });
        mock.start();
        try {
            RestSource source = new RestSource(
                    RestRegistry.direct("http://127.0.0.1:" + mock.getAddress().getPort(), "", ""), false);
            for (int run = 0; run < 2; run++) {
                assertThat(new SchemaCopy(source, ClusterCalls.of(cluster.client())).copy(List.of("a", "b")))
                        .isEmpty();
            }
            assertThat(new SchemaCopy(source, ClusterCalls.of(cluster.client())).copy(List.of("c")))
                    .singleElement()
                    .asString()
                    .contains(GUID + " belongs to another schema");
            assertThat(cluster.client().registry().versions("c", false))
                    .as("the versions after a rejected GUID")
                    .hasSize(2);
        } finally {
            mock.stop(0);
        }

        assertThat(cluster.client().registry().schema(GUID).id()).isEqualTo(4711);
    }
}
