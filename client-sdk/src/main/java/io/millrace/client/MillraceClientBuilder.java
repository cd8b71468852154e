package io.millrace.client;

import io.grpc.ManagedChannel;
import io.millrace.client.internal.ClientCore;
import io.millrace.client.internal.LibraryCheck;
import io.millrace.client.internal.net.CallerCredentials;
import io.millrace.client.internal.net.ChannelSecurity;
import io.millrace.client.internal.net.NettyChannels;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.tracing.ClientTracing;
import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.file.UserPath;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Configures a {@link MillraceClient}. This class is not thread-safe. */
public final class MillraceClientBuilder {

    private static final String ACCESS_KEY_ID = "MILLRACE_ACCESS_KEY_ID";
    private static final String SECRET_ACCESS_KEY = "MILLRACE_SECRET_ACCESS_KEY";
    private static final String TOKEN_FILE = "MILLRACE_TOKEN_FILE";
    private static final String ZONE = "MILLRACE_CLIENT_ZONE";

    private final Set<String> endpoints = new LinkedHashSet<>();
    private ChannelSecurity security = ChannelSecurity.PLAINTEXT;
    private @Nullable Function<TimeSource, CallerCredentials> credentials;
    private Duration requestTimeout = Duration.ofSeconds(6);
    private Duration adminTimeout = Duration.ofSeconds(30);
    private ClientMetrics metrics = ClientMetrics.NONE;
    private ClientTracing tracing = ClientTracing.NONE;
    private String zone = System.getenv().getOrDefault(ZONE, "");
    private @Nullable Environment environment;
    private @Nullable Executor callbacks;
    private @Nullable Function<String, ManagedChannel> channels;

    MillraceClientBuilder() {}

    /**
     * Adds a bootstrap server, from which the client discovers the other servers.
     *
     * @param hostAndPort the address as {@code host:port}, for example {@code localhost:7400}, or a comma-separated
     *     list of addresses; the port defaults to 7400
     * @return this builder
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if an address is malformed
     */
    public MillraceClientBuilder endpoint(String hostAndPort) {
        endpoints.addAll(ClientCore.checkedEndpoints(hostAndPort));
        return this;
    }

    /**
     * Adds several bootstrap servers, as if by calling {@link #endpoint} for each.
     *
     * @param hostsAndPorts the addresses, each as {@code host:port}
     * @return this builder
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if an address is malformed
     */
    public MillraceClientBuilder endpoints(List<String> hostsAndPorts) {
        hostsAndPorts.forEach(this::endpoint);
        return this;
    }

    /**
     * Connects without encryption. This is the default.
     *
     * @return this builder
     */
    public MillraceClientBuilder plaintext() {
        security = ChannelSecurity.PLAINTEXT;
        return this;
    }

    /**
     * Connects with TLS, trusting the certificate authorities of the JDK.
     *
     * @return this builder
     */
    public MillraceClientBuilder tls() {
        security = ChannelSecurity.SYSTEM_TRUST;
        return this;
    }

    /**
     * Connects with TLS, trusting the certificates in a PEM file. {@link #build()} reads the file. If the file is
     * replaced later, new connections use the new contents.
     *
     * @param trustedCertificates the PEM file that contains the certificates to trust
     * @return this builder
     */
    public MillraceClientBuilder tls(Path trustedCertificates) {
        security = new ChannelSecurity(true, Optional.of(trustedCertificates), Optional.empty(), Optional.empty());
        return this;
    }

    /**
     * Connects with TLS and presents a client certificate. {@link #build()} reads the files. If they are replaced
     * later, new connections use the new contents. If the replacements are invalid, the client logs their names and
     * keeps using the previous contents.
     *
     * @param trustedCertificates the PEM file that contains the certificates to trust
     * @param certificate the PEM file that contains the client certificate
     * @param privateKey the PEM file that contains the private key of the client certificate
     * @return this builder
     */
    public MillraceClientBuilder tls(Path trustedCertificates, Path certificate, Path privateKey) {
        security = new ChannelSecurity(
                true, Optional.of(trustedCertificates), Optional.of(certificate), Optional.of(privateKey));
        return this;
    }

    /**
     * As {@link #tls(Path, Path, Path)}, but trusts the certificate authorities of the JDK.
     *
     * @param certificate the PEM file that contains the client certificate
     * @param privateKey the PEM file that contains the private key of the client certificate
     * @return this builder
     */
    public MillraceClientBuilder tls(Path certificate, Path privateKey) {
        security = new ChannelSecurity(true, Optional.empty(), Optional.of(certificate), Optional.of(privateKey));
        return this;
    }

    /**
     * Signs every request with an access key. The secret itself is never sent. By default, the client uses the key in
     * the environment variables {@code MILLRACE_ACCESS_KEY_ID} and {@code MILLRACE_SECRET_ACCESS_KEY} if both are set.
     *
     * @param id the public ID of the key
     * @param secret the secret of the key
     * @return this builder
     */
    public MillraceClientBuilder accessKey(String id, String secret) {
        credentials = time -> CallerCredentials.accessKey(id, secret, time);
        return this;
    }

    /**
     * Sends an OpenID Connect token with every request. The servers verify it according to their {@code security.oidc}
     * settings. The file is reread when it changes. If neither a token file nor an access key is configured, the client
     * uses the file named by the environment variable {@code MILLRACE_TOKEN_FILE} if it is set. The token is sent only
     * over TLS or to the local machine.
     *
     * @param file a file that contains only the token; {@link #build()} reads it
     * @return this builder
     */
    public MillraceClientBuilder tokenFile(Path file) {
        credentials = time -> CallerCredentials.token(file, time);
        return this;
    }

