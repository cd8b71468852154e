package io.millrace.server.auth;

import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.Channels;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.node.iterator.IteratorTokens;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.server.accesslog.AccessLog;
import io.millrace.server.accesslog.AccessLogging;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ResourcePolicyRule;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.GrpcEndpoint;
import io.millrace.server.grpc.GrpcExecutor;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.Stalls;
import io.millrace.testkit.TestPorts;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;

/**
 * A real gRPC port with everything that stands in front of the services. Its cluster knows two access keys with the secret "secret":
 * ADMIN of nobody in particular, who may do everything, and NOBODY of a user without policies.
 */
final class GuardedPort implements AutoCloseable {

    final SimulatedEnvironment env = new SimulatedEnvironment(1);
    final CollectorRegistry metrics = new CollectorRegistry();
    volatile Authentication setting = Authentication.REQUIRED;
    volatile ResourcePolicyRule ofResources = ResourcePolicyRule.ENFORCE;
    volatile MetadataImage image = cluster(FeatureLevels.KNOWN);

    /** Refusals of wrong proofs that wait for their time, which does not pass by itself here. */
    final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    final Path logs = directory();

    /** As they are when the port is opened. */
    Optional<TokenIssuers> tokens = Optional.empty();

    private final ExecutorService executor = GrpcExecutor.create();
    private final ServerConfig config = config("the right secret of all");
    private final ServerChannels strangers = new ServerChannels(config(""), Optional.empty(), executor);
    private final ServerChannels servers = new ServerChannels(config, Optional.empty(), executor);
    private final List<AutoCloseable> open = new ArrayList<>();

    GrpcEndpoint open(List<ServerServiceDefinition> services, List<ServerServiceDefinition> internal)
            throws IOException {
        AccessLog log = new AccessLog(logs, config.accessLog(), metrics);
        AccessLogging logging = new AccessLogging(log, null, env.time());
        CallerAuthorization authorization =
                new CallerAuthorization(config.gateway(), () -> image, () -> ofResources, env, metrics);
        CallerAuthentication authentication = new CallerAuthentication(
                config,
                new CallerAuthentication.Cluster(
                        () -> setting,
                        () -> image,
                        new AccessKeys(Map.of("OWN", "own secret"), () -> image, config::sealing),
                        tokens,
                        authorization::knows),
                logging,
                new FailedAuthentications(env.time()),
                withWaiting(),
                metrics);
        GrpcEndpoint endpoint = new GrpcEndpoint(
                config,
                Optional.empty(),
                services,
                List.of(authentication, logging, authorization),
                List.of(),
                internal,
                executor,
                new Stalls().watch());
        open.add(endpoint);
        open.add(authorization);
        open.add(log);
        return endpoint;
    }

    private static Path directory() {
        try {
            return Files.createTempDirectory(Files.createDirectories(Path.of("target")), "access-log");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The threads of the port may not touch the events of the simulated time. */
    private Environment withWaiting() {
        return new Environment() {
            @Override
            public TimeSource time() {
                return env.time();
            }

            @Override
            public RandomSource random(String component) {
                return env.random(component);
            }

            @Override
            public Timers timers() {
                return new Timers() {
                    @Override
                    public Timer after(Duration delay, Runnable task) {
                        waiting.add(task);
                        return () -> waiting.remove(task);
                    }

                    @Override
                    public Timer every(Duration pause, Runnable task) {
                        throw new UnsupportedOperationException();
                    }
                };
            }
        };
    }

    /** Channel of somebody without the cluster's secret. */
    Channel strangers(GrpcEndpoint endpoint) {
        return strangers.to("127.0.0.1:" + endpoint.port());
    }

    /** As a server of the cluster calls others. */
    Channels ofServers() {
        return servers;
    }

    /** Channel of a server of the cluster. */
    Channel servers(GrpcEndpoint endpoint) {
        return servers.to("127.0.0.1:" + endpoint.port());
    }

    long nowSeconds() {
        return env.time().wallMillis() / 1000;
    }

    /** Of a stream that does not exist any more. */
    String iterator() {
        return new IteratorTokens(() -> image.cluster().tokenKey(), env.time()).issue(1, 1, 0);
    }

    void learn(MetadataRecord... records) {
        image = MetadataDelta.next(image, image.version() + 1, List.of(records));
    }

    /** @param madeAt level at which the cluster was made and is */
    static MetadataImage cluster(int madeAt) {
        return MetadataDelta.next(
                MetadataImage.EMPTY,
                1,
                List.of(
                        MetadataRecords.cluster(new ClusterInfo("c", "00", 1, madeAt, ClusterTime.UNKNOWN, madeAt)),
                        MetadataRecords.identity(IdentityState.newBuilder()
                                .setName("user/nobody")
                                .build()),
                        MetadataRecords.accessKey(
                                new AccessKeyInfo("ADMIN", new StoredSecret.Clear("secret"), "", "", 0)),
                        MetadataRecords.accessKey(
                                new AccessKeyInfo("NOBODY", new StoredSecret.Clear("secret"), "nobody", "", 0))));
    }

    private static ServerConfig config(String secret) {
        return ConfigLoader.of(Map.of("cluster.secret", secret, "listen.grpc-port", String.valueOf(TestPorts.next())));
    }

    @Override
    public void close() {
        strangers.close();
        servers.close();
        for (AutoCloseable part : open) {
            try {
                part.close();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
        executor.shutdownNow();
    }
}
