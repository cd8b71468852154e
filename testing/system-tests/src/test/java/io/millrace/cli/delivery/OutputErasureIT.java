package io.millrace.cli.delivery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.Commands;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.StrictStore;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.TestHandlers.Reply;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Erases a key from what deliveries and functions have stored. The first of the three servers lacks the delivery role. */
class OutputErasureIT {

    /** Its length is a multiple of three, so its Base64 form does not depend on what follows. */
    private static final String MARKER = "ERASED-MARKER-4711";

    private static final String OTHER = "record of another key";
    private static final String LATER = "later record of the key";

    @TempDir
    private static Path directory;

    private static StrictStore store;
    private static TestHandlers handlers;
    private static TestCluster cluster;
    private static MillraceClient client;

    @BeforeAll
    static void start() throws IOException {
        store = new StrictStore(StrictStore.Vendor.AMAZON, directory, "versions", "locked", "denied");
        store.keepVersions("versions");
        store.retain("locked", Duration.ofDays(1));
        handlers = new TestHandlers();
        cluster = TestCluster.builder(directory.resolve("data"))
                .servers(3)
                .setting("roles", "controller,node,delivery")
                .setting("delivery.allowed-hosts", "http://127.0.0.1:*")
                .setting(
                        "delivery.places",
                        String.join(
                                ",",
                                store.place("versions"),
                                store.place("locked"),
                                store.place("denied"),
                                Files.createDirectory(directory.resolve("buckets"))
                                        .toString()))
                .start();
        cluster.stop(0);
        cluster.restart(0, Map.of("roles", "controller,node"));
        cluster.awaitReady();
        client = cluster.client();
    }

    @AfterAll
    static void stop() {
        cluster.close();
        handlers.close();
        store.close();
    }

    private static String run(String command) {
        String result = Commands.millrace(cluster, command.split(" "));
        assertThat(result).startsWith("0: ");
        return result;
    }

    private static void fill(String stream) {
        cluster.streams().create(stream, 1);
        cluster.streams().put(stream, "gone", MARKER);
        cluster.streams().put(stream, "other", OTHER);
    }

