package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.StartPosition;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server process with a small heap keeps serving whatever its clients send or leave unread (INV-12). */
class SmallHeapIT {

    private static final int PARTITIONS = 80;
    private static final String VALUE = "x".repeat(500_000);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    static Path directory;

    private static LocalCluster cluster;
    private static LocalServer server;
    private static Path objects;

    @BeforeAll
    static void start() throws IOException {
        objects = Files.createDirectory(directory.resolve("objects"));
        cluster = ServerProcesses.builder(directory.resolve("data"))
                .servers(1)
                .profile("unlimited")
                .kafka()
                .setting("roles", "[controller, node, gateway, delivery]")
                .setting("gateway.authentication", "none")
                .jvmOptions("-Xmx512m", "-XX:+ExitOnOutOfMemoryError")
                .setting("delivery.memory", "64MiB")
                .setting("delivery.places", objects.toString())
                .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                .start();
        server = cluster.server(0);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    @Tag("long")
    void aDeliveryAndAFunctionProcessBatchesThatExpandBeyondTheHeap() throws Exception {
        process("huge", 23);
    }

    @Test
    void aDeliveryAndAFunctionProcessBatchesThatExceedTheirShardsShare() throws Exception {
        process("large", 3);
    }

    /** Writes one gzip batch to each partition, and waits until a delivery and a function have all its records. */
    private static void process(String name, int recordsPerBatch) throws Exception {
        createTopic(name, PARTITIONS);
        try (KafkaProducer<String, String> producer = producer("gzip")) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                List<Future<?>> batch = new ArrayList<>();
                for (int i = 0; i < recordsPerBatch; i++) {
                    batch.add(producer.send(new ProducerRecord<>(name, partition, "k", VALUE)));
                }
                producer.flush();
                for (Future<?> sent : batch) {
                    sent.get();
                }
            }
        }
        int records = PARTITIONS * recordsPerBatch;
        long bytes = records * (VALUE.length() + 1L);
        Map<Path, Long> sizes = new HashMap<>();
        Set<String> handled = ConcurrentHashMap.newKeySet();
        HttpServer handler = handler(handled);
        try (MillraceClient client =
                MillraceClient.builder().endpoint(server.endpoint()).build()) {
            client.deliveries()
                    .create(new NewDelivery(
                            name,
                            name,
                            StartPosition.trimHorizon(),
                            DeliveryFormat.TEXT,
                            new ObjectDestination(name, "", "", ObjectCompression.GZIP, Duration.ofSeconds(1)),
                            Map.of()));
            client.functions()
                    .create(
                            name,
                            FunctionSettings.ofStream(name)
                                    .url("http://127.0.0.1:"
                                            + handler.getAddress().getPort())
                                    .start(StartPosition.trimHorizon())
                                    .build());

            Await.until(
                    "the function has handled all records",
                    TIMEOUT,
                    () -> isAlive() && handled.size() == records,
                    () -> handled.size() + " records");
            Await.until(
                    "the delivery has caught up",
                    TIMEOUT,
                    () -> isAlive() && deliveredBytes(name, sizes) >= bytes,
                    server::logTail);
        } finally {
            handler.stop(0);
        }
        assertThat(deliveredBytes(name, sizes)).isEqualTo(bytes);
    }

    @Test
    void connectionsThatOnlyAnnounceRequestsDoNotHoldUpAProducer() throws Exception {
        createTopic("orders", 1);
        int port = Integer.parseInt(server.kafkaEndpoint().replaceAll(".*:", ""));
        List<Socket> silent = new ArrayList<>();
        try (KafkaProducer<String, String> producer = producer("none")) {
            for (int i = 0; i < 40; i++) {
                silent.add(new Socket(InetAddress.getLoopbackAddress(), port));
                silent.get(i)
                        .getOutputStream()
                        .write(ByteBuffer.allocate(6).putInt(16 << 20).array());
            }

            Future<?> sent = producer.send(new ProducerRecord<>("orders", VALUE));
            producer.flush();

            assertThat(sent).succeedsWithin(TIMEOUT);
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void kinesisClientsThatDoNotReadTheirResponsesDoNotExhaustTheHeap() throws Exception {
        createTopic("backlog", 1);
        try (KafkaProducer<String, String> producer = producer("none");
                MillraceClient client =
                        MillraceClient.builder().endpoint(server.endpoint()).build()) {
            for (int i = 0; i < 20; i++) {
                Future<?> sent = producer.send(new ProducerRecord<>("backlog", "k", VALUE));
                producer.flush();
                sent.get();
            }
            String body = "{\"ShardIterator\":\""
                    + client.getShardIterator("backlog", "shardId-000000000000", StartPosition.trimHorizon()) + "\"}";
            byte[] request = ("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.1\r\n"
                            + "X-Amz-Target: Kinesis_20131202.GetRecords\r\nContent-Length: " + body.length()
                            + "\r\n\r\n"
                            + body)
                    .getBytes(StandardCharsets.UTF_8);
            List<Socket> readers = new ArrayList<>();
            try {
                for (int i = 0; i < 80; i++) {
                    readers.add(new Socket(
                            InetAddress.getLoopbackAddress(),
                            URI.create(server.kinesisUrl()).getPort()));
                }
                for (Socket reader : readers) {
                    reader.getOutputStream().write(request);
                }
                Set<String> statuses = new HashSet<>();
                for (Socket reader : readers) {
                    statuses.add(new String(reader.getInputStream().readNBytes(12), StandardCharsets.UTF_8));
                }
                assertThat(isAlive()).isTrue();
                assertThat(statuses)
                        .as(server::logTail)
                        .contains("HTTP/1.1 200")
                        .hasSizeGreaterThan(1)
                        .isSubsetOf("HTTP/1.1 200", "HTTP/1.1 400", "HTTP/1.1 503");
            } finally {
                for (Socket reader : readers) {
                    reader.close();
                }
            }
        }
    }

    private static boolean isAlive() {
        assertThat(server.isAlive()).withFailMessage(server::logTail).isTrue();
        return true;
    }

    private static void createTopic(String name, int partitions) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", server.kafkaEndpoint()))) {
            admin.createTopics(List.of(new NewTopic(name, partitions, (short) -1)))
                    .all()
                    .get();
        }
    }

    /** Returns a producer that sends one batch for each flush. */
    private static KafkaProducer<String, String> producer(String compression) {
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        server.kafkaEndpoint(),
                        "compression.type",
                        compression,
                        "batch.size",
                        13 << 20,
                        "linger.ms",
                        10_000,
                        "delivery.timeout.ms",
                        40_000),
                new StringSerializer(),
                new StringSerializer());
    }

    /** Starts a handler that collects the sequence numbers in its events. */
    private static HttpServer handler(Set<String> handled) throws IOException {
        HttpServer handler = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        handler.createContext("/", exchange -> {
            String event = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.ISO_8859_1);
            String field = "\"sequenceNumber\":\"";
            for (int at = event.indexOf(field); at >= 0; at = event.indexOf(field, at + 1)) {
                int start = at + field.length();
                handled.add(event.substring(start, event.indexOf('"', start)));
            }
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        handler.start();
        return handler;
    }

    /** @param sizes caches the size of each object */
    private static long deliveredBytes(String bucket, Map<Path, Long> sizes) {
        try (Stream<Path> files = Files.walk(objects.resolve(bucket))) {
            files.filter(file -> file.toString().endsWith(".gz"))
                    .forEach(file -> sizes.computeIfAbsent(file, SmallHeapIT::uncompressedSize));
        } catch (IOException | UncheckedIOException e) {
            // The bucket does not exist yet, or a temporary file was renamed during the walk.
        }
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    private static long uncompressedSize(Path file) {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            return in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
