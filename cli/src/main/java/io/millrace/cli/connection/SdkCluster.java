package io.millrace.cli.connection;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.AccessClient;
import io.millrace.client.AdminClient;
import io.millrace.client.DeliveryClient;
import io.millrace.client.EncryptionClient;
import io.millrace.client.ErasureClient;
import io.millrace.client.FunctionClient;
import io.millrace.client.GroupAdmin;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.client.OperationsClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.QueueClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.SchemaClient;
import io.millrace.client.StreamReader;
import io.millrace.client.TopicClient;
import io.millrace.client.TransactionClient;
import io.millrace.client.registry.RegistryClient;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.ClusterContext;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.net.Endpoint;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.StreamLayout;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A cluster reached through the client SDK. */
public final class SdkCluster implements Cluster {

    private static final Duration LONGEST_CONNECT = Duration.ofSeconds(3);

    private final MillraceClient client;

    private SdkCluster(MillraceClient client) {
        this.client = client;
    }

    /**
     * Connects.
     *
     * @throws CommandFailure when nobody listens at any of the endpoints, at once and not after the SDK's patience
     */
    public static Cluster connect(ConnectionOptions options) {
        requireListener(options.endpoints(), options.timeout(), options.origin());
        MillraceClientBuilder builder = MillraceClient.builder()
                .adminTimeout(options.timeout())
                .requestTimeout(options.timeout())
                .environment(options.context().environment());
        options.endpoints().forEach(endpoint -> builder.endpoint(endpoint.toString()));
        options.named().ifPresentOrElse(context -> apply(context, builder), () -> apply(options, builder));
        return new SdkCluster(builder.build());
    }

    /** Nothing comes from variables, whose credentials belong to another cluster. */
    private static void apply(ClusterContext context, MillraceClientBuilder builder) {
        if (context.certificate().isPresent()) {
            Path certificate = context.certificate().get();
            Path key = context.key().orElseThrow();
            context.authorities()
                    .ifPresentOrElse(
                            trusted -> builder.tls(trusted, certificate, key), () -> builder.tls(certificate, key));
        } else if (context.tls()) {
            context.authorities().ifPresentOrElse(builder::tls, builder::tls);
        }
        builder.anonymous();
        context.tokenFile().ifPresent(builder::tokenFile);
        try {
            context.accessKeyId().ifPresent(id -> builder.accessKey(id, context.secret()));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private static void apply(ConnectionOptions options, MillraceClientBuilder builder) {
        options.tls()
                .ifPresentOrElse(
                        tls -> tls.secure(builder),
                        () -> options.credentials()
                                .server(options.context().variables())
                                .flatMap(server -> server.tls().trustedCertificates())
                                .ifPresent(builder::tls));
        options.credentials().prove(builder, options.context().variables());
    }

    private static void requireListener(List<Endpoint> endpoints, Duration timeout, String origin) {
        Duration maxWait = timeout.compareTo(LONGEST_CONNECT) < 0 ? timeout : LONGEST_CONNECT;
        Set<String> reasons = new LinkedHashSet<>();
        for (Endpoint endpoint : endpoints) {
            try (Socket socket = new Socket()) {
                InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
                if (!address.isUnresolved()) {
                    socket.connect(address, Math.max(1, (int) maxWait.toMillis()));
                    return;
                }
                reasons.add("unknown host " + endpoint.host());
            } catch (IOException refused) {
                reasons.add(String.valueOf(refused.getMessage()));
            }
        }
        throw CommandFailure.unreachable(endpoints, String.join("; ", reasons) + origin);
    }

    @Override
    public AdminClient admin() {
        return client.admin();
    }

    @Override
    public AccessClient access() {
        return client.access();
    }

    @Override
    public OperationsClient operations() {
        return client.operations();
    }

    @Override
    public TransactionClient transactions() {
        return client.transactions();
    }

    @Override
    public GroupAdmin groups() {
        return client.groups();
    }

    @Override
    public DeliveryClient deliveries() {
        return client.deliveries();
    }

    @Override
    public SchemaClient schemas() {
        return client.schemas();
    }

    @Override
    public RegistryClient registry() {
        return client.registry();
    }

    @Override
    public FunctionClient functions() {
        return client.functions();
    }

    @Override
    public QueueClient queues() {
        return client.queues();
    }

    @Override
    public TopicClient topics() {
        return client.topics();
    }

    @Override
    public Optional<String> unfinishedRestore(String stream) {
        try {
            StreamLayout layout = ClusterCalls.of(client())
                    .call(
                            MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                            DescribeLayoutRequest.newBuilder()
                                    .setStreamName(stream)
                                    .build());
            return MirrorStreams.unfinishedRestore(stream, layout.getOwner());
        } catch (MillraceException deniedOrEarlierVersion) {
            return Optional.empty();
        }
    }

    @Override
    public MillraceClient client() {
        return client;
    }

    @Override
    public ErasureClient erasure() {
        return client.erasure();
    }

    @Override
    public EncryptionClient encryption() {
        return client.encryption();
    }

    @Override
    public Producer producer(String stream, ProducerOptions options) {
        return client.producer(stream, options);
    }

    @Override
    public StreamReader reader(String stream, ReaderOptions options) {
        return client.reader(stream, options);
    }

    @Override
    public void close() {
        client.close();
    }
}
