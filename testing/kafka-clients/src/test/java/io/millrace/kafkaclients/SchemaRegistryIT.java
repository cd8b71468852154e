package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.RegistryHttp.schema;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The REST API of the schema registry on three servers. Most cases are faults that users of other registries have reported. */
class SchemaRegistryIT {

    private static final Path CLIENTS = Path.of("src", "clients", "registry").toAbsolutePath();
    private static final ObjectNode STRING = schema("AVRO", "'string'");

    private static Path directory;
    private static TestCluster cluster;
    private static RegistryHttp http;

    @BeforeAll
    static void start(@TempDir Path temporary) {
        directory = temporary;
        cluster = TestCluster.builder(directory).servers(3).start();
        http = new RegistryHttp(HttpClient.newBuilder(), cluster.registryUrl());
        http.ok("POST /subjects/known/versions", STRING);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void emptyAndUnknownFieldsAreAcceptedButRulesAreRejectedByName() {
        String request =
                "{\"schema\":\"\\\"int\\\"\",\"schemaType\":null,\"references\":null,\"id\":-1,\"version\":0,\"future\":1,%s}";
        http.ok("POST /subjects/fields/versions", request.formatted("\"metadata\":null,\"ruleSet\":null"));
        http.ok(
                "POST /subjects/fields/versions",
                request.formatted("\"metadata\":{\"properties\":{}},\"ruleSet\":{\"domainRules\":[]}"));
        assertThat(http.send(
                                "POST /subjects/fields/versions",
                                request.formatted("\"ruleSet\":{\"domainRules\":[{\"name\":\"r\"}]}"))
                        .body())
                .contains("42205", "ruleSet");
        assertThat(http.send("PUT /config/fields", "{\"alias\":\"other\"}").body())
                .contains("42205", "alias");
        assertThat(http.ok("GET /subjects/fields/versions")).hasToString("[1]");
    }

    @Test
    void wellKnownImportsNeedNoReferenceAndADescriptorEqualsItsText() throws IOException {
        JsonNode registered = http.ok("POST /subjects/imports/versions", schema("PROTOBUF", """
                syntax = 'proto3';
                import 'google/protobuf/timestamp.proto';
                import 'google/type/date.proto';
                import 'confluent/type/decimal.proto';
                message M {
                  .google.protobuf.Timestamp at = 1;
                  google.type.Date day = 2;
                  confluent.type.Decimal sum = 3;
                  map<string, string> tags = 4;
                  optional string note = 5;
                }"""));
        String descriptor = http.ok("GET /schemas/ids/" + registered.get("id") + "?format=serialized")
                .get("schema")
                .asText();
        assertThat(FileDescriptorProto.parseFrom(Base64.getDecoder().decode(descriptor))
                        .getDependencyCount())
                .isEqualTo(3);
        assertThat(http.ok("GET /schemas?subjectPrefix=imports&format=serialized")
                        .at("/0/schema")
                        .asText())
                .isEqualTo(descriptor);
        JsonNode again = http.ok("POST /subjects/imports/versions", schema("PROTOBUF", descriptor));
        assertThat(again.get("id")).isEqualTo(registered.get("id"));
        assertThat(again.get("version")).isEqualTo(registered.get("version"));
        // Confluent's Python client caches this text for its deserializer.
        assertThat(again.get("schema").asText()).isEqualTo(descriptor);
    }

    @Test
    void equalSchemasShareAnIdAndKeepTheirDetails() {
        assertThat(http.ok("POST /subjects/known", schema("AVRO", "{'type': 'string'}"))
                        .get("schema")
                        .asText())
                .isEqualTo("\"string\"");
        String text =
                "{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'int','logicalType':'date'},'default':3}]}";
        JsonNode registered = http.ok("POST /subjects/details/versions", schema("AVRO", text.replace(",", " ,\n")));
        assertThat(http.ok("GET /schemas/guids/" + registered.get("guid").asText())
                        .get("schema"))
                .isEqualTo(schema("AVRO", text).get("schema"));
        assertThat(http.ok("GET /schemas/ids/" + registered.get("id") + "/versions"))
                .hasToString("[{\"subject\":\"details\",\"version\":1}]");
        assertThat(http.ok("GET /schemas?subjectPrefix=:*:detail&latestOnly=true"))
                .containsExactly(registered);
    }

    @ParameterizedTest
    @CsvSource({
        "'', a1 a2 a3 b1",
        "deleted=true, a1 a2 a3 a4 b1 c1",
        "latestOnly=true, a3 b1",
        "latestOnly=true&deleted=true, a4 b1 c1",
        "offset=1, a2 a3 b1",
        "offset=1&limit=2, a2 a3",
        "limit=3, a1 a2 a3",
        "limit=0, ''"
    })
    void aListOfSchemasSpansPages(String query, String expected) {
        if (http.ok("GET /subjects?subjectPrefix=paged-").isEmpty()) {
            // Two of these fill a page.
            for (String name : List.of("a1", "a2", "a3", "a4", "b1", "c1")) {
                http.ok(
                        "POST /subjects/paged-" + name.charAt(0) + "/versions",
                        schema("JSON", "{'title':'" + name + "x".repeat(530_000) + "'}"));
            }
            http.ok("DELETE /subjects/paged-a/versions/4");
            http.ok("DELETE /subjects/paged-c");
        }
        assertThat(String.join(
                        " ",
                        http.ok("GET /schemas?subjectPrefix=paged-&" + query)
                                .valueStream()
                                .map(it -> it.get("subject").asText().substring("paged-".length()) + it.get("version"))
                                .toList()))
                .isEqualTo(expected);
    }

    @Test
    void normalizationIgnoresTheOrderOfMembers() {
        JsonNode first = http.ok("POST /subjects/normal/versions", schema("JSON", "{'type':'string','title':'t'}"));
        ObjectNode reordered = schema("JSON", "{'title':'t','type':'string'}");
        assertThat(http.error("POST /subjects/normal", reordered)).isEqualTo(40403);
        assertThat(http.ok("POST /subjects/normal?normalize=True", reordered)).isEqualTo(first);
        http.ok("PUT /config/normal", "{\"normalize\":true}");
        assertThat(http.ok("POST /subjects/normal/versions", reordered)).isEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"shop/v1/money.proto", "/rooted.proto", "a+b c", "100%2F", "a;b=c?d#e", "größe 订单", "urn:x:y"})
    void aSubjectMayContainReservedCharacters(String subject) {
        String path = "/subjects/" + URLEncoder.encode(subject, UTF_8).replace("+", "%20");
        http.ok("POST " + path + "/versions", STRING);
        assertThat(http.ok("GET " + path + "/versions/latest").get("subject").asText())
                .isEqualTo(subject);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "//subjects/known/versions/1",
                "/subjects/known/versions/-1",
                "/subjects/:.:known/versions/latest/"
            })
    void otherSpellingsOfAPathWork(String path) {
        assertThat(http.ok("GET " + path).get("version").asInt()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "GET /subjects/absent/versions/latest, 40401",
        "GET /subjects/absent/versions/1/referencedby, 40401",
        "GET /subjects/known/versions/9/referencedby, 40402",
        "POST /subjects/absent, 40401",
        "POST /subjects/known, 40403",
        "POST /subjects/known/versions, 409",
        "GET /schemas/ids/99999999999, 40403",
        "GET /schemas/guids/nonsense, 40403",
        "GET /subjects/known/versions/0, 42202",
        "DELETE /subjects/known/versions/0, 42202",
        "DELETE /subjects/known?permanent=true, 40405",
        "DELETE /subjects/known/versions/1?permanent=true, 40407",
        "GET /config/known, 40408",
        "GET /config/absent, 40408",
        "GET /mode/known, 40409",
        "PUT /mode, 42204",
        "POST /subjects/:.other:s/versions, 42208",
        "GET /exporters, 42205",
        "GET /associations/resources/-/orders, 404",
        "PATCH /subjects, 405"
    })
    void errorsHaveTheCodesThatClientsLookFor(String line, int code) {
        assertThat(http.error(line, schema("AVRO", "'boolean'"))).isEqualTo(code);
    }

    @Test
    void aBadBodyIsExplained() {
        assertThat(http.error("POST /subjects/bad/versions", "{")).isEqualTo(400);
        assertThat(http.error("POST /subjects/bad/versions", "{\"schema\":{\"type\":\"string\"}}"))
                .isEqualTo(42201);
        assertThat(http.error("POST /subjects/bad/versions", schema("XML", "<a/>")))
                .isEqualTo(42201);
        assertThat(http.error("POST /subjects/bad/versions", schema("AVRO", "[".repeat(100_000))))
                .isEqualTo(42201);
        assertThat(http.error("POST /subjects/bad/versions", schema("AVRO", "'" + "长".repeat(100_000) + "'")))
                .isEqualTo(42201);
        assertThat(http.error("PUT /config", "{\"compatibility\":\"SIDEWAYS\"}"))
                .isEqualTo(42203);
        assertThat(http.with("Origin", "http://page.example").error("DELETE /subjects/known"))
                .isEqualTo(40301);
    }

    @Test
    void aLevelCanBeSetAndCheckedBeforeTheSubjectExists() {
        assertThat(http.ok("GET /config/early?defaultToGlobal=true"))
                .hasToString("{\"compatibilityLevel\":\"BACKWARD\"}");
        assertThat(http.ok("PUT /config/early", "{\"compatibility\":\"full\"}"))
                .hasToString("{\"compatibility\":\"FULL\"}");
        String check = "POST /compatibility/subjects/early/versions/latest?verbose=true";
        assertThat(http.ok(check, STRING)).hasToString("{\"is_compatible\":true,\"messages\":[]}");
        http.ok("POST /subjects/early/versions", schema("AVRO", "'int'"));
        assertThat(http.ok(check, schema("AVRO", "'long'")).toString())
                .contains("false", "Version 1 cannot read records of the new schema");
        assertThat(http.ok("DELETE /config/early")).hasToString("{\"compatibilityLevel\":\"FULL\"}");
        assertThat(http.ok(check, schema("AVRO", "'long'")).get("is_compatible").asBoolean())
                .isTrue();
    }

    @Test
    void anImportKeepsIdsAndReferences() {
        http.ok("PUT /mode/base", "{\"mode\":\"IMPORT\"}");
        http.ok(
                "POST /subjects/base/versions",
                schema("JSON", "{'type':'integer'}").put("id", 500_000).put("version", 4));
        ObjectNode user = schema("JSON", "{'$ref':'base.json'}");
        assertThat(http.error("POST /subjects/user/versions", user)).isEqualTo(42201);
        user.putArray("references")
                .addObject()
                .put("name", "base.json")
                .put("subject", "base")
                .put("version", -1);
        JsonNode registered = http.ok("POST /subjects/user/versions", user);
        assertThat(registered.at("/references/0/version").asInt()).isEqualTo(4);
        assertThat(http.ok("GET /subjects/base/versions/4/referencedby")).hasToString("[500001]");
        assertThat(http.error("DELETE /subjects/base")).isEqualTo(42206);
        assertThat(http.ok("DELETE /subjects/user/versions/latest")).hasToString("1");
        assertThat(http.ok("GET /subjects?deletedOnly=true&subjectPrefix=us")).hasToString("[\"user\"]");
        assertThat(http.ok("DELETE /subjects/user?permanent=true")).hasToString("[1]");
    }

    @Test
    void producersThatStartTogetherGetOneIdForEachSchema() {
        ExecutorService threads = Executors.newFixedThreadPool(24);
        try {
            List<CompletableFuture<JsonNode>> ids = IntStream.range(0, 48)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> http.ok("POST /subjects/race/versions", schema("JSON", "{'title':'" + i % 4 + "'}"))
                                    .get("id"),
                            threads))
                    .toList();
            assertThat(ids.stream().map(CompletableFuture::join).distinct()).hasSize(4);
        } finally {
            threads.shutdown();
        }
        assertThat(http.ok("GET /subjects/race/versions")).hasToString("[1,2,3,4]");
    }

    @Test
    void aDenyHidesASubjectEvenByItsIdOrThroughAReference() {
        JsonNode secret = http.ok("POST /subjects/secret/versions", schema("JSON", "{'title':'secret'}"));
        JsonNode shared = http.ok("POST /subjects/secret/versions", schema("JSON", "{'title':'shared'}"));
        NewAccessKey key;
        try (MillraceClient client =
                MillraceClient.builder().endpoint(cluster.endpoint()).build()) {
            client.access().putPolicy("no-secret", """
                    {"Statement": {"Effect": "Deny", "Action": "*", "Resource": "arn:aws:millrace:*:*:schema/secret"}}""");
            client.access()
                    .putIdentity(new IdentityDescription(
                            "user/app", List.of("Producer", "ReadOnly", "no-secret"), List.of()));
            key = client.access().createAccessKey("app", "");
        }
        RegistryHttp app = http.as(key.key().id(), key.secret());
        Await.until(
                "the server knows the key", () -> app.send("GET /subjects", "").statusCode() == 200);
        app.ok("POST /subjects/open/versions", schema("JSON", "{'title':'shared'}"));
        assertThat(app.ok("GET /schemas/ids/" + shared.get("id") + "/subjects")).hasToString("[\"open\"]");
        assertThat(app.ok("GET /schemas?subjectPrefix=secret")).isEmpty();
        ObjectNode referring = schema("JSON", "{'$ref':'s'}");
        referring
                .putArray("references")
                .addObject()
                .put("name", "s")
                .put("subject", "secret")
                .put("version", 1);
        for (String line : List.of(
                "GET /schemas/ids/" + secret.get("id"),
                "GET /schemas/guids/" + secret.get("guid").asText(),
                "GET /subjects/secret/versions/1",
                "GET /subjects/:.:secret/versions",
                "POST /subjects/open/versions",
                "POST /compatibility/subjects/open/versions",
                "DELETE /subjects/open",
                "DELETE /config")) {
            assertThat(app.error(line, referring)).as(line).isEqualTo(40301);
        }
        assertThat(app.error("POST /subjects/open/versions", STRING.deepCopy().put("id", 9)))
                .isEqualTo(40301);
        assertThat(http.as(key.key().id(), "wrong").error("GET /subjects")).isEqualTo(401);
    }

    @Test
    void idsAreServedWithoutALeaderAndRegistrationResumesWithOne() {
        JsonNode before = http.ok("POST /subjects/failover/versions", schema("JSON", "{'title':'before'}"));
        // Each controller that has the schema serves it.
        http.ok("POST /subjects/failover/versions", schema("JSON", "{'title':'later'}"));
        cluster.stop(1);
        cluster.stop(2);
        try {
            assertThat(http.ok("GET /schemas/ids/" + before.get("id")).get("schema"))
                    .isEqualTo(before.get("schema"));
        } finally {
            cluster.restart(1);
            cluster.restart(2);
            cluster.awaitReady();
        }
        assertThat(http.ok("POST /subjects/failover/versions", schema("JSON", "{'title':'after'}"))
                        .get("version")
                        .asInt())
                .isEqualTo(3);
    }

    @Test
    @Tag("external-tools")
    @Needs(Tool.REGISTRY_CLIENT)
    void confluentsClientForPython() {
        assertThat(run("python3", CLIENTS.resolve("evolve.py")))
                .endsWith("avro ok\nprotobuf ok\njson ok\nheader ok\nadmin ok\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"confluent.cjs", "kafkajs.cjs"})
    @Tag("external-tools")
    @Needs(Tool.NODE)
    void clientsForJavaScript(String name) throws IOException {
        Path home = NpmPackage.install(CLIENTS).toAbsolutePath();
        for (String file : List.of(name, "topic.cjs")) {
            Files.copy(CLIENTS.resolve(file), home.resolve(file), StandardCopyOption.REPLACE_EXISTING);
        }
        assertThat(run("node", home.resolve(name))).endsWith("avro ok\nprotobuf ok\njson ok\n");
    }

    private static String run(String program, Path script) {
        List<String> command = List.of(program, script.toString(), cluster.bootstrap(), cluster.registryUrl());
        try (Program client = Program.start(directory.resolve(script.getFileName() + ".log"), directory, command)) {
            assertThat(client.exitCode(Duration.ofSeconds(120)))
                    .as(client.logTail())
                    .isZero();
            return client.output();
        }
    }

    @Test
    void anOlderJavaClientGetsOnlyTheMembersThatItKnows() {
        RegistryHttp older = http.with("User-Agent", "Java/11.0.2");
        JsonNode registered = older.ok("POST /subjects/known/versions", STRING);
        assertThat(registered.fieldNames()).toIterable().containsExactly("id");
        assertThat(older.ok("GET /schemas/ids/" + registered.get("id")).fieldNames())
                .toIterable()
                .containsExactly("schema");
        assertThat(older.ok("POST /subjects/known", STRING).fieldNames())
                .toIterable()
                .containsExactly("subject", "version", "id", "schema");
        assertThat(older.with("Confluent-Accept-Unknown-Properties", "true")
                        .ok("GET /subjects/known/versions/1")
                        .has("guid"))
                .isTrue();
    }

    @Test
    void customOptionsAreComparedByTheirValues() {
        String file = "syntax='proto3'; import 'confluent/meta.proto'; message M { string a = 1 [%s]; }";
        JsonNode registered = http.ok(
                "POST /subjects/options/versions",
                schema(
                        "PROTOBUF",
                        file.formatted("(confluent.field_meta).tags = 't', (confluent.field_meta).doc = 'd'")));
        String other = file.formatted("(confluent.field_meta) = {doc: 'd' tags: ['t']}");
        assertThat(http.ok("POST /subjects/options", schema("PROTOBUF", other))).isEqualTo(registered);
        assertThat(http.error("POST /subjects/options", schema("PROTOBUF", other.replace("'d'", "'e'"))))
                .isEqualTo(40403);
    }
}
