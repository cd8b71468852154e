package io.millrace.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StreamReader;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills processes and tasks while the source and the targets reshard, and compares the output with a batch computation.
 *
 * <p>The query runs both embedded and on a JobManager with two TaskManagers. Its regular counterparts are
 * {@code ConnectorIT} and {@code ConnectorBundleIT}.
 */
@Tag("long")
class CrashIT {
    private static final int KEYS = 40;
    private static final long WINDOW_MILLIS = 2000;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @TempDir
    Path directory;

    private final List<Process> processes = new ArrayList<>();
    private final AtomicInteger sent = new AtomicInteger();
    private final AtomicReference<Throwable> lost = new AtomicReference<>();
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private LocalCluster cluster;
    private MillraceClient client;
    private Producer producer;
    private Path script;
    private Path trigger;

    @BeforeEach
    void start() throws IOException {
        cluster = ServerProcesses.builder(directory.resolve("servers"))
                .servers(3)
                .groups(2)
                .profile("unlimited")
                .shortLived()
                .readyTimeout(LIMIT)
                .start();
        client = MillraceClient.builder().endpoints(cluster.endpoints()).build();
        Map.of(
                        "events",
                        "n integer",
                        "copied",
                        "n integer",
                        "windows",
                        "opened timestamp, k text, events integer, total integer")
                .forEach((stream, columns) -> {
                    client.admin().createStream(stream, 2);
                    client.admin().awaitActive(stream, LIMIT);
                    client.schemas().put(stream, columns);
                });
        trigger = directory.resolve("fail");
        script = Files.writeString(directory.resolve("job.sql"), """
                CREATE FUNCTION fail AS 'io.millrace.sql.FailOnRequest';
                EXECUTE STATEMENT SET BEGIN
                  INSERT INTO copied SELECT fail(n, '%s'), partition_key FROM events;
                  INSERT INTO windows
                    SELECT window_start, partition_key, COUNT(*), SUM(n), partition_key
                    FROM TUMBLE(TABLE events, DESCRIPTOR(arrival), INTERVAL '2' SECOND)
                    GROUP BY window_start, window_end, partition_key;
                END;
                """.formatted(trigger));
        producer = client.producer(
                "events",
                ProducerOptions.builder().timeouts(LIMIT, Duration.ofSeconds(6)).build());
        load.scheduleWithFixedDelay(
                () -> {
                    for (int i = 0; i < 20; i++) {
                        int n = sent.getAndIncrement();
                        producer.send("k" + n % KEYS, ("{\"n\":" + n + "}").getBytes(UTF_8))
                                .whenComplete((result, failure) -> lost.compareAndSet(null, failure));
                    }
                },
                0,
                100,
                TimeUnit.MILLISECONDS);
    }

    @AfterEach
    void stop() throws InterruptedException {
        load.shutdownNow();
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
        client.close();
        cluster.close();
    }

