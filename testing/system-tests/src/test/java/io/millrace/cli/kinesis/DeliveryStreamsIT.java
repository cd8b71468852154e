package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.millrace.cli.Commands;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.EndpointDestination;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.firehose.FirehoseClient;
import software.amazon.awssdk.services.firehose.model.CreateDeliveryStreamRequest;
import software.amazon.awssdk.services.firehose.model.HttpEndpointCommonAttribute;
import software.amazon.awssdk.services.firehose.model.HttpEndpointDestinationDescription;
import software.amazon.awssdk.services.firehose.model.Processor;
import software.amazon.awssdk.services.firehose.model.Record;
import software.amazon.awssdk.services.firehose.model.ResourceInUseException;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.GetCallerIdentityResponse;

/** Delivery streams on a real server with Amazon's limits, as log shippers, operators and tools meet them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.CONCURRENT)
class DeliveryStreamsIT {

    private static final String ROLE = "arn:aws:iam::000000000000:role/any";

    private TestCluster cluster;
    private Path delivered;
    private NewAccessKey admin;
    private NewAccessKey reader;
    private FirehoseClient firehose;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        // So few records a second that a burst exceeds them however slow this machine is.
        cluster = TestCluster.builder(directory)
                .setting("limits.profile", "aws-2026")
                .setting("limits.shard-write-records", "10")
                .setting("gateway.authentication", "required")
                .start();
        delivered = directory.resolve("delivered");
        admin = cluster.key("ann", "Administrator");
        reader = cluster.key("bob", "ReadOnly");
        firehose = firehose(admin);
        client = client(admin);
    }

    @AfterAll
    void stop() {
        firehose.close();
        client.close();
        cluster.close();
    }

    private FirehoseClient firehose(NewAccessKey key) {
        return KinesisConnections.firehose(cluster.gateway(0), key.key().id(), key.secret());
    }

    private MillraceClient client(NewAccessKey key) {
        return MillraceClient.builder()
                .endpoints(cluster.endpoints())
                .accessKey(key.key().id(), key.secret())
                .build();
    }

    private void create(String name, Consumer<CreateDeliveryStreamRequest.Builder> destination) {
        firehose.createDeliveryStream(r -> destination.accept(r.deliveryStreamName(name)));
        Await.until(
                name + " is active",
                () -> client.deliveries().describe(name).status() == DeliveryDescription.Status.ACTIVE,
                () -> reason(name));
    }

    private void createForBucket(String name) {
        create(
                name,
                r -> r.extendedS3DestinationConfiguration(s3 -> s3.roleARN(ROLE)
                        .bucketARN("arn:aws:s3:::" + name)
                        .bufferingHints(hints -> hints.sizeInMBs(5).intervalInSeconds(1))));
    }

    private String reason(String name) {
        return client.deliveries().describe(name).reason();
    }

    /** How many were refused. */
    private int put(String name, List<String> lines) {
        List<Record> records = lines.stream()
                .map(line -> Record.builder()
                        .data(SdkBytes.fromUtf8String(line + "\n"))
                        .build())
                .toList();
        return firehose.putRecordBatch(r -> r.deliveryStreamName(name).records(records))
                .failedPutCount();
    }

    private void awaitNoLag(String name) {
        Await.until(
                name + " has delivered",
                () -> metrics().contains("millrace_delivery_records_total{delivery=\"" + name));
        Await.until(name + " shows no lag", () -> {
            var lag = client.groups().groupLag("delivery." + name);
            return !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0;
        });
    }

    private List<String> lines(String bucket) throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(delivered.resolve(bucket))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                lines.addAll(Files.readAllLines(file));
            }
        }
        return lines;
    }

    private String metrics() {
        URI page = URI.create("http://127.0.0.1:" + cluster.config(0).listen().adminPort() + "/metrics");
        try (InputStream in = page.toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fluent Bit sends batches of 500 without a pause. At a refused record it sends all of its chunk again, and at the second it drops it. */
    @Test
    void aBurstOfSmallRecordsIsTakenWholeAndLeavesNoLag() throws IOException {
        createForBucket("burst");
        List<String> lines = IntStream.range(0, 40_000)
                .mapToObj(i -> "{\"log\":\"line " + i + " of one burst of lines\"}")
                .toList();
        for (int i = 0; i < lines.size(); i += 500) {
            assertThat(put("burst", lines.subList(i, i + 500)))
                    .as("refused after " + i)
                    .isZero();
        }
        awaitNoLag("burst");
        assertThat(lines("burst").stream().sorted().toList())
                .isEqualTo(lines.stream().sorted().toList());
    }

    @Test
    void theMessagesOfCloudWatchLogsRecordsBecomeLines() throws IOException {
        Processor extraction = Processor.builder()
                .type("CloudWatchLogProcessing")
                .parameters(it -> it.parameterName("DataMessageExtraction").parameterValue("True"))
                .build();
        Processor decompression = Processor.builder().type("Decompression").build();
        assertThatThrownBy(() -> createWith("logs", extraction))
                .hasMessageContaining("add the processor Decompression");
        createWith("logs", extraction, decompression);

        for (String type : List.of("CONTROL_MESSAGE", "DATA_MESSAGE")) {
            ByteArrayOutputStream data = new ByteArrayOutputStream();
            try (GZIPOutputStream out = new GZIPOutputStream(data)) {
                out.write(("{\"messageType\":\"" + type + "\",\"logEvents\":[{\"message\":\"a\"},{\"message\":\"b\"}]}")
                        .getBytes(StandardCharsets.UTF_8));
            }
            firehose.putRecord(r ->
                    r.deliveryStreamName("logs").record(it -> it.data(SdkBytes.fromByteArray(data.toByteArray()))));
        }

        awaitNoLag("logs");
        assertThat(lines("logs")).containsExactly("a", "b");
        assertThat(firehose.describeDeliveryStream(r -> r.deliveryStreamName("logs"))
                        .toString())
                .contains("ParameterName=DataMessageExtraction, ParameterValue=true");
    }

    private void createWith(String name, Processor... processors) {
        create(
                name,
                r -> r.extendedS3DestinationConfiguration(s3 -> s3.roleARN(ROLE)
                        .bucketARN("arn:aws:s3:::" + name)
                        .bufferingHints(hints -> hints.sizeInMBs(5).intervalInSeconds(1))
                        .processingConfiguration(it -> it.enabled(true).processors(processors))));
    }

    @Test
    void aStalledDeliverySaysWhyAndSinceWhenUntilItGoesOn() throws IOException {
        createForBucket("blocked");
        Path bucket = delivered.resolve("blocked");
        Files.move(bucket, delivered.resolve("moved"));
        Files.writeString(bucket, "a file where the bucket was");
        assertThat(put("blocked", List.of("one"))).isZero();

        Await.until("the stall is shown", () -> !reason("blocked").isEmpty());
        assertThat(reason("blocked")).matches("Stalled since \\S+Z on server .*shardId-\\d+: cannot write .*blocked.*");
        assertThat(firehose.describeDeliveryStream(r -> r.deliveryStreamName("blocked"))
                        .deliveryStreamDescription()
                        .failureDescription()
                        .details())
                .startsWith("Stalled since ");
        String gauge = "millrace_delivery_stalled_seconds{delivery=\"blocked\"";
        assertThat(metrics()).contains(gauge + ",stream=\"firehose.blocked\",cause=\"destination\"");

        Files.delete(bucket);
        Await.until("the stall is over", () -> reason("blocked").isEmpty());
        assertThat(metrics()).doesNotContain(gauge);
        assertThat(lines("blocked")).containsExactly("one");
    }

    @Test
    void anEndpointsTokensAreShownOnlyToWhoMayChangeThem() throws IOException {
        HttpServer endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        List<String> requests = new CopyOnWriteArrayList<>();
        endpoint.createContext("/", exchange -> {
            requests.add(exchange.getRequestURI() + " "
                    + exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Access-Key"));
            byte[] body = ("Cannot POST " + exchange.getRequestURI() + " "
                            + exchange.getRequestHeaders().values())
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(404, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        endpoint.start();
        String host = "http://127.0.0.1:" + endpoint.getAddress().getPort();
        String url = host + "/hooks/SECRET-path?key=SECRET-query";
        try (FirehoseClient readOnly = firehose(reader);
                MillraceClient readOnlyClient = client(reader)) {
            create(
                    "hooks",
                    r -> r.httpEndpointDestinationConfiguration(http -> http.endpointConfiguration(
                                    it -> it.url(url).accessKey("SECRET-key"))
                            .requestConfiguration(it -> it.commonAttributes(HttpEndpointCommonAttribute.builder()
                                    .attributeName("token")
                                    .attributeValue("SECRET-attribute")
                                    .build()))
                            .bufferingHints(hints -> hints.sizeInMBs(1).intervalInSeconds(1))
                            .retryOptions(retry -> retry.durationInSeconds(0))
                            .s3Configuration(s3 -> s3.roleARN(ROLE).bucketARN("arn:aws:s3:::hooks"))));
            assertThat(put("hooks", List.of("one"))).isZero();

            assertThat(described(firehose).endpointConfiguration().url()).isEqualTo(url);
            assertThat(described(readOnly).endpointConfiguration().url()).isEqualTo(host + "/***");
            assertThat(described(readOnly)
                            .requestConfiguration()
                            .commonAttributes()
                            .get(0)
                            .attributeValue())
                    .isEqualTo("***");
            assertThat(readOnlyClient.deliveries().describe("hooks").endpoint()).isEqualTo(host + "/***");
            assertThat(readOnlyClient.deliveries().list().toString())
                    .contains(host)
                    .doesNotContain("SECRET");

            awaitNoLag("hooks");
            assertThat(lines("hooks"))
                    .singleElement()
                    .asString()
                    .contains("Cannot POST")
                    .doesNotContain("SECRET");
            assertThat(metrics()).doesNotContain("SECRET");

            Path key = Files.writeString(delivered.resolveSibling("key.txt"), "SECRET-new\r\n");
            assertThat(Commands.millrace(cluster, "delivery", "update", "hooks", "--access-key-file", key.toString()))
                    .startsWith("0: ")
                    .doesNotContain("SECRET-new");
            Await.until("a request has the new key", () -> {
                assertThat(put("hooks", List.of("two"))).isZero();
                awaitNoLag("hooks");
                return requests.contains("/hooks/SECRET-path?key=SECRET-query SECRET-new");
            });
            assertThat(Commands.millrace(cluster, "delivery", "update", "hooks", "--user", "ann"))
                    .contains("--user does not apply to a delivery to an HTTP endpoint");

            client.deliveries()
                    .create(new NewDelivery(
                            "second",
                            "firehose.hooks",
                            StartPosition.trimHorizon(),
                            DeliveryFormat.BYTES,
                            "",
                            new ObjectDestination("second", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                            Optional.of(new EndpointDestination(host + "/second", "other")),
                            Map.of()));
            Await.until("a delivery from the SDK reaches the endpoint", () -> requests.contains("/second other"));
            client.deliveries().delete("second");
        } finally {
            endpoint.stop(0);
        }
    }

    private static HttpEndpointDestinationDescription described(FirehoseClient caller) {
        return caller.describeDeliveryStream(r -> r.deliveryStreamName("hooks"))
                .deliveryStreamDescription()
                .destinations()
                .get(0)
                .httpEndpointDestinationDescription();
    }

    @Test
    void stsTellsCallersWhoTheyAreAndNothingElse() {
        try (StsClient sts = sts(reader.secret());
                StsClient stranger = sts("wrong")) {
            assertThat(sts.getCallerIdentity())
                    .returns("000000000000", GetCallerIdentityResponse::account)
                    .returns("arn:aws:iam::000000000000:user/bob", GetCallerIdentityResponse::arn)
                    .returns(reader.key().id(), GetCallerIdentityResponse::userId);
            assertThatThrownBy(sts::getSessionToken).hasMessageContaining("Action 'GetSessionToken' is not supported");
            assertThatThrownBy(stranger::getCallerIdentity).hasMessageContaining("signature");
        }
    }

    private StsClient sts(String secret) {
        return StsClient.builder()
                .endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(reader.key().id(), secret)))
                .httpClient(UrlConnectionHttpClient.create())
                .build();
    }

    @Test
    void splunkGetsTheRecordsAndTheBackupHasThemAll() throws IOException {
        List<String> received = new CopyOnWriteArrayList<>();
        HttpServer splunk = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        splunk.createContext("/services/collector/", exchange -> {
            String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            boolean isData = exchange.getRequestURI().getPath().endsWith("/raw");
            if (isData) {
                received.add(exchange.getRequestHeaders().getFirst("Authorization") + " " + request);
            }
            byte[] body =
                    (isData ? "{\"code\":0,\"ackId\":3}" : "{\"acks\":{\"3\":true}}").getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        splunk.start();
        try {
            create(
                    "splunk",
                    r -> r.splunkDestinationConfiguration(it -> it.hecEndpoint(
                                    "http://127.0.0.1:" + splunk.getAddress().getPort())
                            .hecEndpointType("Raw")
                            .hecToken("SECRET-token")
                            .s3BackupMode("AllEvents")
                            .bufferingHints(hints -> hints.sizeInMBs(1).intervalInSeconds(0))
                            .s3Configuration(s3 -> s3.roleARN(ROLE).bucketARN("arn:aws:s3:::splunk"))));
            var described = firehose.describeDeliveryStream(r -> r.deliveryStreamName("splunk"))
                    .deliveryStreamDescription();
            var destination = described.destinations().get(0);
            assertThat(destination.splunkDestinationDescription().hecToken()).isNull();
            assertThat(destination.splunkDestinationDescription().hecAcknowledgmentTimeoutInSeconds())
                    .isEqualTo(180);
            firehose.updateDestination(r -> r.deliveryStreamName("splunk")
                    .currentDeliveryStreamVersionId(described.versionId())
                    .destinationId(destination.destinationId())
                    .splunkDestinationUpdate(it -> it.hecAcknowledgmentTimeoutInSeconds(200)));

            assertThat(put("splunk", List.of("one"))).isZero();
            awaitNoLag("splunk");

            assertThat(received).containsOnly("Splunk SECRET-token one\n");
            assertThat(lines("splunk")).containsExactly("one");
        } finally {
            splunk.stop(0);
        }
    }

    private void createWithDefaults(String name) {
        create(
                name,
                r -> r.extendedS3DestinationConfiguration(s3 -> s3.roleARN(ROLE).bucketARN("arn:aws:s3:::" + name)));
    }

    private void awaitGone(String name) {
        Await.until(
                name + " is gone",
                () -> client.deliveries().list().stream()
                        .noneMatch(it -> it.name().equals(name)));
    }

    @Test
    void aDeletionDeliversTheRemainingRecordsFirst() throws IOException {
        createWithDefaults("drained");
        client.deliveries().pause("drained");
        List<String> lines = IntStream.range(0, 100).mapToObj(i -> "line " + i).toList();
        assertThat(put("drained", lines)).isZero();
        assertThatThrownBy(() -> firehose.deleteDeliveryStream(r -> r.deliveryStreamName("drained")))
                .isInstanceOf(ResourceInUseException.class)
                .hasMessageContainingAll("has 100 undelivered records", "It is paused", "AllowForceDelete");

        client.deliveries().resume("drained");
        firehose.deleteDeliveryStream(r -> r.deliveryStreamName("drained"));
        awaitGone("drained");
        assertThat(lines("drained")).containsExactlyInAnyOrderElementsOf(lines);
    }

    @Test
    void aPausedDeliveryIsDeletedIfItIsCaughtUpOrByForce() {
        for (String name : List.of("idle", "forced", "forced-by-command")) {
            createWithDefaults(name);
            client.deliveries().pause(name);
        }
        assertThat(put("forced", List.of("one")) + put("forced-by-command", List.of("one")))
                .isZero();

        firehose.deleteDeliveryStream(r -> r.deliveryStreamName("idle"));
        firehose.deleteDeliveryStream(r -> r.deliveryStreamName("forced").allowForceDelete(true));
        assertThat(Commands.millrace(cluster, "delivery", "delete", "forced-by-command", "--force"))
                .startsWith("0: ");
        awaitGone("idle");
        awaitGone("forced");
    }
}
