package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.Producer;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rotates the cluster secret as docs/operate/rotate-secrets.md says, while it also seals an access key and a password, and protects an
 * encrypted stream.
 *
 * <p>The long test has three servers under load, and the regular one has one server.
 */
class SecretRotationIT {
    private static final String OLD = TestCluster.SECRET;
    private static final String NEW = "the next secret of this cluster";
    private static final int MAX_RECORDS = 1_000_000;

    @TempDir
    Path directory;

    @Test
    void storedSecretsAndRecordsOutliveTheOldSecret() {
        rotate(1);
    }

    @Test
    @Tag("long")
    void noWriteFailsWhileThreeServersChangeTheirSecret() {
        rotate(3);
    }

    private void rotate(int servers) {
        try (TestCluster cluster = TestCluster.builder(directory)
                .servers(servers)
                .secured()
                .unlimited()
                .failover()
                .start()) {
            cluster.streams().create("orders");
            cluster.client().encryption().start("orders", "alias/orders");
            NewAccessKey key = cluster.key("shop", "Producer");
            cluster.client().access().setPassword("shop", "secret");
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<List<String>> written =
                    CompletableFuture.supplyAsync(() -> write(cluster, key, done), task -> new Thread(task).start());
            try {
                cluster.roll(Map.of("cluster.accepted-secrets", NEW));
                assertThat(caller(cluster, NEW)).isEqualTo("server");
                cluster.roll(Map.of("cluster.secret", NEW, "cluster.accepted-secrets", OLD));
                cluster.client().encryption().rewrap("orders");
                cluster.roll(Map.of("cluster.secret", NEW));
            } finally {
                done.set(true);
            }

            List<String> values = written.join();
            System.out.println(values.size() + " records were written during the rotation");
            assertThat(cluster.streams().texts("orders")).isEqualTo(values);
            try (Admin kafka = cluster.kafka()
                    .admin(Map.of(
                            "security.protocol",
                            "SASL_PLAINTEXT",
                            "sasl.mechanism",
                            "PLAIN",
                            "sasl.jaas.config",
                            PlainLoginModule.class.getName() + " required username=shop password=secret;"))) {
                assertThat(kafka.listTopics().names()).succeedsWithin(Await.LIMIT);
            }
            assertThatThrownBy(() -> caller(cluster, OLD)).hasMessageContaining("requires authentication");
        }
    }

    private static List<String> write(TestCluster cluster, NewAccessKey key, AtomicBoolean done) {
        List<String> values = new ArrayList<>();
        try (MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .accessKey(key.key().id(), key.secret())
                        .build();
                Producer producer = client.producer("orders")) {
            boolean last = false;
            while (!last && values.size() < MAX_RECORDS) {
                last = done.get();
                String value = String.valueOf(values.size());
                producer.put("key", value.getBytes(UTF_8));
                values.add(value);
            }
        }
        return values;
    }

    private static String caller(TestCluster cluster, String secret) {
        try (MillraceClient client = MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .clusterSecret(secret)
                .build()) {
            return client.access().caller();
        }
    }
}
