package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.AclBinding;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReadRecord;
import io.millrace.client.UserQuota;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestIssuer;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestStreams;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes with curl and Node.js to a server with TLS, which admits anonymous callers on its other ports. */
@Needs(Tool.CURL)
class HttpWritesIT {
    private static final String JSON = "Content-Type: application/vnd.kafka.json.v2+json";
    private static final String BINARY = "Content-Type: application/vnd.kafka.binary.v2+json";
    private static final String APP = "app:secret";

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private static MillraceClient client;
    private static TestStreams streams;
    private static String url;
    private static TestIssuer issuer;

    private record Response(int status, String retryAfter, String body) {
        JsonNode json() throws IOException {
            return RegistryHttp.JSON.readTree(body);
        }
    }

    @BeforeAll
    static void start() throws IOException {
        issuer = new TestIssuer();
        cluster = TestCluster.builder(directory)
                .settings(issuer.settings())
                .settings(Logins.serverSettings(directory, new TestAuthority("servers"), new TestAuthority("clients")))
                .setting("cluster.secret", TestCluster.SECRET)
                .setting("registry.writes", "authenticated")
                .setting("access-log.data", "true")
                .start();
        url = cluster.registryUrl().replace("http:", "https:") + "/topics/";
        client = MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .tls(directory.resolve("ca.crt"))
                .build();
        streams = new TestStreams(client);
        client.access().putPolicy("put", """
                {"Version": "2012-10-17", "Statement": [
                  {"Effect": "Allow", "Action": "kinesis:PutRecords", "Resource": "*"},
                  {"Effect": "Deny", "Action": "kinesis:*", "Resource": "arn:aws:kinesis:*:*:stream/secret*"}]}""");
        user("app", "put");
        streams.createTopic("empty", 2);
    }

