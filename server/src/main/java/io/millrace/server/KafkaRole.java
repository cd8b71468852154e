package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.tls.TlsFiles;
import io.millrace.kafka.KafkaPort;
import io.millrace.kafka.KafkaSettings;
import io.millrace.kafka.api.Backend;
import io.millrace.server.config.KafkaConfig;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.InProcessEndpoint;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The part of a server that serves the Kafka protocol. */
final class KafkaRole implements AutoCloseable {

    private final InProcessEndpoint endpoint;
    private final KafkaPort port;

    /**
     * Opens the ports.
     *
     * @param services the public services of this server
     * @param image the metadata that this server's node uses
     * @throws IOException if a port cannot be opened
     */
    KafkaRole(
            ServerConfig config,
            ServerCertificates certificates,
            ServerContext context,
            List<ServerServiceDefinition> services,
            CallerGuard guard,
            Supplier<MetadataImage> image,
            KafkaNode node,
            Executor executor)
            throws IOException {
        endpoint = new InProcessEndpoint(services, guard.ofConsole(), executor, context.newStallWatch());
        Backend backend = new Backend(
                config.node().id(),
                endpoint.channel(),
                guard.kafkaAuthorizer(),
                image,
                context.environment(),
                context.metrics(),
                config.kafka().autoCreateTopics() ? config.kafka().autoCreatePartitions() : 0,
                node);
        try {
            port = new KafkaPort(settings(config, certificates), backend, guard.kafkaCallers(), context.pressures());
        } catch (IOException e) {
            endpoint.close();
            throw e;
        }
        node.reportDrainedGrowths(port::drainedGrowths);
    }

    private static KafkaSettings settings(ServerConfig config, ServerCertificates certificates) {
        KafkaConfig kafka = config.kafka();
        Map<String, KafkaSettings.Tls> tls = new HashMap<>();
        for (String listener : kafka.ports().keySet()) {
            certificates
                    .ofExternalKafka()
                    .filter(files -> listener.equals(KafkaConfig.EXTERNAL_LISTENER))
                    .or(() -> certificates.ofServers().filter(files -> !kafka.plaintext()))
                    .map(files -> new KafkaSettings.Tls(
                            files.keys().orElseThrow(),
                            certificates.ofServers().flatMap(TlsFiles::clientTrust),
                            config.tls().maxConnectionAge()))
                    .ifPresent(keys -> tls.put(listener, keys));
        }
        return new KafkaSettings(
                config.listen().host(),
                kafka.ports(),
                tls,
                (int) kafka.maxRequestSize().bytes(),
                kafka.memory().bytes(),
                kafka.maxConnections(),
                kafka.topicConfigs());
    }

    @Override
    public void close() {
        port.close();
        endpoint.close();
    }
}
