package io.millrace.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code millrace run} against a server that requires authentication. */
class RunCommandIT {

    private static final String SECRET = "swordfish-7";

    private static final List<String> DEFINITION = """
            stream create orders --shards 2 --retention 2d --max-record 2048 --tag team=shop
            stream create prices --compact
            stream create events --mode on-demand --shards 2
            stream retention events 3d
            stream mode events on-demand
            stream compaction prices on
            stream encrypt events
            stream tag add events team=web
            consumer register orders billing
            topic create visits --config retention.ms=3600000 --config cleanup.policy=delete,compact --if-not-exists
            topic configure visits --config segment.ms=600000 --reset retention.bytes --fixed
            topic add-partitions visits --total 2
            queue create failed --sqs
            queue create mail --max-receives 3 --dead-letter-queue failed --delay 0s --receive-wait 0s --retention 1d
            queue create billing --stream orders --from oldest --ordered --visibility-timeout 1m
            queue update failed --visibility-timeout 2m
            policy put reader ./policy.json
            user create group/shops --policy reader
            user create shop --policy Producer,Consumer --group shops
            user create role/auditor --trust-policy ./trust.json
            user trust role/auditor ./trust.json
            user attach role/auditor ReadOnly
            user password set shop ./secrets/shop/password
            acl create --principal shop --operation Read --topic visits
            quota set shop --write 5MiB/s
            quota remove shop --read
            schema put columns ./orders.schema
            schema put orders-value ./order.avsc
            schema config orders-value --compatibility full
            delivery create archive --stream orders --bucket archive --from 15m --freshness 1m --compression gzip
            function create mailer --queue mail --url http://PORT/hook --authorization-file ./secrets/shop/password --batch-size 5
            """.lines().toList();

    /** Holds a port that refuses connections. Lines call its address PORT. */
    private static final Socket CLOSED = new Socket();

    private static TestCluster cluster;

    @TempDir
    Path directory;

    @BeforeAll
    static void start(@TempDir Path data) throws IOException {
        CLOSED.bind(new InetSocketAddress("127.0.0.1", 0));
        cluster = TestCluster.builder(data)
                .secured()
                .setting("delivery.allowed-hosts", "http://" + closedPort())
                .start();
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
        CLOSED.close();
    }

    private static String closedPort() {
        return "127.0.0.1:" + CLOSED.getLocalPort();
    }

    @BeforeEach
    void writeFiles() throws IOException {
        Files.writeString(
                Files.createDirectories(directory.resolve("secrets/shop")).resolve("password"), SECRET + "\n");
        Files.writeString(directory.resolve("orders.schema"), "id integer\n");
        Files.writeString(directory.resolve("order.avsc"), """
                {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}""");
        Files.writeString(directory.resolve("policy.json"), """
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "kinesis:Get*", "Resource": "*"}]}""");
        Files.writeString(directory.resolve("trust.json"), """
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole",
                  "Principal": {"AWS": "arn:aws:iam::000000000000:user/shop"}}]}
                """);
    }

