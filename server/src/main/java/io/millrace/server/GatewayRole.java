package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.tls.TlsFiles;
import io.millrace.gateway.GatewayMemory;
import io.millrace.gateway.GatewaySettings;
import io.millrace.gateway.KinesisGateway;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.auth.Credentials;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.KinesisOperations;
import io.millrace.gateway.operation.Operation;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.gateway.operation.glue.GlueOperations;
import io.millrace.gateway.operation.sts.PlaceholderRoles;
import io.millrace.gateway.operation.sts.RoleOperations;
import io.millrace.gateway.operation.sts.Roles;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.config.GatewayAuthentication;
import io.millrace.server.config.GatewayConfig;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.InProcessEndpoint;
import io.millrace.server.health.Readiness;
import io.millrace.server.health.UnreadyWatch;
import io.millrace.server.live.LiveSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The part of a server that speaks the Kinesis protocol, wired. */
final class GatewayRole implements AutoCloseable {

    private static final int INTERNAL_FAILURE = 500;

    private final InProcessEndpoint endpoint;
    private final KinesisGateway gateway;
    private final Timers.Timer readinessChecks;

    /**
     * Opens the ports.
     *
     * @param tls files of the HTTPS port's certificate, if there is such a port
     * @param services the public services of this server
     * @param guard finds out who calls and what it may do
     * @throws IOException when a port cannot be opened
     */
    GatewayRole(
            ServerConfig config,
            Optional<TlsFiles> tls,
            ServerContext context,
            LiveSettings live,
            List<ServerServiceDefinition> services,
            CallerGuard guard,
            Supplier<MetadataImage> image,
            Supplier<Readiness> readiness,
            Executor executor)
            throws IOException {
        GatewayMemory memory = GatewayMemory.of(GatewaySettings.Limits.DEFAULT, context.newStallWatch());
        endpoint = new InProcessEndpoint(services, guard.ofGateway(), executor, memory.responses());
        KinesisOperations operations = KinesisOperations.over(
                endpoint.channel(),
                context.environment(),
                () -> live.limits().callRates(),
                config.gateway().subscriptionLife(),
                config.gateway().strict());
        List<Operation> unary = new ArrayList<>(operations.unary());
        unary.addAll(roleOperations(config, context, guard));
        unary.addAll(new GlueOperations(
                        new Backend(endpoint.channel()),
                        context.environment(),
                        () -> image.get().cluster())
                .all());
        try {
            gateway = KinesisGateway.start(
                    settings(config, tls, logged(authenticator(config.gateway(), context, guard), guard)),
                    unary,
                    operations.streaming(),
                    guard::gatewayConnection,
                    memory,
                    context.environment(),
                    context.metrics());
        } catch (UncheckedIOException e) {
            endpoint.close();
            throw new IOException(
                    "cannot listen on the ports of the gateway (gateway.port "
                            + config.gateway().port() + ", gateway.tls-port "
                            + config.gateway().tlsPort() + "): " + e.getMessage(),
                    e);
        }
        // A load balancer keeps the connections to a server that is cut off, over which readers would get empty pages
        // forever.
        UnreadyWatch watch = new UnreadyWatch(readiness, gateway::reconnectClients);
        readinessChecks =
                context.environment().timers().every(UnreadyWatch.INTERVAL, () -> executor.execute(watch::check));
    }

    @Override
    public void close() {
        readinessChecks.cancel();
        gateway.close();
        endpoint.close();
    }

    /** Where any credentials are accepted, only a server that can verify tokens has real sessions to give. */
    private static List<Operation> roleOperations(ServerConfig config, ServerContext context, CallerGuard guard) {
        boolean acceptsAny = config.gateway().authentication() == GatewayAuthentication.NONE;
        RoleOperations real = new RoleOperations(
                guard.roleIssuer(),
                config.security().maxRoleSession(),
                context.environment().timers());
        PlaceholderRoles placeholders =
                new PlaceholderRoles(context.environment().time());
        return List.of(
                acceptsAny ? placeholders.operation(Roles.WITH_KEY) : real.operation(Roles.WITH_KEY),
                (acceptsAny && !guard.acceptsTokens())
                        ? placeholders.operation(Roles.WITH_TOKEN)
                        : real.operation(Roles.WITH_TOKEN));
    }

    private static GatewaySettings settings(ServerConfig config, Optional<TlsFiles> tls, Authenticator authenticator) {
        GatewayConfig gateway = config.gateway();
        return new GatewaySettings(
                config.listen().host(),
                gateway.port() == 0 ? OptionalInt.empty() : OptionalInt.of(gateway.port()),
                tls.flatMap(TlsFiles::keys)
                        .filter(keys -> gateway.tlsPort() != 0)
                        .map(keys -> new GatewaySettings.Tls(
                                gateway.tlsPort(), keys, config.tls().maxConnectionAge())),
                gateway.accountId(),
                gateway.region(),
                gateway.followRegion(),
                authenticator,
                gateway.origins(),
                GatewaySettings.Limits.DEFAULT.withIdleTimeout(gateway.idleTimeout()));
    }

    private static Optional<String> secret(CallerGuard guard, String id, String sessionToken) {
        try {
            return guard.sessions().isTemporary(id)
                    ? guard.sessions().secret(id, sessionToken)
                    : guard.keys().secret(id);
        } catch (MillraceException notYet) {
            throw new AwsException(
                    notYet.code().kinesisException(), INTERNAL_FAILURE, String.valueOf(notYet.getMessage()));
        }
    }

    /** What the gateway refuses does not get as far as the services, which log their own refusals. */
    private static Authenticator logged(Authenticator authenticator, CallerGuard guard) {
        return request -> {
            try {
                return authenticator.authenticate(request);
            } catch (AwsException refused) {
                Caller caller = Callers.ANONYMOUS.toBuilder()
                        .setSourceIp(request.address())
                        .setUserAgent(request.userAgent())
                        .build();
                guard.logging().refused(request.operation(), caller, refused.code());
                throw refused.httpStatus() == INTERNAL_FAILURE
                        ? refused
                        : refused.after(guard.failedAuthentications().pause(request.address()));
            }
        };
    }

    private static Authenticator authenticator(GatewayConfig config, ServerContext context, CallerGuard guard) {
        Credentials keys = (id, token) -> secret(guard, id, token);
        return switch (config.authentication()) {
            case REQUIRED -> Authenticator.verifying(keys, context.environment().time());
            case ANONYMOUS ->
                Authenticator.verifyingOrAnonymous(keys, context.environment().time());
            case NONE -> Authenticator.acceptingAny();
        };
    }
}
