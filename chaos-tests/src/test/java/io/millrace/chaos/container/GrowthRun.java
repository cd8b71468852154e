package io.millrace.chaos.container;

import io.millrace.client.BalanceDescription;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/**
 * Writes one topic at the full speed of capped links while the cluster grows from 3 to 4, 6 and 9 servers, and shrinks again.
 * After each step, the load is light and the caps are lifted until the old records are copied, which would otherwise take most of an hour.
 * {@link GrowthIT} runs it in the clients' namespace.
 */
final class GrowthRun {
    /** The beginning of each line with a result. */
    static final String FIGURE = "growth: ";

    static final Duration TIMEOUT = Duration.ofMinutes(10);
    static final Duration WARM_UP = Duration.ofSeconds(3);
    static final Duration MEASUREMENT = Duration.ofSeconds(12);
    static final int UNCAPPED = 10_000;

    private final Namespaces namespaces;
    private final int megabits;
    private final MillraceClient client = MillraceClient.builder()
            .endpoint(Namespaces.address(1) + ":7400")
            .plaintext()
            .build();
    private int servers;

    private GrowthRun(Namespaces namespaces, int megabits) {
        this.namespaces = namespaces;
        this.megabits = megabits;
    }

    /** The arguments are the prefix of the namespaces, the cap and the sizes. The servers end with their namespaces. */
    public static void main(String[] arguments) {
        try {
            new GrowthRun(new Namespaces(arguments[0]), Integer.parseInt(arguments[1]))
                    .run(Stream.of(arguments[2].split(","))
                            .map(Integer::valueOf)
                            .toList());
            System.exit(0);
        } catch (InterruptedException | RuntimeException | AssertionError e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private void run(List<Integer> sizes) throws InterruptedException {
        growTo(3);
        await("each server leads a group", this::allLead);
        client.topics().create(EvenLoad.TOPIC, EvenLoad.PARTITIONS, Map.of());
        client.admin().awaitActive(EvenLoad.TOPIC, TIMEOUT);
        EvenLoad load = new EvenLoad(Namespaces.address(1) + ":9092");
        measure(load, "at first");
        for (int size : sizes) {
            growTo(size);
            long began = System.nanoTime();
            await(
                    "each server leads its share",
                    balance -> allLead(balance)
                            && balance.groups().stream()
                                    .allMatch(group -> 2 * size * group.shards() >= EvenLoad.PARTITIONS));
            print("the new ones lead partitions " + (System.nanoTime() - began) / 1_000_000_000
                    + " s after they joined");
            measure(load, "while old records are copied");
            relax(load);
            await(
                    "the copies end",
                    balance -> balance.moves().isEmpty()
                            && client.operations().nodes().moves().isEmpty());
            measure(load, "after the copy");
        }
        shrink(load);
        measurePause(load);
        try (KinesisClient kinesis = KinesisWorkload.client("http://" + Namespaces.address(1) + ":4567")) {
            print("Kafka and Kinesis clients have read all " + load.verify(kinesis) + " records once and in order");
        }
    }

    private void measure(EvenLoad load, String when) {
        namespaces.cap(megabits);
        load.setFullSpeed(true);
        load.megabytesPerSecond(WARM_UP);
        print("%.1f MB/s %s, with the partitions %s"
                .formatted(
                        load.megabytesPerSecond(MEASUREMENT),
                        when,
                        client.operations().balance().groups().stream()
                                .map(group -> group.leader().orElse("none") + "=" + group.shards())
                                .toList()));
    }

    private void relax(EvenLoad load) {
        load.setFullSpeed(false);
        namespaces.cap(UNCAPPED);
    }

    private void shrink(EvenLoad load) {
        long began = System.nanoTime();
        while (servers > 3) {
            client.operations().drain("n" + servers--);
        }
        measure(load, "while the others are drained");
        relax(load);
        await(
                "the drained servers are empty",
                balance -> client.operations().nodes().nodes().stream()
                        .noneMatch(node -> node.draining() && node.status().replicas() > 0));
        print("the drained ones are empty after " + (System.nanoTime() - began) / 1_000_000_000 + " s");
        await(
                "three groups are left on three servers",
                balance -> balance.groups().size() == 3
                        && client.operations().nodes().nodes().stream()
                                .allMatch(node -> node.status().replicas() == (node.draining() ? 0 : 3))
                        && allLead(balance));
        print("their groups are deleted after " + (System.nanoTime() - began) / 1_000_000_000 + " s");
        measure(load, "after shrinking");
        relax(load);
    }

    private void measurePause(EvenLoad load) {
        load.megabytesPerSecond(WARM_UP);
        load.takeSlowestMillis();
        for (int partition = 0; partition < 5; partition++) {
            int from = client.admin().listShards(EvenLoad.TOPIC).get(partition).group();
            int to = client.operations().balance().groups().stream()
                    .mapToInt(BalanceDescription.Group::number)
                    .filter(group -> group != from)
                    .findFirst()
                    .orElseThrow();
            client.operations().movePartition(EvenLoad.TOPIC, partition, to);
            await("the move ends", balance -> balance.moves().isEmpty());
        }
        print("the slowest write during five moves took " + load.takeSlowestMillis() + " ms");
    }

    private boolean allLead(BalanceDescription balance) {
        return balance.groups().stream()
                        .flatMap(group -> group.leader().stream())
                        .distinct()
                        .count()
                == servers;
    }

    private void growTo(int size) {
        String controllers = IntStream.rangeClosed(1, 3)
                .mapToObj(number -> "n" + number + "@" + Namespaces.address(number) + ":7400:7401")
                .collect(Collectors.joining(","));
        Path directory = Path.of("").toAbsolutePath();
        while (servers < size) {
            int number = ++servers;
            List<String> settings = Stream.of(
                            "NODE_ID=n" + number,
                            "NODE_ZONE=zone-" + number % 3,
                            "DATA_DIR=" + directory.resolve("n" + number),
                            "DATA_SHARED_DISK=true",
                            "ROLES=node,gateway" + (number <= 3 ? ",controller" : ""),
                            "CLUSTER_CONTROLLERS=" + controllers,
                            "CLUSTER_SECRET=" + ContainerCluster.SECRET,
                            "CLUSTER_GROUPS_PER_THREE_NODES=3",
                            "LIMITS_PROFILE=unlimited",
                            "LISTEN_HOST=" + Namespaces.address(number),
                            "LISTEN_ADVERTISED_HOST=" + Namespaces.address(number),
                            "LISTEN_INSECURE=true",
                            "SECURITY_AUTHENTICATION=optional",
                            "GATEWAY_AUTHENTICATION=none",
                            "GATEWAY_PORT=4567",
                            "KAFKA_PORT=9092",
                            "MEMORY_WRITE_BUFFERS=128MiB",
                            "MEMORY_TAIL_CACHE=32MiB",
                            "RAFT_ELECTION_TIMEOUT_MIN=4s",
                            "RAFT_ELECTION_TIMEOUT_MAX=5s")
                    .map(setting -> "MILLRACE_" + setting)
                    .toList();
            Program.start(
                    directory.resolve("n" + number + ".log"),
                    directory,
                    namespaces.java(number, settings, "io.millrace.server.MillraceMain", "server"));
        }
        await("the servers join", balance -> balance.groups().size() == size);
    }

    private void await(String what, Predicate<BalanceDescription> condition) {
        Await.until(
                what,
                TIMEOUT,
                Duration.ofSeconds(1),
                () -> {
                    try {
                        return condition.test(client.operations().balance());
                    } catch (MillraceException notNow) {
                        return false;
                    }
                },
                () -> client.operations().balance().toString());
    }

    private void print(String text) {
        System.out.println(FIGURE + servers + " servers: " + text);
    }
}
