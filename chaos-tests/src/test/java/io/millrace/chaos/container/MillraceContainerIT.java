package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.testcontainers.MillraceContainer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.Http;
import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Map;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.utility.MountableFile;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.sqs.SqsClient;

/** The container for applications' tests, with real clients that do not retry. */
@Needs(Tool.DOCKER)
class MillraceContainerIT {
    @BeforeAll
    static void buildImage() {
        Images.prepare();
    }

    @Test
    void twoContainersServeEveryProtocolAtOnce() throws Exception {
        try (Network network = Network.newNetwork();
                MillraceContainer first = container()
                        .withAllowedHost("handler")
                        .withNetwork(network)
                        .withNetworkAliases("streams");
                MillraceContainer second = container()) {
            Startables.deepStart(first, second).join();

            useEveryProtocol(first);
            useEveryProtocol(second);

            assertThat(Shell.run(
                            "docker",
                            "run",
                            "--rm",
                            "--network",
                            network.getId(),
                            Images.SERVER,
                            "tail",
                            "orders",
                            "--endpoint",
                            "streams:7400"))
                    .contains("from-kafka", "from-kinesis", "from-sdk");
            assertThat(first.getInternalBootstrapServers()).isEqualTo("streams:19092");
            // The host can reach the addresses of Docker's default network, as other containers do.
            produce(second.getInternalBootstrapServers());
            assertThat(first.getLogs()).contains("there is no authentication");
            useHttps(second);
            seeWhatFirehoseDelivered(second);
            reachAnotherContainer(first, network);
        }
    }

    @Test
    void aFailedCommandFailsTheStart() {

        try (MillraceContainer container = container().withInitCommand("stream describe missing")) {
            assertThatThrownBy(container::start).hasStackTraceContaining("commands.millrace:3 failed");
        }
    }

    private static MillraceContainer container() {
        return new MillraceContainer(Images.SERVER)
                .withLabels(Images.LABELS)
                .withInitCommand("stream create orders --shards 1")
                .withInitCommand("queue create jobs --sqs");
    }

    private static void useEveryProtocol(MillraceContainer container) throws Exception {
        assertThat(produce(container.getBootstrapServers())).isZero();
        assertThat(Http.get(container.getSchemaRegistryUrl() + "/subjects")).isEqualTo("[]");
        try (KinesisClient kinesis =
                        aws(KinesisClient.builder().httpClientBuilder(UrlConnectionHttpClient.builder()), container);
                SqsClient sqs =
                        aws(SqsClient.builder().httpClientBuilder(UrlConnectionHttpClient.builder()), container);
                MillraceClient sdk = MillraceClient.builder()
                        .endpoint(container.getEndpoint())
                        .build()) {
            kinesis.putRecord(
                    put -> put.streamName("orders").partitionKey("key").data(SdkBytes.fromUtf8String("from-kinesis")));
            String url = sqs.getQueueUrl(queue -> queue.queueName("jobs")).queueUrl();
            assertThat(url).startsWith(container.getAwsEndpoint().toString());
            sqs.sendMessage(send -> send.queueUrl(url).messageBody("job"));
            assertThat(sqs.receiveMessage(receive -> receive.queueUrl(url)).messages())
                    .hasSize(1);
            try (Producer producer = sdk.producer("orders")) {
                producer.send("key", "from-sdk".getBytes(StandardCharsets.UTF_8))
                        .join();
            }
            assertThat(sdk.admin().clusterStatus().nodes().get(0).endpoint()).isEqualTo(container.getEndpoint());
        }
    }

    private static void useHttps(MillraceContainer container) throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        trusted.setCertificateEntry(
                "millrace",
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(
                                container.getCertificate().getBytes(StandardCharsets.US_ASCII))));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        try (KinesisClient kinesis = KinesisClient.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder().tlsTrustManagersProvider(trust::getTrustManagers))
                .endpointOverride(container.getAwsTlsEndpoint())
                .region(Region.EU_WEST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create("test", "test"))
                .build()) {
            assertThat(kinesis.describeStreamSummary(describe -> describe.streamName("orders"))
                            .streamDescriptionSummary()
                            .streamARN())
                    .startsWith("arn:aws:kinesis:eu-west-1:");
        }
    }

    /** The delivery stream has the default interval of five minutes. */
    private static void seeWhatFirehoseDelivered(MillraceContainer container) {
        assertThat(container.getDeliveredObjects("logs")).isEmpty();
        firehose(container, "CreateDeliveryStream", """
                {"DeliveryStreamName": "logs", "ExtendedS3DestinationConfiguration":
                  {"RoleARN": "arn:aws:iam::000000000000:role/any", "BucketARN": "arn:aws:s3:::logs", "Prefix": "app/"}}""");
        Await.until(
                "the delivery stream is active",
                () -> firehose(container, "DescribeDeliveryStream", "{\"DeliveryStreamName\": \"logs\"}")
                        .contains("\"ACTIVE\""));
        firehose(container, "PutRecord", "{\"DeliveryStreamName\": \"logs\", \"Record\": {\"Data\": \"aGVsbG8=\"}}");

        Await.until(
                "an object is delivered",
                () -> !container.getDeliveredObjects("logs").isEmpty());
        assertThat(container.getDeliveredObjects("logs")).hasSize(1).allSatisfy((key, object) -> {
            assertThat(key).startsWith("app/");
            assertThat(object).asString(StandardCharsets.UTF_8).isEqualTo("hello");
        });
    }

    private static String firehose(MillraceContainer container, String operation, String body) {
        return Http.send(HttpRequest.newBuilder(container.getAwsEndpoint())
                .header("X-Amz-Target", "Firehose_20150804." + operation)
                .header("Content-Type", "application/x-amz-json-1.1")
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /** The image has only a Java runtime, so the handler is a class of these tests. */
    private static void reachAnotherContainer(MillraceContainer container, Network network) throws Exception {
        String file = PrintingHandler.class.getName().replace('.', '/') + ".class";
        try (GenericContainer<?> handler = new GenericContainer<>(Images.SERVER)) {
            handler.withLabels(Images.LABELS)
                    .withNetwork(network)
                    .withNetworkAliases("handler")
                    .withCopyFileToContainer(MountableFile.forClasspathResource(file, 0644), "/handler/" + file)
                    .withCreateContainerCmdModifier(create ->
                            create.withEntrypoint("java").withCmd("-cp", "/handler", PrintingHandler.class.getName()))
                    .waitingFor(Wait.forLogMessage("listening.*", 1))
                    .start();
            ExecResult created = container.execInContainer(
                    "millrace",
                    "function",
                    "create",
                    "print",
                    "--stream",
                    "orders",
                    "--from",
                    "oldest",
                    "--url",
                    "http://handler:8080/");
            assertThat(created.getExitCode()).as(created.getStderr()).isZero();
            Await.until("the handler is called", () -> handler.getLogs().contains("stream/orders"), container::getLogs);
        }
    }

    private static long produce(String bootstrap) throws Exception {
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap, "retries", 0),
                new StringSerializer(),
                new StringSerializer())) {
            return producer.send(new ProducerRecord<>("orders", "from-kafka"))
                    .get()
                    .offset();
        }
    }

    static <B extends AwsClientBuilder<B, C>, C> C aws(B builder, MillraceContainer container) {
        return builder.endpointOverride(container.getAwsEndpoint())
                .region(Region.EU_WEST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create("test", "test"))
                .overrideConfiguration(settings -> settings.retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build();
    }
}
