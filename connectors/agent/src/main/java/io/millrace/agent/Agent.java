package io.millrace.agent;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.AgentConfig.Store;
import io.millrace.agent.config.AgentConfig.Tls;
import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.config.MqttConfig;
import io.millrace.agent.disk.DiskFiles;
import io.millrace.agent.disk.DiskJournal;
import io.millrace.agent.flow.Flow;
import io.millrace.agent.flow.FlowStats;
import io.millrace.agent.mqtt.MqttFlow;
import io.millrace.agent.mqtt.NetworkBroker;
import io.millrace.agent.mqtt.SessionFile;
import io.millrace.agent.path.FileNames;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.Timers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All flows of a configuration, each with a thread. */
public final class Agent implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    private final AgentConfig config;
    private final SystemEnvironment environment = new SystemEnvironment();
    private final ExecutorService connecting =
            Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-agent-connect-"));
    private final MillraceClient client;
    private final List<FlowRunner> flows = new ArrayList<>();
    private final long startedNanos = environment.time().monotonicNanos();
    private final List<FlowMonitor> monitors = new ArrayList<>();
    private final Timers.Timer progress;
    private final Timers.Timer monitoring;
    private final @Nullable MetricsPage metrics;

    private Agent(AgentConfig config) throws IOException {
        this.config = config;
        client = client(config.store(), environment);
        try {
            Handover.run(config, environment.time());
            for (FlowConfig flow : config.flows()) {
                flows.add(runner(flow));
            }
            for (MqttConfig flow : config.mqttFlows()) {
                flows.add(runner(flow));
            }
            metrics = config.metrics().isPresent()
                    ? MetricsPage.start(config.metrics().get(), flows, environment.time())
                    : null;
        } catch (IOException | RuntimeException e) {
            client.close();
            environment.close();
            throw e;
        }
        for (int i = 0; i < flows.size(); i++) {
            flows.get(i).start(i + 1);
        }
        progress = environment.timers().every(Duration.ofSeconds(config.statusSeconds()), this::logProgress);
        checkFlows();
        monitoring = environment.timers().every(Duration.ofSeconds(1), this::checkFlows);
    }

    /**
     * Starts all flows.
     *
     * @throws IOException if checkpoints cannot be written, or the metrics port cannot be opened
     */
    public static Agent start(AgentConfig config) throws IOException {
        return new Agent(config);
    }

    private FlowRunner runner(FlowConfig flow) throws IOException {
        FlowStats stats = new FlowStats();
        Flow.Parts parts = new Flow.Parts(
                new DiskFiles(flow.filePattern(), environment.time()),
                new LateProducer(client, flow.stream(), connecting, stats::connectionFailure),
                new DiskJournal(journal(config, flow)),
                environment,
                config.checkpointDays(),
                stats);
        monitors.add(new FlowMonitor(flow.route(), stats, journal(config, flow)));
        return new FlowRunner(flow.route(), new Flow(flow, parts), stats, environment.time(), config.shutdownMillis());
    }

    private FlowRunner runner(MqttConfig flow) throws IOException {
        FlowStats stats = new FlowStats();
        Path file = sessionFile(config, flow);
        SessionFile session = SessionFile.open(file);
        MqttFlow.Parts parts = new MqttFlow.Parts(
                new NetworkBroker(flow, environment.time()),
                new LateProducer(client, flow.stream(), connecting, stats::connectionFailure),
                session,
                environment.time(),
                stats);
        monitors.add(new FlowMonitor(flow.route(), stats, file));
        return new FlowRunner(
                flow.route(), new MqttFlow(flow, parts), stats, environment.time(), config.shutdownMillis());
    }

    /** Returns the path of a flow's journal. */
    static Path journal(AgentConfig config, FlowConfig flow) {
        return stateFile(config, flow.stream(), flow.id(), "journal");
    }

    /** Returns the path of the file that describes a flow's session at its broker. */
    static Path sessionFile(AgentConfig config, MqttConfig flow) {
        return stateFile(config, "mqtt", flow.sessionId(), "session");
    }

    private static Path stateFile(AgentConfig config, String prefix, String id, String extension) {
        Path directory = config.checkpoints();
        if (Files.isRegularFile(directory)) {
            // Amazon's agent has a database there, which is left untouched.
            directory = FileNames.path(FileNames.text(directory) + ".millrace");
        }
        CRC32C crc = new CRC32C();
        crc.update(id.getBytes(StandardCharsets.UTF_8));
        return directory.resolve(String.format("%s-%08x.%s", prefix, crc.getValue(), extension));
    }

    private static MillraceClient client(Store store, SystemEnvironment environment) {
        MillraceClientBuilder client =
                MillraceClient.builder().endpoint(store.endpoint()).environment(environment);
        store.accessKey().ifPresent(key -> client.accessKey(key.id(), key.secret()));
        if (store.accessKey().isEmpty()) {
            store.tokenFile().ifPresent(client::tokenFile);
        }
        Tls tls = store.tls();
        Optional<Path> authorities = tls.authorities();
        if (tls.certificate().isPresent() && tls.key().isPresent() && authorities.isPresent()) {
            client.tls(authorities.get(), tls.certificate().get(), tls.key().get());
        } else if (tls.certificate().isPresent() && tls.key().isPresent()) {
            client.tls(tls.certificate().get(), tls.key().get());
        } else if (authorities.isPresent()) {
            client.tls(authorities.get());
        } else if (tls.enabled()) {
            client.tls();
        }
        return client.build();
    }

    /** Completes when all flows have been stopped, and fails as soon as one flow fails. */
    public CompletableFuture<?> ended() {
        CompletableFuture<?>[] all = flows.stream().map(FlowRunner::ended).toArray(CompletableFuture<?>[]::new);
        CompletableFuture<Void> failed = new CompletableFuture<>();
        for (CompletableFuture<?> flow : all) {
            var unused = flow.whenComplete((result, failure) -> {
                if (failure != null) {
                    failed.completeExceptionally(failure);
                }
            });
        }
        return CompletableFuture.anyOf(CompletableFuture.allOf(all), failed);
    }

    private void checkFlows() {
        monitors.forEach(monitor -> monitor.check(environment.time().wallMillis()));
    }

    private void logProgress() {
        LOG.info("{}", progressLine(flows.stream().map(FlowRunner::stats).toList(), uptimeMillis()));
        if (flows.size() > 1) {
            for (FlowRunner flow : flows) {
                LOG.info(
                        "{} to {}: {} records parsed, {} sent, {} bytes behind",
                        flow.route().source(),
                        flow.route().stream(),
                        flow.stats().parsedRecords.get(),
                        flow.stats().sentRecords.get(),
                        flow.stats().lag().bytes());
            }
        }
    }

    private long uptimeMillis() {
        return Duration.ofNanos(environment.time().monotonicNanos() - startedNanos)
                .toMillis();
    }

    /** Uses the wording of Amazon's agent, because people search their logs for it. */
    static String progressLine(List<FlowStats> flows, long uptimeMillis) {
        return "Progress: " + sum(flows, stats -> stats.parsedRecords.get()) + " records parsed ("
                + sum(flows, stats -> stats.parsedBytes.get()) + " bytes), and "
                + sum(flows, stats -> stats.sentRecords.get())
                + " records sent successfully to destinations. Uptime: " + uptimeMillis + "ms";
    }

    private static long sum(List<FlowStats> flows, ToLongFunction<FlowStats> number) {
        return flows.stream().mapToLong(number).sum();
    }

    /** Stops reading, and waits for the batches in flight. */
    @Override
    public void close() {
        progress.cancel();
        monitoring.cancel();
        monitors.forEach(FlowMonitor::close);
        flows.forEach(FlowRunner::stop);
        for (FlowRunner flow : flows) {
            try {
                var unused = flow.ended().get(config.shutdownMillis() + 5_000, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException e) {
                LOG.debug("A flow did not stop cleanly", e);
            }
        }
        logProgress();
        if (metrics != null) {
            metrics.close();
        }
        client.close();
        connecting.shutdownNow();
        environment.close();
    }
}
