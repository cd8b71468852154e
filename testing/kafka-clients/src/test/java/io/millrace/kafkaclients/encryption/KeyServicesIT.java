package io.millrace.kafkaclients.encryption;

import static io.millrace.cli.Commands.millrace;
import static io.millrace.testkit.cluster.Http.send;
import static io.millrace.testkit.cluster.KinesisRequests.errorOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Encryption at rest with a real Vault and with moto's imitation of AWS KMS. An outage freezes the service's process.
 *
 * <p>Keys are rotated under load, and a server restarts during an outage and with a wrong key. {@code EncryptionIT} is
 * the regular counterpart, with the keyring.
 */
@Tag("external-tools")
class KeyServicesIT {
    private static final String KEY = "millrace";
    private static final String POLICY = """
            path "transit/keys/*" { capabilities = ["read"] }
            path "transit/keys/+/rotate" { capabilities = ["update"] }
            path "transit/encrypt/*" { capabilities = ["update"] }
            path "transit/decrypt/*" { capabilities = ["update"] }""";

    private final int port = TestPorts.row(2);
    private final String url = "http://127.0.0.1:" + port;
    private final ObjectMapper json = new ObjectMapper();

    @TempDir
    Path directory;

    @Test
    @Needs(Tool.VAULT)
    void vault() throws Exception {
        try (Program unused =
                start("vault server -dev -dev-no-store-token -dev-root-token-id=root -dev-listen-address=127.0.0.1:"
                        + port)) {
            Await.until(
                    "Vault runs",
                    () -> responds(() -> vault("GET", "sys/mounts", "").contains("secret/")));
            vault("POST", "sys/mounts/transit", "{\"type\": \"transit\"}");
            vault("POST", "transit/keys/" + KEY, "{}");
            vault("POST", "sys/policies/acl/millrace", json.writeValueAsString(Map.of("policy", POLICY)));
            String token = json.readTree(vault("POST", "auth/token/create", "{\"policies\": [\"millrace\"]}"))
                    .at("/auth/client_token")
                    .asText();
            Path tokenFile = Files.writeString(directory.resolve("token"), token + "\r\n");
            Map<String, String> settings = Map.of(
                    "encryption.key-service",
                    "vault",
                    "encryption.vault.url",
                    url + "/",
                    "encryption.vault.token-file",
                    tokenFile.toString());

            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                    .servers(3)
                    .unlimited()
                    .failover()
                    .settings(settings)
                    .start()) {
                rotateUnderLoad(cluster);
                assertThat(millrace(cluster, "encryption", "status"))
                        .contains("vault:millrace@v2")
                        .doesNotContain("@v1");
                vault(
                        "POST",
                        "transit/keys/" + KEY + "/config",
                        "{\"min_decryption_version\": 2, \"deletion_allowed\": true}");
                restartDuringAnOutage(cluster);

                Files.writeString(tokenFile, "expired");
                assertThat(errorOf(() -> cluster.kinesis().startEncryption("plain", KEY)))
                        .isEqualTo("KMSAccessDeniedException");
                Files.writeString(tokenFile, token);

                vault("DELETE", "transit/keys/" + KEY, "");
                restartAndExpect(cluster, "KMSNotFoundException");
                vault("POST", "transit/keys/" + KEY, "{}");
                restartAndExpect(cluster, "KMSInvalidStateException");
            }
        }
    }

    @Test
    @Needs(Tool.MOTO)
    void awsKms() throws Exception {
        try (Program unused = start("moto_server -H 127.0.0.1 -p " + port)) {
            Await.until("moto runs", () -> responds(() -> kms("ListKeys", "{}").contains("Keys")));
            createKmsKey("CreateAlias");
            Map<String, String> settings = new HashMap<>(Map.of(
                    "encryption.aws-kms.region", "us-east-1",
                    "encryption.aws-kms.endpoint", url,
                    "encryption.aws-kms.access-key-id", "dummy",
                    "encryption.aws-kms.secret-access-key", "dummy"));
            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                    .servers(3)
                    .unlimited()
                    .failover()
                    .settings(settings)
                    .start()) {
                cluster.streams().create("moved");
                cluster.kinesis().startEncryption("moved", "alias/aws/kinesis");
                cluster.kinesis().put("moved", "from the keyring");
            }

            settings.put("encryption.key-service", "aws-kms");
            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                    .servers(3)
                    .unlimited()
                    .failover()
                    .settings(settings)
                    .start()) {
                rotateUnderLoad(cluster);
                assertThat(millrace(cluster, "encryption", "status"))
                        .contains("aws-kms:arn:")
                        .doesNotContain("keyring:");
                createKmsKey("UpdateAlias");
                restartDuringAnOutage(cluster);
                assertThat(cluster.kinesis().get("moved")).containsExactly("from the keyring*");

                send(HttpRequest.newBuilder(URI.create(url + "/moto-api/reset"))
                        .POST(HttpRequest.BodyPublishers.noBody()));
                createKmsKey("CreateAlias");
                restartAndExpect(cluster, "KMS");
            }
        }
    }

    private void rotateUnderLoad(TestCluster cluster) {
        cluster.streams().create("plain");
        cluster.streams().create("orders");
        assertThat(errorOf(() -> cluster.kinesis().startEncryption("orders", "alias/mistyped")))
                .isEqualTo("KMSNotFoundException");
        cluster.kinesis().startEncryption("orders", "alias/aws/kinesis");
        List<String> written = new CopyOnWriteArrayList<>();
        AtomicBoolean rotated = new AtomicBoolean();
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    while (!rotated.get()) {
                        String text = String.valueOf(written.size());
                        assertThat(cluster.kinesis().put("orders", text)).isTrue();
                        written.add(text + "*");
                        assertThat(cluster.kinesis().get("orders")).isEqualTo(written);
                    }
                },
                task -> new Thread(task, "load").start());
        try {
            Await.until("the load runs", () -> load.isDone() || written.size() > 10);
            assertThat(millrace(cluster, "encryption", "rotate"))
                    .startsWith("0: ")
                    .contains("rotated the master key");
            int before = written.size();
            Await.until("the load continues", () -> load.isDone() || written.size() > before + 10);
        } finally {
            rotated.set(true);
        }
        load.join();
    }

    private void restartDuringAnOutage(TestCluster cluster) throws IOException {
        List<String> records = new ArrayList<>(cluster.kinesis().get("orders"));
        signal("STOP");
        try {
            assertThat(cluster.kinesis().put("orders", "during the outage")).isTrue();
            records.add("during the outage*");
            assertThat(cluster.kinesis().get("orders")).isEqualTo(records);
            assertThat(errorOf(() -> cluster.kinesis().startEncryption("plain", KEY)))
                    .isEqualTo("KMSInvalidStateException");
            restartAndExpect(cluster, "KMSInvalidStateException");
        } finally {
            signal("CONT");
        }
        Await.until(
                "the server has its keys again",
                () -> errorOf(() -> cluster.kinesis().get("orders")).equals("none")
                        && cluster.metrics(0).contains("millrace_streams_without_data_key 0.0"));
        assertThat(cluster.kinesis().get("orders")).isEqualTo(records);
    }

    /** The Kinesis client calls the first server, which reads from its own replica. */
    private static void restartAndExpect(TestCluster cluster, String error) {
        cluster.stop(0);
        cluster.restart(0);
        Await.until(
                "reads fail with " + error,
                () -> responds(
                        () -> errorOf(() -> cluster.kinesis().get("orders")).startsWith(error)));
        // Until it has registered with a controller, the server gives that reason alone.
        Await.until("the server reports its missing keys", () -> {
            String readiness = cluster.readiness(0);
            return readiness.contains("not ready") && readiness.contains("data keys of");
        });
        assertThat(cluster.metrics(0)).containsPattern("millrace_streams_without_data_key [1-9]");
        cluster.client().put("plain", "key", error.getBytes(UTF_8));
        Await.until(
                "the server serves the other stream",
                () -> errorOf(() -> cluster.kinesis().get("plain")).equals("none")
                        && cluster.kinesis().get("plain").contains(error));
    }

    private Program start(String command) {
        return Program.start(
                directory.resolve("service.log"), directory, List.of("sh", "-c", "echo $$ > pid; exec " + command));
    }

    private void signal(String name) throws IOException {
        String pid = Files.readString(directory.resolve("pid")).strip();
        try (Program kill = Program.start(
                directory.resolve("kill.log"), directory, List.of("sh", "-c", "kill -" + name + " " + pid))) {
            assertThat(kill.exitCode(Await.LIMIT)).isZero();
        }
    }

    private static boolean responds(BooleanSupplier call) {
        try {
            return call.getAsBoolean();
        } catch (CompletionException | software.amazon.awssdk.core.exception.SdkClientException notListening) {
            return false;
        }
    }

    private String vault(String method, String path, String body) {
        return send(HttpRequest.newBuilder(URI.create(url + "/v1/" + path))
                .header("X-Vault-Token", "root")
                .method(method, HttpRequest.BodyPublishers.ofString(body)));
    }

    private void createKmsKey(String aliasOperation) throws IOException {
        String id =
                json.readTree(kms("CreateKey", "{}")).at("/KeyMetadata/KeyId").asText();
        kms(aliasOperation, json.writeValueAsString(Map.of("AliasName", "alias/" + KEY, "TargetKeyId", id)));
    }

    private String kms(String operation, String body) {
        return send(HttpRequest.newBuilder(URI.create(url))
                .header("X-Amz-Target", "TrentService." + operation)
                .header("Content-Type", "application/x-amz-json-1.1")
                .header(
                        "Authorization",
                        "AWS4-HMAC-SHA256 Credential=dummy/20260101/us-east-1/kms/aws4_request, SignedHeaders=host, Signature=0")
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }
}