    @Test
    void anInterruptedRunCompletesAndAnotherChangesNothing() throws IOException {
        for (int lines : List.of(10, 20, DEFINITION.size())) {
            assertThat(run(DEFINITION.subList(0, lines).toArray(String[]::new)))
                    .startsWith("0: ")
                    .doesNotContain("Warning", SECRET);
        }
        String before = state();
        assertThat(before).contains("archive", "mailer", "user/shop", "orders-value", "billing");

        assertThat(run(DEFINITION.toArray(String[]::new)))
                .startsWith("0: ")
                .contains(
                        "a.millrace:31: function create",
                        "were not compared: --authorization-file.",
                        "Ran 31 commands");
        assertThat(state()).isEqualTo(before);

        String[] updates = {
            "delivery update archive --freshness 2m",
            "function update mailer --batch-window 1s --authorization-file ./secrets/shop/password"
        };
        assertThat(run(updates)).startsWith("0: ");
        before = state();
        assertThat(run(updates)).startsWith("0: ");
        assertThat(state()).isEqualTo(before);

        millrace("delivery pause archive");
        millrace("function pause mailer");
        assertThat(run(updates)).startsWith("0: ").contains("PAUSED");
        before = state();
        assertThat(run(
                        "stream create orders --shards 1 --retention 1d --tag team=web --tag new=yes",
                        "topic create visits --partitions 5 --config retention.ms=1000",
                        "queue create mail --max-receives 4 --ordered",
                        "user create shop --policy Consumer --group shops",
                        "delivery create archive --stream orders --bucket other --opensearch http://PORT",
                        "function create mailer --queue mail --url http://PORT/" + SECRET + " --batch-size 6"))
                .startsWith("0: ")
                .doesNotContain(SECRET)
                .satisfies(output -> assertThat(output.lines().filter(line -> line.startsWith("Warning: ")))
                        .map(line -> line.substring("Warning: ".length()))
                        .containsExactly(
                                "Stream 'orders' differs: --shards is 2, not 1.",
                                "Stream 'orders' differs: --retention is 2 d, not 1 d.",
                                "Stream 'orders' differs: --tag new is unset, not yes.",
                                "Stream 'orders' differs: --tag team is shop, not web.",
                                "Topic 'visits' differs: --partitions is 2, not 5.",
                                "Topic 'visits' differs: --config retention.ms is 3600000, not 1000.",
                                "Queue 'mail' differs: --ordered is false, not true.",
                                "Queue 'mail' differs: --max-receives is 3, not 4.",
                                "user/shop differs: --policy is Consumer,Producer, not Consumer.",
                                "Delivery 'archive' differs: --bucket is archive, not other.",
                                "Delivery 'archive' differs: --opensearch has another value.",
                                "Function 'mailer' differs: --url has another value.",
                                "Function 'mailer' differs: --batch-size is 5, not 6."));
        assertThat(state()).isEqualTo(before);
        assertThat(millrace("stream create orders")).startsWith("1: ");
    }

    @Test
    void anInterruptedCreationGetsItsCompactionUnlessThatCouldDeleteRecords() throws IOException {
        millrace("stream create unused");
        millrace("stream create used");
        millrace("put used record --key k");

        assertThat(run("stream create unused --compact", "stream create used --compact"))
                .startsWith("0: ")
                .containsOnlyOnce("Warning")
                .contains("Stream 'used' differs: --compact is false, not true.");
        assertThat(millrace("stream compaction unused")).containsPattern("compaction +on");
        assertThat(millrace("stream compaction used")).containsPattern("compaction +off");
    }

    @Test
    void aFailedDeliveryFailsEveryRunAtItsLine() throws IOException {
        String[] lines = {
            "stream create logs",
            "delivery create search --stream logs --bucket failed --opensearch http://PORT --index a",
            "stream create later"
        };
        assertThat(run(lines)).startsWith("1: ").contains("a.millrace:2 failed");

        lines[1] = lines[1].replace("--index a", "--index b");
        assertThat(run(lines)).startsWith("1: ").contains("a.millrace:2 failed", "--index is a, not b");
        assertThat(millrace("stream list")).contains("logs").doesNotContain("later");

        assertThat(run("delivery create search --stream logs --bucket failed"))
                .contains("--bucket is only for failed or staged records, not the destination");
        millrace("delivery pause search");
        String update = "delivery update search --access-key-file ./secrets/shop/password";
        assertThat(run(update)).startsWith("0: ");
        String before = millrace("delivery describe search");
        assertThat(run(update)).startsWith("0: ");
        assertThat(millrace("delivery describe search")).contains("version").isEqualTo(before);
        Files.writeString(directory.resolve("secrets/shop/password"), "another");
        assertThat(run(update)).startsWith("0: ");
        assertThat(millrace("delivery describe search")).isNotEqualTo(before);
    }

    @Test
    void aFailedDeliveryRecoversWhenItsCauseIsFixed() throws IOException {
        Path obstacle =
                Files.createFile(Files.createDirectories(cluster.delivered()).resolve("blocked"));
        String[] lines = {"stream create audit", "delivery create trail --stream audit --bucket blocked"};
        assertThat(run(lines)).startsWith("1: ").contains("is FAILED");

        Files.delete(obstacle);
        assertThat(run(lines)).startsWith("0: ").contains("is ACTIVE");
    }

