package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.IcebergDestination;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.RecordDecoding;
import io.millrace.client.StartPosition;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A delivery with the defaults writes to SeaweedFS's REST catalog, which verifies signatures, and whose store accepts only Iceberg's usual file names.
 *
 * <p>PyIceberg reads the table after a schema change and a retry of errors. Its regular counterpart is
 * {@code IcebergDeliveryTest}.
 */
@Tag("external-tools")
@Needs({Tool.SEAWEEDFS, Tool.PYICEBERG})
class SeaweedCatalogIT {
    private static final String NAME = "orders";

    @TempDir
    Path directory;

    @Test
    void pyicebergReadsEachRowOnceAfterASchemaChangeAndARetry() throws IOException {
        try (SeaweedFs store = secured();
                ClusterUnderTest cluster = start(store, Map.of())) {
            MillraceClient client = cluster.client();
            cluster.createStream(NAME, 3);
            register(client, "{'name':'id','type':'int'}");
            client.deliveries().create(delivery().withDecoding(RecordDecoding.BUILT_IN));
            deliver(
                    client,
                    Stream.concat(
                            IntStream.range(0, 100).mapToObj(id -> "{'id':" + id + "}"),
                            Stream.of("{'id':5000000000}")));
            register(client, "{'name':'id','type':'long'},{'name':'note','type':['null','string'],'default':null}");
            deliver(client, IntStream.range(100, 200).mapToObj(id -> "{'id':" + id + ",'note':'n'}"));
            assertThat(client.deliveries().retryErrors(NAME, "").orElseThrow().reason())
                    .isEmpty();
            assertThat(read(store))
                    .containsExactlyInAnyOrderElementsOf(Stream.concat(
                                    IntStream.range(0, 200).mapToObj(id -> "row " + id + (id < 100 ? " None" : " n")),
                                    Stream.of("row 5000000000 None"))
                            .toList());
        }
    }

    @Test
    void aWrongSecretFailsTheDeliveryAndNamesTheFix() throws IOException {
        Files.writeString(
                directory.resolve("credentials"),
                "[lake]\naws_access_key_id=" + S3Proxy.CREDENTIALS.get("aws.accessKeyId")
                        + "\naws_secret_access_key=wrong-secret\n");
        try (SeaweedFs store = secured();
                ClusterUnderTest cluster = start(store, Map.of("delivery.iceberg.profile", "lake"))) {
            MillraceClient client = cluster.client();
            cluster.createStream(NAME, 1);
            client.schemas().put(NAME, "id int");
            client.deliveries().create(delivery());
            Await.until(
                    "the delivery has failed",
                    () -> client.deliveries().describe(NAME).status() == DeliveryDescription.Status.FAILED,
                    () -> client.deliveries().describe(NAME).toString());
            assertThat(client.deliveries().describe(NAME).reason())
                    .contains("rejected the server's signature", "delivery.iceberg.profile")
                    .doesNotContain("wrong-secret");
        }
    }

    private static NewDelivery delivery() {
        return new NewDelivery(
                NAME,
                NAME,
                StartPosition.trimHorizon(),
                DeliveryFormat.JSON,
                NAME,
                new ObjectDestination("records", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                Optional.of(new IcebergDestination(IcebergDestination.Catalog.DEFAULT, "shop.orders", List.of(), "")),
                Map.of());
    }

    private SeaweedFs secured() throws IOException {
        SeaweedFs store = new SeaweedFs(directory);
        try {
            store.createTableBucket("warehouse");
            store.requireSignatures();
            return store;
        } catch (IOException | RuntimeException | AssertionError e) {
            store.close();
            throw e;
        }
    }

    private ClusterUnderTest start(SeaweedFs store, Map<String, String> settings) {
        var builder = ClusterUnderTest.builder("seaweed-catalog")
                .servers(1)
                .setting("roles", "[controller, node, delivery]")
                .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                .setting("delivery.places", "['" + store.place() + "', 'warehouse=" + store.url() + "']")
                .setting("delivery.iceberg.catalog", store.catalogUrl())
                .setting("delivery.iceberg.signing-name", "s3tables")
                .setting("delivery.iceberg.region", "us-east-1")
                .jvmOptions(
                        "-Daws.disableEc2Metadata=true",
                        "-Daws.sharedCredentialsFile=" + directory.resolve("credentials"));
        settings.forEach(builder::setting);
        S3Proxy.CREDENTIALS.forEach((name, value) -> builder.jvmOptions("-D" + name + "=" + value));
        return ClusterUnderTest.of(builder.start());
    }

    private static void register(MillraceClient client, String fields) {
        client.registry()
                .register(
                        NAME,
                        new SchemaSource(
                                SchemaFormat.AVRO,
                                ("{'type':'record','name':'Order','fields':[" + fields + "]}").replace('\'', '"')));
    }

    private static void deliver(MillraceClient client, Stream<String> records) {
        try (Producer producer = client.producer(NAME)) {
            records.forEach(json -> producer.send(json, json.replace('\'', '"').getBytes(StandardCharsets.UTF_8)));
        }
        Await.until(
                "everything is delivered",
                Duration.ofSeconds(90),
                () -> {
                    try {
                        var lag = client.groups().groupLag("delivery." + NAME);
                        return !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0;
                    } catch (MillraceException notStarted) {
                        return false;
                    }
                },
                () -> client.deliveries().describe(NAME).reason());
    }

    private List<String> read(SeaweedFs store) {
        List<String> command = List.of(
                "env",
                "AWS_EC2_METADATA_DISABLED=true",
                "python3",
                Path.of("src", "test", "iceberg", "read_rest.py")
                        .toAbsolutePath()
                        .toString(),
                store.catalogUrl(),
                store.url(),
                S3Proxy.CREDENTIALS.get("aws.accessKeyId"),
                S3Proxy.CREDENTIALS.get("aws.secretAccessKey"));
        try (Program reader = Program.start(directory.resolve("reader.log"), directory, command)) {
            assertThat(reader.exitCode(Duration.ofMinutes(2)))
                    .as(reader::logTail)
                    .isZero();
            return reader.output()
                    .lines()
                    .filter(line -> line.startsWith("row "))
                    .toList();
        }
    }
}
