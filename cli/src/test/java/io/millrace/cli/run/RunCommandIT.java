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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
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
                        "a.millrace:31: Function 'mailer': send --authorization-file, which cannot", "Made 0 changes");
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
        assertThat(run(updates)).startsWith("0: ");
        assertThat(millrace("delivery describe archive")).contains("PAUSED");
        before = state();
        assertThat(Stream.of(
                                "stream create orders --shards 1 --retention 1d --tag team=web",
                                "topic create visits --partitions 5 --config retention.ms=1000",
                                "queue create mail --ordered",
                                "user create shop --policy Consumer",
                                "delivery create archive --stream orders --bucket other",
                                "function create mailer --queue mail --url http://PORT/" + SECRET + " --batch-size 6")
                        .map(line -> millrace(line.replace("PORT", closedPort()) + " --if-not-exists"))
                        .peek(output -> assertThat(output).startsWith("0: ").doesNotContain(SECRET))
                        .flatMap(output -> output.lines().filter(line -> line.startsWith("Warning: "))))
                .map(line -> line.substring("Warning: ".length()))
                .containsExactly(
                        "Stream 'orders' differs: --retention is 2 d, not 1 d.",
                        "Stream 'orders' differs: --tag team is shop, not web.",
                        "Stream 'orders' differs: --shards is 2, not 1.",
                        "Topic 'visits' differs: cleanup.policy is delete,compact, not delete.",
                        "Topic 'visits' differs: retention.ms is 3600000, not 1000.",
                        "Topic 'visits' differs: segment.ms is 600000, not 604800000.",
                        "Topic 'visits' differs: --partitions is 2, not 5.",
                        "Queue 'mail' differs: --ordered is false, not true.",
                        "user/shop differs: --policy is Consumer,Producer, not Consumer.",
                        "Delivery 'archive' differs: --bucket is archive, not other.",
                        "Function 'mailer' differs: --batch-size is 5, not 6.");
        assertThat(state()).isEqualTo(before);
        assertThat(millrace("stream create orders")).startsWith("1: ");
    }

    @Test
    void whatCouldDeleteRecordsIsReportedAndTheRestIsApplied() throws Exception {
        millrace("topic create early");
        millrace("topic create used");
        millrace("put used record --key k");
        millrace("put used record --key k");
        millrace("topic create unique");
        millrace("put unique record --key k");
        millrace("put unique record --key l");
        millrace("topic create keyless");
        String login =
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
                        .formatted(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
        try (var producer = cluster.kafka()
                .producer(Map.of(
                        "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", login))) {
            producer.send(new ProducerRecord<>("keyless", "record")).get();
        }
        millrace("stream create kept --retention 7d");
        millrace("put kept record --key k");
        millrace("queue create waiting");
        millrace("queue send waiting message");

        assertThat(run(
                        "topic create used -p 4 -c cleanup.policy=compact -c compression.type=zstd",
                        "stream create kept --retention 2d",
                        "queue create waiting --retention 1h --delay 1s",
                        "topic create early -p 4 -c cleanup.policy=compact",
                        "topic create unique -c cleanup.policy=compact",
                        "topic create keyless -p 3"))
                .startsWith("1: ")
                .contains(
                        "`millrace topic configure used --config cleanup.policy=compact`",
                        "`millrace topic add-partitions used --total 4`",
                        "cannot change --retention from 7 d to 2 d",
                        "`millrace queue update waiting --retention 3600s`",
                        "change --delay",
                        "'unique': change cleanup.policy",
                        "'keyless': change --partitions",
                        "3 resources may not match");
        assertThat(cluster.client().topics().describe("used").configs()).isEqualTo(Map.of("compression.type", "zstd"));
        assertThat(cluster.client().topics().describe("used").partitions()).hasSize(1);
        assertThat(cluster.client().admin().describeStream("kept").retention()).hasDays(7);
        assertThat(cluster.client().queues().describe("waiting").settings().retention())
                .contains(Duration.ofDays(4));
        assertThat(millrace("stream compaction early")).containsPattern("compaction +on");
        assertThat(cluster.client().topics().describe("early").partitions()).hasSize(4);

        // The age of its message would change what other tests compare.
        millrace("queue delete waiting --yes");

        String[] growth = {"topic add-partitions used --total 2", "topic add-partitions used --total 4"};
        assertThat(run(growth)).startsWith("0: ").contains("from 1 to 4");
        assertThat(run(growth[0])).startsWith("0: ").contains("Made 0 changes");
    }

    @Test
    void theRecordsOfClosedShardsCount() throws IOException {
        millrace("stream create split --shards 2 --retention 7d");
        for (String key : List.of("a", "b", "c", "d")) {
            millrace("put split record --key " + key);
        }
        for (int shards : List.of(4, 2, 1)) {
            assertThat(millrace("stream scale split " + shards)).startsWith("0: ");
            assertThat(run("stream create split --retention 2d"))
                    .startsWith("1: ")
                    .contains("cannot change --retention");
        }
    }

    @Test
    void somethingElseWithTheNameIsNoMatch() throws IOException {
        millrace("queue create inner");
        millrace("stream create plain");
        millrace("topic create gone");
        millrace("topic delete gone --yes");

        assertThat(run(
                        "stream create queue.inner",
                        "topic create plain",
                        "queue create inner --stream plain",
                        "topic create gone"))
                .startsWith("1: ")
                .contains("of queue inner", "was created as a stream", "cannot change --stream", "'gone': create it");
    }

    @Test
    void permissionsNarrowBeforeTheyWiden() throws IOException {
        assertThat(run(
                        "policy put shared ./policy.json",
                        "user create rev --policy Administrator,shared",
                        "acl create --principal rev --operation All --topic a --topic b",
                        "acl create --principal rev --operation All --topic c --deny"))
                .startsWith("0: ");
        Files.writeString(directory.resolve("policy.json"), """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "*", "Resource": "*"}}""");
        String[] lines = {
            "acl create --principal rev --operation Read --topic d",
            "policy put shared ./policy.json",
            "user create rev --policy ReadOnly",
            "acl create --principal rev --operation Read --topic a",
            "acl create --principal User:rev --operation Describe --topic a",
            "acl create --principal rev --operation Read --topic e --deny"
        };

        write(lines);
        assertThat(millrace("run " + directory + " --remove-protections"))
                .startsWith("0: ")
                .containsSubsequence(
                        "add --allow --operation Read --topic a",
                        "add --deny --operation Read --topic e",
                        "remove --allow --operation All --topic a",
                        "remove --allow --operation All --topic b",
                        "change --policy from Administrator,shared to ReadOnly",
                        "replace its document",
                        "add --allow --operation Read --topic d",
                        "remove --deny --operation All --topic c");
        assertThat(run(lines)).startsWith("0: ").contains("Made 0 changes");

        assertThat(run("user create rev --policy Misspelled", "acl create --principal rev --operation All --topic f"))
                .startsWith("1: ")
                .contains("skipped, because user/rev failed");
        assertThat(millrace("acl list --principal rev")).doesNotContain("ALLOW").contains("DENY");
    }

    @Test
    void aDenyThatNoLineDeclaresStays() throws IOException {
        Files.writeString(directory.resolve("deny.json"), """
                {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Action": "kinesis:Get*", "Resource": "*",
                  "Condition": {"StringEquals": {"aws:ResourceTag/Class": "secret"}}}}""");
        for (String command : List.of(
                "policy put barred " + directory.resolve("deny.json"),
                "user create group/barred --policy barred",
                "user create group/muted",
                "acl create --principal Group:muted --operation Write --topic a --deny",
                "user create leaker --policy Administrator,barred --group barred,muted",
                "acl create --principal leaker --operation Read --topic a --deny",
                "acl create --principal other --operation Read --topic a --deny",
                "stream create classified --tag Class=secret --tag cost=1")) {
            assertThat(millrace(command)).startsWith("0: ");
        }

        assertThat(run(
                        "user create leaker --policy ReadOnly",
                        "policy put barred ./policy.json",
                        "acl create --principal other --operation Read --topic a",
                        "stream create classified"))
                .startsWith("1: ")
                .contains(
                        "from Administrator,barred to ReadOnly,barred",
                        "cannot remove barred",
                        "cannot remove group/barred",
                        "cannot remove group/muted",
                        "cannot remove --deny --operation Read --topic a",
                        "cannot remove the tag Class",
                        "Policy 'barred': skipped");
        assertThat(cluster.client().admin().listTags("classified")).containsOnlyKeys("Class");
        assertThat(millrace("acl list --principal leaker")).contains("DENY");
        assertThat(millrace("acl list --principal other")).contains("DENY");

        assertThat(millrace("run " + directory + " --remove-protections")).startsWith("0: ");
        assertThat(millrace("run " + directory)).startsWith("0: ").contains("Made 0 changes");
        assertThat(cluster.client().admin().listTags("classified")).isEmpty();
    }

    @Test
    void capacityKeysAndSecretsThatWereSetByHandStay() throws IOException {
        String secret = directory.resolve("secrets/shop/password").toString();
        String[] lines = {
            "stream create scaled --shards 1",
            "stream create growing --shards 1",
            "topic create hashed -p 2",
            "queue create calls",
            "function create caller --queue calls --url http://PORT",
            "delivery create indexer --stream scaled --bucket failed --opensearch http://PORT --no-wait"
        };
        assertThat(run(lines)).startsWith("0: ");
        for (String command : List.of(
                "stream scale scaled 2",
                "stream mode growing on-demand",
                "topic configure hashed -c key.placement=md5",
                "put scaled record --key k",
                "put growing record --key k",
                "put hashed record --key k",
                "function update caller --authorization-file " + secret,
                "delivery update indexer --no-wait --access-key-file " + secret)) {
            assertThat(millrace(command)).as(command).startsWith("0: ");
        }

        assertThat(run(lines))
                .startsWith("1: ")
                .contains(
                        "`millrace stream scale scaled 1`",
                        "`millrace stream mode growing provisioned`",
                        "cannot change key.placement",
                        "cannot remove the secret of --authorization-file",
                        "cannot remove the secret of --access-key-file",
                        "Made 0 changes");

        assertThat(millrace("run " + directory + " --remove-protections"))
                .startsWith("1: ")
                .contains("Made 2 changes");
        millrace("delivery delete indexer --yes");
    }

    @Test
    void aRunClosesASubjectThatAKilledRunLeftOpen() throws IOException {
        String[] lines = {
            "schema config --compatibility none",
            "schema put killed-value ./order.avsc",
            "schema config --compatibility full --mode readonly"
        };
        try {
            assertThat(run(lines)).startsWith("0: ");
            // A run sets these while it stores a version.
            assertThat(millrace("schema config killed-value --compatibility none --mode readwrite"))
                    .startsWith("0: ");

            assertThat(run(lines)).startsWith("0: ");
            assertThat(millrace("schema config killed-value")).contains("readonly", "full");
            assertThat(run(lines)).startsWith("0: ").contains("Made 0 changes");
        } finally {
            assertThat(run("schema config --reset")).startsWith("0: ");
        }
    }

    @Test
    void aSchemaFollowsTheOneThatItRefersTo() throws IOException {
        Files.writeString(directory.resolve("cart.avsc"), """
                {"type": "record", "name": "Cart", "fields": [{"name": "order", "type": "Order"}]}""");
        String[] lines = {"schema put cart ./cart.avsc --reference Order=part", "schema put part ./order.avsc"};
        assertThat(run(lines)).startsWith("0: ").contains("Made 2 changes");
        assertThat(run(lines)).startsWith("0: ").contains("Made 0 changes");

        Files.writeString(directory.resolve("order.avsc"), """
                {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "n", "type": "int", "default": 0}]}""");
        assertThat(run(lines)).startsWith("0: ").contains("Made 2 changes");
        assertThat(run(lines)).startsWith("0: ").contains("Made 0 changes");
    }

    @Test
    void aPrincipalThatTheFilesDoNotCreateKeepsItsOtherAcls() throws IOException {
        millrace("acl create --principal guest --operation Read,Write --topic mine --topic theirs");
        String line = "acl create --principal guest --operation Read --topic mine";
        assertThat(run(line))
                .startsWith("0: ")
                .contains("remove --allow --operation Write --topic mine", "keeps 2 ACLs");

        millrace("acl create --principal guest --operation Write --topic *");
        assertThat(run(line))
                .startsWith("1: ")
                .contains(
                        "`millrace acl delete --principal User:guest --allow --operation Write --topic '*' --host '*'`");
    }

    @Test
    void theCallerLosesItsPermissionsLast() throws IOException {
        NewAccessKey key = cluster.key("deployer", "Administrator");
        write(
                "user create deployer --policy ReadOnly",
                "user create successor --policy Administrator",
                "acl create --principal successor --operation Read --topic a");

        assertThat(runAs(key))
                .startsWith("0: ")
                .containsSubsequence("user/successor: add", "from Administrator to ReadOnly");
    }

    @Test
    void theLastVersionOfASchemaMustBeTheLatest() throws IOException {
        Files.writeString(directory.resolve("next.avsc"), """
                {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "n", "type": "int", "default": 0}]}""");
        String lock = "schema config ro-value --compatibility full --mode readonly";
        assertThat(run("schema put ro-value ./order.avsc", lock)).startsWith("0: ");
        assertThat(millrace(lock)).startsWith("0: ");
        String[] both = {"schema put ro-value ./order.avsc", "schema put ro-value ./next.avsc", lock};
        assertThat(run(both)).startsWith("0: ").contains("Made 1 change.");
        assertThat(run(both)).startsWith("0: ").contains("Made 0 changes");
        assertThat(millrace("schema config ro-value")).contains("readonly");

        assertThat(run("schema put ro-value ./order.avsc", lock))
                .startsWith("1: ")
                .contains("`millrace schema delete ro-value 2`");

        assertThat(run("schema put late-value ./next.avsc")).startsWith("0: ");
        assertThat(run("schema put late-value ./order.avsc", "schema put late-value ./next.avsc"))
                .startsWith("1: ")
                .contains("would supersede");

        String[] imported = {
            "schema config old-value --mode import",
            "schema put old-value ./order.avsc --import-id 900 --import-version 7",
            "schema config old-value --mode readwrite"
        };
        assertThat(run(imported)).startsWith("0: ");
        assertThat(run(imported)).startsWith("0: ").contains("Made 0 changes");
        assertThat(cluster.client().registry().latest("old-value").schema().id())
                .isEqualTo(900);
    }

    @Test
    void aDiffChangesNothingAndShowsNoSecret() throws IOException {
        assertThat(run("queue create shown", "function create shown --queue shown --url http://PORT"))
                .startsWith("0: ");
        write(
                "stream create unborn",
                "consumer register unborn reader",
                "user password set unborn ./secrets/shop/password",
                "function update shown --url http://PORT/" + SECRET + " --authorization-file ./secrets/shop/password");

        assertThat(millrace("run " + directory + " --diff"))
                .startsWith("0: ")
                .contains("'unborn': create it", "change --url", "send the password", "A run would make 4 changes")
                .doesNotContain(SECRET);
        assertThat(millrace("stream list") + millrace("user list")).doesNotContain("unborn");
        assertThat(cluster.client().functions().describe("shown").version()).isEqualTo(1);

        // The servers hide a URL's path, so a run must send it.
        assertThat(run("function update shown --url http://PORT/a")).startsWith("0: ");
        assertThat(run("function update shown --url http://PORT/a")).startsWith("0: ");
        assertThat(cluster.client().functions().describe("shown").version()).isEqualTo(2);
        assertThat(run("function update shown --url http://PORT/b"))
                .startsWith("0: ")
                .contains("send --url");
        assertThat(cluster.client().functions().describe("shown").version()).isEqualTo(3);
    }

    @Test
    void remoteDeliveriesMatchWhatTheServersStore() throws IOException {
        String key = " --access-key-file ./secrets/shop/password";
        String[] lines = Stream.concat(
                        Stream.of(
                                "stream create sent",
                                "schema put rows ./orders.schema",
                                "schema put sent-value ./order.avsc"),
                        Stream.of(
                                        "r1 --splunk http://PORT" + key,
                                        "r2 --postgres postgresql://PORT/shop --user a --schema rows --primary-key id"
                                                + key,
                                        "r3 --redshift redshift://PORT/shop --user a --iam-role arn:aws:iam::000000000000:role/a"
                                                + key,
                                        "r4 --iceberg a.b --catalog http://PORT --schema sent-value --partition-by id",
                                        "r5 --schema sent-value",
                                        "r6 --iceberg a.c --catalog http://PORT --schema sent-value --primary-key id")
                                .map(options ->
                                        "delivery create " + options + " --stream sent --bucket lake --no-wait"))
                .toArray(String[]::new);

        assertThat(run(lines)).startsWith("0: ").contains("Made 9 changes");
        assertThat(run(lines)).startsWith("0: ").contains("Made 0 changes");
    }

    @Test
    void aFailedDeliveryFailsEveryRun() throws IOException {
        String[] lines = {
            "stream create logs",
            "delivery create search --stream logs --bucket failed --opensearch http://PORT --index a",
            "stream create later"
        };
        assertThat(run(lines)).startsWith("1: ").contains("a.millrace:2: Delivery 'search': it is FAILED");

        lines[1] = lines[1].replace("--index a", "--index b");
        assertThat(run(lines)).startsWith("1: ").contains("it is FAILED", "change --index from a to b");
        assertThat(millrace("stream list")).contains("logs", "later");

        assertThat(run("delivery create search --stream logs --bucket failed"))
                .startsWith("1: ")
                .contains("cannot change the destination from --opensearch to --bucket");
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
        assertThat(run(lines)).startsWith("0: ");
        assertThat(millrace("delivery describe trail")).contains("ACTIVE");
    }

    @Test
    void aLaterUpdateRepairsAFailedFunction() throws IOException {
        String queue = "queue create jobs";
        String create = "function create worker --queue jobs --url https://PORT";
        assertThat(run(queue, create)).startsWith("1: ").contains("FAILED");
        assertThat(run(queue, create, "function update worker --batch-size 2"))
                .startsWith("1: ")
                .contains("it is FAILED");

        assertThat(run(queue, create + " --no-wait")).startsWith("0: ");
        assertThat(run(queue, create, "function update worker --url http://PORT"))
                .startsWith("0: ");
        assertThat(millrace("function describe worker")).contains("ACTIVE");
    }

    @Test
    void aRepetitionNamesThePermissionThatItLacks() throws IOException {
        cluster.client().access().putPolicy("creator", """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "kinesis:CreateStream", "Resource": "*"}}""");
        NewAccessKey key = cluster.key("creator", "creator");
        assertThat(run("stream create hidden")).startsWith("0: ");

        assertThat(runAs(key)).startsWith("1: ").contains("kinesis:DescribeStream");
    }

    @Test
    void everyMistakeIsReportedBeforeAnythingChanges() throws IOException {
        List<List<String>> mistakes = Stream.of(
                        "strem create a                                     | 'strem' is not a client command",
                        "stream create first --shards 2                     | already creates 'first'",
                        "stream retention b 1d --now                        | --now would delete records",
                        "stream create c --tag a*=b                         | characters",
                        "topic create d -p 0                                | --partitions is 0",
                        "topic configure e --reset retension.ms             | retension.ms",
                        "queue create f --visibility-timeout 13h            | --visibility-timeout is 13 h",
                        "queue create g --stream a --delay 1s               | only to standalone queues",
                        "queue create p --content-deduplication             | Only FIFO queues",
                        "schema put h ./policy.json --format avro           | policy.json",
                        "schema put i ./order.avsc --format protobuf        | order.avsc",
                        "policy put ReadOnly ./policy.json                  | built in",
                        "user create role/j --trust-policy ./policy.json    | Principal",
                        "acl create --principal k --operation Read --topic a --host example.com | not an IP address",
                        "quota set group/l --write 1MiB/s                   | does not name one user",
                        "delivery create m --stream a --bucket lake --freshness 1h | freshness",
                        "function create n --queue a --handler a --bisect   | applies only to streams",
                        "stream craete a                                    | there is no command 'craete'",
                        "stream create a --shards many                      | 'many' is not an int",
                        "stream create a --shards 0                         | must be greater than zero",
                        "stream create 'a b'                                | 'a b' is not a name",
                        "stream create a --help                             | does nothing",
                        "stream delete orders --yes                         | 'stream delete' does not define",
                        "stream scale orders 1                              | 'stream scale' does not define",
                        "put orders x                                       | 'put' does not define",
                        "access-key create                                  | would print its secret",
                        "topic create o --config retension.ms=1              | retension.ms",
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
        write(lines);
        return millrace("run " + directory);
    }

    private void write(String... lines) throws IOException {
        Files.writeString(
                directory.resolve("a.millrace"), String.join("\n", lines).replace("PORT", closedPort()));
    }

    private String runAs(NewAccessKey key) {
        return Commands.millrace(
                cluster, "run", directory.toString(), "--access-key", key.key().id() + ":" + key.secret());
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
