package io.millrace.server.config;

import io.millrace.common.auth.SealingKeys;
import io.millrace.common.id.NodeId;
import io.millrace.common.net.Endpoint;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * All settings of one server, as created by {@link ConfigLoader}. The constructor checks the rules that involve several
 * settings.
 */
public record ServerConfig(
        @Setting(
                doc = "The roles of this process. A `controller` is a member of the metadata quorum and must be"
                        + " listed in `cluster.controllers`. A `node` holds replicas of data groups. A `gateway`"
                        + " serves the Kinesis protocol and also requires the `node` role. A `delivery` server"
                        + " runs deliveries and functions (see the `delivery` settings).",
                fallback = "controller, node, gateway, delivery")
        List<Role> roles,

        @Section(doc = "These settings describe the cluster and must be the same on all of its servers.")
        ClusterConfig cluster,

        @Section(doc = "These settings identify this server.")
        NodeConfig node,

        @Section(doc = "These settings control the addresses and ports on which the server listens.")
        ListenConfig listen,

        @Section(doc = "These settings configure the port for Kinesis, Firehose, SQS and Lambda clients.")
        GatewayConfig gateway,

        @Section(doc = "These settings configure the port for Kafka clients.")
        KafkaConfig kafka,

        @Section(doc = "These settings configure the port of the [schema registry](../build/schemas.md).")
        RegistryConfig registry,

        @Section(doc = "These settings configure the [web console](../operate/console.md).")
        ConsoleConfig console,

        @Section(
                doc = "These settings configure the [delivery](../build/delivery.md) of streams to directories, S3"
                        + " stores and other destinations, and the calls of [functions](../build/functions.md).")
        DeliveryConfig delivery,

        @Section(
                doc = "These settings control authentication, authorization and the encryption of stored" + " secrets.")
        SecurityConfig security,

        @Section(doc = "These settings provide the master keys for [encryption at rest](../operate/encryption.md).")
        EncryptionConfig encryption,

        @Section(doc = "The access log records who made which requests, and which requests were rejected.")
        AccessLogConfig accessLog,

        @Section(
                doc = "These settings enable TLS on the gRPC and Raft ports. All three files must be in PEM or"
                        + " DER format. They are reread every minute, so you can [renew"
                        + " certificates](../operate/certificates.md) without a restart.")
        TlsConfig tls,

        @Section(doc = "These settings control where and how data is stored.")
        DataConfig data,

        @Section(doc = "These settings control how aged records are [sorted into packs](../internals/storage.md).")
        StorageConfig storage,

        @Section(
                doc = "The limits of streams and shards come from a profile. The other settings override"
                        + " individual values of that profile.")
        LimitsConfig limits,

        @Section(
                doc = "These settings limit the largest uses of memory. Unless stated otherwise, they apply to"
                        + " all replica groups together.")
        MemoryConfig memory,

        @Section(
                doc = "These settings tune replication. The defaults are suitable for servers with reliable"
                        + " clocks and disks. See [Architecture](../internals/architecture.md) for background.")
        RaftConfig raft,

        @Section(doc = "These settings control how each replica group batches records into log entries.")
        WriteConfig write,

        @Section(doc = "These settings control the removal of expired records.")
        RetentionConfig retention,

        @Section(doc = "The cleaner removes the superseded records of compacted streams.")
        CleanerConfig cleaner,

        @Section(
                doc =
                        "These settings move old records to [a bucket or a shared directory](../operate/tiers.md). All nodes need the same place.")
        TierConfig tier,

        @Section(doc = "An audit compares the replicas of each group with each other in the background.")
        AuditConfig audit,

        @Section(
                doc =
                        "The controllers watch whether [backups](../operate/backup.md) succeed. Give all of them the same value.")
        BackupConfig backup,

        @Section(
                doc = "These settings determine when the shards of on-demand streams are split and merged. The"
                        + " controllers read them, and they must be the same on all controllers.")
        AutoscaleConfig autoscale,

        @Section(doc = "These settings limit the size of the [metrics](metrics.md).")
        MetricsConfig metrics,

        @Section(doc = "These settings control the server's log output.")
        LogConfig log) {

    public ServerConfig {
        roles = roles.stream().distinct().sorted().toList();
        Check.that(
                !roles.isEmpty(),
                "roles",
                "is empty; specify controller, node or both, and optionally gateway and delivery");
        cluster = withDefaults(cluster, node, listen, roles);
        checkGateway(roles, gateway, tls);
        Check.that(
                !console.isEnabled() || roles.contains(Role.NODE),
                "console.port",
                console.port() + " needs the role node, which reads records; set it on a server that has it, or to 0");
        checkControllers(roles, cluster, node);
        checkExposure(listen, tls, cluster);
        checkPlainGateway(roles, gateway, listen);
        Check.that(
                !gateway.followRegion() || gateway.authentication() == GatewayAuthentication.NONE,
                "gateway.follow-region",
                "needs gateway.authentication: none, because a Deny would miss"
                        + " the ARNs of other regions; set gateway.region instead");
        checkKafka(roles, kafka, tls, listen);
        checkProvider("security.oidc", security.oidc(), listen);
        security.issuers().forEach((name, issuer) -> checkProvider("security.issuers." + name, issuer, listen));
        Check.that(
                listen.insecure() || encryption.plainUrl().isEmpty(),
                "encryption",
                "would send keys in plain text to " + encryption.plainUrl().orElse("")
                        + "; use https, or set listen.insecure: true if the network is trusted");
        Check.that(
                security.authentication() != Authentication.REQUIRED
                        || !cluster.secret().isEmpty(),
                "security.authentication",
                "required needs cluster.secret: without it, anyone could impersonate a server of the cluster;"
                        + " set it to the output of 'openssl rand -hex 16', in a file that only the server can read");
    }

    public boolean has(Role role) {
        return roles.contains(role);
    }

    /**
     * Returns the keys that seal the secrets of access keys. They also open secrets that were sealed before
     * {@code security.sealing-keys} or {@code cluster.secret} was set.
     */
    public SealingKeys sealing() {
        return SealingKeys.of(Stream.of(security.sealingKeys(), cluster.secrets(), List.of(new Secret("")))
                .flatMap(List::stream)
                .map(Secret::value)
                .toList());
    }

    /** Returns the passphrases of master keys. Unlike {@link #sealing}, this never includes a publicly known one. */
    public List<String> keyring() {
        return Stream.of(encryption.keyring(), security.sealingKeys(), cluster.secrets())
                .flatMap(List::stream)
                .filter(secret -> !secret.isEmpty())
                .map(Secret::value)
                .toList();
    }

    /** Returns the {@code host:port} at which others reach this server's gRPC API. */
    public String advertisedEndpoint() {
        return new Endpoint(listen.advertised(), listen.grpcPort()).toString();
    }

    /** Returns the {@code host:port} at which others reach this server's Raft port. */
    public String advertisedRaftAddress() {
        return new Endpoint(listen.advertised(), listen.raftPort()).toString();
    }

    /**
     * A single controller does not have to be configured with its own address. If it also stores records, it is taken to be
     * alone. A listed controller is not, even if it is the only one, because other nodes may have the same list.
     */
    private static ClusterConfig withDefaults(
            ClusterConfig cluster, NodeConfig node, ListenConfig listen, List<Role> roles) {
        Optional<Integer> replicated = cluster.replicationFactor().or(() -> Optional.of(3));
        if (!cluster.controllers().isEmpty() || !roles.contains(Role.CONTROLLER)) {
            return cluster.with(cluster.controllers(), replicated);
        }
        return cluster.with(
                List.of(new ControllerAddress(node.id(), listen.advertised(), listen.grpcPort(), listen.raftPort())),
                roles.contains(Role.NODE) ? cluster.replicationFactor() : replicated);
    }

    private static void checkControllers(List<Role> roles, ClusterConfig cluster, NodeConfig node) {
        Check.that(
                !cluster.controllers().isEmpty(),
                "cluster.controllers",
                "is empty; list the controllers, each as id@host:grpcPort:raftPort");
        List<NodeId> ids =
                cluster.controllers().stream().map(ControllerAddress::id).toList();
        if (roles.contains(Role.CONTROLLER)) {
            Check.that(
                    ids.contains(node.id()),
                    "node.id",
                    "'" + node.id() + "' has the role controller but is not among cluster.controllers " + ids
                            + "; add it there, or drop the role");
        } else {
            Check.that(
                    !ids.contains(node.id()),
                    "roles",
                    "'" + node.id() + "' is among cluster.controllers; add the role controller");
        }
    }

    private static void checkGateway(List<Role> roles, GatewayConfig gateway, TlsConfig tls) {
        if (!roles.contains(Role.GATEWAY)) {
            return;
        }
        Check.that(roles.contains(Role.NODE), "roles", "has gateway without node; add node or remove gateway");
        Check.that(
                gateway.port() > 0 || gateway.tlsPort() > 0,
                "gateway.port",
                "and gateway.tls-port are both 0; set one of them, or remove the gateway role");
        Check.that(
                gateway.tlsPort() == 0 || gateway.certificate().isPresent() || tls.isEnabled(),
                "gateway.tls-port",
                "needs a certificate; set gateway.certificate and gateway.private-key, or the tls files");
    }

    private static void checkPlainGateway(List<Role> roles, GatewayConfig gateway, ListenConfig listen) {
        Check.that(
                !roles.contains(Role.GATEWAY) || gateway.port() == 0 || listen.insecure() || isLoopback(listen.host()),
                "gateway.port",
                gateway.port() + " is unencrypted and can be reached from other machines; set it to 0 and set"
                        + " gateway.tls-port, or set listen.insecure: true if the network is trusted");
    }

    private static void checkKafka(List<Role> roles, KafkaConfig kafka, TlsConfig tls, ListenConfig listen) {
        if (!kafka.isEnabled()) {
            return;
        }
        Check.that(
                roles.contains(Role.NODE),
                "kafka.port",
                kafka.port()
                        + " needs the role node, which stores records; set it on the servers that have it, or to 0");
        Check.that(
                (tls.isEnabled() && !kafka.plaintext()) || listen.insecure() || isLoopback(listen.host()),
                "kafka.plaintext",
                "is true, and other machines can reach the port; set it to false, or set listen.insecure: true if the network is trusted");
    }

    private static void checkProvider(String section, TokenSettings tokens, ListenConfig listen) {
        Optional<String> open = listen.insecure()
                ? Optional.empty()
                : Stream.of(tokens.issuer(), tokens.jwks())
                        .filter(Urls::isPlainAndRemote)
                        .findFirst();
        Check.that(
                open.isEmpty(),
                section + ".issuer",
                "fetches signing keys from " + open.orElse("")
                        + ", where they could be replaced in transit; use https, or set"
                        + " listen.insecure: true if the network is trusted");
    }

    private static void checkExposure(ListenConfig listen, TlsConfig tls, ClusterConfig cluster) {
        if (isLoopback(listen.host()) && isLoopback(listen.adminHostOrHost()) && isLoopback(listen.raftHostOrHost())) {
            return;
        }
        Check.that(
                tls.isEnabled() || listen.insecure(),
                "listen.host",
                "'" + listen.host() + "' can be reached from other machines; set the three tls files,"
                        + " or listen.insecure: true if the network is trusted");
        Check.that(
                !cluster.secret().isEmpty(),
                "cluster.secret",
                "is not set but the server can be reached from other machines; give all servers of the cluster"
                        + " the same long random secret");
    }

    /** Returns one sentence for each setting that is valid but probably unintended. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(reachabilityWarnings());
        if (cluster.replicas() == 1 && cluster.controllers().size() > 1) {
            warnings.add("cluster.replication-factor is 1, so each record is on one disk only, although there are "
                    + cluster.controllers().size() + " controllers; set it to 3 on all of them");
        }
        if (cluster.bootstrap()) {
            warnings.add(
                    "cluster.bootstrap is set, so two replaced disks could found a second, empty cluster; remove it after the first start");
        }
        return warnings;
    }

    private List<String> reachabilityWarnings() {
        if (isExposed()) {
            return List.of();
        }
        return Stream.concat(
                        Stream.of(listen.advertised()),
                        cluster.controllers().stream().map(ControllerAddress::host))
                .filter(ServerConfig::isElsewhere)
                .limit(1)
                .map(host -> "only programs on this machine can reach the server (listen.host is " + listen.host()
                        + "), although the settings name " + host + "; set listen.host: 0.0.0.0")
                .toList();
    }

    /** Returns whether other machines can reach the gRPC port. */
    public boolean isExposed() {
        return !isLoopback(listen.host());
    }

    /** Returns whether a host is anything but a loopback address. A name that this machine cannot resolve is not its own. */
    public static boolean isElsewhere(String host) {
        try {
            return !InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return true;
        }
    }

    private static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new InvalidSetting("listen.host", "'" + host + "' is not an address of this machine");
        }
    }
}
