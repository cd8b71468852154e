package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.testcontainers.MillraceContainer;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.Http;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;
import org.testcontainers.lifecycle.Startables;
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
                MillraceContainer first = container().withNetwork(network).withNetworkAliases("streams");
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
                .withInitCommand("queue create jobs");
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

    private static <B extends AwsClientBuilder<B, C>, C> C aws(B builder, MillraceContainer container) {
        return builder.endpointOverride(container.getAwsEndpoint())
                .region(Region.US_EAST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create("test", "test"))
                .overrideConfiguration(settings -> settings.retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build();
    }
}
