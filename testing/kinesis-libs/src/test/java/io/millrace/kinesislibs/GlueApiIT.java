package io.millrace.kinesislibs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import io.millrace.cli.Commands;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.glue.GlueClient;
import software.amazon.awssdk.services.glue.model.AccessDeniedException;
import software.amazon.awssdk.services.glue.model.AlreadyExistsException;
import software.amazon.awssdk.services.glue.model.CreateSchemaResponse;
import software.amazon.awssdk.services.glue.model.EntityNotFoundException;
import software.amazon.awssdk.services.glue.model.GetSchemaVersionResponse;
import software.amazon.awssdk.services.glue.model.InvalidInputException;

/** The calls of Glue's serializers, made with the AWS SDK against a server that checks permissions. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GlueApiIT {

    private static final String ARN = "arn:aws:glue:us-east-1:000000000000:schema/";
    private static final String REQUIRED = "{\"name\":\"n\",\"type\":\"int\"}";
    private static final String OPTIONAL = "{\"name\":\"n\",\"type\":\"int\",\"default\":0}";

    private Path directory;
    private TestCluster cluster;
    private GlueClient admin;
    private GlueClient producer;

    @BeforeAll
    void start(@TempDir Path temporary) {
        directory = temporary;
        cluster = TestCluster.builder(directory)
                .secured()
                .setting("access-log.dir", directory.resolve("log").toString())
                .start();
        admin = client(cluster.gateway(0), TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
        producer = user("producer", "Producer");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void aSchemaIsCreatedFoundExtendedAndRead() {
        assertThatThrownBy(() -> find("life", avro("Life", "")))
                .isInstanceOf(EntityNotFoundException.class)
                .hasMessageContaining("Schema is not found.");
        CreateSchemaResponse created = create(producer, "life", avro("Life", ""), "BACKWARD");
        assertThat(created.schemaArn()).isEqualTo(ARN + "default-registry/life");
        assertThat(find("life", avro("Life", ""))).isEqualTo(created.schemaVersionId());
        assertThatThrownBy(() -> find("life", avro("Life", OPTIONAL)))
                .isInstanceOf(EntityNotFoundException.class)
                .hasMessageContaining("Schema version is not found.");
        assertThatThrownBy(() -> register(producer, "life", avro("Life", REQUIRED)))
                .isInstanceOf(InvalidInputException.class)
                .hasMessageContaining("incompatible");

        String id = register(producer, "life", avro("Life", OPTIONAL));

        GetSchemaVersionResponse read = read(producer, id);
        assertThat(read.schemaDefinition()).isEqualTo(avro("Life", OPTIONAL));
        assertThat(read.versionNumber()).isEqualTo(2);
        assertThat(producer.getSchemaVersion(r -> r.schemaId(s -> s.schemaArn(created.schemaArn()))
                                .schemaVersionNumber(n -> n.latestVersion(true)))
                        .schemaVersionId())
                .isEqualTo(id);
        assertThat(producer.putSchemaVersionMetadata(r -> r.schemaVersionId(id)
                                .metadataKeyValue(m -> m.metadataKey("k").metadataValue("v")))
                        .schemaName())
                .isEqualTo("life");
        assertThat(cluster.metrics(0))
                .contains("operation=\"AWSGlue.RegisterSchemaVersion\",error=\"InvalidInputException\"");
        Await.until(
                "the registration is in the access log",
                () -> accessLog()
                        .anyMatch(line -> line.contains("RegisterSchema")
                                && line.contains("user/producer")
                                && line.contains("life")));
    }

    @Test
    void anotherRegistryIsAPrefixOfTheSubject() {
        String id = producer.createSchema(r -> r.registryId(g -> g.registryName("shop"))
                        .schemaName("cart")
                        .dataFormat("AVRO")
                        .schemaDefinition(avro("Cart", "")))
                .schemaVersionId();

        assertThat(read(producer, id).schemaArn()).isEqualTo(ARN + "shop/cart");
        assertThat(millrace("schema", "list")).contains("shop/cart");
        assertThatThrownBy(() -> find("cart", avro("Cart", ""))).hasMessageContaining("Schema is not found.");
        assertThatThrownBy(() -> producer.getSchemaByDefinition(r -> r.schemaId(
                                s -> s.schemaArn(ARN.replace("000000000000", "111111111111") + "shop/cart"))
                        .schemaDefinition(avro("Cart", ""))))
                .hasMessageContaining("another account");
    }

    @Test
    void equalDefinitionsKeepTheirOwnNamesAndPermissionsAndOutliveASoftDeletion() {
        String first = create(producer, "twin-z", avro("Twin", ""), "BACKWARD").schemaVersionId();
        String second = create(producer, "twin-a", avro("Twin", ""), "BACKWARD").schemaVersionId();
        assertThat(read(producer, first).schemaArn()).endsWith("/twin-z");
        assertThat(read(producer, second).schemaArn()).endsWith("/twin-a");

        policy("twin", "Allow", "glue:GetSchemaVersion", ARN + "default-registry/twin-a");
        GlueClient reader = user("twin", "twin");
        assertThat(read(reader, second).schemaVersionId()).isEqualTo(second);
        assertThatThrownBy(() -> read(reader, first)).isInstanceOf(AccessDeniedException.class);

        millrace("schema", "delete", "twin-a");
        assertThat(read(producer, second).schemaArn()).endsWith("/twin-a");
        assertThatThrownBy(() -> find("twin-a", avro("Twin", ""))).hasMessageContaining("Schema is not found.");
        assertThat(create(producer, "twin-a", avro("Twin", ""), "BACKWARD").latestSchemaVersion())
                .isEqualTo(2);
    }

    @Test
    void anImportedIdKeepsItsOwnName() throws IOException {
        String imported = new UUID(1, 2).toString();
        create(producer, "earlier", avro("Moved", ""), "BACKWARD");
        millrace("schema", "put", "amazon/moved", file("moved.avsc", avro("Moved", "")), "--import-guid", imported);

        GetSchemaVersionResponse read = read(producer, imported);

        assertThat(read.schemaVersionId()).isEqualTo(imported);
        assertThat(read.schemaArn()).isEqualTo(ARN + "amazon/moved");
    }

    @Test
    void onlyTheCreatorOfASchemaSetsItsLevelAndOnlyWithThePermission() {
        assertThatThrownBy(() -> create(producer, "level", avro("Level", ""), "NONE"))
                .isInstanceOf(AccessDeniedException.class)
                .hasMessageContainingAll("millrace:ConfigureSchema", "compatibility to BACKWARD");
        assertThatThrownBy(() -> find("level", avro("Level", ""))).hasMessageContaining("Schema is not found.");

        create(admin, "level", avro("Level", ""), "FULL_ALL");

        for (GlueClient loser : new GlueClient[] {admin, producer}) {
            assertThatThrownBy(() -> create(loser, "level", avro("Level", ""), "NONE"))
                    .isInstanceOf(AlreadyExistsException.class);
        }
        assertThatThrownBy(() -> register(producer, "level", avro("Level", REQUIRED)))
                .hasMessageContaining("FULL_TRANSITIVE");
    }

    @Test
    void aLevelThatWasSetInAdvanceIsNotReplaced() {
        millrace("schema", "config", "preset", "--compatibility", "full");

        assertThatThrownBy(() -> create(admin, "preset", avro("Preset", ""), "BACKWARD"))
                .isInstanceOf(InvalidInputException.class)
                .hasMessageContaining("compatibility to FULL");
        assertThat(create(producer, "preset", avro("Preset", ""), "FULL").compatibilityAsString())
                .isEqualTo("FULL");
    }

    @Test
    void whatCannotBeDoneIsRejectedWithItsCause() throws IOException {
        millrace("schema", "config", "frozen", "--mode", "readonly");
        millrace("schema", "put", "columns", file("columns.schema", "id integer"));

        Map.of("frozen", "read-only", "columns", "column list")
                .forEach((name, cause) -> assertThatThrownBy(() -> create(admin, name, avro("No", ""), "BACKWARD"))
                        .isInstanceOf(InvalidInputException.class)
                        .hasMessageContaining(cause));
        assertThatThrownBy(() -> create(admin, "no", avro("No", ""), "DISABLED"))
                .hasMessageContaining("DISABLED");
        assertThatThrownBy(() -> create(admin, "no", "{", "BACKWARD")).isInstanceOf(InvalidInputException.class);
        assertThatThrownBy(() -> create(admin, "no", " ".repeat(1 << 20) + "{}", "BACKWARD"))
                .hasMessageContaining("1 MiB");
        assertThatThrownBy(() -> create(admin, "shop/no", avro("No", ""), "BACKWARD"))
                .hasMessageContaining("shop/no");
        assertThatThrownBy(() -> admin.createSchema(r -> r.schemaName("no")
                        .dataFormat("AVRO")
                        .schemaDefinition(avro("No", ""))
                        .tags(Map.of("team", "a"))))
                .hasMessageContaining("cannot have tags");
        assertThatThrownBy(() -> read(admin, new UUID(0, 1).toString())).isInstanceOf(EntityNotFoundException.class);
        assertThatThrownBy(() -> admin.createRegistry(r -> r.registryName("shop")))
                .hasMessageContaining("Millrace does not support CreateRegistry.");
    }

    @Test
    void aDefinitionIsNotReturnedWithoutItsReferences() throws IOException {
        millrace("schema", "put", "part", file("part.avsc", avro("Part", "")));
        millrace(
                "schema",
                "put",
                "whole",
                file("whole.avsc", avro("Whole", "{\"name\":\"p\",\"type\":\"Part\"}")),
                "--reference",
                "Part=part");

        assertThatThrownBy(() -> admin.getSchemaVersion(
                        r -> r.schemaId(s -> s.schemaName("whole")).schemaVersionNumber(n -> n.versionNumber(1L))))
                .isInstanceOf(InvalidInputException.class)
                .hasMessageContaining("refers to other schemas");
    }

    @Test
    void aDenyHoldsInBothSpellingsAndOnBothPorts() throws IOException, InterruptedException {
        String id = create(admin, "secret", avro("Secret", ""), "BACKWARD").schemaVersionId();
        policy("ours", "Deny", "millrace:*", "arn:aws:millrace:*:*:schema/secret");
        policy("theirs", "Deny", "glue:*", ARN + "default-registry/secret");

        for (String deny : new String[] {"ours", "theirs"}) {
            NewAccessKey key = cluster.key(deny, "Producer", deny);
            GlueClient denied = client(cluster.gateway(0), key.key().id(), key.secret());
            assertThatThrownBy(() -> read(denied, id)).isInstanceOf(AccessDeniedException.class);
            assertThatThrownBy(() -> register(denied, "secret", avro("Secret", OPTIONAL)))
                    .isInstanceOf(AccessDeniedException.class);
            assertThat(statusAtRegistryPort(key, "/schemas/guids/" + id)).isEqualTo(403);
            create(denied, "open-" + deny, avro("Open", ""), "BACKWARD");
        }
        Await.until(
                "the rejection is in the access log",
                () -> accessLog().anyMatch(line -> line.contains("user/theirs") && line.contains("secret")));
    }

    @Test
    void aPolicyForGlueIsEnough() {
        policy("glue", "Allow", "glue:*Schema*", ARN + "default-registry/mine");
        GlueClient migrated = user("migrated", "glue");

        String id = create(migrated, "mine", avro("Mine", ""), "BACKWARD").schemaVersionId();

        assertThat(read(migrated, id).schemaArn()).endsWith("/mine");
        assertThatThrownBy(() -> create(migrated, "other", avro("Mine", ""), "BACKWARD"))
                .isInstanceOf(AccessDeniedException.class);
    }

    /** Returns a client that does not retry, so that tests see every error. */
    static GlueClient client(URI endpoint, String key, String secret) {
        return GlueClient.builder()
                .endpointOverride(endpoint)
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(key, secret)))
                .overrideConfiguration(c -> c.retryStrategy(AwsRetryStrategy.doNotRetry()))
                .httpClient(UrlConnectionHttpClient.create())
                .build();
    }

    private GlueClient user(String name, String policy) {
        NewAccessKey key = cluster.key(name, policy);
        return client(cluster.gateway(0), key.key().id(), key.secret());
    }

    private void policy(String name, String effect, String action, String resource) {
        cluster.client().access().putPolicy(name, """
                {"Statement": {"Effect": "%s", "Action": "%s", "Resource": "%s"}}""".formatted(effect, action, resource));
    }

    private String millrace(String... arguments) {
        String key = "--access-key=" + TestCluster.OPERATOR + ":" + TestCluster.OPERATOR_SECRET;
        String output = Commands.millrace(
                cluster, Stream.concat(Stream.of(arguments), Stream.of(key)).toArray(String[]::new));
        assertThat(output).startsWith("0: ");
        return output;
    }

    private String file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text).toString();
    }

    private Stream<String> accessLog() {
        return contentOf(directory.resolve("log/access.log").toFile()).lines();
    }

    private static String avro(String name, String field) {
        return "{\"type\":\"record\",\"name\":\"" + name + "\",\"fields\":[" + field + "]}";
    }

    private static CreateSchemaResponse create(GlueClient glue, String name, String definition, String level) {
        return glue.createSchema(r -> r.schemaName(name)
                .dataFormat("AVRO")
                .schemaDefinition(definition)
                .compatibility(level));
    }

    private static String register(GlueClient glue, String name, String definition) {
        return glue.registerSchemaVersion(
                        r -> r.schemaId(s -> s.schemaName(name)).schemaDefinition(definition))
                .schemaVersionId();
    }

    private String find(String name, String definition) {
        return producer.getSchemaByDefinition(
                        r -> r.schemaId(s -> s.schemaName(name)).schemaDefinition(definition))
                .schemaVersionId();
    }

    private static GetSchemaVersionResponse read(GlueClient glue, String id) {
        return glue.getSchemaVersion(r -> r.schemaVersionId(id));
    }

    private int statusAtRegistryPort(NewAccessKey key, String path) throws IOException, InterruptedException {
        String credentials = key.key().id() + ":" + key.secret();
        HttpRequest request = HttpRequest.newBuilder(URI.create(cluster.registryUrl() + path))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8)))
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(request, BodyHandlers.discarding()).statusCode();
        }
    }
}
