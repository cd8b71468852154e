package io.millrace.cli.mirror;

import io.millrace.cli.backup.ErasurePlaces;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.input.EndpointConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.net.Endpoint;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that name a mirror, its streams and its source. */
final class MirrorOptions {
    private static final String KEY_ID = "MILLRACE_FROM_ACCESS_KEY_ID";
    private static final String SECRET = "MILLRACE_FROM_SECRET_ACCESS_KEY";
    private static final int THREADS = 16;
    private static final Duration MIN_SOURCE_TIMEOUT = Duration.ofSeconds(30);

    @Parameters(paramLabel = "NAME", description = "The name of the mirror. Use the same one in both clusters.")
    private String name = "";

    @Option(
            names = "--from",
            split = ",",
            paramLabel = "HOST:PORT",
            converter = EndpointConverter.class,
            description = "Servers of the other cluster. Its access key comes from " + KEY_ID + " and " + SECRET + ".")
    private List<Endpoint> from = List.of();

    @Option(names = "--from-tls", description = "Connect to the other cluster with TLS.")
    private boolean tls;

    @Option(
            names = "--from-tls-ca",
            paramLabel = "FILE",
            description = "Connect to it with TLS, and trust the certificates in this PEM file.")
    private @Nullable Path authorities;

    @Option(
            names = "--streams",
            paramLabel = "REGEX",
            description = "Select only the streams whose whole name matches.")
    private @Nullable Pattern streams;

    @Option(
            names = "--follow-deletions",
            paramLabel = "REGEX",
            defaultValue = ".*-repartition",
            description =
                    "In these streams, delete from the copy the records that the source has deleted, instead of stopping (default: ${DEFAULT-VALUE}).")
    private Pattern followDeletions = Pattern.compile("");

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "The master key for new copies of encrypted streams (default: the source's key ID).")
    private String keyId = "";

    @Option(
            names = "--kcl-stream",
            paramLabel = "APPLICATION=STREAM",
            description = "The stream of a KCL application whose leases fit several streams.")
    private Map<String, String> kclStreams = new HashMap<>();

    @Option(names = "--skip-schemas", description = "Do not copy the schema registry.")
    private boolean skipSchemas;

    @Option(
            names = "--deletion-delay",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "24h",
            description =
                    "How long a copy keeps its retention and compaction settings after the source has got stricter ones (default: ${DEFAULT-VALUE}).")
    private Duration deletionDelay = Duration.ZERO;

    MirrorName name() {
        return new MirrorName(name);
    }

    Predicate<String> streams() {
        return streams == null ? any -> true : streams.asMatchPredicate();
    }

    boolean selectsStreams() {
        return streams != null;
    }

    boolean hasSource() {
        return !from.isEmpty();
    }

    private static Optional<String> save(Cluster cluster, String place) {
        try {
            ErasurePlaces.save(cluster, place);
            return Optional.empty();
        } catch (CommandFailure e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Connects to both clusters, and returns the exit code of the work. */
    int run(ConnectionOptions connection, ToIntFunction<Mirror> work) throws IOException {
        if (!hasSource()) {
            throw CommandFailure.usage("Name the other cluster with --from HOST:PORT.");
        }
        Mirror.Settings settings = new Mirror.Settings(
                name(), streams(), followDeletions.asMatchPredicate(), keyId, kclStreams, !skipSchemas, deletionDelay);
        return connection.run(cluster -> {
            ExecutorService streamThreads =
                    Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("millrace-mirror-stream-"));
            ExecutorService shardThreads =
                    Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("millrace-mirror-shard-"));
            try (MillraceClient source = connect(connection)) {
                return work.applyAsInt(new Mirror(
                        ClusterCalls.of(source),
                        ClusterCalls.of(cluster.client()),
                        settings,
                        new Mirror.Context(
                                connection.context().environment().time(),
                                streamThreads,
                                shardThreads,
                                connection::remark,
                                place -> save(cluster, place))));
            } catch (MirrorException e) {
                throw CommandFailure.refused(String.valueOf(e.getMessage()), e);
            } catch (MillraceException e) {
                if (!ClusterCalls.isTransient(e)) {
                    throw e;
                }
                throw CommandFailure.unreachable(
                        from,
                        e.getMessage() + "\nThe command needs both clusters. Check the address in --from, and "
                                + (tls || authorities != null
                                        ? "that the source uses TLS with a certificate that --from-tls-ca trusts."
                                        : "add --from-tls or --from-tls-ca if the source uses TLS."),
                        e);
            } finally {
                streamThreads.shutdownNow();
                shardThreads.shutdownNow();
            }
        });
    }

    private MillraceClient connect(ConnectionOptions connection) {
        Duration timeout = Collections.max(List.of(MIN_SOURCE_TIMEOUT, connection.timeout()));
        MillraceClientBuilder builder = MillraceClient.builder()
                .environment(connection.context().environment())
                .adminTimeout(timeout)
                .requestTimeout(timeout);
        from.forEach(endpoint -> builder.endpoint(endpoint.toString()));
        if (authorities != null) {
            builder.tls(authorities);
        } else if (tls) {
            builder.tls();
        }
        String id = System.getenv(KEY_ID);
        String secret = System.getenv(SECRET);
        if (id != null && secret != null) {
            builder.accessKey(id, secret);
        } else if (id != null || secret != null) {
            throw CommandFailure.usage("Set both " + KEY_ID + " and " + SECRET + ".");
        }
        return builder.build();
    }
}
