package io.millrace.access.service;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.millrace.access.BuiltInPolicy;
import io.millrace.access.Permission;
import io.millrace.access.acl.AclOperations;
import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.PolicyEvaluator;
import io.millrace.access.policy.Principal;
import io.millrace.access.policy.RequestContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the table of actions in docs/reference/permissions.md from the declarations. Run with -Dupdate to rewrite it. */
class PermissionPageTest {

    private static final Path PAGE = Path.of("../../docs/reference/permissions.md");

    /** STS has no gRPC service, and therefore no declaration. */
    private static final List<Permission> STS = List.of(
            new Permission("sts:AssumeRole", "arn:aws:iam::000000000000:role/x"),
            new Permission("sts:AssumeRoleWithWebIdentity", "arn:aws:iam::000000000000:role/x"));

    private static final String ALTER_CONFIGS = "AlterConfigs, IncrementalAlterConfigs";

    /** The Kafka port translates its requests to native calls in code, so this column is kept by hand. */
    private static final Map<String, String> KAFKA_REQUESTS = Map.ofEntries(
            entry("kinesis:CreateStream", "CreateTopics, Metadata that creates a topic"),
            entry("kinesis:DecreaseStreamRetentionPeriod", ALTER_CONFIGS + ", DeleteRecords (whose ACL is Delete)"),
            entry("kinesis:DeleteStream", "DeleteTopics"),
            entry("kinesis:GetRecords", "Fetch, ShareFetch, ShareAcknowledge, DescribeProducers"),
            entry("kinesis:GetShardIterator", "ListOffsets, OffsetForLeaderEpoch"),
            entry("kinesis:IncreaseStreamRetentionPeriod", ALTER_CONFIGS),
            entry(
                    "kinesis:ListShards",
                    "Metadata, DescribeTopicPartitions, DeleteTopics, DescribeConfigs, " + ALTER_CONFIGS
                            + ", ListPartitionReassignments, AlterPartitionReassignments, ElectLeaders"),
            entry("kinesis:PutRecords", "Produce"),
            entry("kinesis:UpdateMaxRecordSize", ALTER_CONFIGS),
            entry("kinesis:UpdateShardCount", "CreatePartitions"),
            entry("millrace:AbortTransaction", "WriteTxnMarkers (on all IDs)"),
            entry("millrace:AlterQuota", "AlterClientQuotas"),
            entry("millrace:Checkpoint", "OffsetCommit, AddOffsetsToTxn, TxnOffsetCommit, AlterShareGroupOffsets"),
            entry("millrace:ConfigureGroup", ALTER_CONFIGS),
            entry(
                    "millrace:ClusterStatus",
                    "DescribeLogDirs, AlterReplicaLogDirs, DescribeQuorum, ListConfigResources"),
            entry("millrace:CreateAccessKey", "AlterUserScramCredentials that sets a password"),
            entry("millrace:CreateAcls", "CreateAcls"),
            entry("millrace:DeleteAccessKey", "AlterUserScramCredentials that deletes a password"),
            entry("millrace:DeleteAcls", "DeleteAcls"),
            entry("millrace:DeleteGroup", "DeleteGroups"),
            entry("millrace:DescribeAcls", "DescribeAcls, DescribeUserScramCredentials"),
            entry(
                    "millrace:DescribeGroup",
                    "FindCoordinator, OffsetFetch, DescribeGroups, ConsumerGroupDescribe, ShareGroupDescribe, DescribeShareGroupOffsets"),
            entry("millrace:DescribeGroupConfigs", "DescribeConfigs"),
            entry("millrace:DescribeQuotas", "DescribeClientQuotas"),
            entry("millrace:DescribeTransaction", "FindCoordinator, DescribeTransactions"),
            entry(
                    "millrace:JoinGroup",
                    "JoinGroup, SyncGroup, Heartbeat, LeaveGroup, ConsumerGroupHeartbeat, ShareGroupHeartbeat, ShareFetch, ShareAcknowledge"),
            entry("millrace:ListGroups", "ListGroups"),
            entry("millrace:ListTransactions", "ListTransactions, WriteTxnMarkers"),
            entry("millrace:ResetGroup", "OffsetDelete, DeleteShareGroupOffsets"),
            entry("millrace:WriteTransaction", "The requests of a transactional producer"));

