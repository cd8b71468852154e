package io.millrace.cli.dev;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What a cluster in one JVM looks like.
 *
 * @param replicas servers, and replicas of each group: 1 or 3
 * @param port gRPC port of the first server; the others and the other ports follow it
 * @param kinesisPort port of the first server's gateway; its TLS port follows it, and the others'
 * @param consolePort port of the first server's console; 0 for none
 * @param kafkaPort Kafka port of the first server; 0 for none
 * @param registryPort port of the first server's schema registry; 0 for none
 * @param directory where each server has its directory
 * @param overrides settings by dotted key, for all servers
 */
public record DevSettings(
        int replicas,
        int port,
        int kinesisPort,
        int consolePort,
        int kafkaPort,
        int registryPort,
        Path directory,
        Map<String, String> overrides) {

    /** Distance between the ports of two servers. */
    public static final int PORT_STEP = 10;

    /** So many ports from the first server's on are enough for three servers with their gateways. */
    public static final int PORTS = 3 * PORT_STEP;

    /** Lets programs use encryption during development. It protects nothing. */
    public static final String PUBLIC_PASSPHRASE = "the public passphrase of millrace dev";

    private static final int RAFT = 1;
    private static final int ADMIN = 2;
    private static final int KINESIS = 3;
    private static final int TLS = 1;

    private static final String LOCAL_HOSTS =
            "localhost:*, 127.0.0.0/8:*, [::1]:*, http://localhost:*, http://127.0.0.0/8:*, http://[::1]:*";

    /** An allowed name may lead to these. No URL can use port 0, so they allow nothing by themselves. */
    private static final String PRIVATE_NETWORKS = "10.0.0.0/8:0, 172.16.0.0/12:0, 192.168.0.0/16:0";

    /** Small buffers, because three servers share one laptop, and quick elections, because they share one clock. */
    public static final Map<String, String> FRUGAL = Map.ofEntries(
            Map.entry("cluster.name", "dev"),
            Map.entry("retention.deleted-streams", "0s"),
            Map.entry("gateway.authentication", "none"),
            Map.entry("delivery.allowed-hosts", LOCAL_HOSTS),
            Map.entry("memory.block-cache", "4MiB"),
            Map.entry("memory.write-buffers", "24MiB"),
            Map.entry("memory.group-write-buffer", "8MiB"),
            Map.entry("memory.tail-cache", "16MiB"),
            Map.entry("data.shared-disk", "true"),
            Map.entry("data.open-files-per-group", "128"),
            Map.entry("data.background-threads", "1"),
            Map.entry("raft.segment-size", "4MiB"),
            Map.entry("raft.first-election-timeout-min", "100ms"),
            Map.entry("raft.first-election-timeout-max", "250ms"));

    public DevSettings {
        overrides = Map.copyOf(overrides);
        if (replicas != 1 && replicas != 3) {
            throw new IllegalArgumentException("replicas is " + replicas + "; use 1 or 3");
        }
    }

    /** A cluster without a port for the schema registry. */
    public DevSettings(
            int replicas,
            int port,
            int kinesisPort,
            int consolePort,
            int kafkaPort,
            Path directory,
            Map<String, String> overrides) {
        this(replicas, port, kinesisPort, consolePort, kafkaPort, 0, directory, overrides);
    }

    /** A cluster without Kafka ports. */
    public DevSettings(
            int replicas, int port, int kinesisPort, int consolePort, Path directory, Map<String, String> overrides) {
        this(replicas, port, kinesisPort, consolePort, 0, directory, overrides);
    }

    /** A cluster whose gateways have the next ports, too, without a console. */
    public DevSettings(int replicas, int port, Path directory, Map<String, String> overrides) {
        this(replicas, port, port + KINESIS, 0, directory, overrides);
    }

    /** Returns the value of {@code delivery.allowed-hosts} that allows all ports of this machine and of some other hosts. */
    public static String allowing(List<String> hosts) {
        return hosts.stream()
                .map(host -> ", " + host + ":*, http://" + host + ":*")
                .collect(Collectors.joining("", LOCAL_HOSTS + ", " + PRIVATE_NETWORKS, ""));
    }

    /** Settings of one server. */
    Map<String, String> server(int index, DevCertificate certificate) {
        Map<String, String> settings = new LinkedHashMap<>(FRUGAL);
        settings.put("gateway.certificate", certificate.certificate().toString());
        settings.put("gateway.private-key", certificate.privateKey().toString());
        settings.put("cluster.replication-factor", String.valueOf(replicas));
        // The servers share one machine, so more groups would only cost more.
        settings.put("cluster.groups-per-three-nodes", "1");
        settings.put("cluster.controllers", controllers());
        settings.put("node.id", id(index));
        settings.put("node.zone", "zone-" + (index + 1));
        settings.put("listen.grpc-port", String.valueOf(grpcPort(index)));
        settings.put("listen.raft-port", String.valueOf(grpcPort(index) + RAFT));
        settings.put("listen.admin-port", String.valueOf(grpcPort(index) + ADMIN));
        settings.put("gateway.port", String.valueOf(kinesisPort(index)));
        settings.put("gateway.tls-port", String.valueOf(kinesisPort(index) + TLS));
        settings.put("console.port", String.valueOf(index == 0 ? consolePort : 0));
        settings.put("registry.port", String.valueOf(index == 0 ? registryPort : 0));
        settings.put("registry.writes", "anonymous");
        settings.put("kafka.port", String.valueOf(kafkaPort == 0 ? 0 : kafkaPort + PORT_STEP * index));
        settings.put("data.dir", directory.resolve(id(index)).toString());
        // All buckets of deliveries are directories here. Places are separated by commas.
        if (!delivered().toString().contains(",")) {
            settings.put("delivery.places", delivered().toString());
        }
        if (!overrides.containsKey("cluster.secret") && !overrides.containsKey("security.sealing-keys")) {
            settings.put("encryption.keyring", PUBLIC_PASSPHRASE);
        }
        settings.putAll(overrides);
        return settings;
    }

    /** Where the objects of deliveries are. */
    Path delivered() {
        return directory.toAbsolutePath().normalize().resolve("delivered");
    }

    private String controllers() {
        return IntStream.range(0, replicas)
                .mapToObj(i -> id(i) + "@127.0.0.1:" + grpcPort(i) + ":" + (grpcPort(i) + RAFT))
                .collect(Collectors.joining(","));
    }

    private int kinesisPort(int index) {
        return kinesisPort + PORT_STEP * index;
    }

    private int grpcPort(int index) {
        return port + PORT_STEP * index;
    }

    static String id(int index) {
        return "dev-" + (index + 1);
    }
}
