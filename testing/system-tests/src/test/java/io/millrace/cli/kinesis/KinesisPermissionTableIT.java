package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartPosition;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/** Every operation of the Kinesis API with each kind of proof, by the lines of kinesis-permissions.txt. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KinesisPermissionTableIT {

    private static final AwsCredentialsIdentity ADMIN =
            AwsBasicCredentials.create(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
    private static final String OFFERED_TO_NOBODY = "# Not offered to anybody: ";

    private final HttpClient http = HttpClient.newHttpClient();

    private TestCluster cluster;

    private AwsCredentialsIdentity nobody;
    private String consumer;
    private String queue;

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** The gateway's own setting must be enough, so the other ports let everybody in. */
    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        cluster = TestCluster.builder(directory)
                .setting("gateway.authentication", "required")
                .operatorKey()
                .start();
        MillraceClient client = cluster.client();
        client.admin().createStream("doors", 2);
        client.admin().awaitActive("doors", Duration.ofSeconds(60));
        consumer = "arn:aws:kinesis:us-east-1:000000000000:stream/doors/consumer/reader:"
                + client.admin().registerConsumer("doors", "reader").created().getEpochSecond();
        queue = "arn:aws:kinesis:us-east-1:000000000000:queue/"
                + client.queues()
                        .createOverStream("work", "doors", StartPosition.latest(), QueueSettings.defaults())
                        .id();
        NewAccessKey key = cluster.key("nobody");
        nobody = AwsBasicCredentials.create(key.key().id(), key.secret());
    }

    /** Who adds an operation says here what a request of it looks like. */
    @Test
    void everyOperationHasALine() {
        Set<String> lines = new TreeSet<>(requests().keySet());
        lines().filter(line -> line.startsWith(OFFERED_TO_NOBODY))
                .flatMap(line ->
                        Stream.of(line.substring(OFFERED_TO_NOBODY.length()).split(" ")))
                .forEach(lines::add);
        assertThat(lines).isEqualTo(ServiceModel.kinesis().operations().keySet());
    }

    @Test
    void everyOperationAsksWhoIsThere() {
        AwsCredentialsIdentity wrong = AwsBasicCredentials.create(TestCluster.OPERATOR, "wrong");
        String iterator = iterator();
        requests().forEach((operation, request) -> {
            String body = request.replace("$ARN", "arn:aws:kinesis:us-east-1:000000000000:stream/doors")
                    .replace("$CONSUMER", consumer)
                    .replace("$QUEUE", queue)
                    .replace("$ITERATOR", iterator);
            assertThat(call(operation, body, null, Instant.now()))
                    .as("%s without proof", operation)
                    .isEqualTo("MissingAuthenticationTokenException");
            assertThat(call(operation, body, wrong, Instant.now()))
                    .as("%s with a wrong proof", operation)
                    .isEqualTo("InvalidSignatureException");
            assertThat(call(operation, body, ADMIN, Instant.now().minusSeconds(3_600)))
                    .as("%s with an expired proof", operation)
                    .isEqualTo("InvalidSignatureException");
            assertThat(call(operation, body, nobody, Instant.now()))
                    .as("%s without the right", operation)
                    .isEqualTo("AccessDeniedException");
            assertThat(call(operation, body, ADMIN, Instant.now()))
                    .as("%s with the right", operation)
                    .isNotIn("AccessDeniedException", "InvalidSignatureException");
        });
    }

    private String iterator() {
        try (var kinesis =
                KinesisConnections.sync(cluster.gateway(0), TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)) {
            return kinesis.getShardIterator(r -> r.streamName("doors")
                            .shardId("shardId-000000000000")
                            .shardIteratorType("LATEST"))
                    .shardIterator();
        }
    }

    /** The error's name, or an empty text; an event stream that has begun counts as served. */
    private String call(String operation, String body, AwsCredentialsIdentity key, Instant when) {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        SdkHttpRequest request = request(operation);
        if (key != null) {
            request = AwsV4HttpSigner.create()
                    .sign(signing -> signing.identity(key)
                            .request(request(operation))
                            .payload(() -> new ByteArrayInputStream(bytes))
                            .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "kinesis")
                            .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1")
                            .putProperty(HttpSigner.SIGNING_CLOCK, Clock.fixed(when, ZoneOffset.UTC)))
                    .request();
        }
        HttpRequest.Builder sent =
                HttpRequest.newBuilder(cluster.gateway(0)).POST(HttpRequest.BodyPublishers.ofByteArray(bytes));
        request.forEachHeader((name, values) -> {
            if (!name.equalsIgnoreCase("host")) {
                values.forEach(value -> sent.header(name, value));
            }
        });
        try {
            HttpResponse<InputStream> response = http.send(sent.build(), HttpResponse.BodyHandlers.ofInputStream());
            try (InputStream answer = response.body()) {
                return response.statusCode() == 200
                        ? ""
                        : new ObjectMapper().readTree(answer).path("__type").asText();
            }
        } catch (IOException e) {
            throw new AssertionError(operation, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private SdkHttpRequest request(String operation) {
        return SdkHttpRequest.builder()
                .method(SdkHttpMethod.POST)
                .uri(cluster.gateway(0))
                .putHeader("Content-Type", "application/x-amz-json-1.1")
                .putHeader("X-Amz-Target", "Kinesis_20131202." + operation)
                .build();
    }

    private static Map<String, String> requests() {
        Map<String, String> requests = new LinkedHashMap<>();
        lines().filter(line -> !line.startsWith("#"))
                .forEach(line ->
                        requests.put(line.substring(0, line.indexOf(' ')), line.substring(line.indexOf(' ') + 1)));
        return requests;
    }

    private static Stream<String> lines() {
        try (InputStream in = Objects.requireNonNull(
                KinesisPermissionTableIT.class.getResourceAsStream("/kinesis-permissions.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