    private static List<String> erase(String stream) {
        return client.erasure()
                .erase(stream, List.of("gone".getBytes(UTF_8)), Set.of(), progress -> {})
                .destinations();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    /** Returns the decompressed bytes of all files in a folder. */
    private static String stored(Path folder) {
        StringBuilder all = new StringBuilder();
        try (Stream<Path> files = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                try (InputStream in = Files.newInputStream(file)) {
                    InputStream plain = file.toString().endsWith(".gz") ? new GZIPInputStream(in) : in;
                    all.append(new String(plain.readAllBytes(), ISO_8859_1));
                } catch (NoSuchFileException renamed) {
                    return stored(folder);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return all.toString();
    }

    private static String stored(String bucket) {
        return stored(directory.resolve("buckets").resolve(bucket));
    }

    private static void awaitStored(String bucket, String text) {
        Await.until(bucket + " has " + text, () -> stored(bucket).contains(text), () -> stored(bucket));
    }

    private static void awaitVersion(String bucket, String text) {
        Await.until(
                bucket + " has " + text,
                () -> !store.versionsWith(bucket, base64(text)).isEmpty());
    }

    private static void deliver(String name, String stream, String bucket, String options) {
        run("delivery create " + name + " --stream " + stream + " --bucket " + bucket + " --from trim-horizon "
                + options);
    }

    @Test
    void errorOutputsAndFailureObjectsLoseOnlyTheErasedRecord() throws IOException {
        fill("all");
        String collector = handlers.serveRaw("collector", exchange -> {
            byte[] body = "{\"code\":6}".getBytes(UTF_8);
            exchange.sendResponseHeaders(400, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        Path token = Files.writeString(directory.resolve("token"), "secret-token");
        deliver("files", "all", "files", "--format json --compression gzip --freshness 1s");
        deliver(
                "splunk",
                "all",
                "splunk",
                "--format bytes --freshness 1s --splunk " + collector + " --access-key-file " + token);
        run(
                "function create failing --stream all --from trim-horizon --max-retries 0 --on-failure bucket:versions --url "
                        + handlers.serve(
                                "secret-path",
                                (event, attempt) -> new Reply(
                                        500, TestHandlers.payloads(event).toString())));
        awaitStored("files", base64(OTHER));
        awaitStored("splunk", base64(OTHER));
        awaitVersion("versions", OTHER);
        assertThat(stored("files")).contains(base64(MARKER));
        assertThat(stored("splunk")).contains(base64(MARKER));
        assertThat(store.versionsWith("versions", MARKER)).isNotEmpty();
        run("delivery pause files");

        assertThat(erase("all"))
                .hasSize(3)
                .contains("delivery files: a bucket, files")
                .anyMatch(it -> it.startsWith("function failing: the handler at http://127.0.0.1:"))
                .noneMatch(it -> it.contains("secret"));

        for (String bucket : List.of("files", "splunk")) {
            assertThat(stored(bucket)).contains(base64(OTHER)).doesNotContain("ERASED", base64(MARKER));
        }
        assertThat(store.versionsWith("versions", MARKER)).isEmpty();
        assertThat(store.versionsWith("versions", base64(MARKER))).isEmpty();
        assertThat(store.versionsWith("versions", base64(OTHER))).hasSize(1);
        assertThat(stored(directory.resolve("data")))
                .as("what the servers keep")
                .doesNotContain(MARKER);

        cluster.streams().put("all", "gone", LATER);
        awaitStored("splunk", base64(LATER));
        awaitVersion("versions", LATER);
        var unused = client.erasure().erase("all", List.of("nobody".getBytes(UTF_8)), Set.of(), progress -> {});
        assertThat(stored("splunk")).contains(base64(LATER));
        assertThat(store.versionsWith("versions", base64(LATER))).hasSize(1);

        assertThat(erase("all")).hasSize(3);
        assertThat(stored("splunk")).contains(base64(OTHER)).doesNotContain(base64(LATER));
    }

    @Test
    void bufferedRecordsAreDroppedAndTheOthersDoNotWaitAgain() {
        fill("buffered");
        List<String> handled = new CopyOnWriteArrayList<>();
        deliver("slow", "buffered", "slow", "--format text --freshness 15m");
        run("function create patient --stream buffered --from trim-horizon --batch-window 5m --url "
                + handlers.serve("patient", (event, attempt) -> {
                    handled.addAll(TestHandlers.payloads(event));
                    return Reply.OK;
                }));
        for (String name : List.of("slow", "patient")) {
            Pattern waiting = Pattern.compile(
                    "(?m)^millrace_\\w*(freshness|record_age)_seconds\\{.*\"" + name + "\".*} (?!0\\.0$)");
            Await.until(
                    name + " has buffered the records",
                    () -> waiting.matcher(cluster.metrics(1) + cluster.metrics(2))
                            .find());
        }

        assertThat(erase("buffered")).hasSize(2);

        awaitStored("slow", OTHER);
        Await.until("the handler is called", () -> !handled.isEmpty());
        assertThat(stored("slow")).doesNotContain(MARKER);
        assertThat(handled).containsExactly(OTHER);
    }

    @Test
    void aLockedObjectFailsTheErasureUntilItsLockEnds() {
        fill("locked");
        deliver("locked", "locked", "locked", "--format json --freshness 1s");
        awaitVersion("locked", OTHER);

        assertThatThrownBy(() -> erase("locked"))
                .hasMessageContainingAll("the error output of delivery locked", "noncurrent version", "lock");

        store.advance(Duration.ofDays(2));
        assertThat(erase("locked")).hasSize(1);
        assertThat(store.versionsWith("locked", base64(MARKER))).isEmpty();
        assertThat(store.versionsWith("locked", base64(OTHER))).hasSize(1);
    }

    @Test
    void aBucketThatMayNotBeListedFailsTheErasureAndOneThatWasNeverUsedDoesNot() {
        fill("denied");
        deliver("denied", "denied", "denied", "--format json --freshness 1s");
        awaitVersion("denied", OTHER);
        store.deny(line -> line.contains("/denied") && (line.contains("list-type") || line.contains("_check-")));
        assertThat(Commands.millrace(cluster, "delivery create unused --stream denied --bucket denied".split(" ")))
                .doesNotStartWith("0: ");

        assertThatThrownBy(() -> erase("denied"))
                .hasMessageContainingAll("the error output of delivery denied", "s3:ListBucket")
                .hasMessageNotContaining("unused");

        store.deny(line -> false);
        assertThat(erase("denied")).hasSize(2);
        assertThat(store.versionsWith("denied", base64(MARKER))).isEmpty();
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void aTableLosesTheErrorsOfAnAbandonedUpload() throws IOException {
        fill("lake");
        try (LocalPostgres postgres = new LocalPostgres()) {
            run("schema put ids " + Files.writeString(directory.resolve("ids"), "id int\n"));
            String login = postgres.url() + " --user " + LocalPostgres.USER + " --access-key-file "
                    + Files.writeString(directory.resolve("password"), LocalPostgres.PASSWORD);
            deliver("rows", "lake", "rows", "--schema ids --freshness 1s --postgres " + login);
            deliver("lake", "lake", "lake", "--schema ids --freshness 1s --iceberg shop.lake --catalog " + login);
            awaitStored("rows", base64(OTHER));
            awaitStored("lake", base64(OTHER));
            Path bucket = directory.resolve("buckets/lake");
            Await.until(
                    "the errors are published",
                    () -> !client.groups()
                                    .describeGroup("delivery.lake")
                                    .leases()
                                    .isEmpty()
                            && client.groups()
                                    .describeGroup("delivery.lake")
                                    .leases()
                                    .getFirst()
                                    .sequenceNumber()
                                    .isPresent());
            Path errors = find(bucket, "lake-1-");
            Files.writeString(
                    find(bucket, "table-").resolveSibling("0000000000001-abandoned-errors"),
                    bucket.relativize(errors) + "\n" + Files.readString(errors));

            assertThat(erase("lake")).hasSize(2);

            for (String name : List.of("rows", "lake")) {
                assertThat(stored(name)).contains(base64(OTHER)).doesNotContain("ERASED", base64(MARKER));
            }
            run("delivery delete rows");
            run("delivery delete lake");
        }
    }

    private static Path find(Path folder, String beginning) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.getFileName().toString().startsWith(beginning))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
