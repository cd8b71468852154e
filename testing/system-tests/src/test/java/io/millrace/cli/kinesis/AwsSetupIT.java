package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.CommandLineHarness;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.xerial.snappy.SnappyInputStream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.firehose.FirehoseClient;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.StreamMode;
import software.amazon.awssdk.services.kinesis.model.StreamStatus;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.InvalidAttributeNameException;
import software.amazon.awssdk.services.sqs.model.InvalidAttributeValueException;
import software.amazon.awssdk.services.sqs.model.PurgeQueueInProgressException;
import software.amazon.awssdk.services.sqs.model.QueueDeletedRecentlyException;
import software.amazon.awssdk.services.sts.StsClient;

/** What applications in eu-west-1 do before their first record, on a server that follows their region and is strict. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AwsSetupIT {

    private static final String ROLE = "arn:aws:iam::000000000000:role/any";

    private TestCluster cluster;
    private KinesisClient kinesis;
    private SqsClient sqs;
    private FirehoseClient firehose;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        cluster = TestCluster.builder(directory)
                .unlimited()
                .setting("gateway.follow-region", "true")
                .setting("gateway.strict", "true")
                .setting("delivery.max-freshness", "1s")
                .setting("delivery.functions", "handler=http://127.0.0.1:1/")
                .start();
        kinesis = client(KinesisClient.builder());
        sqs = client(SqsClient.builder());
        firehose = client(FirehoseClient.builder());
    }

    @AfterAll
    void stop() {
        kinesis.close();
        sqs.close();
        firehose.close();
        cluster.close();
    }

    private <B extends AwsClientBuilder<B, C> & AwsSyncClientBuilder<B, C>, C> C client(B builder) {
        return builder.endpointOverride(cluster.gateway(0))
                .region(Region.EU_WEST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create("any", "any"))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build();
    }

    private static String arn(String region, String stream) {
        return "arn:aws:kinesis:" + region + ":000000000000:stream/" + stream;
    }

    @Test
    void aStreamWithOnlyANameHasFourShardsOnDemand() {
        kinesis.createStream(create -> create.streamName("named"));
        Await.until(
                "the stream is active",
                () -> kinesis.describeStreamSummary(describe -> describe.streamName("named"))
                                .streamDescriptionSummary()
                                .streamStatus()
                        == StreamStatus.ACTIVE);

        var stream = kinesis.describeStreamSummary(describe -> describe.streamName("named"))
                .streamDescriptionSummary();
        assertThat(stream.openShardCount()).isEqualTo(4);
        assertThat(stream.streamModeDetails().streamMode()).isEqualTo(StreamMode.ON_DEMAND);
        assertThatThrownBy(() -> kinesis.createStream(create -> create.streamName("uncounted")
                        .streamModeDetails(mode -> mode.streamMode(StreamMode.PROVISIONED))))
                .hasMessageContaining("shardCount");
    }

    @Test
    void arnsHaveTheCallersRegionAndMayHaveTheClusters() {
        kinesis.createStream(create -> create.streamName("regional").shardCount(1));
        for (String region : List.of("eu-west-1", "us-east-1")) {
            assertThat(kinesis.describeStreamSummary(describe -> describe.streamARN(arn(region, "regional")))
                            .streamDescriptionSummary()
                            .streamARN())
                    .isEqualTo(arn("eu-west-1", "regional"));

            String dead = "arn:aws:sqs:" + region + ":000000000000:dead";
            sqs.createQueue(create -> create.queueName("dead"));
            String url =
                    queue(region, "RedrivePolicy", "{\"maxReceiveCount\":1,\"deadLetterTargetArn\":\"" + dead + "\"}");
            assertThat(attribute(url, "RedrivePolicy")).contains("arn:aws:sqs:eu-west-1:000000000000:dead");
        }
        assertThatThrownBy(() -> cluster.kinesis()
                        .sdk()
                        .describeStreamSummary(describe -> describe.streamARN(arn("ap-south-1", "regional"))))
                .hasMessageContainingAll("'ap-south-1'", "us-east-1", "gateway.region");
    }

    private String queue(String name, String attribute, String value) {
        return sqs.createQueue(create -> create.queueName(name).attributesWithStrings(Map.of(attribute, value)))
                .queueUrl();
    }

    private String attribute(String url, String name) {
        return sqs.getQueueAttributes(get -> get.queueUrl(url).attributeNamesWithStrings(name))
                .attributesAsStrings()
                .getOrDefault(name, "");
    }

    @Test
    void aQueuePolicyMayHaveAmazonsKeysButNoMisspelledOne() {
        String policy = """
                {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},\
                "Action":"sqs:SendMessage","Resource":"arn:aws:sqs:eu-west-1:000000000000:subscribed",\
                "Condition":{"ArnLike":{"aws:SourceArn":"arn:aws:sns:eu-west-1:000000000000:orders"}}}]}""";

        assertThat(attribute(queue("subscribed", "Policy", policy), "Policy")).isEqualTo(policy);
        assertThatThrownBy(() -> queue("misspelled", "Policy", policy.replace("SourceArn", "SorceArn")))
                .isInstanceOf(InvalidAttributeValueException.class);
    }

    @Test
    void anyRoleCanBeAssumedWhereAnyCredentialsAreAccepted() {
        try (StsClient sts = client(StsClient.builder())) {
            var session = sts.assumeRole(assume -> assume.roleArn("arn:aws:iam::123456789012:role/team/reader")
                    .roleSessionName("test")
                    .externalId("partner"));

            assertThat(session.assumedRoleUser().arn()).isEqualTo("arn:aws:sts::123456789012:assumed-role/reader/test");
            assertThat(session.credentials().expiration()).isInTheFuture();
        }
    }

    @Test
    void theClientOfS3ShowsThatItsServiceIsMissing() {
        try (S3Client s3 = client(S3Client.builder().forcePathStyle(true))) {
            assertThatThrownBy(() -> s3.createBucket(create -> create.bucket("logs")))
                    .hasMessageContaining("Millrace does not provide S3");
        }
    }

    @Test
    void sqsHasAmazonsPausesAndChecks() {
        String url = queue("paused", "DelaySeconds", "0");
        sqs.purgeQueue(purge -> purge.queueUrl(url));
        assertThatThrownBy(() -> sqs.purgeQueue(purge -> purge.queueUrl(url)))
                .isInstanceOf(PurgeQueueInProgressException.class);
        sqs.deleteQueue(delete -> delete.queueUrl(url));
        assertThatThrownBy(() -> queue("paused", "DelaySeconds", "0"))
                .isInstanceOf(QueueDeletedRecentlyException.class);
        assertThatThrownBy(() -> queue("standard", "FifoQueue", "false"))
                .isInstanceOf(InvalidAttributeNameException.class);
    }

    @Test
    void theCommandLineCreatesQueuesAsSqsDoesOrSaysWhatDiffers() {
        assertThat(create("amazon.fifo", "--sqs")).isEmpty();
        assertThat(create("own.fifo")).isEmpty();
        assertThat(create("limited", "--sqs", "--max-receives", "3")).contains("--dead-letter-queue");

        assertThat(attribute("amazon.fifo", "FifoQueue")).isEqualTo("true");
        assertThat(attribute("own.fifo", "FifoQueue")).isEqualTo("true");
        sqs.sendMessage(send -> send.queueUrl("amazon.fifo")
                .messageBody("a")
                .messageGroupId("a")
                .messageDeduplicationId("a"));
        for (int receive = 0; receive < 25; receive++) {
            assertThat(sqs.receiveMessage(take -> take.queueUrl("amazon.fifo")
                                    .visibilityTimeout(0)
                                    .waitTimeSeconds(5))
                            .messages())
                    .hasSize(1);
        }
    }

    /** Returns what the command writes to standard error. */
    private String create(String... words) {
        try (CommandLineHarness cli = CommandLineHarness.connected()) {
            cli.run(Stream.concat(Stream.of("queue", "create", "--endpoint", cluster.endpoint()), Stream.of(words))
                    .toArray(String[]::new));
            return cli.err;
        }
    }

    @Test
    void aDeliveryStreamWritesSnappyAsAmazonDoesAndHidesItsStream() throws IOException {
        firehose.createDeliveryStream(create -> create.deliveryStreamName("snappy")
                .extendedS3DestinationConfiguration(s3 -> s3.roleARN(ROLE)
                        .bucketARN("arn:aws:s3:::snappy")
                        .bufferingHints(hints -> {})
                        .compressionFormat("Snappy")));
        Await.until(
                "it is active",
                () -> firehose.describeDeliveryStream(describe -> describe.deliveryStreamName("snappy"))
                        .deliveryStreamDescription()
                        .deliveryStreamStatusAsString()
                        .equals("ACTIVE"));
        String text = "more than one block ".repeat(5000);
        firehose.putRecord(
                put -> put.deliveryStreamName("snappy").record(record -> record.data(SdkBytes.fromUtf8String(text))));

        Await.until("an object is delivered", () -> !objects().isEmpty());
        try (InputStream in =
                new SnappyInputStream(Files.newInputStream(objects().get(0)))) {
            assertThat(in).asString(StandardCharsets.UTF_8).isEqualTo(text);
        }
        assertThat(kinesis.listStreams().streamNames()).doesNotContain("firehose.snappy");
        assertThat(kinesis.listShards(list -> list.streamName("firehose.snappy"))
                        .shards())
                .isNotEmpty();
    }

    private List<Path> objects() {
        try (Stream<Path> files = Files.walk(cluster.delivered())) {
            return files.filter(file -> file.toString().endsWith(".snappy")).toList();
        } catch (IOException | UncheckedIOException filesComeAndGo) {
            return List.of();
        }
    }

    @Test
    void mappingsHaveTheStatusesAndMembersOfLambda() throws Exception {
        queue("mapped", "DelaySeconds", "0");

        HttpResponse<String> created = createMapping("mapped");
        assertThat(created.statusCode()).as(created.body()).isEqualTo(202);
        assertThat(created.body()).contains("\"USER_INITIATED\"").doesNotContain("LastProcessingResult");
        assertThat(createMapping("missing").body())
                .startsWith("{\"Type\":\"User\",\"__type\":\"InvalidParameterValueException\"");
    }

    private HttpResponse<String> createMapping(String queue) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(cluster.gateway(0).resolve("/2015-03-31/event-source-mappings"))
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{\"FunctionName\":\"handler\",\"EventSourceArn\":\"arn:aws:sqs:us-east-1:000000000000:" + queue
                                + "\"}"))
                .build();
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString());
    }
}
