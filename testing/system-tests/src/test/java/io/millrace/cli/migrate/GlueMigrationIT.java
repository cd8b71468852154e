package io.millrace.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.NewAccessKey;
import io.millrace.client.kpl.KplAggregator;
import io.millrace.client.registry.CompatibilityLevel;
import io.millrace.client.registry.RegistryClient;
import io.millrace.client.registry.RegistryMode;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.client.registry.VersionSummary;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.cluster.Http;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** Migrates records that Glue's serializers wrote. Another cluster stands for Kinesis, and a mock for Glue. */
class GlueMigrationIT {
    private static final GlueSample ORDER = GlueSample.named("avro");
    private static final GlueSample LATER_ORDER = GlueSample.named("avro-2");

    @SharedCluster
    static TestCluster kinesis;

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private static RegistryClient registry;

    private MockGlue glue;
    private String stream;

    @BeforeAll
    static void start() {
        System.setProperty("aws.accessKeyId", MockGlue.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", MockGlue.SECRET_KEY);
        cluster = prepare("copy");
        cluster.start();
        registry = cluster.client().registry();
    }

    @AfterAll
    static void stop() {
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
        cluster.close();
    }

    @BeforeEach
    void createSource(TestInfo test) throws IOException {
        glue = new MockGlue();
        stream = test.getTestMethod().orElseThrow().getName();
        kinesis.streams().create(stream, 1);
    }

    @AfterEach
    void closeSource() {
        glue.close();
    }

    @Test
    void registriesKeepTheirNumbersLevelsAndIds() {
        UUID first = add("shop/orders", ORDER);
        glue.add("shop/orders", "FAILURE", "AVRO", "\"int\"");
        glue.add("shop/orders", "DELETING", "AVRO", "\"long\"");
        add("shop/orders", LATER_ORDER);
        UUID again = add("shop/orders", ORDER);
        glue.add("shop/orders", "PENDING", "AVRO", "\"bytes\"");
        UUID twin = add("default-registry/twin", ORDER);
        UUID proto = add("default-registry/proto", GlueSample.named("protobuf"));
        add("shop/frozen", GlueSample.named("json"));
        glue.levels.put("shop/orders", "FORWARD_ALL");
        glue.levels.put("shop/frozen", "DISABLED");
        put(ORDER.withId(first).zlib());
        put(GlueSample.named("protobuf").withId(proto).plain());
        glue.throttled.set(2);

        assertThat(migrate("--once"))
                .startsWith("0: ")
                .contains("copied from AWS Glue: 6.", "shop/frozen is read-only");

        assertThat(glue.throttled).hasValue(0);
        assertThat(registry.versions("shop/orders", true))
                .extracting(VersionSummary::version)
                .containsExactly(1, 4, 5);
        assertThat(registry.schema(twin).id()).isEqualTo(registry.schema(again).id());
        assertThat(registry.settings("shop/orders").compatibility()).isEqualTo(CompatibilityLevel.FORWARD_TRANSITIVE);
        assertThat(registry.settings("shop/orders").mode()).isEqualTo(RegistryMode.READWRITE);
        assertThat(registry.settings("shop/frozen").mode()).isEqualTo(RegistryMode.READONLY);
        assertThat(run(cluster, "get " + stream + " --decode -o raw"))
                .startsWith("0: {\"id\":")
                .hasLineCount(2);

        UUID unused = glue.add("shop/new", "AVAILABLE", "AVRO", "\"double\"");
        glue.calls.clear();
        assertThat(migrate("--promote")).startsWith("0: ").contains("Verified");
        assertThat(registry.schema(unused).source().text()).isEqualTo("\"double\"");
        assertThat(glue.calls).containsOnlyOnce("GetSchemaVersion");
    }

    @Test
    void aVersionThatAppearsDuringTheLastPassIsCopiedFromAnAggregate() {
        put(ORDER.withId(add("late/orders", ORDER)).plain());
        AtomicReference<UUID> late = new AtomicReference<>();
        assertThat(migrate("--once")).startsWith("0: ");
        glue.afterCall = operation -> {
            if (operation.equals("GetSchema") && late.get() == null) {
                late.set(add("late/orders", LATER_ORDER));
                KplAggregator aggregator = new KplAggregator();
                for (byte[] data :
                        List.of(new byte[1], LATER_ORDER.withId(late.get()).plain())) {
                    assertThat(aggregator.add(new UserRecord("key", null, data)))
                            .isTrue();
                }
                put(aggregator.take().orElseThrow().data());
                glue.denied.add("ListSchemas");
            }
        };

        assertThat(migrate("--promote")).startsWith("0: ");

        assertThat(registry.schema(late.get()).source().text()).contains("city");
    }

    @Test
    void recordsWithoutSchemasNeedNoGlue() {
        put("plain".getBytes(UTF_8));
        put(ORDER.withId(new UUID(0, 7)).plain());

        assertThat(migrate("--promote")).startsWith("0: ").contains("Verified");

        assertThat(glue.calls).isEmpty();
    }

    @Test
    void ciphertextThatResemblesGluesFramingIsNoObstacle() {
        put(ORDER.withId(UUID.randomUUID()).plain());
        for (int i = 0; i < 8; i++) {
            put(new byte[] {3, (byte) i, 1});
        }

        assertThat(run(cluster, command() + " --promote"))
                .startsWith("0: ")
                .contains("count as other binary data", "Verified");
    }

    @Test
    void aMissingSchemaPreventsThePromotionInEveryLaterRun() {
        UUID id = add("locked/orders", ORDER);
        put(ORDER.withId(id).plain());
        assertThat(migrate("--once --skip-glue")).startsWith("0: ");
        assertThat(glue.calls).isEmpty();
        put("plain".getBytes(UTF_8));

        assertThat(run(cluster, command() + " --promote"))
                .startsWith("1: ")
                .contains(id.toString(), "Add --glue-url", "--accept-missing-schemas", "--skip-glue");
        glue.denied.addAll(List.of("GetSchemaVersion", "GetSchema", "ListSchemas", "ListSchemaVersions"));
        assertThat(migrate("--once")).startsWith("1: ").contains(id.toString(), "AccessDeniedException");
        assertThat(migrate("--promote")).startsWith("1: ").contains("promoted nothing");
        assertThat(migrate("--check --glue-registry locked")).startsWith("1: ").contains("ListSchemas");

        glue.denied.remove("GetSchemaVersion");
        assertThat(migrate("--promote")).startsWith("0: ").contains("cannot be listed");
        assertThat(registry.schema(id).source().text()).contains("Order");
    }

    @Test
    void schemasThatDoNotFitAreNamedAndTheOthersCopied() throws IOException {
        glue.add("odd/invalid", "AVAILABLE", "AVRO", "{\"type\":\"nothing\"}");
        UUID valid = add("odd/invalid", ORDER);
        registry.register("odd/taken", new SchemaSource(SchemaFormat.AVRO, "\"int\""));
        UUID displaced = add("odd/taken", ORDER);
        registry.register("odd/foreign", new SchemaSource(SchemaFormat.AVRO, "\"int\""));
        glue.add("odd/foreign", "DELETING", "AVRO", "\"long\"");
        add("odd/foreign", ORDER);
        registry.register("odd/same", new SchemaSource(SchemaFormat.AVRO, ORDER.schema()));
        registry.setCompatibility("odd/same", CompatibilityLevel.FULL);
        UUID same = add("odd/same", ORDER);
        add("other/unasked", ORDER);
        UUID deleted = UUID.randomUUID();
        put(ORDER.withId(displaced).plain());
        put(ORDER.withId(deleted).plain());

        assertThat(migrate("--check --glue-registry typo")).startsWith("1: ").contains("no registry typo");
        assertThat(migrate("--promote --glue-registry odd"))
                .startsWith("1: ")
                .contains("odd/invalid cannot be copied: Its version 1", "odd/taken cannot be copied")
                .contains("odd/foreign already exists here", "odd/same keeps the level FULL")
                .contains(displaced.toString(), deleted.toString());
        assertThat(List.of(registry.schema(valid).id(), registry.schema(same).id()))
                .containsOnly(registry.latest("odd/same").schema().id());
        assertThat(registry.subjects(true)).noneMatch(it -> it.subject().startsWith("other/"));

        Path file = Files.writeString(directory.resolve("order.avsc"), ORDER.schema());
        assertThat(run(cluster, "schema put moved " + file + " --import-guid " + displaced))
                .startsWith("0: ");
        assertThat(migrate("--promote --glue-registry odd --accept-missing-schemas"))
                .startsWith("0: ")
                .contains(deleted.toString(), "Apart from that, verified")
                .doesNotContain("odd/taken", displaced.toString());
    }

    @Test
    void importedIdsSurviveBackupsAndMirrors() throws IOException {
        UUID id = add("kept/orders", ORDER);
        add("kept/orders", LATER_ORDER);
        UUID twin = add("kept/orders", ORDER);
        put(ORDER.withId(id).plain());
        assertThat(migrate("--promote")).startsWith("0: ");
        String place = directory.resolve("backups").toString();
        String settings = cluster.serverSettings(directory.resolve("copy.yaml"), 1, directory.resolve("copy"));
        assertThat(Commands.run("cluster", "backup", "--config", settings, "--to", place))
                .startsWith("0: ");

        try (TestCluster restored = prepare("restored")) {
            String own = restored.serverSettings(directory.resolve("restored.yaml"), 1, directory.resolve("restored"));
            assertThat(Commands.run("cluster", "restore", "--config", own, "--from", place))
                    .startsWith("0: ");
            restored.start();
            assertReadable(restored, id);
        }
        try (TestCluster mirror = prepare("mirror")) {
            mirror.start();
            String follow = "mirror run kept --once --streams " + stream + " --from " + cluster.endpoint();
            assertThat(run(mirror, follow)).startsWith("0: ");
            assertReadable(mirror, id);
            assertThat(mirror.client().registry().schema(twin)).isEqualTo(registry.schema(twin));

            UUID added = UUID.randomUUID();
            registry.importGuid("kept/orders", new SchemaSource(SchemaFormat.AVRO, ORDER.schema()), added, 1);
            cluster.client().put(stream, "key", ORDER.withId(added).plain());
            String restore = "stream restore " + stream + " --as again --from " + place + "2 --config " + settings;
            assertThat(Commands.run("cluster", "backup", "--config", settings, "--to", place + "2"))
                    .startsWith("0: ");
            assertThat(run(mirror, restore)).startsWith("1: ").contains(added + " (missing)", "--import-guid");
            assertThat(run(mirror, follow)).startsWith("0: ");
            assertThat(run(mirror, restore)).startsWith("0: ");

            UUID last = UUID.randomUUID();
            registry.importGuid("kept/orders", new SchemaSource(SchemaFormat.AVRO, LATER_ORDER.schema()), last, 2);
            cluster.client().put(stream, "key", LATER_ORDER.withId(last).plain());
            assertThat(run(mirror, "mirror promote kept --from " + cluster.endpoint()))
                    .startsWith("0: ");
            assertThat(run(mirror, "get " + stream + " --decode -o raw")).contains("Rome");
        }
    }

    @Test
    void importingAnIdNeedsAPermissionOnAllSchemas() throws IOException {
        Path file = Files.writeString(directory.resolve("int.avsc"), "\"int\"");
        try (TestCluster secured = TestCluster.builder(directory.resolve("secured"))
                .servers(1)
                .secured()
                .start()) {
            String policy = """
                    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "millrace:*", "Resource": "arn:*:*:*:*:schema/%s"}]}""";
            secured.client().access().putPolicy("Team", policy.formatted("team-*"));
            secured.client().access().putPolicy("All", policy.formatted("*"));
            NewAccessKey team = secured.key("team", "Team");
            NewAccessKey all = secured.key("all", "All");
            String put = "schema put team-a " + file + " --access-key ";
            String guid = " --import-guid " + UUID.randomUUID();

            assertThat(run(secured, put + team.key().id() + ":" + team.secret()))
                    .startsWith("0: ");
            assertThat(run(secured, put + team.key().id() + ":" + team.secret() + guid))
                    .doesNotStartWith("0: ")
                    .contains("millrace:ConfigureSchema", "schema/*");
            assertThat(run(secured, put + all.key().id() + ":" + all.secret() + guid))
                    .startsWith("0: ");
        }
    }

    private void assertReadable(TestCluster at, UUID id) {
        assertThat(run(at, "get " + stream + " --decode -o raw")).startsWith("0: {\"id\":");
        assertThat(Http.send(HttpRequest.newBuilder(URI.create(at.registryUrl() + "/schemas/guids/" + id))))
                .contains("Order");
        assertThat(at.kinesis().call("AWSGlue.GetSchemaVersion", "{\"SchemaVersionId\":\"" + id + "\"}"))
                .contains(id.toString(), "schema/kept/orders", "\"VersionNumber\":1");
    }

    private static TestCluster prepare(String name) {
        return TestCluster.builder(directory.resolve(name))
                .servers(1)
                .unlimited()
                .setting("cluster.secret", TestCluster.SECRET)
                .prepare();
    }

    private UUID add(String path, GlueSample sample) {
        return glue.add(path, "AVAILABLE", sample.type(), sample.schema());
    }

    private void put(byte[] data) {
        kinesis.client().put(stream, "key", data);
    }

    private String command() {
        return "migrate --from kinesis://" + stream + " --aws-region us-east-1 --idle-time 0s --kinesis-url "
                + kinesis.gateway(0) + " --dynamodb-url " + kinesis.gateway(0);
    }

    private String migrate(String options) {
        return run(cluster, command() + " --glue-url " + glue.url() + " " + options);
    }

    private static String run(TestCluster at, String command) {
        return Commands.millrace(at, (command + " --timeout 2m").split(" ", -1));
    }
}
