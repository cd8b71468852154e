package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testcontainers.MillraceContainer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.sqs.SqsClient;

/**
 * A Spring Boot application in eu-west-1 that knows only the container's endpoint. {@link MillraceContainerIT} is the short test.
 *
 * <p>Two instances run with the Kinesis binder and an SQS listener, and one is killed. It needs Docker. {@code AwsSetupIT} is another
 * short test.
 */
@Tag("long")
@Needs(Tool.DOCKER)
class SpringApplicationIT {
    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final int SHARDS = 4;
    private static final int BATCH = 20;

    private final MillraceContainer millrace = new MillraceContainer(Images.SERVER).withLabels(Images.LABELS);
    private KinesisClient kinesis;
    private SqsClient sqs;

    @BeforeEach
    void start() {
        Images.prepare();
        millrace.start();
        kinesis = MillraceContainerIT.aws(
                KinesisClient.builder().httpClientBuilder(UrlConnectionHttpClient.builder()), millrace);
        sqs = MillraceContainerIT.aws(
                SqsClient.builder().httpClientBuilder(UrlConnectionHttpClient.builder()), millrace);
    }

    @AfterEach
    void stop() {
        millrace.close();
    }

    /** The binder's own consumer locks every shard that is free, so the second instance stands by. */
    @Test
    void withLocksOneInstanceReadsUntilItIsKilled() {
        try (Program first = application("locks-1", false)) {
            awaitStart(first);
            send("a");
            await("the first instance has every record", () -> processed(first).containsAll(all("a")), first);
            try (Program second = application("locks-2", false)) {
                awaitStart(second);
                send("b");
                await(
                        "the instances have every record",
                        () -> processed(first, second).containsAll(all("b")),
                        second);
                assertThat(second.output()).doesNotContain("RECORD ");

                takeOver(first, second);
                assertThat(second.output())
                        .as("it goes on from the checkpoints")
                        .doesNotContain("RECORD a-");

                // The binder repeats a batch until it has stored the checkpoint, and only logs why it could not.
                send("d");
                await(
                        "the survivor has the next records",
                        () -> processed(second).containsAll(all("d")),
                        second);
                assertThat(second.output().lines().filter(line -> line.startsWith("RECORD c-")))
                        .hasSize(BATCH);
                assertThat(first.output() + second.output()).doesNotContain("not supported");
            }
        }
    }

    @Test
    void withTheKclTwoInstancesShareTheShardsUntilOneIsKilled() {
        try (Program first = application("kcl-1", true)) {
            awaitStart(first);
            try (Program second = application("kcl-2", true);
                    DynamoDbClient dynamo = MillraceContainerIT.aws(
                            DynamoDbClient.builder().httpClientBuilder(UrlConnectionHttpClient.builder()), millrace)) {
                awaitStart(second);
                await("each instance has two leases", () -> leases(dynamo).equals(List.of(2L, 2L)), second);
                send("a");
                await(
                        "both instances read, and have every record",
                        () -> processed(first, second).containsAll(all("a"))
                                && Stream.of(first, second)
                                        .allMatch(it -> it.output().contains("RECORD ")),
                        second);

                takeOver(first, second);
            }
        }
    }

    private static List<Long> leases(DynamoDbClient dynamo) {
        if (!dynamo.listTables().tableNames().contains("billing")) {
            return List.of();
        }
        return List.copyOf(dynamo.scan(scan -> scan.tableName("billing")).items().stream()
                .filter(item -> item.containsKey("leaseOwner"))
                .collect(Collectors.groupingBy(item -> item.get("leaseOwner").s(), Collectors.counting()))
                .values());
    }

    private void takeOver(Program killed, Program survivor) {
        killed.kill();
        send("c");
        await("the survivor has every new record", () -> processed(survivor).containsAll(all("c")), survivor);
    }

    private void send(String batch) {
        String queue = sqs.getQueueUrl(get -> get.queueName("jobs")).queueUrl();
        for (int i = 0; i < BATCH; i++) {
            String text = batch + "-" + i;
            String hashKey =
                    BigInteger.valueOf(2L * (i % SHARDS) + 1).shiftLeft(125).toString();
            kinesis.putRecord(put -> put.streamARN("arn:aws:kinesis:eu-west-1:000000000000:stream/orders")
                    .partitionKey(text)
                    .explicitHashKey(hashKey)
                    .data(SdkBytes.fromUtf8String(text)));
            sqs.sendMessage(send -> send.queueUrl(queue).messageBody(text));
        }
    }

    private static List<String> all(String batch) {
        return IntStream.range(0, BATCH)
                .boxed()
                .flatMap(i -> Stream.of("RECORD " + batch + "-" + i, "MESSAGE " + batch + "-" + i))
                .toList();
    }

    private static Set<String> processed(Program... instances) {
        return Stream.of(instances).flatMap(it -> it.output().lines()).collect(Collectors.toSet());
    }

    private static void awaitStart(Program instance) {
        await("it has started", () -> instance.output().contains("Started OrdersApplication"), instance);
    }

    private static void await(String what, BooleanSupplier condition, Program instance) {
        Await.until(
                what,
                LIMIT,
                () -> {
                    assertThat(instance.isAlive()).as(instance::logTail).isTrue();
                    return condition.getAsBoolean();
                },
                instance::logTail);
    }

    private Program application(String name, boolean withKcl) {
        return Program.start(
                Path.of("target", "spring", name + ".log"),
                Path.of("target"),
                List.of(
                        "env",
                        "AWS_EC2_METADATA_DISABLED=true",
                        "AWS_REGION=eu-west-1",
                        "AWS_ACCESS_KEY_ID=any",
                        "AWS_SECRET_ACCESS_KEY=any",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "@" + Shell.home().resolve("testing/kinesis-libs/spring-application/target/applications.args"),
                        "io.millrace.kinesislibs.spring.OrdersApplication",
                        "--spring.cloud.aws.endpoint=" + millrace.getAwsEndpoint(),
                        "--spring.cloud.stream.bindings.orders-in-0.destination=orders",
                        "--spring.cloud.stream.bindings.orders-in-0.group=billing",
                        "--spring.cloud.stream.kinesis.binder.min-shard-count=" + SHARDS,
                        "--spring.cloud.stream.kinesis.binder.kpl-kcl-enabled=" + withKcl,
                        "--logging.level.org.springframework.integration.aws=INFO",
                        "--logging.level.io.millrace=INFO"));
    }
}
