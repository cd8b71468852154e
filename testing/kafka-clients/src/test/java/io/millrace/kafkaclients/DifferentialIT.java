package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares Millrace's responses to {@link RequestScript} with those of Apache Kafka. Kafka's are recorded, and the
 * differences are the ones that docs/reference/kafka-compatibility.md and docs/reference/kafka-requests.md list.
 * Run with -Dupdate to rewrite both files.
 */
class DifferentialIT {

    private static final Path KAFKA = Path.of("src/test/resources/differential/kafka.txt");
    private static final Path DIFFERENCES = Path.of("src/test/resources/differential/differences.txt");
    private static final Path KAFKA_ACLS = Path.of("src/test/resources/differential/kafka-acls.txt");
    private static final Path ACL_DIFFERENCES = Path.of("src/test/resources/differential/acl-differences.txt");
    private static final Path KAFKA_TRANSACTIONS = Path.of("src/test/resources/differential/kafka-transactions.txt");
    private static final Path TRANSACTION_DIFFERENCES =
            Path.of("src/test/resources/differential/transaction-differences.txt");
    private static final Path KAFKA_SHARES = Path.of("src/test/resources/differential/kafka-shares.txt");
    private static final Path SHARE_DIFFERENCES = Path.of("src/test/resources/differential/share-differences.txt");

    @TempDir
    private Path directory;

    @Test
    void millraceRespondsLikeKafkaExceptForTheKnownDifferences() throws IOException {
        try (TestCluster cluster = TestCluster.builder(directory).start()) {
            List<String> lines =
                    lines(RequestScript.run(cluster.config(0).kafka().port()));

            List<String> kafka = Files.readAllLines(KAFKA);
            assertThat(lines).hasSameSizeAs(kafka);
            compare(lines.stream().filter(line -> !kafka.contains(line)).toList(), DIFFERENCES);
        }
    }

    @Test
    @Tag("external-tools")
    void theRecordedResponsesAreThoseOfARealKafka() throws IOException {
        try (RealKafka kafka = RealKafka.start(directory)) {
            compare(lines(RequestScript.run(kafka.port())), KAFKA);
        }
    }

    /** The differences are the ones that docs/reference/kafka-requests.md lists. */
    @Test
    void transactionsWorkLikeKafkasExceptForTheKnownDifferences() throws IOException {
        try (TestCluster cluster = TestCluster.builder(directory).start()) {
            List<String> lines =
                    lines(TransactionScript.run(cluster.config(0).kafka().port()));

            List<String> kafka = Files.readAllLines(KAFKA_TRANSACTIONS);
            assertThat(lines).hasSameSizeAs(kafka);
            compare(lines.stream().filter(line -> !kafka.contains(line)).toList(), TRANSACTION_DIFFERENCES);
        }
    }

    @Test
    @Tag("external-tools")
    void theRecordedTransactionResultsAreThoseOfARealKafka() throws IOException {
        try (RealKafka kafka = RealKafka.start(directory)) {
            compare(lines(TransactionScript.run(kafka.port())), KAFKA_TRANSACTIONS);
        }
    }

    /** The differences are the ones that docs/reference/acls.md and docs/operate/quotas.md list. */
    @Test
    void aclsWorkLikeKafkasExceptForTheKnownDifferences() throws IOException {
        try (TestCluster cluster = TestCluster.builder(directory)
                        .setting("gateway.access-keys", "admin:secret")
                        .start();
                MillraceClient operator =
                        MillraceClient.builder().endpoint(cluster.endpoint()).build()) {
            operator.access().putIdentity(new IdentityDescription("user/alice", List.of(), List.of()));
            NewAccessKey key = operator.access().createAccessKey("alice", "");
            List<String> lines =
                    aclLines(cluster.config(0).kafka().port(), key.key().id(), key.secret());

            List<String> kafka = Files.readAllLines(KAFKA_ACLS);
            assertThat(lines).hasSameSizeAs(kafka);
            compare(lines.stream().filter(line -> !kafka.contains(line)).toList(), ACL_DIFFERENCES);
        }
    }

    @Test
    @Tag("external-tools")
    void theRecordedAclResultsAreThoseOfARealKafka() throws IOException {
        try (RealKafka kafka = RealKafka.startWithAcls(directory)) {
            compare(aclLines(kafka.saslPort(), "alice", "secret"), KAFKA_ACLS);
        }
    }

    /** The differences are the ones that docs/reference/kafka-share-groups.md lists. */
    @Test
    void shareGroupsWorkLikeKafkasExceptForTheKnownDifferences() throws IOException {
        try (TestCluster cluster = TestCluster.builder(directory).start()) {
            List<String> lines = lines(ShareScript.run(cluster.config(0).kafka().port()));
            List<String> kafka = Files.readAllLines(KAFKA_SHARES);

            assertThat(lines).hasSameSizeAs(kafka);
            compare(lines.stream().filter(line -> !kafka.contains(line)).toList(), SHARE_DIFFERENCES);
        }
    }

    @Test
    @Tag("external-tools")
    void theRecordedShareResultsAreThoseOfARealKafka() throws IOException {
        try (RealKafka kafka = RealKafka.start(directory)) {
            compare(lines(ShareScript.run(kafka.port())), KAFKA_SHARES);
        }
    }

    private static List<String> aclLines(int port, String alicesName, String alicesPassword) {
        try (RawClient admin = RawClient.authenticated(port, "admin", "secret");
                RawClient alice = RawClient.authenticated(port, alicesName, alicesPassword)) {
            return lines(AclScript.run(admin, alice)).stream()
                    .map(String::strip)
                    .toList();
        }
    }

    private static List<String> lines(Map<String, String> responses) {
        return responses.entrySet().stream()
                .map(it -> it.getKey() + ": " + it.getValue())
                .toList();
    }

    private static void compare(List<String> lines, Path file) throws IOException {
        if (System.getProperty("update") != null) {
            Files.write(file, lines);
        }
        assertThat(lines).containsExactlyElementsOf(Files.readAllLines(file));
    }
}
