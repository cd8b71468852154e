package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RemoteDestination;
import io.millrace.client.SearchDestination;
import io.millrace.client.SplunkDestination;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.firehose.FirehoseClient;
import software.amazon.awssdk.services.firehose.model.DeliveryStreamStatus;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.Message;

/** One record through each protocol and each connector, on three shared servers. The system tests cover the details. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SmokeIT {

    private static final String RECORD = "{\"id\":4711}";
    private static final String BASE64 = Base64.getEncoder().encodeToString(RECORD.getBytes(UTF_8));

    /** The latest request body at each path of the receiver. */
    private final Map<String, String> received = new ConcurrentHashMap<>();

    private Path directory;

    @SharedCluster(SharedCluster.Kind.REPLICATED)
    private static TestCluster cluster;

    private MillraceClient client;
    private HttpServer receiver;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", this::receive);
        receiver.start();
        client = MillraceClient.builder().endpoints(cluster.endpoints()).build();
    }

    @AfterAll
    void stop() {
        client.close();
        receiver.stop(0);
    }

    @Test
    void javaSdk() {
        List<String> processed = new CopyOnWriteArrayList<>();
        try (ConsumerGroup group = client.consumerGroup("sdk").stream(streamWithRecord("sdk"))
                .start(record -> processed.add(new String(record.data(), UTF_8)))) {
            Await.until("the group has processed the record", () -> !processed.isEmpty());
            assertThat(group.isRunning()).isTrue();
        }
        assertThat(processed).containsExactly(RECORD);
    }

    @Test
    void kinesis() {
        String stream = stream("kinesis");
        try (KinesisClient kinesis = aws(KinesisClient.builder())
                .httpClient(UrlConnectionHttpClient.create())
                .build()) {
            String shard = kinesis.putRecord(
                            r -> r.streamName(stream).partitionKey("key").data(SdkBytes.fromUtf8String(RECORD)))
                    .shardId();
            String iterator = kinesis.getShardIterator(
                            r -> r.streamName(stream).shardId(shard).shardIteratorType("TRIM_HORIZON"))
                    .shardIterator();

            // A follower may be behind.
            List<String> read = new ArrayList<>();
            Await.until("the record can be read", () -> {
                kinesis.getRecords(r -> r.shardIterator(iterator))
                        .records()
                        .forEach(record -> read.add(record.data().asUtf8String()));
                return !read.isEmpty();
            });
            assertThat(read).containsExactly(RECORD);
        }
    }

    @Test
    void http() throws Exception {
        String stream = stream("http");
        HttpRequest post = HttpRequest.newBuilder(URI.create(cluster.registryUrl() + "/topics/" + stream + "?key=key"))
                .POST(HttpRequest.BodyPublishers.ofString(RECORD))
                .build();
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            assertThat(http.send(post, HttpResponse.BodyHandlers.ofString()).statusCode())
                    .isEqualTo(200);
        }
        assertThat(cluster.streams().texts(stream)).containsExactly(RECORD);
    }

    @Test
    void kafka() throws Exception {
        String topic = stream("kafka");
        String address = "127.0.0.1:" + cluster.config(0).kafka().port();
        List<String> read = new ArrayList<>();
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                        Map.of("bootstrap.servers", address), new StringSerializer(), new StringSerializer());
                KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                        Map.of("bootstrap.servers", address, "group.id", "kafka", "auto.offset.reset", "earliest"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            producer.send(new ProducerRecord<>(topic, "key", RECORD)).get();
            consumer.subscribe(List.of(topic));
            Await.until("the consumer has the record", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
                return !read.isEmpty();
            });
        }
        assertThat(read).containsExactly(RECORD);
    }

    @Test
    void sqs() {
        try (SqsClient sqs = aws(SqsClient.builder())
                .httpClient(UrlConnectionHttpClient.create())
                .build()) {
            String queue = sqs.createQueue(r -> r.queueName("sqs")).queueUrl();
            sqs.sendMessage(r -> r.queueUrl(queue).messageBody(RECORD));
            List<Message> messages = sqs.receiveMessage(r -> r.queueUrl(queue).waitTimeSeconds(20))
                    .messages();

            assertThat(messages).extracting(Message::body).containsExactly(RECORD);
            sqs.deleteMessage(
                    r -> r.queueUrl(queue).receiptHandle(messages.get(0).receiptHandle()));
            assertThat(client.queues().stats("sqs").inFlight()).isZero();
        }
    }

    @Test
    void firehoseToAnHttpEndpoint() {
        try (FirehoseClient firehose = aws(FirehoseClient.builder())
                .httpClient(UrlConnectionHttpClient.create())
                .build()) {
            firehose.createDeliveryStream(r -> r.deliveryStreamName("firehose")
                    .httpEndpointDestinationConfiguration(http -> http.endpointConfiguration(it -> it.url(url("/hook")))
                            .bufferingHints(hints -> hints.sizeInMBs(1).intervalInSeconds(0))
                            .s3Configuration(s3 -> s3.roleARN("arn:aws:iam::000000000000:role/any")
                                    .bucketARN("arn:aws:s3:::failed"))));
            Await.until(
                    "the delivery stream is active",
                    () -> firehose.describeDeliveryStream(r -> r.deliveryStreamName("firehose"))
                                    .deliveryStreamDescription()
                                    .deliveryStreamStatus()
                            == DeliveryStreamStatus.ACTIVE);
            firehose.putRecord(
                    r -> r.deliveryStreamName("firehose").record(it -> it.data(SdkBytes.fromUtf8String(RECORD))));
        }
        assertThat(awaitRequest("/hook")).contains(BASE64);
    }

    @Test
    void console() throws IOException {
        try (InputStream page = URI.create(
                        "http://127.0.0.1:" + cluster.config(0).console().port() + "/")
                .toURL()
                .openStream()) {
            assertThat(new String(page.readAllBytes(), UTF_8)).contains("Millrace", "<script");
        }
    }

    @Test
    void deliveryToABucket() throws IOException {
        deliver("bucket", "", Optional.empty());

        try (Stream<Path> files = Files.walk(cluster.delivered().resolve("bucket"))) {
            assertThat(files.filter(Files::isRegularFile).toList())
                    .singleElement()
                    .satisfies(file -> assertThat(file).hasContent(RECORD));
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void deliveryToPostgres() {
        client.schemas().put("ids", "id bigint");
        try (LocalPostgres postgres = new LocalPostgres()) {
            deliver(
                    "postgres",
                    "ids",
                    Optional.of(new PostgresDestination(
                            postgres.url(), "ids", LocalPostgres.USER, LocalPostgres.PASSWORD)));

            assertThat(postgres.sql("SELECT id FROM ids")).isEqualTo("4711");
        }
    }

    @Test
    void deliveryToASearchIndex() {
        deliver(
                "search",
                "",
                Optional.of(new SearchDestination(url(""), "ids", SearchDestination.Rotation.NONE, "", "")));

        assertThat(awaitRequest("/_bulk")).contains(RECORD);
    }

    @Test
    void deliveryToSplunk() {
        deliver("splunk", "", Optional.of(new SplunkDestination(url(""), SplunkDestination.EndpointType.RAW, "token")));

        assertThat(awaitRequest("/raw")).contains(RECORD);
    }

    @Test
    void function() {
        client.functions()
                .create(
                        "function",
                        FunctionSettings.ofStream(streamWithRecord("function"))
                                .url(url("/function"))
                                .start(StartPosition.trimHorizon())
                                .build());

        assertThat(awaitRequest("/function")).contains("aws:kinesis", BASE64);
    }

    @Test
    void agent() throws IOException {
        Files.writeString(directory.resolve("app.txt"), RECORD + "\n");
        Path config = Files.writeString(
                directory.resolve("agent.json"), """
                {"endpoint": "%s", "checkpointFile": "%2$s/positions",
                 "flows": [{"filePattern": "%2$s/app.txt", "kinesisStream": "%3$s", "initialPosition": "START_OF_FILE",
                   "maxBufferAgeMillis": 1000}]}
                """.formatted(cluster.endpoint(), directory, stream("agent")));
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                "io.millrace.agent.AgentMain",
                "--config",
                config.toString());
        List<String> lines = new ArrayList<>();
        try (Program agent = Program.start(directory.resolve("agent.log"), directory, command);
                StreamReader reader = client.reader("agent")) {
            Await.until(
                    "the line has arrived",
                    () -> {
                        reader.poll(Duration.ofMillis(100))
                                .forEach(record -> lines.add(new String(record.data(), UTF_8).strip()));
                        return !lines.isEmpty();
                    },
                    agent::logTail);
        }
        assertThat(lines).containsExactly(RECORD);
    }

    private String stream(String name) {
        client.admin().createStream(name, 1);
        client.admin().awaitActive(name, Await.LIMIT);
        return name;
    }

    private String streamWithRecord(String name) {
        client.put(stream(name), "key", RECORD.getBytes(UTF_8));
        return name;
    }

    /** Returns when the delivery has stored its checkpoint after the record. */
    private void deliver(String name, String schema, Optional<RemoteDestination> remote) {
        String keys = remote.isPresent() ? "" : ObjectDestination.bucket(name).keyTemplate();
        client.deliveries()
                .create(new NewDelivery(
                        name,
                        streamWithRecord(name),
                        StartPosition.trimHorizon(),
                        name.equals("splunk") ? DeliveryFormat.BYTES : DeliveryFormat.JSON,
                        schema,
                        new ObjectDestination(name, keys, "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        remote,
                        Map.of()));
        String group = "delivery." + name;
        Await.until(
                "the record is delivered",
                () -> client.groups().listGroups().stream()
                                .anyMatch(it -> it.name().equals(group))
                        && client.groups().describeGroup(group).leases().stream()
                                .anyMatch(lease -> lease.sequenceNumber().isPresent()),
                () -> client.deliveries().describe(name).toString());
    }

    private <B extends AwsClientBuilder<B, ?>> B aws(B builder) {
        return builder.endpointOverride(URI.create(
                        "http://127.0.0.1:" + cluster.config(0).gateway().port()))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")));
    }

    private String url(String path) {
        return "http://127.0.0.1:" + receiver.getAddress().getPort() + path;
    }

    private String awaitRequest(String lastSegment) {
        Await.until("a request to " + lastSegment, () -> received.containsKey(lastSegment), received::toString);
        return received.get(lastSegment);
    }

    private void receive(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String lastSegment = path.substring(path.lastIndexOf('/'));
        received.put(lastSegment, new String(exchange.getRequestBody().readAllBytes(), UTF_8));
        String response = switch (lastSegment) {
            case "/hook" ->
                "{\"requestId\":\"" + exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Request-Id")
                        + "\",\"timestamp\":1}";
            case "/_bulk" -> "{\"errors\":false,\"items\":[{\"index\":{\"status\":201}}]}";
            case "/raw" -> "{\"code\":0,\"ackId\":3}";
            case "/ack" -> "{\"acks\":{\"3\":true}}";
            default -> "{}";
        };
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(200, response.length());
        exchange.getResponseBody().write(response.getBytes(UTF_8));
        exchange.close();
    }
}
