package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListenersIT {

    @Test
    void eachPortAdvertisesItsOwnAddressAndBothShareTheLimitOnConnections(@TempDir Path directory) {
        int external = TestPorts.next();
        Map<String, String> settings = Map.of(
                "kafka.external-port", String.valueOf(external),
                "kafka.external-address", "kafka-1.example.com:443",
                "kafka.auto-create-topics", "false",
                "kafka.max-connections", "2");
        try (TestCluster cluster =
                        TestCluster.builder(directory).settings(settings).start();
                RawClient inside = new RawClient(cluster.config(0).kafka().port());
                RawClient outside = new RawClient(external);
                RawClient third = new RawClient(external)) {
            Await.until("the broker is registered", () -> !addresses(inside).isEmpty());

            assertThat(addresses(inside)).containsExactly(cluster.bootstrap());
            assertThat(addresses(outside)).containsExactly("kafka-1.example.com:443");
            assertThat(third.send(Requests.metadata(false), 12)).isEmpty();
            assertThat(inside.call(Requests.metadata(true, "missing"), 12, MetadataResponseData.class)
                            .topics()
                            .find("missing")
                            .errorCode())
                    .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        }
    }

    @Test
    void theExternalPortCanHaveItsOwnCertificate(@TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority("public authority");
        Path certificate = directory.resolve("public.pem");
        Path key = directory.resolve("public.key");
        authority.certify("public", Instant.now().plus(Duration.ofDays(1))).write(certificate, key);
        int external = TestPorts.next();
        Map<String, String> settings = Map.of(
                "kafka.external-port", String.valueOf(external),
                "kafka.external-address", "127.0.0.1:" + external,
                "kafka.external-certificate", certificate.toString(),
                "kafka.external-private-key", key.toString());
        Map<String, String> withTls = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + external,
                "security.protocol",
                "SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.certificates",
                authority.certificate());
        try (TestCluster cluster =
                        TestCluster.builder(directory).settings(settings).start();
                Admin outside = cluster.kafka().admin(withTls);
                Admin inside = cluster.kafka().admin(Map.of())) {
            outside.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all()
                    .get();

            assertThat(inside.listTopics().names().get()).containsExactly("orders");
        }
    }

    private static List<String> addresses(RawClient client) {
        return client.call(Requests.metadata(false), 12, MetadataResponseData.class).brokers().stream()
                .map(it -> it.host() + ":" + it.port())
                .toList();
    }
}
