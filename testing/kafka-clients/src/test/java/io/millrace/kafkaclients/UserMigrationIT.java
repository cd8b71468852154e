package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.terminal.ExitCode;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates from a real Kafka with SCRAM, certificates and ACLs, and compares what the same clients may do on both sides.
 *
 * <p>Its regular counterparts are {@code PasswordsIT} and {@code AclTableTest}.
 */
@Tag("long")
class UserMigrationIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String RULES = "RULE:^CN=([^,]+),OU=people$/$1/L,DEFAULT";
    private static final List<String> TOPICS = List.of("orders", "orders-secret");
    private static final List<String> ACLS = List.of(
            "ALLOW User:alice ALL TOPIC ord+",
            "DENY User:alice READ TOPIC orders-secret",
            "ALLOW User:bob READ TOPIC orders",
            "ALLOW User:gone ALL TOPIC *",
            "ALLOW User:admin WRITE TOPIC orders",
            "ALLOW User:team/app READ TOPIC orders",
            "ALLOW User:shop:orders ALL TOPIC orders-secret",
            "ALLOW User:CN=app,OU=prod WRITE TOPIC orders",
            "ALLOW User:CN=app READ TOPIC *");

    private final TestAuthority servers = new TestAuthority("servers");
    private final TestAuthority clients = new TestAuthority("clients");

    @TempDir
    Path directory;

    @Test
    void clientsChangeOnlyTheirAddress() throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory.resolve("millrace"))
                        .secured()
                        .settings(Logins.serverSettings(directory, servers, clients))
                        .setting("tls.principal-mapping-rules", RULES)
                        .start();
                RealKafka kafka = RealKafka.startWithUsers(
                        directory,
                        servers.certify("kafka", Instant.parse("2100-01-01T00:00:00Z")),
                        directory.resolve("clients.crt"),
                        RULES);
                Admin source = cluster.kafka().admin(Map.of("bootstrap.servers", kafka.bootstrap()))) {
            fill(source);
            Map<String, Map<String, String>> logins = logins();
            Map<String, List<String>> expected = new TreeMap<>();
            logins.forEach((name, login) ->
                    expected.put(name, outcomes(cluster, login, kafka.saslPort() + (name.startsWith("CN=") ? 1 : 0))));
            System.out.println("Outcomes in Kafka: " + expected);
            assertThat(expected.get("CN=app,OU=prod")).isNotEqualTo(expected.get("CN=app,OU=test"));

            String from = "kafka://" + kafka.bootstrap();
            assertThat(run(cluster, 0, "migrate", "--from", from, "--check"))
                    .contains("longer subject", "User:CN=app.");
            run(cluster, 0, "migrate", "--from", from, "--once");
            run(cluster, 0, "migrate", "--from", from, "--promote", "--idle-time", "1s");
            String dump = dump();
            assertThat(run(cluster, ExitCode.REFUSED, "user", "import", dump))
                    .contains("Imported 5 of 6", "Skipped role/reader");
            assertThat(run(cluster, ExitCode.REFUSED, "user", "import", dump))
                    .contains("Imported 0 of 6", "--overwrite");

            logins.forEach((name, login) -> assertThat(
                            outcomes(cluster, login, cluster.config(0).kafka().port()))
                    .as(name)
                    .isEqualTo(expected.get(name)));
        }
    }

    private static void fill(Admin kafka) throws Exception {
        ScramCredentialInfo strong = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192);
        for (UserScramCredentialAlteration change : List.of(
                new UserScramCredentialUpsertion("alice", strong, "old"),
                new UserScramCredentialUpsertion("alice", strong, "pässword"),
                new UserScramCredentialUpsertion(
                        "bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "secret"),
                new UserScramCredentialUpsertion("admin", strong, "secret"),
                new UserScramCredentialUpsertion("team/app", strong, "secret"),
                new UserScramCredentialUpsertion("shop:orders", strong, "secret"),
                new UserScramCredentialUpsertion("role/reader", strong, "secret"),
                new UserScramCredentialUpsertion("gone", strong, "secret"),
                new UserScramCredentialDeletion("gone", ScramMechanism.SCRAM_SHA_512))) {
            kafka.alterUserScramCredentials(List.of(change)).all().get();
        }
        kafka.createAcls(ACLS.stream().map(AclRequests::binding).toList()).all().get();
        kafka.createAcls(List.of(new AclBinding(
                        new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
                        new AccessControlEntry("User:order service", "*", AclOperation.ALL, AclPermissionType.ALLOW))))
                .all()
                .get();
        kafka.createTopics(TOPICS.stream()
                        .map(name -> new NewTopic(name, 1, (short) 1))
                        .toList())
                .all()
                .get();
        Await.until(
                "the broker has applied everything",
                () -> kafka.listTopics()
                        .names()
                        .toCompletionStage()
                        .toCompletableFuture()
                        .join()
                        .containsAll(TOPICS));
    }

    /** Alice comes first, and writes the records that the others read. */
    private Map<String, Map<String, String>> logins() {
        Map<String, Map<String, String>> logins = new LinkedHashMap<>();
        logins.put("alice", Logins.sasl("SCRAM-SHA-512", "alice", "pässword"));
        logins.put("an old password", Logins.sasl("SCRAM-SHA-512", "alice", "old"));
        logins.put("bob", Logins.sasl("SCRAM-SHA-256", "bob", "secret"));
        logins.put("another mechanism", Logins.sasl("SCRAM-SHA-512", "bob", "secret"));
        logins.put("a deleted user", Logins.sasl("SCRAM-SHA-512", "gone", "secret"));
        for (String user : List.of("admin", "team/app", "shop:orders")) {
            logins.put(user, Logins.sasl("SCRAM-SHA-512", user, "secret"));
        }
        for (String subject : List.of(
                "CN=Order Service,OU=people",
                "CN=app,OU=prod",
                "CN=app,OU=test",
                "CN=app",
                "CN=Alice,OU=people",
                "CN=alice")) {
            logins.put(subject, Logins.certificate(clients.certifySubject(subject)));
        }
        return logins;
    }

    private List<String> outcomes(TestCluster cluster, Map<String, String> login, int port) {
        Map<String, String> settings = Logins.overTls(servers, login);
        settings.put("bootstrap.servers", "127.0.0.1:" + port);
        // Otherwise Kafka's error depends on which of two requests fails first.
        settings.put("enable.idempotence", "false");
        List<String> outcomes = new ArrayList<>();
        for (String topic : TOPICS) {
            try (var producer = cluster.kafka().producer(settings);
                    var consumer = cluster.kafka().consumer(settings)) {
                outcomes.add(outcome(() ->
                        producer.send(new ProducerRecord<>(topic, "value")).get()));
                consumer.assign(List.of(new TopicPartition(topic, 0)));
                outcomes.add(outcome(() -> consumer.poll(Await.LIMIT).iterator().next()));
            }
        }
        return outcomes;
    }

    private static String outcome(Callable<?> call) {
        try {
            var unused = call.call();
            return "allowed";
        } catch (Exception e) {
            return (e instanceof ExecutionException ? e.getCause() : e)
                    .getClass()
                    .getSimpleName();
        }
    }

    private String dump() throws IOException {
        List<String> files;
        try (Stream<Path> all = Files.list(directory.resolve("kafka-logs/__cluster_metadata-0"))) {
            files = all.map(Path::toString).sorted().toList();
        }
        String wanted = Stream.concat(
                        files.stream().filter(name -> name.endsWith(".checkpoint")).max(String::compareTo).stream(),
                        files.stream().filter(name -> name.endsWith(".log")))
                .collect(Collectors.joining(","));
        try (Program tool = RealKafka.run(
                directory,
                List.of(),
                "org.apache.kafka.tools.DumpLogSegments",
                "--cluster-metadata-decoder",
                "--files",
                wanted)) {
            assertThat(tool.exitCode(LIMIT)).as(tool::logTail).isZero();
            return Files.writeString(directory.resolve("metadata.txt"), tool.output())
                    .toString();
        }
    }

    private String run(TestCluster cluster, int exitCode, String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(words));
        command.addAll(List.of(
                "--endpoint",
                cluster.endpoint(),
                "--tls",
                "--tls-ca",
                "ca.crt",
                "--server-settings",
                cluster.serverSettings(directory.resolve("server.yaml"), 1, directory)));
        try (Program program = CommandProcess.start(directory, "256m", command)) {
            assertThat(program.exitCode(LIMIT)).as(program::logTail).isEqualTo(exitCode);
            return program.output();
        }
    }
}