    private static void user(String name, String... policies) {
        client.access().putIdentity(new IdentityDescription("user/" + name, List.of(policies), List.of()));
        client.access().setPassword(name, "secret");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
        issuer.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--http1.1", "--http2"})
    @Needs(Tool.KCAT)
    void librdkafkaReadsTheBytesThatCurlWrote(String protocol) throws IOException {
        String topic = "curl" + protocol;
        streams.createTopic(topic, 1);
        byte[] noise = new byte[300_000];
        new Random(1).nextBytes(noise);

        List<Response> responses = List.of(
                curl(APP, topic + "?key=%FE%FF%c3%28+%2B%26;/", noise, protocol, "-H", "Expect: 100-continue"),
                post(topic + "?key=form", "a=1&b=%20+\r\nUpgrade: c\n", protocol),
                post(topic + "?key_hex=00000129", "chunked", protocol, "-H", "Transfer-Encoding: chunked"),
                curl(APP, topic, gzip("zipped".getBytes(UTF_8)), protocol, "-H", "Content-Encoding: GZIP"),
                post(topic, """
                        {"value_schema": null, "records": [
                          {"value": {"n": [1.10, 1e400, -0, 12345678901234567890123], "s": " \\" é\\\\"} , "key": "\\u00e9"},
                          {"key": {"id": 1.0}, "value": 5},
                          {"key": 7, "value": null, "partition": null},
                          {"key": null, "value": ", "}]}""", protocol, "-H", "Content-Type: Application/VND.Kafka.JSON.v2+json; charset=UTF-8"),
                post(
                        topic + "/partitions/0",
                        "{\"records\":[{\"key\":\"AP8=\",\"value\":\"\"}]}",
                        protocol,
                        "-H",
                        BINARY));

        assertThat(responses).allSatisfy(it -> assertThat(it.status).as(it.body).isEqualTo(200));
        assertThat(responses.get(5).body).isEqualTo("""
                {"offsets":[{"partition":0,"offset":8,"error_code":null,"error":null}],"key_schema_id":null,"value_schema_id":null}""");
        assertThat(kcat(topic))
                .isEqualTo("9 \u00fe\u00ff\u00c3( +&;/ 300000 " + new String(noise, ISO_8859_1) + "|"
                        + latin1("""
                        4 form 23 a=1&b=%20+\r
                        Upgrade: c
                        |4 \0\0\1) 7 chunked|-1  6 zipped|\
                        4 "é" 60 {"n":[1.10,1e400,-0,12345678901234567890123],"s":" \\" é\\\\"}|\
                        10 {"id":1.0} 1 5|1 7 -1 |-1  4 ", "|""") + "2 \0\u00ff 0 |");
    }

    @Test
    @Needs({Tool.KCAT, Tool.NODE})
    void librdkafkaReadsTheBytesThatNodeWrote() throws IOException {
        streams.createTopic("node", 1);
        run("env", "NODE_EXTRA_CA_CERTS=ca.crt", "node", "--input-type=module", "-e", """
                async function post(path, body, headers) {
                  const response = await fetch(process.argv[1] + path,
                      {method: 'POST', body, headers: {authorization: 'Basic ' + btoa('app:secret'), ...headers}});
                  if (response.status != 200) throw new Error(await response.text());
                }
                await post('?' + new URLSearchParams({key: 'a \\u00e9&'}), new Uint8Array([0, 255]));
                await post('', JSON.stringify({records: [{key: 'k', value: {a: 1}}]}), {'content-type': 'application/vnd.kafka.json.v2+json'});
                """, url + "node");

        assertThat(kcat("node")).isEqualTo(latin1("5 a é& 2 ") + "\0\u00ff|3 \"k\" 7 {\"a\":1}|");
    }

    @Test
    void aKeyThatIsNotEncodedKeepsItsBytes() throws IOException {
        streams.createTopic("unencoded", 1);
        Files.writeString(directory.resolve("target"), "request-target = \"/topics/unencoded?key=é\"\n");

        assertThat(post("unencoded", "v", "--http1.1", "-K", "target").status).isEqualTo(200);

        assertThat(streams.read("unencoded").getFirst().key()).isEqualTo("é".getBytes(UTF_8));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            415 | not supported     | empty              | Content-Type: application/vnd.kafka.avro.v2+json | {}
            415 | not supported     | empty              | Content-Type: application/vnd.kafka.json.v1+json | {}
            415 | not supported     | empty              | Content-Type: APPLICATION/VND.KAFKA.V2+JSON; q=1 | {}
            415 | not supported     | empty              | Content-Type: multipart/form-data; boundary=x    | --x
            415 | UTF-8             | empty              | Content-Type: application/vnd.kafka.json.v2+json;charset=latin1 | {}
            415 | list of records   | empty              | Content-Type: application/json | { "records": [{"value":1}]}
            415 | list of records   | empty              | Accept: */*             | {"records":[{"key":1,"value":1}]}
            415 | list of records   | empty              | Accept: */*             | {"value_schema_id":1,"records":[]}
            415 | 'br'              | empty              | Content-Encoding: br    | x
            400 | gzip              | empty              | Content-Encoding: gzip  | x
            400 | empty             | empty              | Accept: */*             | ``
            400 | only key          | empty?Key=a        | Accept: */*             | x
            400 | only key          | empty?key=a&key=b  | Accept: */*             | x
            400 | hexadecimal       | empty?key_hex=0x1  | Accept: */*             | x
            400 | key is empty      | empty?key=         | Accept: */*             | x
            400 | into each record  | empty?key=a        | json   | {"records":[{"value":1}]}
            400 | not valid JSON    | empty              | json   | {"records":[{"value":1},{"value":
            400 | not valid JSON    | empty              | json   | {"records":[{"value":[1,]}]}
            400 | not valid JSON    | empty              | json   | {"records":[{"value":"\\q"}]}
            400 | continues         | empty              | json   | {"records":[{"value":1}]} {"records":[{"value":2}]}
            422 | at least one      | empty              | json   | {"records":[]}
            422 | at least one      | empty              | json   | [{"value":1}]
            422 | 'records'         | empty              | json   | {"records":[{"value":1}],"records":[{"value":2}]}
            422 | 'value_schema_id' | empty              | json   | {"records":[{"value":1}],"value_schema_id":1}
            422 | 'headers'         | empty              | json   | {"records":[{"value":1},{"value":1,"headers":[]}]}
            422 | 'value'           | empty              | json   | {"records":[{"value":1,"value":2}]}
            422 | tombstone         | empty              | json   | {"records":[{"key":1}]}
            422 | surrogate         | empty              | json   | {"records":[{"key":"\\ud800","value":1}]}
            422 | '1.5'             | empty              | json   | {"records":[{"value":1,"partition":1.5}]}
            422 | the path has 0    | empty/partitions/0 | json   | {"records":[{"value":1,"partition":1}]}
            422 | not Base64        | empty              | binary | {"records":[{"value":"a b"}]}
            422 | not a string      | empty              | binary | {"records":[{"value":1234}]}
            404 | Use 0 to 1        | empty/partitions/2 | Accept: */* | x
            404 | '-1'              | empty/partitions/-1 | Accept: */* | x
            404 | POST /topics      | empty/records      | Accept: */* | x
            404 | missing           | missing            | Accept: */* | x
            403 | Web pages         | empty              | Origin: http://rebound.example | x
            403 | Web pages         | empty              | Origin: null | x
            """)
    void aMistakeIsNamedAndStoresNothing(int status, String cause, String path, String header, String body)
            throws IOException {
        Response response =
                post(path, body, "-H", Map.of("json", JSON, "binary", BINARY).getOrDefault(header, header));

        assertThat(response.status).as(response.body).isEqualTo(status);
        assertThat(response.json().path("message").asText()).contains(cause);
        assertThat(streams.read("empty")).isEmpty();
        assertThat(streams.exists("missing")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--http1.1", "--http2"})
    void oversizedRequestsGet413(String protocol) throws IOException {
        byte[] large = new byte[(3 << 20) + 1];

        assertThat(List.of(
                        curl(APP, "empty", large, protocol),
                        curl(APP, "empty", large, protocol, "-H", "Transfer-Encoding: chunked"),
                        curl(APP, "empty", gzip(large), protocol, "-H", "Content-Encoding: gzip"),
                        curl(APP, "empty", new byte[2 << 20], protocol),
                        post("empty", records(50_001, "1"), protocol, "-H", JSON)))
                .allSatisfy(it -> assertThat(it.status + " " + it.body).startsWith("413 {\"error_code\":413"));
        assertThat(streams.read("empty")).isEmpty();
    }

    @Test
    void theLargestRequestFitsOneShard() throws IOException {
        streams.createTopic("largest-topic", 1);
        streams.create("largest-stream");

        for (String name : List.of("largest-topic", "largest-stream")) {
            Response response = post(name, records(50_000, '"' + "x".repeat(49) + '"'), "-H", JSON);
            assertThat(response.status).as(name).isEqualTo(200);
            assertThat(streams.read(name)).hasSize(50_000);
        }
    }

    @Test
    void aBadRecordDoesNotStopTheOthers() throws IOException {
        streams.createTopic("compacted", 1, Map.of("cleanup.policy", "compact"));

        Response response = post("compacted", """
                {"records": [{"key": 1, "value": 1}, {"value": 2}, {"key": 3, "value": 3, "partition": 1}, {"key": 1, "value": null}]}""", "-H", JSON);

        assertThat(response.status).isEqualTo(422);
        assertThat(response.json().findValuesAsText("outcome"))
                .containsExactly("stored", "not_stored", "not_stored", "stored");
        assertThat(response.json().findValuesAsText("offset")).containsExactly("0", "null", "null", "1");
        assertThat(streams.read("compacted")).extracting(ReadRecord::value).containsExactly(new byte[] {'1'}, null);
        assertThat(cluster.metrics(0))
                .contains("millrace_registry_written_records_total{outcome=\"not_stored\"")
                .contains("millrace_registry_requests_total{operation=\"Produce\",status=\"422\"");
    }

    @Test
    void anAggregateInACompactedTopicFailsAlone() throws IOException {
        streams.createTopic("aggregates", 1, Map.of("cleanup.policy", "compact"));

        Response response = post("aggregates", """
                {"records": [{"key": "YQ==", "value": "84mawgoBYRoFCAAaAXgnT6SiIWCSQZZrAsevv0KD"}, {"key": "YQ==", "value": null}]}""", "-H", BINARY);

        assertThat(response.json().findValuesAsText("outcome")).containsExactly("not_stored", "stored");
        assertThat(streams.read("aggregates")).hasSize(1);
    }

    @Test
    void aStreamTakesAnyKeyButNoPartition() throws IOException {
        streams.create("elastic", 4);

        assertThat(post("elastic?key=%FF", "binary").status).isEqualTo(200);
        assertThat(post("elastic", "none").status).isEqualTo(200);
        assertThat(post("elastic/partitions/0?key=a", "chosen").status).isEqualTo(422);
        assertThat(post("elastic", "{\"records\":[{\"key\":\"\",\"value\":\"\"}]}", "-H", BINARY).status)
                .isEqualTo(422);

        assertThat(streams.read("elastic"))
                .extracting(it -> new String(it.data(), UTF_8) + " " + it.key().length)
                .containsExactlyInAnyOrder("binary 1", "none 16");
    }

    @Test
    void policiesAndAclsDecideAndTheLogNamesTheCaller() throws IOException {
        streams.createTopic("secret", 1);
        streams.createTopic("granted", 1);
        client.queues().create("jobs", QueueSettings.defaults());
        user("kafka");
        client.access().createAcls(List.of(acl("kafka", AclBinding.Effect.ALLOW), acl("app", AclBinding.Effect.DENY)));
        Await.until("the ACL applies", () -> curl("kafka:secret", "granted", new byte[1]).status == 200);

        // A caller who may not write cannot tell which streams and partitions exist.
        for (String path : List.of("secret", "secret/partitions/7", "secret-missing", "granted", "queue.jobs")) {
            assertThat(post(path, "x").status).as(path).isEqualTo(403);
        }
        assertThat(curl("kafka:secret", "empty", new byte[1]).status).isEqualTo(403);
        assertThat(curl("app:wrong", "empty", new byte[1]).status).isEqualTo(401);
        assertThat(curl("", "empty", new byte[1]))
                .matches(it -> it.status == 401 && it.body.contains("registry.writes"));
        assertThat(streams.read("secret")).isEmpty();
        assertThat(streams.read("empty")).isEmpty();
        Await.until(
                "the denial is logged",
                () -> accessLog()
                        .anyMatch(line -> Stream.of("AppendBlocks", "user/app", "secret", "curl/", "ACCESS_DENIED")
                                .allMatch(line::contains)));
    }

    @Test
    void aTokenWritesWithinThePoliciesOfItsOwner() {
        streams.createTopic("tokens", 1);
        client.access().putIdentity(new IdentityDescription(issuer.identity("hook"), List.of("put"), List.of()));
        String token = issuer.token("hook", "none");

        Await.until("the policy applies", () -> withToken(token, "tokens") == 200);

        assertThat(withToken(token, "secret-tokens")).isEqualTo(403);
        assertThat(withToken(issuer.token("stranger", "none"), "tokens")).isEqualTo(401);
        assertThat(withToken(issuer.token("hook", "none", Instant.EPOCH), "tokens"))
                .isEqualTo(401);
        assertThat(streams.read("tokens")).hasSize(1);
    }

    private static int withToken(String token, String path) {
        return curl("", path, new byte[1], "--oauth2-bearer", token).status;
    }

    private static AclBinding acl(String user, AclBinding.Effect effect) {
        return new AclBinding(
                AclBinding.ResourceType.TOPIC,
                "granted",
                AclBinding.PatternType.LITERAL,
                "User:" + user,
                "*",
                AclBinding.Operation.WRITE,
                effect);
    }

    @Test
    void aUserAboveItsQuotaGets429() {
        streams.createTopic("metered", 1);
        user("slow", "put");
        client.access().alterQuota(new UserQuota(Optional.of("slow"), OptionalLong.of(1024), OptionalLong.empty()));
        List<Response> responses = new ArrayList<>();

        Await.until("a write is throttled", () -> {
            responses.add(curl("slow:secret", "metered", new byte[100_000]));
            return responses.getLast().status == 429;
        });

        assertThat(Integer.parseInt(responses.getLast().retryAfter)).isPositive();
        assertThat(responses.getLast().body).contains("quota");
        assertThat(streams.read("metered"))
                .hasSize((int) responses.stream().filter(it -> it.status == 200).count());
    }

    private static Stream<String> accessLog() {
        try (Stream<Path> files = Files.list(cluster.config(0).data().dir().resolve("access-log"))) {
            List<String> lines = new ArrayList<>();
            for (Path file : files.toList()) {
                lines.addAll(Files.readAllLines(file));
            }
            return lines.stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String records(int count, String value) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{\"value\":" + value + "}")
                .collect(Collectors.joining(",", "{\"records\":[", "]}"));
    }

    private static byte[] gzip(byte[] plain) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(plain);
        }
        return bytes.toByteArray();
    }

    private static String latin1(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    private static Response post(String path, String body, String... options) {
        return curl(APP, path, body.getBytes(UTF_8), options);
    }

    private static Response curl(String login, String path, byte[] body, String... options) {
        try {
            Files.write(directory.resolve("body"), body);
            Files.writeString(directory.resolve("response"), "");
            List<String> command = new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "--cacert", "ca.crt"));
            command.addAll(List.of("--data-binary", "@body", "-o", "response", "-D", "head", url + path));
            command.addAll(login.isEmpty() ? List.of() : List.of("-u", login));
            command.addAll(List.of("-w", "%{http_code}"));
            command.addAll(List.of(options));
            int status = Integer.parseInt(run(command.toArray(String[]::new)));
            String retryAfter =
                    Files.readString(directory.resolve("head")).replaceAll("(?s).*retry-after: (\\d+).*", "$1");
            return new Response(status, retryAfter, Files.readString(directory.resolve("response")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the lengths and bytes of all keys and values, with one character for each byte. */
    private static String kcat(String topic) throws IOException {
        return run(
                "kcat",
                "-b",
                cluster.bootstrap(),
                "-X",
                "security.protocol=ssl",
                "-X",
                "ssl.ca.location=ca.crt",
                "-C",
                "-t",
                topic,
                "-eq",
                "-f",
                "%K %k %S %s|");
    }

    private static String run(String... command) throws IOException {
        Path output = directory.resolve("output");
        try (Program program = Program.start(output, directory, List.of(command))) {
            int exit = program.exitCode(Await.LIMIT);
            String printed = Files.readString(output, ISO_8859_1);
            assertThat(exit).as(printed).isZero();
            return printed;
        }
    }
}
