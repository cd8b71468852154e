package io.millrace.client;

import io.grpc.ManagedChannel;
import io.millrace.client.internal.ClientCore;
import io.millrace.client.internal.net.CallerCredentials;
import io.millrace.client.internal.net.ChannelSecurity;
import io.millrace.client.internal.net.NettyChannels;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.file.UserPath;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Configures a {@link MillraceClient}. Not thread-safe. */
public final class MillraceClientBuilder {

    private static final String ACCESS_KEY_ID = "MILLRACE_ACCESS_KEY_ID";
    private static final String SECRET_ACCESS_KEY = "MILLRACE_SECRET_ACCESS_KEY";
    private static final String TOKEN_FILE = "MILLRACE_TOKEN_FILE";

    private final Set<String> endpoints = new LinkedHashSet<>();
    private ChannelSecurity security = ChannelSecurity.PLAINTEXT;
    private @Nullable Function<TimeSource, CallerCredentials> credentials;
    private Duration requestTimeout = Duration.ofSeconds(6);
    private Duration adminTimeout = Duration.ofSeconds(30);
    private ClientMetrics metrics = ClientMetrics.NONE;
    private @Nullable Environment environment;
    private @Nullable Executor callbacks;
    private @Nullable Function<String, ManagedChannel> channels;

    MillraceClientBuilder() {}

    /**
     * Adds a server to begin with, {@code host:port}; the others are learnt from it.
     *
     * @param hostAndPort {@code host:port}, for example {@code localhost:7400}; the port is 7400 unless given, and there may be several
     *     with commas between them
     * @return this builder
     * @throws io.millrace.common.error.MillraceException INVALID_ARGUMENT when it is not of that form
     */
    public MillraceClientBuilder endpoint(String hostAndPort) {
        endpoints.addAll(ClientCore.checkedEndpoints(hostAndPort));
        return this;
    }

    /**
     * As {@link #endpoint}, several.
     *
     * @param hostsAndPorts {@code host:port} each
     * @return this builder
     * @throws io.millrace.common.error.MillraceException INVALID_ARGUMENT when one is not of that form
     */
    public MillraceClientBuilder endpoints(List<String> hostsAndPorts) {
        hostsAndPorts.forEach(this::endpoint);
        return this;
    }

    /**
     * Connects without encryption; the default.
     *
     * @return this builder
     */
    public MillraceClientBuilder plaintext() {
        security = ChannelSecurity.PLAINTEXT;
        return this;
    }

    /**
     * TLS, trusting the JDK's certificate authorities.
     *
     * @return this builder
     */
    public MillraceClientBuilder tls() {
        security = ChannelSecurity.SYSTEM_TRUST;
        return this;
    }

    /**
     * TLS, trusting the certificates in a PEM file. {@link #build()} reads it; when it is replaced later, new connections go by
     * the new one.
     *
     * @param trustedCertificates PEM file of the certificates to trust
     * @return this builder
     */
    public MillraceClientBuilder tls(Path trustedCertificates) {
        security = new ChannelSecurity(true, Optional.of(trustedCertificates), Optional.empty(), Optional.empty());
        return this;
    }

    /**
     * TLS with a client certificate, all PEM files. {@link #build()} reads them; when they are replaced later, new connections
     * go by the new ones. Those that cannot be used are named in the log, and the old ones stay in use.
     *
     * @param trustedCertificates certificates to trust
     * @param certificate the client's certificate
     * @param privateKey key of the client's certificate
     * @return this builder
     */
    public MillraceClientBuilder tls(Path trustedCertificates, Path certificate, Path privateKey) {
        security = new ChannelSecurity(
                true, Optional.of(trustedCertificates), Optional.of(certificate), Optional.of(privateKey));
        return this;
    }

    /**
     * Signs every call with an access key. The secret itself is never sent. Without this, the key of the environment variables
     * MILLRACE_ACCESS_KEY_ID and MILLRACE_SECRET_ACCESS_KEY is taken, where both are set.
     *
     * @param id public part of the key
     * @param secret its secret
     * @return this builder
     */
    public MillraceClientBuilder accessKey(String id, String secret) {
        credentials = time -> CallerCredentials.accessKey(id, secret, time);
        return this;
    }

    /**
     * Sends the token of an identity provider (OpenID Connect) with every call, as {@code security.oidc} of the servers says. The file is
     * read again when it changes. Without this and without an access key, the file of the environment variable MILLRACE_TOKEN_FILE is taken,
     * where it is set. The token is sent with TLS only, or to this machine.
     *
     * @param file has the token and nothing else; {@link #build()} reads it
     * @return this builder
     */
    public MillraceClientBuilder tokenFile(Path file) {
        credentials = time -> CallerCredentials.token(file, time);
        return this;
    }

    /**
     * Calls as a server of the cluster, for tools of operators that have a server's settings.
     *
     * @param secret {@code cluster.secret} of the servers; it is sent with every call, so use TLS where others listen
     * @return this builder
     */
    public MillraceClientBuilder clusterSecret(String secret) {
        credentials = time -> CallerCredentials.clusterSecret(secret);
        return this;
    }

    /**
     * How long one data call may take; 6 s. A read that a server leaves without an answer for a quarter of that goes on at another one.
     *
     * @param timeout time for one call of {@link MillraceClient}; producers have {@link
     *     ProducerOptions#requestTimeout()}
     * @return this builder
     */
    public MillraceClientBuilder requestTimeout(Duration timeout) {
        requestTimeout = timeout;
        return this;
    }

    /**
     * How long an admin call may take, tries included; 30 s.
     *
     * @param timeout time for one call, all its tries together
     * @return this builder
     */
    public MillraceClientBuilder adminTimeout(Duration timeout) {
        adminTimeout = timeout;
        return this;
    }

    /**
     * Time, timers and randomness; by default the machine's.
     *
     * @param own what to use instead; the client does not close it
     * @return this builder
     */
    public MillraceClientBuilder environment(Environment own) {
        environment = own;
        return this;
    }

    /**
     * Where the futures of producers end; by default on one daemon thread of the client.
     *
     * @param executor runs what ends the futures; the client does not shut it down
     * @return this builder
     */
    public MillraceClientBuilder callbackExecutor(Executor executor) {
        callbacks = executor;
        return this;
    }

    /**
     * Takes what the client measures. By default nothing does.
     *
     * @param collector takes the numbers of all producers and consumer groups of the client
     * @return this builder
     */
    public MillraceClientBuilder metrics(ClientMetrics collector) {
        metrics = collector;
        return this;
    }

    /** For tests: how an endpoint is reached. */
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
     * {@return the client; it connects when first used}
     *
     * @throws IllegalArgumentException when no endpoint is named
     * @throws io.millrace.common.error.MillraceException INVALID_ARGUMENT when the TLS files or the token file cannot be read, or
     *     the token would go to another machine without TLS
     */
    public MillraceClient build() {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("name at least one endpoint, for example localhost:7400");
        }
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
                metrics)));
    }
}
