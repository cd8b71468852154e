package io.millrace.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.cli.topic.TopicSettings;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.StreamDescription;
import io.millrace.client.TopicDescription;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Edits files and a cluster at random. After a successful run, the cluster must equal a new one that ran the same files. */
class RandomEditsIT {

    /** The files have one variant from each list. A semicolon separates lines. */
    private static final List<List<String>> VARIANTS = List.of(
            List.of(
                    "stream create s --shards 1",
                    "stream create s --shards 3 --retention 3d --tag team=a --tag cost=1",
                    "stream create s --shards 2 --max-record 2048; stream retention s 2d; stream tag add s team=b",
                    "stream create s --shards 1 --compact",
                    "stream create s --shards 2; stream retention s forever; stream retention s 5d",
                    "stream create s --shards 1 --retention 2d; stream compaction s on --expire"),
            List.of("stream encrypt s", "stream encrypt s --stop"),
            List.of(
                    "topic create t -p 1",
                    "topic create t -p 2 -c cleanup.policy=compact",
                    "topic create t -p 2 -c retention.ms=-1 -c compression.type=zstd; topic configure t --elastic",
                    "topic create t -p 4 -c retention.ms=3600000; topic configure t -c retention.bytes=1000000",
                    "topic create t -p 4 -c segment.ms=1000; topic configure t --reset segment.ms"),
            List.of(
                    "queue create q",
                    "queue create q --delay 5s --retention 1d; queue update q --dead-letter-queue dead",
                    "queue create q --max-receives 3 --visibility-timeout 1m; queue update q --visibility-timeout 2m",
                    "queue create q --ordered --content-deduplication"),
            List.of("queue create dead --sqs; consumer register s billing"),
            List.of("policy put p ./get.json", "policy put p ./put.json"),
            List.of("user create group/g", "user create group/g --policy p"),
            List.of(
                    "user create u --policy Administrator",
                    "user create u --policy ReadOnly --group g",
                    "user create u; user attach u p; user attach u Producer",
                    "user create u"),
            List.of(
                    "",
                    "acl create --principal u --operation Read,Write --topic t --group g",
                    "acl create --principal u --operation Read --topic t; acl create --principal User:u --operation Describe --topic t",
                    "acl create --principal u --operation All --topic '*'; acl create --principal u --operation Write --topic t --deny"),
            List.of(
                    "acl create --principal CN=app --operation Read,Write --topic t",
                    "acl create --principal CN=app --operation Read --topic t --host 10.0.0.0/8"),
            List.of(
                    "quota set u --write 1MiB/s --streams 5; quota remove u --read",
                    "quota remove u; quota set u --read 2MiB/s"),
            List.of("quota set u --client-id c --write 1MiB/s", "quota remove u --client-id c --write"),
            List.of("schema put v ./a.avsc", "schema put v ./b.avsc", "schema put v ./c.avsc"),
            List.of("schema config v --reset", "schema config v --compatibility full --mode readwrite"),
            List.of("schema put columns ./a.columns", "schema put columns ./b.columns"),
            List.of(
                    "delivery create d --stream base --bucket one",
                    "delivery create d --stream base --bucket two --compression gzip --error-prefix failed --tag team=a",
                    "delivery create d --stream base --bucket one --freshness 1m; delivery update d --freshness 2m; delivery update d --decode",
                    "delivery create d --stream base --bucket one --format parquet --schema columns"),
            List.of(
                    "function create f --stream base --url URL/a",
                    "function create f --stream base --url URL/b --batch-size 5 --bisect --filter '{\"partitionKey\":[\"a\"]}'",
                    "function create f --stream base --url URL/a --authorization-file ./a.columns; function update f --on-failure queue:dead"),
            List.of("stream create base"));

    private static final List<String> BY_HAND = List.of(
            "put s record --key k",
            "put t record --key k",
            "queue send q message",
            "stream retention s 9d",
            "stream tag add s team=hand other=1",
            "stream scale s 2",
            "stream delete t --yes",
            "consumer deregister s billing",
            "topic configure t -c retention.ms=-1 -c max.message.bytes=2000000",
            "topic configure s -c max.message.bytes=500000",
            "topic configure t --elastic",
            "queue update q --retention 10d --receive-wait 3s",
            "user attach u Administrator",
            "user attach group/g Consumer",
            "policy put p DIR/put.json",
            "acl create --principal u --operation Delete --topic other",
            "acl create --principal CN=app --operation All --topic t",
            "acl create --principal CN=app --operation Alter --topic t --prefixed",
            "acl delete --principal u",
            "quota set u --write 9MiB/s --read 9MiB/s",
            "schema put v DIR/c.avsc",
            "schema config v --compatibility none",
            "delivery update d --bucket three --freshness 10s",
            "function update f --max-retries 3 --parallelization 2");

    private static final Pattern ADVICE = Pattern.compile("`millrace ([^`]+)`");
    private static final Pattern CHANGES = Pattern.compile("(?:Made|would make) (\\d+) change");

    /** No record reaches the function, so nobody calls this address. */
    private static final String URL = "http://127.0.0.1:9";

    @TempDir
    Path files;

    @TempDir
    Path data;