    private Process java(String name, String classPath, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + Files.createDirectories(directory.resolve("tmp")),
                "-cp",
                classPath));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(name + ".log").toFile()))
                .start();
        processes.add(process);
        return process;
    }

    private Process query(String... options) throws IOException {
        return java(
                "query",
                CLASS_PATH,
                Stream.concat(
                                Stream.of(
                                        "-Dmillrace.sql.connector="
                                                + System.getProperty(
                                                        "connector", "target/connector/millrace-flink-connector.jar"),
                                        SqlMain.class.getName(),
                                        "--endpoint",
                                        String.join(",", cluster.endpoints()),
                                        "-f",
                                        script.toString()),
                                Stream.of(options))
                        .toArray(String[]::new));
    }

    private String logs() {
        try (Stream<Path> files = Files.list(directory)) {
            StringBuilder text = new StringBuilder();
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".log")).toList()) {
                String log = Files.readString(file);
                text.append('\n')
                        .append(file.getFileName())
                        .append(": ")
                        .append(log.substring(Math.max(0, log.length() - 2500)));
            }
            return text.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void scale(int source, int targets) {
        Map<String, Integer> counts = Map.of("events", source, "copied", targets, "windows", targets);
        counts.keySet().forEach(stream -> client.admin().awaitActive(stream, LIMIT));
        counts.forEach(client.admin()::updateShardCount);
    }

    /** Waits until the query has copied a record that is sent after this call. */
    private void awaitProgress() {
        int mark = sent.get();
        try (StreamReader reader = client.reader("copied")) {
            Await.until(
                    "record " + mark + " is copied",
                    LIMIT,
                    () -> {
                        for (List<ReadRecord> page = reader.poll(Duration.ZERO);
                                !page.isEmpty();
                                page = reader.poll(Duration.ZERO)) {
                            if (page.stream()
                                    .anyMatch(record -> json(record).get("n").asInt() >= mark)) {
                                return true;
                            }
                        }
                        return false;
                    },
                    this::logs);
        }
    }

    private void failOneTask() throws IOException {
        Files.createFile(trigger);
        Await.until("a task has failed", LIMIT, () -> !Files.exists(trigger), this::logs);
    }

    @Test
    void embedded() throws Exception {
        String state = directory.resolve("state").toString();
        Process query = query("--state", state, "-p", "2");
        awaitProgress();
        scale(4, 3);
        failOneTask();
        awaitProgress();
        scale(3, 2);
        query.destroyForcibly().waitFor();
        query = query("--state", state, "-p", "3");
        awaitProgress();
        scale(2, 4);
        LocalServer victim = cluster.server(0);
        victim.kill();
        failOneTask();
        awaitProgress();
        victim.start();
        scale(4, 2);
        cluster.server(1).kill();
        query.destroyForcibly().waitFor();
        query("--state", state, "-p", "2");
        assertExact();
        assertThat(logs()).contains("Resuming from", "A task failed: a failure for the test");
    }

    /** The cluster has none of Millrace's classes, so the job runs on the relocated jar alone. */
    @Test
    void onAFlinkCluster() throws Exception {
        String functions = Path.of(FailOnRequest.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI())
                .toString();
        String flinkOnly = Stream.of(CLASS_PATH.split(File.pathSeparator, -1))
                .filter(
                        entry -> entry.equals(functions)
                                || Path.of(entry)
                                        .getFileName()
                                        .toString()
                                        .matches(
                                                "(flink-|commons-|kryo|reflectasm|minlog|objenesis|javassist|snappy|lz4|snakeyaml-engine|async-profiler|jsr305|icu4j|Roaring|slf4j-api).*\\.jar"))
                .collect(Collectors.joining(File.pathSeparator));
        int rest = TestPorts.next();
        Path configuration = Files.createDirectories(directory.resolve("conf"));
        Files.writeString(configuration.resolve("config.yaml"), """
                jobmanager.rpc.address: 127.0.0.1
                jobmanager.bind-host: 127.0.0.1
                jobmanager.rpc.port: %d
                rest.address: 127.0.0.1
                rest.bind-address: 127.0.0.1
                rest.port: %d
                taskmanager.host: 127.0.0.1
                taskmanager.bind-host: 127.0.0.1
                taskmanager.numberOfTaskSlots: 1
                taskmanager.cpu.cores: 1
                taskmanager.memory.task.heap.size: 256m
                taskmanager.memory.task.off-heap.size: 64m
                taskmanager.memory.framework.heap.size: 128m
                taskmanager.memory.framework.off-heap.size: 128m
                taskmanager.memory.managed.size: 64m
                taskmanager.memory.network.min: 32m
                taskmanager.memory.network.max: 32m
                taskmanager.memory.jvm-metaspace.size: 256m
                taskmanager.memory.jvm-overhead.min: 192m
                taskmanager.memory.jvm-overhead.max: 192m
                heartbeat.interval: 2s
                execution.checkpointing.dir: %s
                """.formatted(
                        TestPorts.next(), rest, directory.resolve("checkpoints").toUri()));
        String taskManager = "org.apache.flink.runtime.taskexecutor.TaskManagerRunner";
        java(
                "jobmanager",
                flinkOnly,
                "org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint",
                "--configDir",
                configuration.toString());
        Process first = java("taskmanager-1", flinkOnly, taskManager, "--configDir", configuration.toString());
        java("taskmanager-2", flinkOnly, taskManager, "--configDir", configuration.toString());
        Await.until("the JobManager listens", LIMIT, () -> isListening(rest), this::logs);
        assertThat(query("--flink", "127.0.0.1:" + rest, "-p", "2", "--detach").waitFor())
                .as(logs())
                .isZero();
        awaitProgress();
        scale(4, 3);
        cluster.server(2).kill();
        failOneTask();
        awaitProgress();
        scale(3, 2);
        first.destroyForcibly().waitFor();
        java("taskmanager-3", flinkOnly, taskManager, "--configDir", configuration.toString());
        assertExact();
    }

    private static boolean isListening(int port) {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private void assertExact() throws InterruptedException {
        awaitProgress();
        load.shutdown();
        assertThat(load.awaitTermination(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        producer.close();
        assertThat(lost.get()).isNull();
        List<ReadRecord> events = read("events");
        assertThat(events).hasSize(sent.get());
        Map<String, List<String>> windows = byKey(events, record -> record).entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        key -> key.getValue().stream()
                                .collect(Collectors.groupingBy(
                                        record -> record.arrivalMillis() / WINDOW_MILLIS * WINDOW_MILLIS,
                                        TreeMap::new,
                                        Collectors.summarizingLong(
                                                record -> json(record).get("n").asLong())))
                                .entrySet()
                                .stream()
                                .map(window -> "{\"opened\":\"%s\",\"k\":\"%s\",\"events\":%d,\"total\":%d}"
                                        .formatted(
                                                Instant.ofEpochMilli(window.getKey()),
                                                key.getKey(),
                                                window.getValue().getCount(),
                                                window.getValue().getSum()))
                                .toList()));
        int windowCount = windows.values().stream().mapToInt(List::size).sum();
        Await.until(
                "the last window is written",
                LIMIT,
                () -> read("windows").size() >= windowCount && read("copied").size() >= events.size(),
                this::logs);
        assertThat(byKey(read("copied"), CrashIT::text)).isEqualTo(byKey(events, CrashIT::text));
        assertThat(byKey(read("windows"), CrashIT::text)).isEqualTo(windows);
    }

    private static <T> Map<String, List<T>> byKey(List<ReadRecord> records, Function<ReadRecord, T> value) {
        return records.stream()
                .collect(Collectors.groupingBy(
                        ReadRecord::partitionKey, Collectors.mapping(value, Collectors.toList())));
    }

    private List<ReadRecord> read(String stream) {
        List<ReadRecord> records = new ArrayList<>();
        try (StreamReader reader = client.reader(stream, ReaderOptions.polling().untilTip())) {
            reader.forEach(records::add);
        }
        return records;
    }

    private static String text(ReadRecord record) {
        return new String(record.data(), UTF_8);
    }

    private static JsonNode json(ReadRecord record) {
        try {
            return JSON.readTree(record.data());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
