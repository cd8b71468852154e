package io.millrace.server.identity;

import io.millrace.common.env.RandomSource;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.proto.internal.v1.IdentifyResponse;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.Role;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import java.nio.file.Files;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Who this server is. Thread-safe, and only {@link #store} and {@link #isFreshRestore} use the disk. */
public final class ServerIdentity {

    private final ServerConfig config;
    private final DataDirectory directory;
    private final long process;
    private final Supplier<MetadataImage> image;
    private final BooleanSupplier leads;
    private volatile ClusterStamp chosen = ClusterStamp.NONE;
    private volatile boolean established;

    /**
     * Creates the identity of a starting server.
     *
     * @param image returns the latest metadata that the server has
     * @param leads returns whether it is the leading controller, and has applied the whole log
     */
    public ServerIdentity(
            ServerConfig config,
            DataDirectory directory,
            RandomSource random,
            Supplier<MetadataImage> image,
            BooleanSupplier leads) {
        this.config = config;
        this.directory = directory;
        this.image = image;
        this.leads = leads;
        process = random.nextLong();
    }

    MetadataImage image() {
        return image.get();
    }

    ClusterStamp stamp() {
        return stamp(image().cluster());
    }

    /** The metadata has the final ID before the directory does, but loses it again if a restart has to replay the log. */
    private ClusterStamp stamp(ClusterInfo cluster) {
        String stored = directory.clusterId();
        String id = ClusterStamp.isFinal(stored) || cluster.clusterId().isEmpty() ? stored : cluster.clusterId();
        return id.isEmpty() ? chosen : new ClusterStamp(id, cluster.restore().provisionalId());
    }

    IdentifyResponse describe() {
        // This is read first, so that the image of a leader is complete.
        boolean isComplete = leads.getAsBoolean();
        MetadataImage now = image();
        IdentifyResponse.Builder own = IdentifyResponse.newBuilder()
                .setNodeId(config.node().id().value())
                .setProcess(process)
                .setClusterId(stamp(now.cluster()).id())
                .setRestoredMillis(now.cluster().restore().startedMillis())
                .setEstablished(established)
                .addAllControllers(config.cluster().controllers().stream()
                        .map(ControllerAddress::toString)
                        .sorted()
                        .toList());
        if (!now.cluster().clusterId().isEmpty()) {
            own.setProvisionalId(now.cluster().restore().provisionalId());
        }
        if (isComplete || !now.streams().isEmpty()) {
            own.setHasStreams(!now.streams().isEmpty());
        }
        return own.build();
    }

    /** Returns whether the directory comes from a restore, and has never opened a log. */
    boolean isFreshRestore() {
        return directory.clusterId().startsWith(RestoreInfo.PROVISIONAL_PREFIX)
                && !Files.exists(directory.path().resolve("raft").resolve("log"));
    }

    /** Sets the cluster that an empty server is going to join. */
    void choose(ClusterStamp cluster) {
        chosen = cluster;
    }

    void establish() {
        established = true;
    }

    /** Labels the directory of a controller that is no node. A node's directory is labeled when it has registered. */
    void store() {
        String id = image().cluster().clusterId();
        if (!config.has(Role.NODE) && ClusterStamp.isFinal(id)) {
            directory.joined(id, config.node().id());
        }
    }
}
