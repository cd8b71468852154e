package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.server.Server;
import io.millrace.server.ServerContext;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.prometheus.client.Collector.MetricFamilySamples.Sample;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * A whole server in this JVM, with a client. A crash must never look like corruption, so every wait fails once the
 * server has treated anything as such, even if it could have recovered with the help of a peer. Thread-safe.
 */
final class RunningServer implements AutoCloseable {
    static final String DATA_GROUP = "group-1";

    private static final Duration POLL = Duration.ofMillis(50);

    /** Collecting the metrics costs more than most conditions. */
    private static final int POLLS_OF_CHECK = 20;

    /** Metrics that must stay at zero. */
    private static final Set<String> ALARMS = Set.of(
            "millrace_damaged_blocks_repaired_total",
            "millrace_damaged_stores_put_aside_total",
            "millrace_divergent_blocks_replaced_total",
            "millrace_lost_blocks",
            "millrace_store_background_errors",
            "millrace_store_invariant_violations_total");

    private final SystemEnvironment environment = new SystemEnvironment();
    private final CollectorRegistry metrics = new CollectorRegistry();
    private final Queue<String> fatalErrors = new ConcurrentLinkedQueue<>();
    private final ServerFiles files;
    private final Server server;
    private final MillraceClient client;

    /** Starts a server, without waiting until it is ready. */
    RunningServer(Path settings) {
        ServerConfig config = ConfigLoader.load(settings, Map.of());
        files = new ServerFiles(config.data().dir());
        server = new Server(
                config,
                new ServerContext(environment, metrics, (message, cause) -> fatalErrors.add(message + ": " + cause)));
        try {
            server.start();
        } catch (RuntimeException e) {
            environment.close();
            throw e;
        }
        client = MillraceClient.builder()
                .endpoint("127.0.0.1:" + config.listen().grpcPort())
                .environment(environment)
                .requestTimeout(Duration.ofSeconds(30))
                .build();
    }

    MillraceClient client() {
        return client;
    }

    ServerFiles files() {
        return files;
    }

    void awaitReady() {
        await("the server is ready", () -> server.readiness().isReady());
    }

    void await(String what, BooleanSupplier condition) {
        AtomicInteger polls = new AtomicInteger();
        Await.until(
                what,
                Await.LIMIT,
                POLL,
                () -> {
                    if (polls.incrementAndGet() % POLLS_OF_CHECK == 0) {
                        assertSound();
                    }
                    return condition.getAsBoolean();
                },
                () -> server.readiness() + ", " + files);
    }

    /** Returns a metric of the group that holds the records, or -1 if the server has no replica of it. */
    long metric(String name) {
        return (long) samples(Set.of(name)).stream()
                .filter(sample -> sample.labelValues.contains(DATA_GROUP) || sample.labelValues.contains("1"))
                .mapToDouble(sample -> sample.value)
                .findFirst()
                .orElse(-1);
    }

    /** Returns the sum of a metric over all groups. */
    long sum(String name) {
        return (long) samples(Set.of(name)).stream()
                .mapToDouble(sample -> sample.value)
                .sum();
    }

    private List<Sample> samples(Set<String> names) {
        return Collections.list(metrics.filteredMetricFamilySamples(names)).stream()
                .flatMap(family -> family.samples.stream())
                .toList();
    }

    void assertSound() {
        assertThat(fatalErrors).as("fatal errors").isEmpty();
        assertThat(files.putAside()).as("logs and stores that were put aside").isEmpty();
        assertThat(samples(ALARMS))
                .filteredOn(sample -> sample.value > 0)
                .as("signs of corruption")
                .isEmpty();
    }

    @Override
    public void close() {
        client.close();
        server.close();
        environment.close();
        assertThat(fatalErrors).as("fatal errors").isEmpty();
    }
}
