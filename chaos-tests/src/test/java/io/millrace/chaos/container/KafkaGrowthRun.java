package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;

/** The growth of {@link GrowthRun} on Apache Kafka, which is measured before, during and after an even reassignment. */
final class KafkaGrowthRun {
    private static final String BOOTSTRAP = Namespaces.address(1) + ":9092";

    private final Namespaces namespaces;
    private final int megabits;
    private final String classPath;
    private final Admin admin = Admin.create(Map.of("bootstrap.servers", BOOTSTRAP, "default.api.timeout.ms", 300_000));
    private int brokers;

    private KafkaGrowthRun(Namespaces namespaces, int megabits, String classPath) {
        this.namespaces = namespaces;
        this.megabits = megabits;
        this.classPath = classPath;
    }

    /** The arguments are those of {@link GrowthRun}, and the class path of a broker. */
    public static void main(String[] arguments) {
        try {
            new KafkaGrowthRun(new Namespaces(arguments[0]), Integer.parseInt(arguments[1]), arguments[3])
                    .run(Stream.of(arguments[2].split(","))
                            .map(Integer::valueOf)
                            .toList());
            System.exit(0);
        } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private void run(List<Integer> sizes) throws IOException, InterruptedException {
        growTo(3);
        join(admin.createTopics(List.of(new NewTopic(EvenLoad.TOPIC, assignment())))
                .all());
        EvenLoad load = new EvenLoad(BOOTSTRAP);
        measure(load, "at first");
        for (int size : sizes) {
            growTo(size);
            measure(load, "before the reassignment");
            Map<TopicPartition, Optional<NewPartitionReassignment>> plan = new HashMap<>();
            assignment()
                    .forEach((partition, replicas) -> plan.put(
                            new TopicPartition(EvenLoad.TOPIC, partition),
                            Optional.of(new NewPartitionReassignment(replicas))));
            join(admin.alterPartitionReassignments(plan).all());
            measure(load, "while old records are copied");
            load.setFullSpeed(false);
            namespaces.cap(GrowthRun.UNCAPPED);
            await(
                    "the copies end",
                    () -> join(admin.listPartitionReassignments().reassignments())
                            .isEmpty());
            await(
                    "the preferred replicas lead",
                    () -> join(admin.electLeaders(ElectionType.PREFERRED, null).partitions())
                            .isEmpty());
            measure(load, "after the reassignment");
        }
        load.stop();
    }

    /** Every broker leads and follows the same number of partitions. */
    private Map<Integer, List<Integer>> assignment() {
        return IntStream.range(0, EvenLoad.PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(
                        partition -> partition,
                        partition -> IntStream.range(partition, partition + 3)
                                .mapToObj(place -> place % brokers + 1)
                                .toList()));
    }

    private void measure(EvenLoad load, String when) {
        namespaces.cap(megabits);
        load.setFullSpeed(true);
        load.megabytesPerSecond(GrowthRun.WARM_UP);
        System.out.printf(
                "%s%d Kafka brokers: %.1f MB/s %s%n",
                GrowthRun.FIGURE, brokers, load.megabytesPerSecond(GrowthRun.MEASUREMENT), when);
    }

    private void growTo(int size) throws IOException {
        while (brokers < size) {
            int number = ++brokers;
            String address = Namespaces.address(number);
            String settings = Files.writeString(Path.of(number + ".properties"), """
                    node.id=%1$d
                    process.roles=broker%2$s
                    listeners=PLAINTEXT://%3$s:9092%4$s
                    controller.listener.names=CONTROLLER
                    controller.quorum.voters=1@%5$s:9093
                    log.dirs=n%1$d
                    log.cleaner.enable=false
                    min.insync.replicas=2
                    """.formatted(
                                    number,
                                    number == 1 ? ",controller" : "",
                                    address,
                                    number == 1 ? ",CONTROLLER://" + address + ":9093" : "",
                                    Namespaces.address(1)))
                    .toString();
            try (Program format =
                    start(number, "kafka.tools.StorageTool", "format", "-t", "A".repeat(21) + "w", "-c", settings)) {
                assertThat(format.exitCode(GrowthRun.TIMEOUT))
                        .as(format::logTail)
                        .isZero();
            }
            start(number, "kafka.Kafka", settings);
        }
        await("the brokers join", () -> join(admin.describeCluster().nodes()).size() == size);
    }

    private Program start(int number, String... mainClassAndArguments) {
        Path directory = Path.of("").toAbsolutePath();
        return Program.start(
                directory.resolve("n" + number + ".log"),
                directory,
                namespaces.javaWith(classPath, number, List.of(), mainClassAndArguments));
    }

    private static void await(String what, BooleanSupplier condition) {
        Await.until(what, GrowthRun.TIMEOUT, Duration.ofSeconds(1), condition, () -> "");
    }

    private static <T> T join(KafkaFuture<T> result) {
        return result.toCompletionStage().toCompletableFuture().join();
    }
}
