package io.millrace.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.id.NodeId;
import io.millrace.common.limits.CallRates;
import io.millrace.common.limits.Limits;
import io.millrace.objectstore.Place;
import io.millrace.registry.WriteAccess;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.NamedFunction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ServerConfigTest {

    private static final IcebergConfig NO_CATALOG =
            new IcebergConfig("", "", new Secret(""), "", "", "", "", "", "", false);

    @Test
    void hasTheseDefaults() {
        ServerConfig config = ConfigLoader.of(Map.of());

        assertThat(config.roles()).containsExactly(Role.CONTROLLER, Role.NODE, Role.GATEWAY, Role.DELIVERY);
        assertThat(config.cluster())
                .isEqualTo(new ClusterConfig(
                        "millrace",
                        new Secret(""),
                        List.of(),
                        List.of(new ControllerAddress(new NodeId("node-1"), "127.0.0.1", 7400, 7401)),
                        Optional.empty(),
                        Optional.empty(),
                        Duration.ofMinutes(30),
                        false));
        assertThat(config.node()).isEqualTo(new NodeConfig(new NodeId("node-1"), "zone-1"));
        assertThat(config.listen()).isEqualTo(new ListenConfig("127.0.0.1", 7400, 7401, 7402, "", "", false, ""));
        assertThat(config.gateway())
                .isEqualTo(new GatewayConfig(
                        4567,
                        0,
                        Optional.empty(),
                        Optional.empty(),
                        GatewayAuthentication.REQUIRED,
                        List.of(),
                        "000000000000",
                        "us-east-1",
                        false,
                        false,
                        Duration.ofMinutes(5),
                        List.of(),
                        Duration.ofMinutes(1)));
        assertThat(config.console()).isEqualTo(new ConsoleConfig(0, ""));
        assertThat(config.registry().isEnabled()).isFalse();
        assertThat(config.registry().writes()).isEqualTo(WriteAccess.AUTHENTICATED);
        assertThat(config.delivery())
                .isEqualTo(new DeliveryConfig(
                        List.of(), List.of(), List.of(), DataSize.mib(256), Duration.ofMinutes(15), NO_CATALOG));
        assertThat(config.tls())
                .isEqualTo(new TlsConfig(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        "",
                        Duration.ofHours(1)));
        assertThat(config.data()).isEqualTo(new DataConfig(Path.of("data"), Durability.FSYNC, 1024, 2, 85, 92, false));
        assertThat(config.limits().toLimits()).isEqualTo(Limits.AWS_2026);
        assertThat(config.memory())
                .isEqualTo(new MemoryConfig(DataSize.mib(32), DataSize.mib(256), DataSize.mib(64), DataSize.mib(128)));
        assertThat(config.raft())
                .isEqualTo(new RaftConfig(
                        Duration.ofMillis(800),
                        Duration.ofMillis(1200),
                        Duration.ofMillis(300),
                        Duration.ofMillis(600),
                        DataSize.mib(16),
                        DataSize.mib(11),
                        DataSize.mib(128),
                        DataSize.mib(4096),
                        DataSize.mib(100),
                        Duration.ofMinutes(1)));
        assertThat(config.write())
                .isEqualTo(new WriteConfig(
                        DataSize.mib(1), DataSize.parse("256KiB"), 3, DataSize.mib(32), Duration.ofMillis(5)));
        assertThat(config.retention())
                .isEqualTo(new RetentionConfig(
                        Duration.ofSeconds(5),
                        Duration.ofSeconds(30),
                        Optional.empty(),
                        Optional.empty(),
                        Duration.ofMinutes(5)));
        assertThat(config.audit()).isEqualTo(new AuditConfig(DataSize.mib(8), Duration.ofDays(1)));
        assertThat(config.backup().maxAge()).isEmpty();
        assertThat(config.autoscale())
                .isEqualTo(new AutoscaleConfig(
                        70,
                        30,
                        Duration.ofSeconds(10),
                        Duration.ofSeconds(10),
                        Duration.ofMinutes(15),
                        Duration.ofSeconds(15),
                        4));
        assertThat(config.log()).isEqualTo(new LogConfig(LogLevel.INFO, LogFormat.TEXT));
    }

    private static final String EVERYTHING = """
            roles: [node, gateway]
            cluster:
              name: prod
              secret: "0123456789abcdef"
              accepted-secrets: [fedcba9876543210]
              controllers:
                - c1@10.0.0.1:1:2
                - c2@10.0.0.2:3:4
                - c3@[::1]:5:6
              replication-factor: 1
              groups-per-three-nodes: 12
              replace-after: 2h
              bootstrap: true
            node: {id: n7, zone: eu-1b}
            listen.host: 0.0.0.0
            listen.grpc-port: 8400
            listen.raft-port: 8401
            listen.admin-port: 8402
            listen.admin-host: 127.0.0.1
            listen.advertised-host: n7.example
            listen.insecure: true
            listen.raft-host: 10.0.0.7
            gateway:
              port: 4000
              tls-port: 4001
              certificate: /g.pem
              private-key: /gk.pem
              authentication: anonymous
              access-keys: ["ID:SECRET:WITH", "other:one"]
              account-id: "123456789012"
              region: eu-west-1
              follow-region: false
              strict: true
              subscription-life: 1m
              allowed-origins: [https://app.example.com]
              idle-timeout: 75s
            registry:
              writes: disabled
              port: 17
            console:
              port: 16
              url: https://streams.example.com
            delivery:
              places: [archive=/var/lib/archive, "https://minio.example:9000?region=eu-1"]
              allowed-hosts: [hooks.example, "http://[::1]:*"]
              functions: [clean=https://functions.example/clean]
              memory: 64MiB
              max-freshness: 2s
              iceberg:
                catalog: https://catalog.example
                user: app
                access-key: secret
                warehouse: lake
                oauth-url: https://login.example/token
                oauth-scope: all
                signing-name: ''
                region: ''
                profile: ''
                managed: true
            kafka:
              port: 9092
              advertised-address: kafka.example.com:9092
              external-port: 9094
              external-address: outside.example.com:9094
              external-certificate: /etc/kafka.crt
              external-private-key: /etc/kafka.key
              plaintext: false
              auto-create-topics: false
              auto-create-partitions: 3
              topic-defaults: [retention.ms=-1]
              max-request-size: 16MiB
              memory: 256MiB
              max-connections: 500
              max-transaction-timeout: 15m
              min-session-timeout: 6s
              max-session-timeout: 30m
              consumer-session-timeout: 45s
            encryption:
              key-service: aws-kms
              keyring: [a-passphrase-of-this-year]
              default-key: shop
              encrypt-new-streams: true
              vault:
                url: https://vault.example.com:8200
                token: ""
                token-file: /token
                mount: keys
                namespace: admin/shop
                trusted-certificates: /v.pem
              aws-kms:
                region: eu-west-1
                endpoint: https://kms.example.com
                access-key-id: AKID
                secret-access-key: a-secret-of-kms
                use-role: false
            security:
              authentication: required
              resource-policies: report
              partition-keys-in-metrics: true
              max-role-session: 2h
              sealing-keys: [a-key-to-seal-with, one-of-last-year]
              oidc:
                issuer: https://login.example.com/
                audience: millrace
                jwks: https://keys.example.com
                trusted-certificates: /o.pem
                name-claim: email
                groups-claim: roles
                client-id: console
                client-secret: of-the-console
                scopes: [openid, groups]
                audience-claim: client_id
                token-file: /o.jwt
                map-to-users: true
                required-claims: [hd=example.com, email_verified=true]
              issuers.pods:
                issuer: https://pods.example.com
                audience: streams
                jwks: https://pods.example.com/keys
                trusted-certificates: /p.pem
                name-claim: pod
                groups-claim: team
                audience-claim: azp
                token-file: /p.jwt
                map-to-users: false
                required-claims: ['sub=system:*']
            access-log: {dir: /var/log/millrace, data: true, file-size: 1MiB, files: 3}
            tls.certificate: /c.pem
            tls.private-key: /k.pem
            tls.trusted-certificates: /t.pem
            tls.client-authorities: /clients.pem
            tls.principal-mapping-rules: DEFAULT
            tls.max-connection-age: 20m
            data.dir: /var/lib/millrace
            data.durability: relaxed
            data.open-files-per-group: 99
            data.background-threads: 3
            data.slow-at-percent: 70
            data.refuse-at-percent: 80
            data.shared-disk: true
            limits:
              profile: classic
              shard-write-bytes: 3MiB
              shard-write-records: 2000
              shard-read-bytes: 4MiB
              shard-read-calls: 7
              max-record-kib: 2048
              min-retention: 1h
              max-retention: 30d
              shards-per-stream: 11
              shards-per-cluster: 12
              consumers-per-stream: 13
              shard-count-updates-per-day: 14
              scale-factor: 4
              tags-per-stream: 15
              streams-creating: 16
              on-demand-streams: 17
              mode-changes-per-day: 18
              encryption-changes-per-day: 22
              consumer-groups: 19
              kafka-groups: 23
              metadata-memory: 2GiB
              workers-per-group: 20
              leases-per-cluster: 21
              call-rates: ["CreateStream:50", "DescribeLimits:0"]
            memory: {block-cache: 1GiB, write-buffers: 2MiB, group-write-buffer: 1MiB, tail-cache: 3MiB}
            raft:
              election-timeout-min: 3s
              election-timeout-max: 5s
              first-election-timeout-min: 100ms
              first-election-timeout-max: 200ms
              segment-size: 32MiB
              max-entry: 12MiB
              keep-log: 1GiB
              catch-up-log: 2GiB
              copy-rate: 50MiB
              flush-interval: 2m
            write: {entry-bytes: 256KiB, block-bytes: 64KiB, entries-in-flight: 4, budget: 16MiB, linger: 2ms}
            retention: {interval: 1m, reclaim-interval: 3m, deleted-streams: 2h, idle-groups: 30d, grace-period: 1h}
            storage: {pack-size: 32MiB, pack-delay: 5m}
            cleaner: {read-rate: 5MiB, memory: 7MiB, interval: 2s}
            tier: {place: /mnt/tier, local-retention: 2h, delete-after: 3d, object-size: 8MiB, memory: 40MiB, upload-rate: 9MiB}
            audit: {read-rate: 3MiB, period: 6h}
            backup: {max-age: 26h}
            autoscale:
              split-above: 80
              merge-below: 20
              smoothing: 5s
              split-after: 6s
              merge-after: 7m
              cool-down: 8s
              least-shards: 2
            metrics.max-series: 5000
            log: {level: debug, format: json}
            """;

    @Test
    void takesEverySettingFromTheFile() {
        ServerConfig config = ConfigLoader.parse("m.yaml", EVERYTHING, Map.of());

        assertThat(config.roles()).containsExactly(Role.NODE, Role.GATEWAY);
        assertThat(config.gateway().port()).isEqualTo(4000);
        assertThat(config.gateway().tlsPort()).isEqualTo(4001);
        assertThat(config.gateway().secrets()).isEqualTo(Map.of("ID", "SECRET:WITH", "other", "one"));
        assertThat(config.gateway().toString()).doesNotContain("WITH");
        assertThat(config.gateway().authentication()).isEqualTo(GatewayAuthentication.ANONYMOUS);
        assertThat(config.gateway().accountId()).isEqualTo("123456789012");
        assertThat(config.gateway().region()).isEqualTo("eu-west-1");
        assertThat(config.gateway().subscriptionLife()).isEqualTo(Duration.ofMinutes(1));
        assertThat(config.gateway().origins().origins()).containsExactly("https://app.example.com");
        assertThat(config.cluster())
                .isEqualTo(new ClusterConfig(
                        "prod",
                        new Secret("0123456789abcdef"),
                        List.of(new Secret("fedcba9876543210")),
                        List.of(
                                new ControllerAddress(new NodeId("c1"), "10.0.0.1", 1, 2),
                                new ControllerAddress(new NodeId("c2"), "10.0.0.2", 3, 4),
                                new ControllerAddress(new NodeId("c3"), "[::1]", 5, 6)),
                        Optional.of(1),
                        Optional.of(12),
                        Duration.ofHours(2),
                        true));
        assertThat(config.node()).isEqualTo(new NodeConfig(new NodeId("n7"), "eu-1b"));
        assertThat(config.console()).isEqualTo(new ConsoleConfig(16, "https://streams.example.com"));
        assertThat(config.registry()).isEqualTo(new RegistryConfig(17, WriteAccess.DISABLED));
        assertThat(config.delivery())
                .isEqualTo(new DeliveryConfig(
                        List.of(
                                Place.parse("archive=/var/lib/archive"),
                                Place.parse("https://minio.example:9000?region=eu-1")),
                        List.of(AllowedHost.parse("hooks.example"), AllowedHost.parse("http://[::1]:*")),
                        List.of(NamedFunction.parse("clean=https://functions.example/clean")),
                        DataSize.mib(64),
                        Duration.ofSeconds(2),
                        new IcebergConfig(
                                "https://catalog.example",
                                "app",
                                new Secret("secret"),
                                "lake",
                                "https://login.example/token",
                                "all",
                                "",
                                "",
                                "",
                                true)));
        assertThat(config.security())
                .isEqualTo(new SecurityConfig(
                        Authentication.REQUIRED,
                        ResourcePolicyRule.REPORT,
                        List.of(new Secret("a-key-to-seal-with"), new Secret("one-of-last-year")),
                        true,
                        Duration.ofHours(2),
                        new OidcConfig(
                                "https://login.example.com/",
                                "millrace",
                                "https://keys.example.com",
                                Optional.of(Path.of("/o.pem")),
                                "email",
                                "roles",
                                "client_id",
                                Optional.of(Path.of("/o.jwt")),
                                true,
                                List.of("hd=example.com", "email_verified=true"),
                                "console",
                                new Secret("of-the-console"),
                                List.of("openid", "groups")),
                        Map.of(
                                "pods",
                                new IssuerConfig(
                                        "https://pods.example.com",
                                        "streams",
                                        "https://pods.example.com/keys",
                                        Optional.of(Path.of("/p.pem")),
                                        "pod",
                                        "team",
                                        "azp",
                                        Optional.of(Path.of("/p.jwt")),
                                        false,
                                        List.of("sub=system:*")))));
        assertThat(config.accessLog())
                .isEqualTo(new AccessLogConfig(Optional.of(Path.of("/var/log/millrace")), true, DataSize.mib(1), 3));
        assertThat(config.listen())
                .isEqualTo(new ListenConfig("0.0.0.0", 8400, 8401, 8402, "127.0.0.1", "n7.example", true, "10.0.0.7"));
        assertThat(config.tls())
                .isEqualTo(new TlsConfig(
                        Optional.of(Path.of("/c.pem")),
                        Optional.of(Path.of("/k.pem")),
                        Optional.of(Path.of("/t.pem")),
                        Optional.of(Path.of("/clients.pem")),
                        "DEFAULT",
                        Duration.ofMinutes(20)));
        assertThat(config.data())
                .isEqualTo(new DataConfig(Path.of("/var/lib/millrace"), Durability.RELAXED, 99, 3, 70, 80, true));
        assertThat(config.limits().toLimits())
                .isEqualTo(new Limits(
                        "classic",
                        3 * 1024 * 1024,
                        2000,
                        4 * 1024 * 1024,
                        7,
                        Limits.CLASSIC.getRecordsBytes(),
                        Limits.CLASSIC.getRecordsCount(),
                        Limits.CLASSIC.putRecordsCount(),
                        Limits.CLASSIC.putRecordsBytes(),
                        2048,
                        Duration.ofHours(1),
                        Duration.ofDays(30),
                        11,
                        12,
                        13,
                        14,
                        4,
                        15,
                        16,
                        17,
                        18,
                        22,
                        19,
                        23,
                        20,
                        21,
                        CallRates.CLASSIC.with(Map.of("CreateStream", 50, "DescribeLimits", 0))));
        assertThat(config.memory())
                .isEqualTo(new MemoryConfig(DataSize.mib(1024), DataSize.mib(2), DataSize.mib(1), DataSize.mib(3)));
        assertThat(config.raft())
                .isEqualTo(new RaftConfig(
                        Duration.ofSeconds(3),
                        Duration.ofSeconds(5),
                        Duration.ofMillis(100),
                        Duration.ofMillis(200),
                        DataSize.mib(32),
                        DataSize.mib(12),
                        DataSize.mib(1024),
                        DataSize.mib(2048),
                        DataSize.mib(50),
                        Duration.ofMinutes(2)));
        assertThat(config.write())
                .isEqualTo(new WriteConfig(
                        DataSize.parse("256KiB"), DataSize.parse("64KiB"), 4, DataSize.mib(16), Duration.ofMillis(2)));
        assertThat(config.retention())
                .isEqualTo(new RetentionConfig(
                        Duration.ofMinutes(1),
                        Duration.ofMinutes(3),
                        Optional.of(Duration.ofHours(2)),
                        Optional.of(Duration.ofDays(30)),
                        Duration.ofHours(1)));
        assertThat(config.storage()).isEqualTo(new StorageConfig(DataSize.mib(32), Duration.ofMinutes(5)));
        assertThat(config.cleaner())
                .isEqualTo(new CleanerConfig(DataSize.mib(5), DataSize.mib(7), Duration.ofSeconds(2)));
        assertThat(config.tier())
                .isEqualTo(new TierConfig(
                        Optional.of(Place.parse("/mnt/tier")),
                        Duration.ofHours(2),
                        Duration.ofDays(3),
                        DataSize.mib(8),
                        DataSize.mib(40),
                        Optional.of(DataSize.mib(9))));
        assertThat(config.audit()).isEqualTo(new AuditConfig(DataSize.mib(3), Duration.ofHours(6)));
        assertThat(config.backup()).isEqualTo(new BackupConfig(Optional.of(Duration.ofHours(26))));
        assertThat(config.autoscale())
                .isEqualTo(new AutoscaleConfig(
                        80,
                        20,
                        Duration.ofSeconds(5),
                        Duration.ofSeconds(6),
                        Duration.ofMinutes(7),
                        Duration.ofSeconds(8),
                        2));
        assertThat(config.log()).isEqualTo(new LogConfig(LogLevel.DEBUG, LogFormat.JSON));
    }

    @Test
    void theFullMappingNamesEverySetting() {
        var mentioned = YamlSettings.parse("m.yaml", EVERYTHING).keySet();
        assertThat(mentioned)
                .containsExactlyInAnyOrderElementsOf(SettingKey.of(ServerConfig.class).stream()
                        .map(setting -> setting.key().replace(SettingKey.NAME, "pods"))
                        .collect(Collectors.toList()));
    }

    @Test
    void aCatalogIsSignedOrHasOtherCredentials() {
        Map<String, String> settings = new HashMap<>(Map.of(
                "delivery.iceberg.catalog", "https://catalog.example",
                "delivery.iceberg.signing-name", "glue",
                "delivery.iceberg.region", "eu-west-1"));
        assertThat(ConfigLoader.of(settings).delivery().iceberg().settings().signer())
                .isPresent();
        assertThat(ConfigLoader.of(settings).delivery().iceberg().settings().kind())
                .hasToString("GLUE");
        settings.put("delivery.iceberg.access-key", "token");
        assertThatThrownBy(() -> ConfigLoader.of(settings)).hasMessageContaining("cannot be combined");
    }

    @Test
    void theEnvironmentOverridesTheFile() {
        ServerConfig config = ConfigLoader.parse(
                "m.yaml",
                "node.id: a\nnode.zone: b",
                Map.of(
                        "MILLRACE_NODE_ID", "c",
                        "MILLRACE_ROLES", "controller",
                        "MILLRACE_LISTEN_GRPC_PORT", "7500",
                        "MILLRACE_SERVICE_HOST", "10.1.1.1",
                        "PATH", "/bin"));
        assertThat(config.node()).isEqualTo(new NodeConfig(new NodeId("c"), "b"));
        assertThat(config.roles()).containsExactly(Role.CONTROLLER);
        assertThat(config.cluster().controllers())
                .containsExactly(new ControllerAddress(new NodeId("c"), "127.0.0.1", 7500, 7401));
    }

    @Test
    void onlyAServerThatIsAloneHasOneReplicaByDefault() {
        String one = "node-1@127.0.0.1:7400:7401";
        String three = one + ", node-2@127.0.0.1:7410:7411, node-3@127.0.0.1:7420:7421";

        assertThat(ConfigLoader.of(Map.of()).cluster().replicas()).isEqualTo(1);
        assertThat(List.of(
                        Map.of("cluster.controllers", three),
                        Map.of("cluster.controllers", three, "roles", "controller"),
                        Map.of("cluster.controllers", one),
                        Map.of("roles", "controller"),
                        Map.of("cluster.replication-factor", "3")))
                .allSatisfy(settings -> assertThat(
                                ConfigLoader.of(settings).cluster().replicas())
                        .isEqualTo(3));
    }

    @Test
    void severalServersWithoutReplicationGetAWarning() {
        String cluster = "node-1@127.0.0.1:7400:7401, node-2@127.0.0.1:7410:7411, node-3@127.0.0.1:7420:7421";

        assertThat(ConfigLoader.of(Map.of("cluster.controllers", cluster, "cluster.replication-factor", "1"))
                        .warnings())
                .singleElement()
                .asString()
                .contains("one disk only");
        assertThat(ConfigLoader.of(Map.of("cluster.replication-factor", "1")).warnings())
                .isEmpty();
    }

    /** Its cluster never has a leader, and nothing else says why. */
    @Test
    void aServerThatOthersCannotReachIsWarnedOf() {
        String cluster = "node-1@10.0.0.1:7400:7401, node-2@10.0.0.2:7400:7401, node-3@10.0.0.3:7400:7401";
        Map<String, String> settings = Map.of("cluster.controllers", cluster);
        assertThat(ConfigLoader.of(settings).warnings())
                .containsExactly(
                        "only programs on this machine can reach the server (listen.host is 127.0.0.1), although"
                                + " the settings name 10.0.0.1; set listen.host: 0.0.0.0");
        assertThat(ConfigLoader.of(Map.of("listen.advertised-host", "10.0.0.1")).warnings())
                .hasSize(1);
        assertThat(ConfigLoader.of(Map.of()).warnings()).isEmpty();
        assertThat(ConfigLoader.of(Map.of(
                                "cluster.controllers", cluster,
                                "cluster.secret", "0123456789abcdef",
                                "listen.host", "0.0.0.0",
                                "listen.advertised-host", "10.0.0.1",
                                "listen.insecure", "true"))
                        .warnings())
                .isEmpty();
    }

    @Test
    void followsTheCallersRegionOnlyWherePoliciesDoNotCount() {
        Map<String, String> settings =
                new HashMap<>(Map.of("gateway.follow-region", "true", "gateway.authentication", "none"));
        assertThat(ConfigLoader.of(settings).gateway().followRegion()).isTrue();

        settings.put("gateway.authentication", "required");
        assertThatThrownBy(() -> ConfigLoader.of(settings)).hasMessageContaining("a Deny would miss");
    }

    @Test
    void neverPrintsTheSecret() {
        assertThat(ConfigLoader.of(Map.of("cluster.secret", "open sesame, please"))
                        .toString())
                .doesNotContain("sesame")
                .contains("(secret)");
    }
}
