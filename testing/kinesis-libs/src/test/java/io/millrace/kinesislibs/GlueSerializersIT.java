package io.millrace.kinesislibs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.Commands;
import io.millrace.cli.dev.DevCertificate;
import io.millrace.delivery.parquet.ParquetContents;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.parquet.example.data.Group;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.glue.GlueClient;
import software.amazon.awssdk.services.glue.model.InternalServiceException;

/**
 * Glue's serializers in the KPL, the KCL and Kafka's clients, against three controllers and a server that is none. The steps share their
 * records, and each stopped controller stays stopped.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GlueSerializersIT {

    private static final List<String> FORMATS = List.of("avro", "json", "protobuf");
    private static final int PER_PRODUCER = 20;
    private static final int NO_CONTROLLER = 3;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final int tlsPort = TestPorts.next();
    private Path directory;
    private LocalCluster cluster;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        cluster = ServerProcesses.builder("glue")
                .servers(4)
                .shortLived()
                .kafka()
                .setting("gateway.access-keys", "[\"" + Libraries.ACCESS_KEY + ":" + Libraries.SECRET_KEY + "\"]")
                .setting("delivery.places", "['" + directory + "']")
                .setting("delivery.max-freshness", "1s")
                .prepare();
        DevCertificate files = DevCertificate.in(directory.resolve("certificate"));
        for (LocalServer server : cluster.servers()) {
            Path file = server.configFile();
            Files.writeString(file, Files.readString(file).replace("node]", "node, gateway, delivery]"));
        }
        Files.writeString(
                cluster.server(NO_CONTROLLER).configFile(),
                "gateway.tls-port: %d%ngateway.certificate: '%s'%ngateway.private-key: '%s'%n"
                        .formatted(tlsPort, files.certificate(), files.privateKey()),
                StandardOpenOption.APPEND);
        cluster.servers().forEach(LocalServer::launch);
        cluster.servers().forEach(LocalServer::awaitReady);
        millrace("stream create orders --shards 1");
        FORMATS.forEach(format -> millrace("stream create orders-" + format + " --shards 1"));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    @Order(1)
    void kafkaClientsExchangeEachFormat() {
        millrace("topic create mixed --partitions 1");
        LocalServer server = cluster.server(NO_CONTROLLER);

        try (Program kafka = Libraries.glueKafka(
                Map.of("topic", "mixed", "bootstrap", server.kafkaEndpoint(), "glue", server.kinesisUrl()))) {
            assertThat(kafka.exitCode(LIMIT)).as(kafka::logTail).isZero();
            assertThat(orders(kafka))
                    .containsExactlyElementsOf(
                            FORMATS.stream().map(format -> order(format, 1)).toList());
        }
    }

    @Test
    @Order(2)
    void twoProducersRaceAfterTheLeadingControllerHasCrashed() {
        killLeader();
        LocalServer survivor = controllers().findFirst().orElseThrow();

        try (Program producers = Libraries.glueProducers(Map.of(
                "glue-0", survivor.kinesisUrl(),
                "glue-1", cluster.server(NO_CONTROLLER).kinesisUrl(),
                "host", "localhost",
                "tls-port", String.valueOf(tlsPort),
                "certificate",
                        DevCertificate.in(directory.resolve("certificate"))
                                .certificate()
                                .toString(),
                "directory", Path.of("target").toAbsolutePath().toString(),
                "record-ttl", String.valueOf(LIMIT.toMillis()),
                "count", String.valueOf(PER_PRODUCER)))) {
            assertThat(producers.exitCode(LIMIT)).as(producers::logTail).isZero();
            assertThat(producers.output().lines().filter(line -> line.contains("multiple producers racing")))
                    .hasSize(FORMATS.size());
        }
    }

    /** Kafka's clients have registered the same definitions under other names. */
    @Test
    @Order(3)
    void theKclReadsEachFormatWithItsSchema() {
        String url = cluster.server(NO_CONTROLLER).kinesisUrl();
        List<String> expected = FORMATS.stream()
                .flatMap(format -> ids().mapToObj(id -> "orders-" + format + " " + order(format, id)))
                .toList();
        try (Program worker = Libraries.kcl(
                "glue-worker",
                Map.of(
                        "application", "glue",
                        "worker", "only",
                        "stream", "orders",
                        "retrieval", "polling",
                        "kinesis", url,
                        "glue", url))) {
            Await.until(
                    "the worker has all orders",
                    LIMIT,
                    () -> orders(worker).distinct().count() >= expected.size(),
                    worker::logTail);
            assertThat(orders(worker).distinct()).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    @Order(4)
    void aDeliveryTurnsTheRecordsIntoTypedColumns() {
        for (String format : FORMATS) {
            millrace("delivery create F --stream F --bucket F --schema F --from trim-horizon"
                    .replace("F", "orders-" + format));
        }
        for (String format : FORMATS) {
            Await.until(
                    "all orders are delivered",
                    LIMIT,
                    () -> rows(format).map(Group::toString).distinct().count() >= 2 * PER_PRODUCER,
                    () -> millrace("delivery describe orders-" + format));
            assertThat(rows(format)
                            .map(row -> row.getLong("id", 0) + " " + row.getString("item", 0))
                            .distinct())
                    .containsExactlyInAnyOrderElementsOf(
                            ids().mapToObj(id -> id + " item-" + id).toList());
        }
    }

    @Test
    @Order(5)
    void everyServerLooksUpAnIdWithoutALeader() {
        String id;
        try (GlueClient glue = glue(cluster.server(NO_CONTROLLER))) {
            id = glue.getSchemaVersion(r -> r.schemaId(s -> s.schemaName("orders-protobuf"))
                            .schemaVersionNumber(n -> n.latestVersion(true)))
                    .schemaVersionId();
        }
        killLeader();
        assertThat(controllers()).hasSize(1);

        for (LocalServer server :
                cluster.servers().stream().filter(LocalServer::isAlive).toList()) {
            try (GlueClient glue = glue(server)) {
                assertThat(glue.getSchemaVersion(r -> r.schemaVersionId(id)).schemaArn())
                        .endsWith("/orders-protobuf");
            }
        }
        // Only a leader can say that an ID does not exist.
        try (GlueClient glue = glue(cluster.server(NO_CONTROLLER))) {
            assertThatThrownBy(() -> glue.getSchemaVersion(r -> r.schemaVersionId(new UUID(0, 1).toString())))
                    .isInstanceOfSatisfying(
                            InternalServiceException.class,
                            e -> assertThat(e.statusCode()).isEqualTo(500));
        }
    }

    private void killLeader() {
        Await.until(
                "the leading controller is killed",
                () -> controllers()
                        .filter(server -> KinesisServers.metrics(server).contains("\nmillrace_controller_leader 1"))
                        .findFirst()
                        .map(leader -> {
                            leader.kill();
                            return true;
                        })
                        .orElse(false));
    }

    private Stream<LocalServer> controllers() {
        return cluster.servers().subList(0, NO_CONTROLLER).stream().filter(LocalServer::isAlive);
    }

    private static GlueClient glue(LocalServer server) {
        return GlueApiIT.client(URI.create(server.kinesisUrl()), Libraries.ACCESS_KEY, Libraries.SECRET_KEY);
    }

    private String millrace(String command) {
        String output = Commands.run((command + " --timeout 2m --endpoint "
                        + cluster.server(NO_CONTROLLER).endpoint())
                .split(" ", -1));
        assertThat(output).startsWith("0: ");
        return output;
    }

    /** The second half comes from the producer that compresses. */
    private static IntStream ids() {
        return IntStream.rangeClosed(1, 2 * PER_PRODUCER);
    }

    private static String order(String format, int id) {
        return format.equals("protobuf")
                ? "id:%ditem:\"item-%d\"customer{extra_labels{key:\"a\"value:\"b\"}tier:GOLD}".formatted(id, id)
                : "{\"id\":%d,\"item\":\"item-%d\"}".formatted(id, id);
    }

    private static Stream<String> orders(Program program) {
        return program.output()
                .lines()
                .filter(line -> line.startsWith("order "))
                .map(line -> line.substring("order ".length()));
    }

    private Stream<Group> rows(String format) {
        Path bucket = directory.resolve("orders-" + format);
        List<Group> rows = new ArrayList<>();
        try (Stream<Path> files = Files.exists(bucket) ? Files.walk(bucket) : Stream.empty()) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".parquet")).toList()) {
                rows.addAll(ParquetContents.rows(Files.readAllBytes(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return rows.stream();
    }
}
