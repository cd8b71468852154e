package io.millrace.cli.dev;

import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.raft.FatalHandler;
import io.millrace.server.Server;
import io.millrace.server.ServerContext;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A cluster of one or three servers in this JVM, each with its own directory and ports: real replicas, real log, real
 * network. Servers can be stopped and started again one by one. Calls come from one thread at a time.
 */
public final class DevCluster implements AutoCloseable {

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration READY_POLL = Duration.ofMillis(10);

    private final DevSettings settings;
    private final Environment environment;
    private final Supplier<ServerContext> contexts;
    private final DevCertificate certificate;
    private final List<Server> servers = new ArrayList<>();

    public DevCluster(DevSettings settings, Environment environment, FatalHandler fatal) {
        this(settings, environment, () -> new ServerContext(environment, new CollectorRegistry(), fatal));
    }

    /** @param contexts creates the context for each start of a server */
    public DevCluster(DevSettings settings, Environment environment, Supplier<ServerContext> contexts) {
        this.settings = settings;
        this.environment = environment;
        this.contexts = contexts;
        this.certificate = DevCertificate.in(settings.directory());
        makeDirectory(settings.delivered());
        IntStream.range(0, settings.replicas()).forEach(i -> servers.add(make(i, Map.of())));
    }

    private static void makeDirectory(Path directory) {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + directory, e);
        }
    }

    /** Starts all servers and waits until each is ready. */
    public void start() {
        parallel(servers, Server::start);
        awaitReady();
    }

    /** Starts all servers, and prepares them with a task before their health ports report that they are ready. */
    public void start(Runnable preparation) {
        servers.forEach(server -> server.holdReadiness(Optional.of("the cluster is being initialized")));
        start();
        preparation.run();
        servers.forEach(server -> server.holdReadiness(Optional.empty()));
    }

    /** Settings of a server, by its place from 0. */
    public ServerConfig config(int index) {
        return servers.get(index).config();
    }

    /** {@code host:port} of the gRPC API of each server. */
    public List<String> endpoints() {
        return servers.stream()
                .map(server -> server.config().advertisedEndpoint())
                .toList();
    }

    /** Stops one server gracefully. */
    public void stop(int index) {
        servers.get(index).close();
    }

    /** Starts a stopped server again; returns before it is ready. */
    public void restart(int index) {
        restart(index, Map.of());
    }

    /** Starts a stopped server again, with these settings in place of the original ones. */
    public void restart(int index, Map<String, String> changes) {
        Server again = make(index, changes);
        servers.set(index, again);
        again.start();
    }

    /**
     * Waits until every server is ready.
     *
     * @throws IllegalStateException with the reasons, when that takes too long
     */
    public void awaitReady() {
        CompletableFuture<Void> ready = new CompletableFuture<>();
        Timers.Timer look = environment.timers().every(READY_POLL, () -> {
            if (servers.stream().allMatch(server -> server.readiness().isReady())) {
                ready.complete(null);
            }
        });
        try {
            ready.get(READY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException("not ready after " + READY_TIMEOUT.toSeconds() + " s: " + reasons(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the cluster was starting", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        } finally {
            look.cancel();
        }
    }

    /** Stops all servers. */
    @Override
    public void close() {
        parallel(servers, Server::close);
    }

    private Server make(int index, Map<String, String> changes) {
        Map<String, String> all = new HashMap<>(settings.server(index, certificate));
        all.putAll(changes);
        ServerConfig config = ConfigLoader.of(all);
        return new Server(config, contexts.get());
    }

    private List<String> reasons() {
        Function<Server, String> reason =
                server -> server.config().node().id() + " " + server.readiness().reasons();
        return servers.stream().map(reason).toList();
    }

    /** Starting and stopping wait for each other's disks and elections, so all servers go at once. */
    private static void parallel(List<Server> servers, java.util.function.Consumer<Server> step) {
        Executor ownThread = task -> new Thread(task, "millrace-dev").start();
        List<CompletableFuture<Void>> steps = servers.stream()
                .map(server -> CompletableFuture.runAsync(() -> step.accept(server), ownThread))
                .toList();
        try {
            CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