    /**
     * Authenticates as a server of the cluster. This is intended for operator tools that have access to the
     * configuration of a server.
     *
     * @param secret the {@code cluster.secret} of the servers; it is sent with every request, so use TLS on untrusted
     *     networks
     * @return this builder
     */
    public MillraceClientBuilder clusterSecret(String secret) {
        credentials = time -> CallerCredentials.clusterSecret(secret);
        return this;
    }

    /**
     * Sends no access key and no token, even if environment variables have one. A client certificate still identifies the caller.
     *
     * @return this builder
     */
    public MillraceClientBuilder anonymous() {
        credentials = time -> CallerCredentials.none();
        return this;
    }

    /**
     * Sets the timeout of a single data request. The default is 6 seconds. If a server does not respond to a read
     * within a quarter of this time, the read continues on another server.
     *
     * @param timeout the timeout for one call of {@link MillraceClient}; producers use
     *     {@link ProducerOptions#requestTimeout()} instead
     * @return this builder
     */
    public MillraceClientBuilder requestTimeout(Duration timeout) {
        requestTimeout = timeout;
        return this;
    }

    /**
     * Sets the timeout of an admin call, including retries. The default is 30 seconds.
     *
     * @param timeout the total time allowed for all attempts of one call
     * @return this builder
     */
    public MillraceClientBuilder adminTimeout(Duration timeout) {
        adminTimeout = timeout;
        return this;
    }

    /**
     * Sets the clock, timers and source of randomness. By default, the client uses those of the system.
     *
     * @param own the environment to use; the client does not close it
     * @return this builder
     */
    public MillraceClientBuilder environment(Environment own) {
        environment = own;
        return this;
    }

    /**
     * Sets the executor on which the futures of producers complete. The default is a single daemon thread that the
     * client owns. The executor must run or reject each task, and its threads must not flush or close a producer. The
     * futures of a rejected task complete on a thread of the client, which must not be blocked.
     *
     * @param executor the executor that completes the futures; the client does not shut it down
     * @return this builder
     */
    public MillraceClientBuilder callbackExecutor(Executor executor) {
        callbacks = executor;
        return this;
    }

    /**
     * Sets the collector that receives the metrics of the client. By default, metrics are discarded.
     *
     * @param collector the collector for all producers and consumer groups of the client
     * @return this builder
     */
    public MillraceClientBuilder metrics(ClientMetrics collector) {
        metrics = collector;
        return this;
    }

    /**
     * Carries the trace context through the headers of records, and traces the calls of processors. By default, nothing is
     * traced. A producer adds no context if it aggregates, or to a record with an explicit hash key.
     *
     * @param adapter for example an {@link io.millrace.client.opentelemetry.OpenTelemetryTracing}
     * @return this builder
     */
    public MillraceClientBuilder tracing(ClientTracing adapter) {
        tracing = adapter;
        return this;
    }

    /**
     * Sets the zone in which the application runs. Readers and consumer groups then read from the replicas in that zone
     * while those are available. At low rates, a record can reach them up to 0.4 seconds later than from the leader. The
     * default is the environment variable {@code MILLRACE_CLIENT_ZONE}.
     *
     * @param name the {@code node.zone} of the nearest servers, or an empty string to read from the leaders
     * @return this builder
     */
    public MillraceClientBuilder zone(String name) {
        zone = Objects.requireNonNull(name, "name");
        return this;
    }

    /** Sets how a channel to an endpoint is opened. This method exists for tests. */
    MillraceClientBuilder channels(Function<String, ManagedChannel> opener) {
        channels = opener;
        return this;
    }

    private CallerCredentials credentials(TimeSource time) {
        CallerCredentials chosen = credentials == null ? credentialsOf(System.getenv(), time) : credentials.apply(time);
        chosen.check(List.copyOf(endpoints), security);
        return chosen;
    }

    static CallerCredentials credentialsOf(Map<String, String> variables, TimeSource time) {
        String id = variables.get(ACCESS_KEY_ID);
        String secret = variables.get(SECRET_ACCESS_KEY);
        if (id != null && secret != null) {
            return CallerCredentials.accessKey(id, secret, time);
        }
        String file = variables.getOrDefault(TOKEN_FILE, "");
        return file.isEmpty() ? CallerCredentials.none() : CallerCredentials.token(UserPath.of(file), time);
    }

    /**
     * {@return a new client, which connects on first use}
     *
     * @throws IllegalArgumentException if no endpoint was added
     * @throws IllegalStateException if the SDK cannot work with the versions of Protocol Buffers or gRPC on the class
     *     path
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if the TLS files or the token file
     *     cannot be read, or if the token would be sent to another machine without TLS
     */
    public MillraceClient build() {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("specify at least one endpoint, for example localhost:7400");
        }
        LibraryCheck.run();
        @Nullable SystemEnvironment owned = environment == null ? new SystemEnvironment() : null;
        Environment used = environment == null ? Optional.ofNullable(owned).orElseThrow() : environment;
        Function<String, ManagedChannel> opener =
                channels == null ? new NettyChannels(security, credentials(used.time()), used.time()) : channels;
        return new MillraceClient(new ClientCore(new ClientCore.Parts(
                List.copyOf(endpoints),
                opener,
                used,
                Optional.ofNullable(owned),
                Optional.ofNullable(callbacks),
                requestTimeout,
                adminTimeout,
                metrics,
                tracing,
                Optional.of(zone.strip()).filter(name -> !name.isEmpty()))));
    }
}
