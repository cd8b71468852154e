package io.millrace.access.acl;

import static io.millrace.proto.api.v1.Acl.Operation.ALL;
import static io.millrace.proto.api.v1.Acl.Operation.ALTER;
import static io.millrace.proto.api.v1.Acl.Operation.ALTER_CONFIGS;
import static io.millrace.proto.api.v1.Acl.Operation.CREATE;
import static io.millrace.proto.api.v1.Acl.Operation.DELETE;
import static io.millrace.proto.api.v1.Acl.Operation.DESCRIBE;
import static io.millrace.proto.api.v1.Acl.Operation.DESCRIBE_CONFIGS;
import static io.millrace.proto.api.v1.Acl.Operation.OPERATION_UNSPECIFIED;
import static io.millrace.proto.api.v1.Acl.Operation.READ;
import static io.millrace.proto.api.v1.Acl.Operation.WRITE;

import io.millrace.common.metadata.Acls;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.Acl.Operation;
import io.millrace.proto.api.v1.Acl.ResourceType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * A permission in Kafka's terms.
 *
 * @param operation unspecified for an action that Kafka does not have. No ACL allows it, and a Deny of All covers it.
 */
record AclTarget(ResourceType type, String name, Operation operation) {

    private static final int ARN_PARTS = 6;
    private static final String STREAM = "stream/";
    private static final String GROUP = "group/";
    private static final String TRANSACTIONAL_ID = "transactional-id/";
    private static final String LIST_TRANSACTIONS = "millrace:listtransactions";
    private static final String LIST_GROUPS = "millrace:listgroups";

    private static final Map<String, Operation> ON_TOPICS = byAction(Map.of(
            DESCRIBE,
            List.of(
                    "kinesis:ListShards",
                    "kinesis:DescribeStream",
                    "kinesis:DescribeStreamSummary",
                    "kinesis:DescribeStreamConsumer",
                    "kinesis:GetShardIterator"),
            READ,
            List.of(
                    "kinesis:GetRecords",
                    "kinesis:SubscribeToShard",
                    "kinesis:RegisterStreamConsumer",
                    "millrace:DescribeStreamLoad"),
            WRITE,
            List.of("kinesis:PutRecord", "kinesis:PutRecords"),
            CREATE,
            List.of("kinesis:CreateStream"),
            DELETE,
            List.of("kinesis:DeleteStream"),
            ALTER,
            List.of(
                    "kinesis:UpdateShardCount",
                    "kinesis:SplitShard",
                    "kinesis:MergeShards",
                    "kinesis:UpdateStreamMode"),
            ALTER_CONFIGS,
            List.of(
                    "kinesis:IncreaseStreamRetentionPeriod",
                    "kinesis:DecreaseStreamRetentionPeriod",
                    "kinesis:UpdateMaxRecordSize")));

    private static final Map<String, Operation> ON_GROUPS = byAction(Map.of(
            DESCRIBE,
            List.of("millrace:DescribeGroup", "millrace:GroupLag", "millrace:ExplainGroup"),
            READ,
            List.of("millrace:JoinGroup", "millrace:Checkpoint"),
            DESCRIBE_CONFIGS,
            List.of("millrace:DescribeGroupConfigs"),
            ALTER_CONFIGS,
            List.of("millrace:ConfigureGroup"),
            DELETE,
            List.of("millrace:DeleteGroup", "millrace:ResetGroup")));

    private static final Map<String, Operation> ON_TRANSACTIONAL_IDS = byAction(Map.of(
            DESCRIBE, List.of("millrace:DescribeTransaction"),
            WRITE, List.of("millrace:WriteTransaction")));

    private static final Map<String, Operation> ON_CLUSTER = byAction(Map.of(
            DESCRIBE,
                    List.of(
                            "millrace:DescribeAcls",
                            "millrace:ListGroups",
                            "millrace:ListTransactions",
                            "millrace:ClusterStatus"),
            ALTER, List.of("millrace:CreateAcls", "millrace:DeleteAcls", "millrace:AbortTransaction"),
            DESCRIBE_CONFIGS, List.of("millrace:DescribeQuotas"),
            ALTER_CONFIGS, List.of("millrace:AlterQuota"),
            CREATE, List.of("kinesis:CreateStream")));

    private static final Set<Operation> IMPLYING_DESCRIBE = Set.of(READ, WRITE, DELETE, ALTER);

    private static final Set<Operation> CONFIGS = Set.of(DESCRIBE_CONFIGS, ALTER_CONFIGS);

    /** Returns what ACLs can say about an action on a resource. An Allow on any of the targets is enough. */
    static List<AclTarget> of(String action, String arn) {
        String key = action.toLowerCase(Locale.ROOT);
        String[] parts = arn.split(":", ARN_PARTS);
        String service = parts.length == ARN_PARTS ? parts[2] : "";
        String path = parts[parts.length - 1];
        List<AclTarget> targets = new ArrayList<>();
        if (service.equals("kinesis") && path.startsWith(STREAM)) {
            // The ARN of a registered consumer continues that of its stream.
            String topic = path.split("/", 3)[1];
            targets.add(new AclTarget(ResourceType.TOPIC, topic, ON_TOPICS.getOrDefault(key, OPERATION_UNSPECIFIED)));
        } else if (key.equals(LIST_GROUPS)) {
            // Only the wildcard matches the empty name.
            targets.add(new AclTarget(ResourceType.GROUP, "", DESCRIBE));
        } else if (service.equals("millrace") && path.startsWith(GROUP)) {
            String group = path.substring(GROUP.length());
            targets.add(new AclTarget(ResourceType.GROUP, group, ON_GROUPS.getOrDefault(key, OPERATION_UNSPECIFIED)));
        } else if (key.equals(LIST_TRANSACTIONS)) {
            targets.add(new AclTarget(ResourceType.TRANSACTIONAL_ID, "", DESCRIBE));
        } else if (service.equals("millrace") && path.startsWith(TRANSACTIONAL_ID)) {
            targets.add(new AclTarget(
                    ResourceType.TRANSACTIONAL_ID,
                    path.substring(TRANSACTIONAL_ID.length()),
                    ON_TRANSACTIONAL_IDS.getOrDefault(key, OPERATION_UNSPECIFIED)));
        }
        Operation onCluster = ON_CLUSTER.get(key);
        if (onCluster != null) {
            targets.add(new AclTarget(ResourceType.CLUSTER, Acls.CLUSTER_NAME, onCluster));
        }
        return targets;
    }

    /** Returns whether an ACL whose pattern matches this resource also covers the operation. A Deny implies nothing. */
    boolean isCoveredBy(Acl acl) {
        Operation given = acl.getOperation();
        if (acl.getEffect() == Acl.Effect.DENY) {
            return given == ALL || given == operation;
        }
        if (operation == OPERATION_UNSPECIFIED) {
            return false;
        }
        return given == ALL
                || given == operation
                || (operation == DESCRIBE && impliesDescribe(given))
                || (operation == DESCRIBE_CONFIGS && given == ALTER_CONFIGS);
    }

    /** The description of a topic includes its configs, so whoever may read those may describe the topic. */
    private boolean impliesDescribe(Operation given) {
        return IMPLYING_DESCRIBE.contains(given) || (type == ResourceType.TOPIC && CONFIGS.contains(given));
    }

    private static Map<String, Operation> byAction(Map<Operation, List<String>> actions) {
        Map<String, Operation> operations = new HashMap<>();
        actions.forEach(
                (operation, names) -> names.forEach(name -> operations.put(name.toLowerCase(Locale.ROOT), operation)));
        return Map.copyOf(operations);
    }
}