    @Test
    void afterASuccessfulRunTheClusterEqualsANewOne() throws IOException {
        int rounds = Integer.getInteger("run.rounds", 6);
        int seed = Seeds.shifted(148);
        Random random = new Random(seed);
        writeDocuments();
        int changing = 0;
        int advised = 0;
        try (TestCluster cluster = start("used")) {
            edit(random);
            assertThat(millrace(cluster, "run DIR")).startsWith("0: ");
            for (int round = 0; round < rounds; round++) {
                List<String> byHand = random.ints(10, 0, BY_HAND.size())
                        .mapToObj(BY_HAND::get)
                        .toList();
                byHand.forEach(command -> millrace(cluster, command));
                String story = "seed " + seed + ", round " + round + ", after " + byHand + ":\n" + edit(random);
                Map<String, Object> before = state(cluster);
                String diff = millrace(cluster, "run DIR --diff");
                assertThat(state(cluster)).as(story).isEqualTo(before);

                String output = millrace(cluster, "run DIR");
                assertThat(output).as(story + diff).startsWith(diff.substring(0, 3));
                changing += changes(output) > 0 ? 1 : 0;
                if (!output.startsWith("0: ")) {
                    advised++;
                    follow(cluster, output);
                    assertThat(millrace(cluster, "run DIR")).as(story + output).startsWith("0: ");
                }
                try (TestCluster fresh = start("fresh-" + round)) {
                    assertThat(millrace(fresh, "run DIR")).as(story).startsWith("0: ");
                    assertThat(state(cluster)).as(story + output).containsExactlyEntriesOf(state(fresh));
                }
                assertThat(millrace(cluster, "run DIR"))
                        .as(story)
                        .startsWith("0: ")
                        .contains("Made 0 changes");
            }
        }
        assertThat(changing).as("rounds that changed something").isEqualTo(rounds);
        assertThat(advised).as("rounds that left a difference at first").isPositive();
    }

    /** Does what the messages say. */
    private void follow(TestCluster cluster, String output) {
        if (output.contains("Partitions cannot be removed")) {
            assertThat(millrace(cluster, "topic delete t --yes")).startsWith("0: ");
        }
        if (output.contains("--remove-protections")) {
            millrace(cluster, "run DIR --remove-protections");
        }
        for (MatchResult advice : ADVICE.matcher(output).results().toList()) {
            millrace(
                    cluster,
                    advice.group(1).replace("'", "") + (advice.group(1).startsWith("queue delete") ? " --yes" : ""));
        }
    }

    private static int changes(String output) {
        return Integer.parseInt(
                CHANGES.matcher(output).results().findFirst().orElseThrow().group(1));
    }

    private TestCluster start(String name) {
        return TestCluster.builder(data.resolve(name))
                .unlimited()
                .setting("delivery.allowed-hosts", URL)
                .start();
    }

    private String edit(Random random) throws IOException {
        String text = VARIANTS.stream()
                .map(variants -> variants.get(random.nextInt(variants.size())))
                .collect(Collectors.joining("; ", "", "\n"))
                .replace("; ", "\n")
                .replace("URL", URL);
        Files.writeString(files.resolve("a.millrace"), text);
        return text;
    }

    private void writeDocuments() throws IOException {
        for (String action : List.of("Get", "Put")) {
            Files.writeString(files.resolve(action.toLowerCase(Locale.ROOT) + ".json"), """
                    {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "kinesis:%s*", "Resource": "*"}}
                    """.formatted(action));
        }
        for (String name : List.of("a", "b", "c")) {
            Files.writeString(files.resolve(name + ".avsc"), """
                    {"type": "record", "name": "R", "fields": [{"name": "%s", "type": "long", "default": 0}]}
                    """.formatted(name));
            Files.writeString(files.resolve(name + ".columns"), name + " integer\n");
        }
    }

    /** Reads the settings without the code of the run command. */
    private Map<String, Object> state(TestCluster cluster) {
        MillraceClient client = cluster.client();
        Map<String, Object> state = new TreeMap<>();
        for (StreamDescription it : client.admin().listStreams()) {
            TopicDescription topic = client.topics().describe(it.name());
            Map<String, String> configs = new TreeMap<>();
            TopicConfigs.all()
                    .forEach(config -> configs.put(config.name(), new TopicSettings(topic).value(config.name())));
            state.put(
                    "stream " + it.name(),
                    List.of(
                            it.retention(),
                            it.openShards(),
                            it.maxRecordKib(),
                            it.mode(),
                            it.consumers(),
                            topic.partitioning(),
                            client.encryption().keyId(it.name()),
                            client.admin().listTags(it.name()),
                            configs));
        }
        for (QueueDescription queue : client.queues().list()) {
            QueueSettings it = queue.settings();
            state.put(
                    "queue " + queue.name(),
                    List.of(
                            it.ordered(),
                            it.visibilityTimeout(),
                            it.maxReceiveCount(),
                            it.deadLetterQueue(),
                            it.receiveWait(),
                            it.delay(),
                            it.retention(),
                            it.contentBasedDeduplication()));
        }
        client.access()
                .identities()
                .forEach(it -> state.put(it.name(), List.of(Set.copyOf(it.policies()), Set.copyOf(it.groups()))));
        state.put("policies", client.access().policies());
        state.put("acls", client.access().acls());
        state.put("quotas", List.of(client.access().quotas(), client.access().clientIdQuotas()));
        state.put(
                "subject",
                List.of(
                        client.registry().latest("v").schema().source(),
                        client.registry().settings("v")));
        state.put("columns", client.schemas().describe("columns").columns());
        DeliveryDescription delivery = client.deliveries().describe("d");
        state.put(
                "delivery", List.of(delivery.format(), delivery.schema(), delivery.destination(), delivery.decoding()));
        state.put(
                "delivery tags",
                Map.copyOf(ClusterCalls.of(client)
                        .call(
                                DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                                DescribeDeliveryRequest.newBuilder()
                                        .setName("d")
                                        .setOnlyTags(true)
                                        .build())
                        .getTagsMap()));
        state.put("function", client.functions().describe("f").settings());
        return state;
    }

    private String millrace(TestCluster cluster, String command) {
        return Commands.millrace(
                cluster,
                Stream.of(command.split(" "))
                        .map(word -> word.replace("DIR", files.toString()))
                        .toArray(String[]::new));
    }
}
