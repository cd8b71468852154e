package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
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
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.BatchResultErrorEntry;
import software.amazon.awssdk.services.sqs.model.ListMessageMoveTasksResultEntry;
import software.amazon.awssdk.services.sqs.model.Message;
import software.amazon.awssdk.services.sqs.model.MessageAttributeValue;
import software.amazon.awssdk.services.sqs.model.MessageSystemAttributeName;
import software.amazon.awssdk.services.sqs.model.QueueAttributeName;
import software.amazon.awssdk.services.sqs.model.QueueDoesNotExistException;
import software.amazon.awssdk.services.sqs.model.SendMessageBatchRequestEntry;
import software.amazon.awssdk.services.sqs.model.SendMessageBatchResponse;
import software.amazon.awssdk.services.sqs.model.SendMessageResponse;
import software.amazon.awssdk.services.sqs.model.SqsException;

/**
 * SQS with real clients on three servers. The SDK for Java verifies the MD5 digests of all that it sends and receives.
 *
 * <p>With the external tools, Celery also runs with a queue as its broker.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.CONCURRENT)
class SqsIT {

    private static final Path SCRIPTS =
            Path.of("../..", "endpoints/gateway/src/it/clients").toAbsolutePath();
    private static final String ARN = "arn:aws:sqs:us-east-1:000000000000:";
    private static final String INVALID = "InvalidParameterValue";
    private static final String DENIED = "AccessDenied";

    private Path data;
    private TestCluster cluster;
    private MillraceClient operator;
    private NewAccessKey admin;
    private SqsClient sqs;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        data = directory;
        cluster = TestCluster.builder(directory)
                .servers(3)
                .unlimited()
                .setting("gateway.authentication", "required")
                .start();
        operator = MillraceClient.builder().endpoints(cluster.endpoints()).build();
        admin = cluster.key("root", "Administrator");
        sqs = client(0, admin.key().id(), admin.secret());
    }

    @AfterAll
    void stop() {
        sqs.close();
        operator.close();
        cluster.close();
    }

    @Test
    void messagesKeepTheirAttributesAcrossServers() {
        String url = create("plain", Map.of());
        Map<String, MessageAttributeValue> attributes = Map.of(
                "app.size",
                        MessageAttributeValue.builder()
                                .dataType("Number.float")
                                .stringValue("1.50")
                                .build(),
                "app.key",
                        MessageAttributeValue.builder()
                                .dataType("Binary")
                                .binaryValue(SdkBytes.fromByteArray(new byte[] {0, -1}))
                                .build(),
                "Zone",
                        MessageAttributeValue.builder()
                                .dataType("String")
                                .stringValue("Zürich")
                                .build());
        String id = sqs.sendMessage(r -> r.queueUrl(url).messageBody("hello").messageAttributes(attributes))
                .messageId();
        sqs.sendMessage(r -> r.queueUrl(url).messageBody("later").delaySeconds(900));

        try (SqsClient other = client(2, admin.key().id(), admin.secret())) {
            assertThat(other.getQueueUrl(r -> r.queueName("plain")).queueUrl())
                    .isEqualTo(cluster.gateway(2) + "/000000000000/plain");
            Message message = other.receiveMessage(r -> r.queueUrl(url)
                            .waitTimeSeconds(20)
                            .maxNumberOfMessages(10)
                            .messageAttributeNames("app.*")
                            .messageSystemAttributeNames(MessageSystemAttributeName.ALL))
                    .messages()
                    .get(0);
            assertThat(message.messageId()).isEqualTo(id);
            assertThat(message.messageAttributes())
                    .containsOnlyKeys("app.size", "app.key")
                    .containsEntry("app.key", attributes.get("app.key"));
            assertThat(message.attributesAsStrings())
                    .containsEntry("ApproximateReceiveCount", "1")
                    .containsEntry("SenderId", "user/root");
            assertThat(counts(url)).containsExactly("0", "1", "1");
            other.deleteMessage(r -> r.queueUrl(url).receiptHandle(message.receiptHandle()));
            fails(
                    INVALID,
                    () -> sqs.changeMessageVisibility(r -> r.queueUrl(url)
                            .receiptHandle(message.receiptHandle())
                            .visibilityTimeout(1)));
        }
        assertThat(counts(url)).containsExactly("0", "0", "1");
        sqs.purgeQueue(r -> r.queueUrl(url));
        assertThat(counts(url)).containsExactly("0", "0", "0");
    }

    @Test
    void aMessageTakesTheTraceIdOfItsRequestAndAttributeNamesInAnyScript() {
        String url = create("traced", Map.of());
        Map<String, MessageAttributeValue> attributes = Map.of(
                "größe.大小",
                MessageAttributeValue.builder()
                        .dataType("String")
                        .stringValue("x")
                        .build());
        sqs.sendMessage(r -> r.queueUrl(url)
                .messageBody("hello")
                .messageAttributes(attributes)
                .overrideConfiguration(call -> call.putHeader("X-Amzn-Trace-Id", "Root=1-2-3")));

        Message message = sqs.receiveMessage(r -> r.queueUrl(url)
                        .visibilityTimeout(0)
                        .messageAttributeNames("All")
                        .messageSystemAttributeNames(MessageSystemAttributeName.ALL))
                .messages()
                .get(0);
        assertThat(message.messageAttributes()).isEqualTo(attributes);
        assertThat(message.attributesAsStrings()).containsEntry("AWSTraceHeader", "Root=1-2-3");
        assertThat(operator.queues().peek("traced", ReceiveOptions.upTo(1)))
                .map(QueueMessage::traceHeader)
                .containsExactly("Root=1-2-3");

        sqs.changeMessageVisibility(
                r -> r.queueUrl(url).receiptHandle(message.receiptHandle()).visibilityTimeout(600));
        assertThat(counts(url)).as("hidden again after its timeout").containsExactly("0", "1", "0");
    }

    @Test
    void noQueueHasAReceiveLimitByDefault() {
        create("from-sqs", Map.of());
        operator.queues().create("from-sdk", QueueSettings.defaults());
        assertThat(Stream.of("from-sqs", "from-sdk"))
                .map(name -> operator.queues()
                        .describe(name)
                        .settings()
                        .maxReceiveCount()
                        .orElseThrow())
                .containsExactly(0, 0);
    }

    @Test
    void theLargestMessageAndABinaryOneArrive() {
        String url = create("sizes", Map.of());
        String largest = "é".repeat(1 << 19);
        sqs.sendMessage(r -> r.queueUrl(url).messageBody(largest));
        assertThat(receive(url).body()).isEqualTo(largest);
        fails(INVALID, () -> sqs.sendMessage(r -> r.queueUrl(url).messageBody(largest + "x")));

        operator.queues().send("sizes", NewMessage.of(new byte[] {0, -1}));
        Message binary = receive(url);
        assertThat(binary.body()).isEqualTo("AP8=");
        assertThat(binary.attributesAsStrings()).containsEntry("BodyEncoding", "base64");
    }

    @Test
    void aFifoQueueDeduplicatesAndLocksGroups() {
        String url = create("orders.fifo", Map.of("FifoQueue", "true", "ContentBasedDeduplication", "true"));
        SendMessageResponse first =
                sqs.sendMessage(r -> r.queueUrl(url).messageBody("a1").messageGroupId("a"));
        assertThat(sqs.sendMessage(r -> r.queueUrl(url).messageBody("a1").messageGroupId("a"))
                        .sequenceNumber())
                .isEqualTo(first.sequenceNumber());
        sqs.sendMessage(r -> r.queueUrl(url).messageBody("a2").messageGroupId("a"));
        sqs.sendMessage(r -> r.queueUrl(url).messageBody("b1").messageGroupId("b"));

        Message held = receive(url);
        assertThat(List.of(held.body(), receive(url).body())).containsExactly("a1", "b1");
        assertThat(sqs.receiveMessage(r -> r.queueUrl(url)).hasMessages()).isFalse();
        sqs.deleteMessage(r -> r.queueUrl(url).receiptHandle(held.receiptHandle()));
        assertThat(receive(url).body()).isEqualTo("a2");
        fails("MissingParameter", () -> sqs.sendMessage(r -> r.queueUrl(url).messageBody("x")));
        fails(
                INVALID,
                () -> sqs.sendMessage(r ->
                        r.queueUrl(url).messageBody("x").messageGroupId("a").delaySeconds(1)));
    }

    @Test
    void deadLettersMoveAndReturn() {
        String dead = create("dead", Map.of());
        fails(INVALID, () -> sqs.startMessageMoveTask(r -> r.sourceArn(ARN + "dead")));
        String url = create("flaky", Map.of("RedrivePolicy", redrive("dead"), "VisibilityTimeout", "0"));
        String id = sqs.sendMessage(r -> r.queueUrl(url).messageBody("poison")).messageId();
        receive(url);
        Await.until(
                "the message is a dead letter",
                () -> !sqs.receiveMessage(r -> r.queueUrl(url)).hasMessages()
                        && counts(dead).get(0).equals("1"));
        Message letter = sqs.receiveMessage(r -> r.queueUrl(dead)
                        .visibilityTimeout(0)
                        .messageSystemAttributeNames(MessageSystemAttributeName.ALL))
                .messages()
                .get(0);
        assertThat(letter.messageId()).isEqualTo(id);
        assertThat(letter.attributesAsStrings()).containsEntry("DeadLetterQueueSourceArn", ARN + "flaky");

        String handle = sqs.startMessageMoveTask(r -> r.sourceArn(ARN + "dead")).taskHandle();
        assertThat(receive(url).body()).isEqualTo("poison");
        Supplier<ListMessageMoveTasksResultEntry> task = () -> sqs.listMessageMoveTasks(r -> r.sourceArn(ARN + "dead"))
                .results()
                .get(0);
        Await.until("the task is completed", () -> task.get().status().equals("COMPLETED"));
        assertThat(task.get().approximateNumberOfMessagesMoved()).isEqualTo(1);
        fails("ResourceNotFoundException", () -> sqs.cancelMessageMoveTask(r -> r.taskHandle(handle)));
    }

    @Test
    void aQueueThatIsCreatedAgainIsTheSameOrEmpty() {
        String url = create("again", Map.of("DelaySeconds", "0"));
        sqs.sendMessage(r -> r.queueUrl(url).messageBody("old"));
        assertThat(create("again", Map.of("VisibilityTimeout", "30"))).isEqualTo(url);
        fails("QueueAlreadyExists", () -> create("again", Map.of("DelaySeconds", "1")));
        String handle = receive(url).receiptHandle();

        sqs.deleteQueue(r -> r.queueUrl(url));
        assertThatThrownBy(() -> sqs.sendMessage(r -> r.queueUrl(url).messageBody("lost")))
                .isInstanceOf(QueueDoesNotExistException.class);
        create("again", Map.of());
        assertThat(counts(url)).containsExactly("0", "0", "0");
        fails(
                "ReceiptHandleIsInvalid",
                () -> sqs.deleteMessage(r -> r.queueUrl(url).receiptHandle(handle)));
    }

    @Test
    void invalidRequestsGetTheErrorsOfSqs() {
        String url = create("strict", Map.of("MaximumMessageSize", "1024"));
        fails(INVALID, () -> create("no.dots", Map.of()));
        fails("InvalidAttributeName", () -> create("x", Map.of("Color", "red")));
        fails("InvalidAttributeValue", () -> create("x", Map.of("DelaySeconds", "901")));
        fails("InvalidAttributeValue", () -> create("x", Map.of("Policy", "{}")));
        fails(INVALID, () -> create("x", Map.of("RedrivePolicy", redrive("absent"))));
        fails(INVALID, () -> create("x.fifo", Map.of("FifoQueue", "true", "RedrivePolicy", redrive("strict"))));
        sqs.setQueueAttributes(r -> r.queueUrl(url)
                .attributesWithStrings(Map.of("RedriveAllowPolicy", "{\"redrivePermission\":\"denyAll\"}")));
        fails(INVALID, () -> create("x", Map.of("RedrivePolicy", redrive("strict"))));
        fails(INVALID, () -> sqs.receiveMessage(r -> r.queueUrl(url).maxNumberOfMessages(11)));
        fails(
                "InvalidAttributeName",
                () -> sqs.getQueueAttributes(r -> r.queueUrl(url).attributeNamesWithStrings("Color")));
        fails(
                "AWS.SimpleQueueService.UnsupportedOperation",
                () -> sqs.removePermission(r -> r.queueUrl(url).label("a")));
        fails(
                "AWS.SimpleQueueService.BatchEntryIdsNotDistinct",
                () -> sqs.sendMessageBatch(r -> r.queueUrl(url).entries(entry("a", "1"), entry("a", "2"))));
        try (SqsClient forger = client(0, admin.key().id(), "wrong")) {
            fails("SignatureDoesNotMatch", forger::listQueues);
        }

        SendMessageBatchResponse batch = sqs.sendMessageBatch(r ->
                r.queueUrl(url).entries(entry("long", "x".repeat(1025)), entry("good", "x"), entry("control", "\0")));
        assertThat(batch.failed())
                .extracting(BatchResultErrorEntry::code)
                .containsExactly(INVALID, "InvalidMessageContents");
        assertThat(batch.successful())
                .singleElement()
                .satisfies(it -> assertThat(it.id()).isEqualTo("good"));
    }

    @Test
    void policiesDecideByActionNameAndTag() {
        String secret = sqs.createQueue(r -> r.queueName("team-secret").tags(Map.of("pii", "true")))
                .queueUrl();
        String foreign = create("foreign", Map.of());
        operator.access().putPolicy("team", """
                {"Version": "2012-10-17", "Statement": [
                  {"Effect": "Allow", "Action": "sqs:*", "Resource": "arn:aws:sqs:*:*:team-*"},
                  {"Effect": "Deny", "Action": "*", "Resource": "*", "Condition": {"StringEquals": {"aws:ResourceTag/pii": "true"}}}]}
                """);
        NewAccessKey key = cluster.key("member", "team");
        try (SqsClient member = client(0, key.key().id(), key.secret())) {
            String own = member.createQueue(r -> r.queueName("team-jobs")).queueUrl();
            member.sendMessage(r -> r.queueUrl(own).messageBody("allowed"));
            fails("AWS.SimpleQueueService.NonExistentQueue", () -> member.getQueueUrl(r -> r.queueName("team-absent")));
            fails(DENIED, () -> member.createQueue(r -> r.queueName("other")));
            fails(DENIED, member::listQueues);
            fails(DENIED, () -> member.receiveMessage(r -> r.queueUrl(secret)));
            fails(DENIED, () -> member.sendMessage(r -> r.queueUrl(foreign).messageBody("x")));
            fails(
                    DENIED,
                    () -> member.setQueueAttributes(
                            r -> r.queueUrl(own).attributesWithStrings(Map.of("RedrivePolicy", redrive("foreign")))));

            sqs.setQueueAttributes(
                    r -> r.queueUrl(foreign).attributesWithStrings(Map.of("Policy", """
                    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "%sforeign",
                      "Principal": {"AWS": "arn:aws:iam::000000000000:user/member"}}]}
                    """.formatted(ARN))));
            Await.until(
                    "the queue's policy applies",
                    () -> catchThrowable(() ->
                                    member.sendMessage(r -> r.queueUrl(foreign).messageBody("x")))
                            == null);
            fails(DENIED, () -> member.receiveMessage(r -> r.queueUrl(foreign)));
        }
    }

    @Test
    void anEncryptedQueueLeavesNoMessageReadableOnDisk() throws IOException {
        String open = create("unsealed", Map.of());
        String sealed = create("sealed", Map.of("SqsManagedSseEnabled", "true"));
        sqs.sendMessage(r -> r.queueUrl(open).messageBody("readable-4711"));
        sqs.sendMessage(r -> r.queueUrl(sealed).messageBody("confidential-0815").delaySeconds(1));
        assertThat(receive(sealed).body()).isEqualTo("confidential-0815");
        assertThat(isOnDisk("readable-4711")).isTrue();
        assertThat(isOnDisk("confidential-0815")).isFalse();
    }

    /** Searches the logs of the replica groups, which hold all messages. */
    private boolean isOnDisk(String text) throws IOException {
        try (Stream<Path> files = Files.find(
                data,
                Integer.MAX_VALUE,
                (file, attributes) -> file.getFileName().toString().startsWith("log_"))) {
            for (Path file : files.toList()) {
                if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains(text)) {
                    return true;
                }
            }
            return false;
        }
    }

    @Test
    void theStreamOfAQueueIsInternal() {
        create("hidden", Map.of());
        try (KinesisClient kinesis =
                KinesisConnections.sync(cluster.gateway(0), admin.key().id(), admin.secret())) {
            assertThat(kinesis.listStreams().streamNames()).doesNotContain("queue.hidden");
            assertThatThrownBy(() -> kinesis.putRecord(
                            r -> r.streamName("queue.hidden").partitionKey("k").data(SdkBytes.fromUtf8String("x"))))
                    .hasMessageContaining("only servers may use it");
        }
        assertThatThrownBy(() -> operator.admin().deleteStream("queue.hidden"))
                .hasMessageContaining("only servers may use it");
    }

    @Test
    @Needs(Tool.NODE)
    void javaScriptAndSqsConsumer() throws IOException {
        Path folder = SCRIPTS.resolve("node-queues");
        Path script = NpmPackage.install(folder).resolve("queues.mjs").toAbsolutePath();
        Files.copy(folder.resolve("queues.mjs"), script, StandardCopyOption.REPLACE_EXISTING);
        run("node", script);
    }

    /** The distribution's Python comes first, because its older boto3 uses the query protocol. */
    @Test
    @Needs(Tool.BOTO3)
    void boto3() {
        run(
                Files.isDirectory(Path.of("/usr/lib/python3/dist-packages/boto3")) ? "/usr/bin/python3" : "python3",
                SCRIPTS.resolve("sqs_boto3.py"));
    }

    @Test
    @Needs(Tool.AWS_CLI)
    void awsCli() {
        run("bash", SCRIPTS.resolve("sqs-cli.sh"));
    }

    @Test
    @Tag("external-tools")
    @Needs(Tool.CELERY)
    void celery() {
        run(Tool.CELERY.path().resolveSibling("python3").toString(), SCRIPTS.resolve("celery_tasks.py"));
    }

    private void run(String interpreter, Path script) {
        List<String> command = List.of(
                "env",
                "-u",
                "AWS_PROFILE",
                "-u",
                "AWS_SESSION_TOKEN",
                "AWS_ACCESS_KEY_ID=" + admin.key().id(),
                "AWS_SECRET_ACCESS_KEY=" + admin.secret(),
                "AWS_REGION=us-east-1",
                "AWS_DEFAULT_REGION=us-east-1",
                "AWS_CONFIG_FILE=/dev/null",
                "AWS_EC2_METADATA_DISABLED=true",
                "AWS_ENDPOINT_URL=" + cluster.gateway(1),
                interpreter,
                script.toString(),
                cluster.gateway(1).toString());
        try (Program program =
                Program.start(Path.of("target", script.getFileName() + ".log"), Path.of("target"), command)) {
            assertThat(program.exitCode(Duration.ofMinutes(3)))
                    .as(program::output)
                    .isZero();
            assertThat(program.output()).contains("all checks passed");
        }
    }

    private SqsClient client(int server, String keyId, String secret) {
        return SqsClient.builder()
                .endpointOverride(cluster.gateway(server))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(keyId, secret)))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build();
    }

    private String create(String name, Map<String, String> attributes) {
        return sqs.createQueue(r -> r.queueName(name).attributesWithStrings(attributes))
                .queueUrl();
    }

    private Message receive(String url) {
        return sqs.receiveMessage(r -> r.queueUrl(url).waitTimeSeconds(20))
                .messages()
                .get(0);
    }

    /** Returns the numbers of available, in-flight and delayed messages. */
    private List<String> counts(String url) {
        Map<String, String> attributes = sqs.getQueueAttributes(
                        r -> r.queueUrl(url).attributeNames(QueueAttributeName.ALL))
                .attributesAsStrings();
        return Stream.of("", "NotVisible", "Delayed")
                .map(kind -> attributes.get("ApproximateNumberOfMessages" + kind))
                .toList();
    }

    private static String redrive(String target) {
        return "{\"deadLetterTargetArn\":\"" + ARN + target + "\",\"maxReceiveCount\":\"1\"}";
    }

    private static SendMessageBatchRequestEntry entry(String id, String body) {
        return SendMessageBatchRequestEntry.builder().id(id).messageBody(body).build();
    }

    private static void fails(String code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        SqsException.class,
                        e -> assertThat(e.awsErrorDetails().errorCode())
                                .as(e.getMessage())
                                .isEqualTo(code));
    }
}
