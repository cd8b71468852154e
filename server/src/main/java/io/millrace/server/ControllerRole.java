package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.access.ArnScope;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.Timers;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Pressure;
import io.millrace.common.log.CommandLog;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.Controller;
import io.millrace.controller.ControllerConfig;
import io.millrace.controller.ControllerSettings;
import io.millrace.controller.autoscale.AutoscaleSettings;
import io.millrace.controller.encryption.EncryptionSettings;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.controller.log.MetadataResult;
import io.millrace.controller.memory.MemoryLimit;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.registry.RegistryHost;
import io.millrace.controller.registry.SubjectAccess;
import io.millrace.controller.undelete.PurgePolicy;
import io.millrace.node.share.ReadDenials;
import io.millrace.raft.Founding;
import io.millrace.raft.RaftHost;
import io.millrace.raft.RaftMember;
import io.millrace.server.config.AutoscaleConfig;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.DataSize;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.server.health.Readiness;
import io.millrace.server.live.LiveSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The part of a server that is a member of the metadata quorum, wired. */
final class ControllerRole implements AutoCloseable {

    private static final double PER_CENT = 100;

    private final Controller controller;
    private final CommandLog<MetadataResult> log;
    private volatile Optional<Timers.Timer> authors = Optional.empty();

    /** Gives the metadata group to the Raft host, which is not started yet. */
    ControllerRole(
            ServerConfig config,
            ServerContext context,
            LiveSettings live,
            MasterKeys masterKeys,
            DataDirectory directory,
            RaftHost raft,
            ServerChannels channels) {
        controller = new Controller(
                new ControllerConfig(
                        config.node().id(),
                        endpoints(config),
                        directory.path().resolve("metadata"),
                        live::limits,
                        live::sealing,
                        settings(config, live),
                        Optional.of(new EncryptionSettings(masterKeys, live::encryptsNewStreams)),
                        config.kafka().topicConfigs(),
                        new ArnScope(config.gateway().region(), config.gateway().accountId()),
                        context.pressures()::note),
                context.environment(),
                channels,
                context.metrics());
        log = raft.registerMetadata(controller.stateMachine(), founding(config, directory));
        controller.start(log);
    }

    private static Founding founding(ServerConfig config, DataDirectory directory) {
        if (!directory.clusterId().isEmpty()) {
            return Founding.NEVER;
        }
        return config.cluster().bootstrap() ? Founding.UNLESS_HISTORY_IS_SEEN : Founding.IF_ALL_ARE_EMPTY;
    }

    /** A controller is ready while its replica of the metadata keeps up. Thread-safe. */
    Readiness readiness() {
        return log.problem()
                .map(problem -> "the metadata replica " + problem)
                .or(() -> UpgradeCheck.obstacle(image().cluster()))
                .map(Readiness::not)
                .orElse(Readiness.READY);
    }

    /** Returns whether this controller leads, and has applied the entries of earlier leaders. Thread-safe. */
    boolean leads() {
        return log.leadership().ready();
    }

    /** Latest metadata applied here. Thread-safe. */
    MetadataImage image() {
        return controller.image();
    }

    /** Begins to pause the deliveries and functions of denied authors. */
    void useDenials(ReadDenials denials, Timers timers) {
        authors = Optional.of(AuthorWatch.start(controller.backend(), denials, timers));
    }

    void useSubjectAccess(SubjectAccess access, Pressures pressures) {
        controller.useRegistryHost(new RegistryHost(access, () -> pressures.note(Pressure.SCHEMA_REGISTRY)));
    }

    /** Services for everybody. */
    List<ServerServiceDefinition> openServices() {
        return controller.services().open();
    }

    /** Services for servers of the cluster. */
    List<ServerServiceDefinition> internalServices() {
        return controller.services().internal();
    }

    @Override
    public void close() {
        authors.ifPresent(Timers.Timer::cancel);
        controller.close();
    }

    private static Map<NodeId, String> endpoints(ServerConfig config) {
        Map<NodeId, String> endpoints = new LinkedHashMap<>();
        config.cluster().controllers().forEach(address -> endpoints.put(address.id(), address.grpcEndpoint()));
        return endpoints;
    }

    static List<RaftMember> members(ServerConfig config) {
        return config.cluster().controllers().stream()
                .map(ControllerRole::member)
                .toList();
    }

    private static RaftMember member(ControllerAddress address) {
        return new RaftMember(address.id(), address.raftEndpoint(), address.grpcEndpoint());
    }

    private static ControllerSettings settings(ServerConfig config, LiveSettings live) {
        return new ControllerSettings(
                new PlacementSettings(
                        config.cluster().replicas(),
                        config.cluster().groupsPerThreeNodes().orElse(1),
                        PlacementSettings.ZoneRule.ONE_REPLICA_PER_ZONE,
                        config.cluster().groupsPerThreeNodes().isEmpty(),
                        config.cluster().replaceAfter(),
                        config.cluster().replicationFactor().isEmpty()),
                autoscale(config.autoscale()),
                config.kafka().maxTransactionTimeout(),
                new SessionTimeouts(
                        config.kafka().minSessionTimeout(),
                        config.kafka().maxSessionTimeout(),
                        config.kafka().consumerSessionTimeout()),
                new PurgePolicy(
                        config.retention().deletedStreams(),
                        () -> live.watermarks().slowAt()),
                () -> live.loaded().backup().maxAge(),
                () -> live.loaded().retention().idleGroups(),
                () -> new MemoryLimit(
                        Runtime.getRuntime().maxMemory(),
                        live.loaded().limits().metadataMemory().map(DataSize::bytes)),
                config.retention().gracePeriod());
    }

    private static AutoscaleSettings autoscale(AutoscaleConfig config) {
        return new AutoscaleSettings(
                config.splitAbove() / PER_CENT,
                config.mergeBelow() / PER_CENT,
                config.smoothing(),
                config.splitAfter(),
                config.mergeAfter(),
                config.coolDown(),
                config.leastShards());
    }
}