    @Test
    void theTableSaysWhatTheDeclarationsSay() throws IOException {
        String page = Files.readString(PAGE);
        String expected = replace(replace(page, "| Action |", table()), "| Effect |", effects());
        if (System.getProperty("update") != null) {
            Files.writeString(PAGE, expected);
        }
        assertThat(PAGE)
                .as("docs/reference/permissions.md; rewrite it with -Dtest=PermissionPageTest -Dupdate")
                .hasContent(expected);
    }

    private static String replace(String page, String heading, String table) {
        int start = page.indexOf(heading);
        return page.substring(0, start) + table + page.substring(page.indexOf("\n\n", start));
    }

    private static String effects() {
        StringBuilder table = new StringBuilder("| Effect | Rule | Native calls |\n|---|---|---|");
        for (Effect effect : Effect.values()) {
            String denied = "No Deny of `" + String.join("` or `", effect.actions()) + "` on the stream";
            String rule = switch (effect) {
                case READS -> "Shows or copies records | " + denied;
                case DESTROYS -> "Removes records | " + denied;
                case WRITES -> "Adds records, which can displace older ones | Only the call's own actions";
                case RETAGS ->
                    "Changes a stream's tags | It must not end a Deny of reading, removing or adding records.";
                case QUOTES ->
                    "May quote records in a status, or shows hot keys | A Deny of `kinesis:GetRecords` hides the reason and the keys.";
                case OWNED_RECORDS ->
                    "Shows, moves or removes the records of a standalone queue or a delivery stream | Only the call's own actions";
                case GRANTS_ACCESS -> "Changes access | Only the call's own actions. Whoever has them can lift a Deny.";
            };
            table.append("\n| %s | %s |"
                    .formatted(
                            rule,
                            cell(PublicServices.methods().stream()
                                    .filter(method -> PublicServices.has(method.getFullMethodName(), effect))
                                    .map(MethodDescriptor::getBareMethodName))));
        }
        return table.toString();
    }

    private static String table() {
        Map<String, List<Permission>> byAction = Stream.concat(SampleCalls.permissions().stream(), STS.stream())
                .filter(Permission::needsAllow)
                .collect(Collectors.groupingBy(Permission::action, TreeMap::new, Collectors.toList()));
        assertThat(byAction.keySet())
                .as("the actions that the requests of SampleCalls need")
                .containsAll(PublicServices.actions())
                .containsAll(KAFKA_REQUESTS.keySet());
        StringBuilder table = new StringBuilder("""
                | Action | Resource | Built-in policies | ACL | Kafka requests | Native calls that may need it |
                |---|---|---|---|---|---|""");
        byAction.forEach((action, permissions) -> table.append("\n| `%s` | %s | %s | %s | %s | %s |"
                .formatted(
                        action,
                        cell(permissions.stream().map(permission -> kind(permission.resource()))),
                        cell(policies(permissions.get(0))),
                        cell(permissions.stream().flatMap(AclOperations::allowing)),
                        KAFKA_REQUESTS.getOrDefault(action, ""),
                        cell(calls(action)))));
        return table.toString();
    }

    private static String kind(String arn) {
        if (arn.equals("*")) {
            return "`*`";
        }
        if (arn.startsWith("arn:aws:sqs:")) {
            return "standalone queue";
        }
        return arn.contains("/consumer/") ? "consumer" : arn.split("[:/]", -1)[5];
    }

    private static Stream<String> policies(Permission permission) {
        AccessRequest request = new AccessRequest(
                Principal.of("000000000000", "user/x"),
                permission.action(),
                List.of(permission.resource()),
                RequestContext.NONE);
        return Stream.of(BuiltInPolicy.values())
                .filter(builtIn -> builtIn != BuiltInPolicy.ADMINISTRATOR)
                .filter(builtIn -> PolicyEvaluator.decide(request, List.of(builtIn.policy()), null)
                        .isAllowed())
                .map(builtIn -> builtIn.policy().name());
    }

    private static Stream<String> calls(String action) {
        return PublicServices.all().stream()
                .flatMap(service -> service.calls().stream())
                .filter(call -> call.actions().contains(action))
                .map(call -> call.method().getBareMethodName());
    }

    private static String cell(Stream<String> values) {
        return values.distinct().sorted().collect(Collectors.joining(", "));
    }
}
