package io.millrace.server;

import io.grpc.ServerInterceptor;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.console.Guard;
import io.millrace.console.IdentityProvider;
import io.millrace.controller.registry.SubjectAccess;
import io.millrace.node.share.ReadDenials;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeSubjectRequest;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.server.accesslog.AccessLog;
import io.millrace.server.accesslog.AccessLogging;
import io.millrace.server.accesslog.DataSums;
import io.millrace.server.auth.AccessKeys;
import io.millrace.server.auth.CallerAuthentication;
import io.millrace.server.auth.CallerAuthorization;
import io.millrace.server.auth.ConsoleGuard;
import io.millrace.server.auth.FailedAuthentications;
import io.millrace.server.auth.GatewayCallers;
import io.millrace.server.auth.KafkaAuthorizer;
import io.millrace.server.auth.KafkaCallers;
import io.millrace.server.auth.Passwords;
import io.millrace.server.auth.ProviderSignIn;
import io.millrace.server.auth.RegistryCallers;
import io.millrace.server.auth.RoleIssuer;
import io.millrace.server.auth.RoleSessions;
import io.millrace.server.auth.SessionSecret;
import io.millrace.server.auth.SessionTokens;
import io.millrace.server.auth.TokenIssuers;
import io.millrace.server.config.GatewayAuthentication;
import io.millrace.server.config.OidcConfig;
import io.millrace.server.config.Secret;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.live.LiveSettings;
import io.millrace.server.quota.GrpcConnections;
import io.millrace.server.quota.Meters;
import io.millrace.server.quota.QuotaInterceptor;
import io.millrace.server.quota.UserConnections;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Who calls, whether it may, and the log of that: the same for the gRPC port and for the Kinesis protocol. Wired. */
final class CallerGuard implements AutoCloseable {

    private final ServerConfig config;
    private final Supplier<MetadataImage> image;
    private final AccessKeys keys;
    private final Passwords passwords;
    private final RoleSessions sessions;
    private final Optional<TokenIssuers> tokens;
    private final AccessLog log;
    private final @Nullable DataSums sums;
    private final AccessLogging logging;
    private final FailedAuthentications failed;
    private final CallerAuthentication authentication;
    private final CallerAuthorization authorization;
    private final Meters meters;
    private final UserConnections connections;
    private final Environment environment;
    private final int passphraseIterations;

    /**
     * Opens the log, and begins to ask the identity provider for its keys.
     *
     * @param image latest metadata that this server knows
     * @throws IOException when a file of the settings cannot be read
     */
    CallerGuard(ServerConfig config, ServerContext context, LiveSettings live, Supplier<MetadataImage> image)
            throws IOException {
        this.config = config;
        this.image = image;
        environment = context.environment();
        passphraseIterations = context.passphraseIterations();
        keys = new AccessKeys(config.gateway().secrets(), image, live::sealing);
        passwords = new Passwords(
                image,
                live::sealing,
                DaemonThreads.named("millrace-passwords"),
                environment.time(),
                context.pressures());
        ThreadFactory fetchers = DaemonThreads.named("millrace-provider-keys");
        tokens = TokenIssuers.of(
                config.security(), environment, task -> fetchers.newThread(task).start());
        log = new AccessLog(
                config.accessLog().dir().orElseGet(() -> config.data().dir().resolve("access-log")),
                config.accessLog(),
                context.metrics());
        sums = config.accessLog().data() ? new DataSums(log, environment) : null;
        logging = new AccessLogging(log, sums, environment.time());
        authorization = new CallerAuthorization(
                config.gateway(), image, live::resourcePolicies, environment, context.metrics());
        sessions = new RoleSessions(
                image,
                new SessionTokens(live::sealing, image),
                keys,
                tokens,
                authorization,
                config.gateway().accountId(),
                environment);
        meters = new Meters(image, environment, context.metrics());
        connections = new UserConnections(image, context.metrics());
        failed = new FailedAuthentications(environment.time());
        authentication = new CallerAuthentication(
                config,
                new CallerAuthentication.Cluster(live::authentication, image, keys, tokens, authorization::knows),
                logging,
                failed,
                environment,
                context.metrics());
    }

