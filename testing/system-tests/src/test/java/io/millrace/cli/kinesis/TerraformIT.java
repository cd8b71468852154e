package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.RedshiftStandIn;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Terraform's AWS provider with endpoints alone: it creates, changes, imports and destroys everything, and each plan in between is empty.
 *
 * <p>Its regular counterparts are {@code DeliveryStreamsIT} and {@code SqsIT}.
 */
@Tag("external-tools")
@Needs(Tool.TERRAFORM)
class TerraformIT {

    private static final int RESOURCES = 11;

    private final List<String> environment = new ArrayList<>();

    @TempDir
    Path directory;

    @Test
    void managesStreamsConsumersPoliciesAndDeliveryStreams() throws IOException {
        Path provider = provider();
        // Stands in for the search cluster, which a new delivery calls once.
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        receiver.start();
        String receiverUrl = "http://127.0.0.1:" + receiver.getAddress().getPort();
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .setting("gateway.authentication", "required")
                        .setting("delivery.functions", "clean=" + receiverUrl)
                        .start();
                MillraceClient client =
                        MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            client.schemas().put("shop.orders", "id bigint");
            prepare(
                    "everything.tf",
                    provider,
                    cluster.gateway(0).toString(),
                    receiverUrl,
                    cluster.key("terraform", "Administrator"));

            assertThat(apply(false)).contains(RESOURCES + " added", "arn:aws:iam::000000000000:user/terraform");
            assertThat(apply(true)).contains("0 added, " + RESOURCES + " changed, 0 destroyed");

            forgetAndImport();
            // No API tells an endpoint's access key, so it is set again.
            assertThat(apply(true)).contains(RESOURCES + " imported, 0 added, 1 changed, 0 destroyed");

            assertThat(terraform("destroy", "-auto-approve", "-var=changed=true"))
                    .contains(RESOURCES + " destroyed");
            Await.until(
                    "the deliveries are gone", () -> client.deliveries().list().isEmpty());
        } finally {
            receiver.stop(0);
        }
    }

    /** Takes about ten minutes, because the provider waits half a minute after a change and two after each deletion. */
    @Test
    void managesQueues() throws IOException {
        Path provider = provider();
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                .unlimited()
                .setting("gateway.authentication", "required")
                .start()) {
            prepare(
                    "queues.tf",
                    provider,
                    cluster.gateway(0).toString(),
                    "",
                    cluster.key("terraform", "Administrator"));

            assertThat(apply(false)).contains("5 added");
            assertThat(apply(true)).contains("0 added, 1 changed, 0 destroyed");
            assertThat(terraform("destroy", "-auto-approve", "-var=changed=true"))
                    .contains("5 destroyed");
        }
    }

    @Test
    void managesEventSourceMappings() throws IOException {
        Path provider = provider();
        try (TestHandlers handlers = new TestHandlers();
                TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .setting("gateway.authentication", "required")
                        .setting(
                                "delivery.functions",
                                "billing=" + handlers.serve("billing", (event, attempt) -> TestHandlers.Reply.OK))
                        .start()) {
            prepare(
                    "mappings.tf",
                    provider,
                    cluster.gateway(0).toString(),
                    "",
                    cluster.key("terraform", "Administrator"));

            assertThat(apply(false)).contains("4 added");
            assertThat(apply(true)).contains("0 added, 2 changed, 0 destroyed");
            assertThat(terraform("destroy", "-auto-approve", "-var=changed=true"))
                    .contains("4 destroyed");
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void managesOrcAndRedshift(@TempDir Path objects) throws IOException {
        Path provider = provider();
        Files.createDirectory(objects.resolve("lake"));
        S3Proxy.CREDENTIALS.forEach(System::setProperty);
        try (LocalPostgres postgres = new LocalPostgres();
                RedshiftStandIn redshift =
                        new RedshiftStandIn(postgres, path -> Files.readAllBytes(objects.resolve(path)));
                S3Proxy store = S3Proxy.start(objects);
                TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .setting("gateway.authentication", "required")
                        .setting("delivery.places", "lake=" + store.url())
                        .start()) {
            postgres.sql("CREATE TABLE orders (id bigint)");
            cluster.client().schemas().put("shop.orders", "id bigint");
            environment.add("TF_VAR_password=" + LocalPostgres.PASSWORD);
            prepare(
                    "warehouse.tf",
                    provider,
                    cluster.gateway(0).toString(),
                    redshift.url(),
                    cluster.key("terraform", "Administrator"));
            assertThat(apply(false)).contains("2 added");
            assertThat(apply(true)).contains("0 added, 2 changed, 0 destroyed");
            assertThat(terraform("destroy", "-auto-approve", "-var=changed=true"))
                    .contains("2 destroyed");
        } finally {
            S3Proxy.CREDENTIALS.keySet().forEach(System::clearProperty);
        }
    }

    private static Path provider() throws IOException {
        Path plugins =
                Tool.TERRAFORM.path().toRealPath().resolveSibling("../plugins").normalize();
        assumeTrue(
                Files.isDirectory(plugins),
                "the AWS provider is not in " + plugins + "; install terraform-provider-aws");
        try (Stream<Path> files = Files.walk(plugins)) {
            return files.filter(file -> file.getFileName().toString().startsWith("terraform-provider-aws"))
                    .findFirst()
                    .orElseThrow()
                    .resolveSibling(".")
                    .normalize();
        }
    }

    /** The provider is used where it lies, and whatever service it calls is at the cluster's endpoint, so nothing leaves this machine. */
    private void prepare(String file, Path provider, String endpoint, String receiver, NewAccessKey key)
            throws IOException {
        try (InputStream in = TerraformIT.class.getResourceAsStream(file)) {
            Files.copy(in, directory.resolve(file));
        }
        Path settings = Files.writeString(
                directory.resolve("terraformrc"),
                "provider_installation {\n dev_overrides { \"hashicorp/aws\" = \"" + provider + "\" }\n}\n");
        environment.addAll(List.of(
                "HOME=" + directory,
                "CHECKPOINT_DISABLE=1",
                "TF_CLI_CONFIG_FILE=" + settings,
                "TF_VAR_endpoint=" + endpoint,
                "TF_VAR_receiver=" + receiver,
                "AWS_ENDPOINT_URL=" + endpoint,
                "AWS_EC2_METADATA_DISABLED=true",
                "AWS_ACCESS_KEY_ID=" + key.key().id(),
                "AWS_SECRET_ACCESS_KEY=" + key.secret()));
    }

    /** Applies, and requires that the next plan is empty. */
    private String apply(boolean changed) {
        String applied = terraform("apply", "-auto-approve", "-parallelism=20", "-var=changed=" + changed);
        terraform("plan", "-detailed-exitcode", "-var=changed=" + changed);
        return applied;
    }

    private void forgetAndImport() throws IOException {
        Path state = directory.resolve("terraform.tfstate");
        StringBuilder imports = new StringBuilder();
        for (JsonNode resource : new ObjectMapper().readTree(state.toFile()).path("resources")) {
            String type = resource.path("type").asText();
            JsonNode known = resource.at("/instances/0/attributes");
            if (resource.path("mode").asText().equals("managed")) {
                String id = known.path(type.equals("aws_kinesis_stream") ? "name" : "id")
                        .asText();
                imports.append("import {\n to = " + type + "."
                        + resource.path("name").asText() + "\n id = \"" + id + "\"\n}\n");
            }
        }
        Files.delete(state);
        Files.writeString(directory.resolve("imports.tf"), imports);
    }

    private String terraform(String command, String... options) {
        List<String> line = new ArrayList<>(List.of("env", "-i"));
        line.addAll(environment);
        line.addAll(List.of(Tool.TERRAFORM.path().toString(), command, "-no-color", "-input=false"));
        line.addAll(List.of(options));
        try (Program program = Program.start(Path.of("target", "terraform-" + command + ".log"), directory, line)) {
            assertThat(program.exitCode(Duration.ofMinutes(12)))
                    .as(program::output)
                    .isZero();
            return program.output();
        }
    }
}