    @Test
    void aLaterUpdateRepairsAFailedFunction() throws IOException {
        String queue = "queue create jobs";
        String create = "function create worker --queue jobs --url https://PORT";
        assertThat(run(queue, create)).startsWith("1: ").contains("FAILED");
        assertThat(run(queue, create, "function update worker --batch-size 2"))
                .startsWith("1: ")
                .contains("a.millrace:3 failed");

        assertThat(run(queue, create + " --no-wait")).startsWith("0: ").contains("UPDATING");
        assertThat(run(queue, create, "function update worker --url http://PORT"))
                .startsWith("0: ")
                .contains("ACTIVE");
    }

    @Test
    void aRepetitionNamesThePermissionThatItLacks() throws IOException {
        cluster.client().access().putPolicy("creator", """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "kinesis:CreateStream", "Resource": "*"}}""");
        NewAccessKey key = cluster.key("creator", "creator");
        assertThat(run("stream create hidden")).startsWith("0: ");
        String[] command = {
            "run", directory.toString(), "--access-key", key.key().id() + ":" + key.secret()
        };

        assertThat(Commands.millrace(cluster, command)).startsWith("1: ").contains("kinesis:DescribeStream");
    }

    @Test
    void everyMistakeIsReportedBeforeAnythingChanges() throws IOException {
        List<List<String>> mistakes = Stream.of(
                        "strem create a                                     | 'strem' is not a client command",
                        "stream craete a                                    | there is no command 'craete'",
                        "stream create a --shards many                      | 'many' is not an int",
                        "stream create a --shards 0                         | must be greater than zero",
                        "stream create 'a b'                                | 'a b' is not a name",
                        "stream create a --help                             | does nothing",
                        "stream delete orders --yes                         | 'stream delete' does not define",
                        "stream scale orders 1                              | 'stream scale' does not define",
                        "put orders x                                       | 'put' does not define",
                        "access-key create                                  | would print its secret",
                        "topic create a --config retension.ms=1             | retension.ms",
                        "policy put a ./orders.schema                       | JSON",
                        "schema put a ./missing.avsc                        | there is no file",
                        "schema put a -                                     | no standard input",
                        "stream create a --tls                              | give --tls to 'millrace run'",
                        "stream create a --access-key id:SECRET             | give --access-key to 'millrace run'",
                        "user password set a SECRET                         | the file for the password does not",
                        "user create a --password SECRET                    | there is no option --password;",
                        "user create a --password=SECRET                    | there is no option --password;",
                        "user create a SECRET                               | too many arguments",
                        "function create a --queue a --url http://a:SECRET@PORT | a URL contains a password",
                        "function create a --queue a --handler a --authorization-file SECRET | the file for --authorization-file")
                .map(row -> List.of(row.replace("SECRET", SECRET).split(" +\\| ")))
                .toList();

        String output = run(Stream.concat(
                        Stream.of("stream create first"), mistakes.stream().map(row -> row.get(0)))
                .toArray(String[]::new));

        assertThat(output).startsWith("2: ").doesNotContain(SECRET);
        for (int i = 0; i < mistakes.size(); i++) {
            String place = "a.millrace:" + (i + 2) + ": ";
            assertThat(output.lines().filter(line -> line.contains(place)))
                    .as(place)
                    .singleElement()
                    .asString()
                    .contains(mistakes.get(i).get(1));
        }
        Files.writeString(directory.resolve("a.millrace"), "stream create first");
        assertThat(millrace("run " + directory + " --check")).isEqualTo("0: Checked 1 command.\n");
        assertThat(millrace("stream list")).startsWith("0: ").doesNotContain("first");
    }

    private String run(String... lines) throws IOException {
        Files.writeString(
                directory.resolve("a.millrace"), String.join("\n", lines).replace("PORT", closedPort()));
        return millrace("run " + directory);
    }

    private static String state() {
        return Stream.of(
                        "stream list",
                        "topic list",
                        "topic describe visits",
                        "stream tag list orders",
                        "stream describe events",
                        "encryption status",
                        "consumer list orders",
                        "queue list",
                        "user list",
                        "policy list",
                        "acl list",
                        "quota list",
                        "schema list",
                        "schema describe columns",
                        "delivery describe archive",
                        "function list")
                .map(command -> millrace(command + " -o json"))
                .peek(output -> assertThat(output).startsWith("0: "))
                .collect(Collectors.joining());
    }

    private static String millrace(String command) {
        String key = TestCluster.OPERATOR + ":" + TestCluster.OPERATOR_SECRET;
        return Commands.millrace(cluster, (command + " --access-key " + key).split(" "));
    }
}