    AccessKeys keys() {
        return keys;
    }

    RoleSessions sessions() {
        return sessions;
    }

    boolean acceptsTokens() {
        return tokens.isPresent();
    }

    RoleIssuer roleIssuer() {
        return new RoleIssuer(sessions, gatewayCallers(), keys, tokens, logging, failed);
    }

    AccessLogging logging() {
        return logging;
    }

    FailedAuthentications failedAuthentications() {
        return failed;
    }

    /** For calls from the network; the first is asked first. */
    List<ServerInterceptor> ofNetwork() {
        return List.of(
                authentication,
                logging,
                new GrpcConnections(connections),
                authorization,
                new QuotaInterceptor(meters, false),
                new DeliverySecrets(authorization));
    }

    /** For gRPC's health and reflection services, which require credentials like any call, but no permission. */
    List<ServerInterceptor> ofStandardServices() {
        return List.of(authentication, new GrpcConnections(connections), authorization.credentialsOnly());
    }

    /** For calls of this server's gateway, which has checked their signatures. */
    List<ServerInterceptor> ofGateway() {
        return List.of(
                gatewayCallers(),
                logging,
                authorization,
                new QuotaInterceptor(meters, false),
                new DeliverySecrets(authorization));
    }

    /** Returns the share in the quotas of a new connection to the gateway. */
    ConnectionQuota gatewayConnection() {
        return gatewayCallers().identifying(connections.opened());
    }

    private GatewayCallers gatewayCallers() {
        return new GatewayCallers(keys, sessions, config.gateway().authentication() != GatewayAuthentication.NONE);
    }

    /** For calls of this server's console, Kafka port and registry port, which know whose they are. */
    List<ServerInterceptor> ofConsole() {
        return List.of(
                Callers.believing(UnaryOperator.identity()),
                logging,
                authorization,
                new QuotaInterceptor(meters, true),
                new DeliverySecrets(authorization));
    }

    ReadDenials readDenials() {
        return authorization::isDeniedReading;
    }

    boolean mayRetryErrors(Caller caller, String delivery) {
        return authorization.allows(
                caller,
                DeliveryServiceGrpc.getStartDeliveryRetryMethod().getFullMethodName(),
                DeliveryRetryRequest.newBuilder().setName(delivery).build());
    }

    SubjectAccess subjectAccess() {
        String method = RegistryServiceGrpc.getDescribeSubjectMethod().getFullMethodName();
        return (caller, subject) -> authorization.allows(
                caller,
                method,
                DescribeSubjectRequest.newBuilder().setSubject(subject).build());
    }

    RegistryCallers registryCallers() {
        return new RegistryCallers(authentication, keys, passwords, tokens, logging, failed);
    }

    ConnectionQuota registryConnection() {
        return connections.opened();
    }

    KafkaCallers kafkaCallers() {
        return new KafkaCallers(
                authentication, keys, passwords, tokens, logging, failed, connections::opened, meters::writeUsage);
    }

    KafkaAuthorizer kafkaAuthorizer() {
        return new KafkaAuthorizer(authorization, logging);
    }

    /**
     * Lets visitors of the console in.
     *
     * @throws IOException when a file of the settings cannot be read
     */
    Guard forConsole() throws IOException {
        OidcConfig oidc = config.security().oidc();
        Optional<IdentityProvider> provider = tokens.isPresent()
                        && !oidc.clientId().isEmpty()
                ? Optional.of(new ProviderSignIn(oidc, tokens.get().provider().orElseThrow(), environment.time()))
                : Optional.empty();
        Secret cluster = config.cluster().secret();
        String ownSecret = provider.isPresent() && !cluster.isEmpty()
                ? SessionSecret.of(cluster, oidc, passphraseIterations)
                : SessionSecret.random(environment.random("console-sessions"));
        return new ConsoleGuard(
                keys, image, authentication, authorization, failed, provider, ownSecret, environment.time());
    }

    @Override
    public void close() {
        authorization.close();
        meters.close();
        passwords.close();
        DataSums open = sums;
        if (open != null) {
            open.close();
        }
        log.close();
        tokens.ifPresent(TokenIssuers::close);
    }
}
