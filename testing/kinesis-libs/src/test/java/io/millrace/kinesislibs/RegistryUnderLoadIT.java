package io.millrace.kinesislibs;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.common.limits.Pressure;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.glue.GlueClient;

/** Ordinary clients of the schema registry beside one that floods it with slow checks, from the same address. */
class RegistryUnderLoadIT {

    private static final int VERSIONS = 50;

    /** More than the port has threads for any kind of request. */
    private static final int CARELESS = 200;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger checked = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();
    private volatile boolean stopped;
    private String url = "";

    @Test
    void producersGoOnWhileAnotherClientFloodsTheRegistryWithChecks(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.builder(directory).start();
                MillraceClient client =
                        MillraceClient.builder().endpoint(cluster.endpoint()).build();
                GlueClient glue = GlueApiIT.client(cluster.gateway(0), "any", "any")) {
            url = cluster.registryUrl();
            ok("PUT", "/config/wide", "{\"compatibility\":\"NONE\"}");
            IntStream.rangeClosed(1, VERSIONS)
                    .forEach(i -> ok("POST", "/subjects/wide/versions", body(wide(i, "int"))));
            ok("PUT", "/config/wide", "{\"compatibility\":\"BACKWARD_TRANSITIVE\"}");
            ok("POST", "/subjects/orders/versions", body(narrow(0)));
            work(glue, 1);

            // Only the oldest version is incompatible with this one, so a check goes through all of them.
            String incompatible = body(wide(1, "boolean"));
            for (int i = 0; i < CARELESS; i++) {
                repeat("/compatibility/subjects/wide/versions", incompatible, 200, checked);
                repeat("/subjects/wide/versions", incompatible, 409, refused);
            }
            try {
                Await.until("both floods are being served", () -> checked.get() > 0 && refused.get() > 0);
                Await.until(
                        "the status names the pressure",
                        () -> client.admin().clusterStatus().imbalances().stream()
                                .anyMatch(warning -> warning.contains(Pressure.SCHEMA_REGISTRY.sentences())));
                int checkedBefore = checked.get();
                int refusedBefore = refused.get();

                work(glue, 2);

                assertThat(List.of(checked.get() - checkedBefore, refused.get() - refusedBefore))
                        .as(
                                "the careless requests that were served meanwhile; in one line, each request would wait for all")
                        .allMatch(count -> count < CARELESS / 2);
            } finally {
                stopped = true;
                http.shutdownNow();
            }
        }
    }

    /** Does what serializers and a deployment do. */
    private void work(GlueClient glue, int round) {
        ok("POST", "/subjects/wide", body(wide(VERSIONS, "int")));
        ok("POST", "/compatibility/subjects/orders/versions", body(narrow(round)));
        ok("POST", "/subjects/orders/versions", body(narrow(0)));
        ok("GET", "/schemas/ids/1?format=serialized", "");
        ok("POST", "/subjects/orders/versions", body(narrow(round)));
        String id = glue.registerSchemaVersion(
                        r -> r.schemaId(s -> s.schemaName("orders")).schemaDefinition(narrow(round + 10)))
                .schemaVersionId();
        assertThat(glue.getSchemaByDefinition(
                                r -> r.schemaId(s -> s.schemaName("orders")).schemaDefinition(narrow(round + 10)))
                        .schemaVersionId())
                .isEqualTo(id);
        assertThat(glue.registerSchemaVersion(
                                r -> r.schemaId(s -> s.schemaName("wide")).schemaDefinition(wide(VERSIONS, "int")))
                        .versionNumber())
                .isEqualTo(VERSIONS);
    }

    private void repeat(String path, String body, int expected, AtomicInteger served) {
        var unused = send("POST", path, body).thenAccept(response -> {
            if (response.statusCode() == expected) {
                served.incrementAndGet();
            }
            if (!stopped) {
                repeat(path, body, expected, served);
            }
        });
    }

    private void ok(String method, String path, String body) {
        HttpResponse<String> response = send(method, path, body).join();
        assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(200);
    }

    private CompletableFuture<HttpResponse<String>> send(String method, String path, String body) {
        return http.sendAsync(
                HttpRequest.newBuilder(URI.create(url + path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private static String body(String schema) {
        return "{\"schema\":\"" + schema.replace("\"", "\\\"") + "\"}";
    }

    private static String narrow(int version) {
        return avro(field("only" + version, "int"));
    }

    private static String wide(int version, String type) {
        return avro(IntStream.range(0, 800)
                        .mapToObj(i -> field("f" + i, "int") + ",")
                        .collect(Collectors.joining())
                + field("only" + version, type));
    }

    private static String field(String name, String type) {
        return "{\"name\":\"" + name + "\",\"type\":[\"null\",\"" + type + "\"],\"default\":null}";
    }

    private static String avro(String fields) {
        return "{\"type\":\"record\",\"name\":\"R\",\"fields\":[" + fields + "]}";
    }
}
