package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.AclBinding;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The table of who may send which Kafka request. The policy changes while one connection stays open. */
class RequestPermissionsIT {

    private static final String TOPIC = "guarded";
    private static final String GROUP = "readers";
    private static final Pattern DENIED = Pattern.compile("[eE]rrorCode=(29|30|31|53)\\b");
    private static final Set<ApiKeys> BEFORE_AUTHENTICATION =
            Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    /** @param actions those that the request needs, separated by spaces; each of them is necessary */
    private record Row(ApiMessage request, int version, String actions) {
        List<String> needed() {
            return actions.isEmpty() ? List.of() : List.of(actions.split(" "));
        }

        ApiKeys key() {
            return ApiKeys.forId(request.apiKey());
        }
    }

    private static final String CONFIGURE =
            "kinesis:ListShards kinesis:IncreaseStreamRetentionPeriod kinesis:DecreaseStreamRetentionPeriod kinesis:UpdateMaxRecordSize";

    private static final String WRITE = "millrace:WriteTransaction";
    private static final RawProducer PRODUCER = new RawProducer("payments", 7_000_000, (short) 0);

    private static final List<Row> TABLE = List.of(
            new Row(Requests.initProducerId("other"), 4, WRITE),
            new Row(PRODUCER.add(TOPIC, 0), 3, WRITE + " kinesis:PutRecords"),
            new Row(PRODUCER.produce(TOPIC, 0, 0, "v"), 12, WRITE + " kinesis:PutRecords"),
            new Row(PRODUCER.addGroup(GROUP), 4, WRITE + " millrace:Checkpoint"),
            new Row(PRODUCER.sendOffset(GROUP, TOPIC, 1), 5, WRITE + " millrace:Checkpoint kinesis:ListShards"),
            new Row(PRODUCER.commit(), 5, WRITE),
            new Row(PRODUCER.abortMarker(TOPIC), 1, "millrace:ListTransactions millrace:AbortTransaction"),
            new Row(new ListTransactionsRequestData(), 2, ""),
            new Row(TransactionScript.describe("payments"), 0, "millrace:DescribeTransaction"),
            new Row(TransactionScript.producers(TOPIC, 0), 0, "kinesis:GetRecords"),
            new Row(new DescribeClusterRequestData(), 1, ""),
            new Row(Requests.initProducerId(null), 4, ""),
            new Row(new FindCoordinatorRequestData().setKey(GROUP), 3, "millrace:DescribeGroup"),
            new Row(Requests.metadata(false, TOPIC), 12, "kinesis:ListShards"),
            new Row(Requests.topicPartitions(TOPIC), 0, "kinesis:ListShards"),
            new Row(Requests.logDirs(TOPIC, 0), 5, "millrace:ClusterStatus"),
            new Row(Requests.moveReplica("/missing", TOPIC, 0), 2, "millrace:ClusterStatus"),
            new Row(new CreateDelegationTokenRequestData(), 3, ""),
            new Row(new RenewDelegationTokenRequestData(), 2, ""),
            new Row(new ExpireDelegationTokenRequestData(), 2, ""),
            new Row(new DescribeDelegationTokenRequestData(), 3, ""),
            new Row(Requests.quorum("__cluster_metadata"), 2, "millrace:ClusterStatus"),
            new Row(new ListConfigResourcesRequestData(), 1, "millrace:ClusterStatus"),
            new Row(Requests.metadata(true, "automatic"), 12, "kinesis:ListShards kinesis:CreateStream"),
            new Row(Requests.produce(TOPIC, 0, Requests.batch(Requests.record(1, "k", "v"))), 9, "kinesis:PutRecords"),
            new Row(Requests.fetch(TOPIC, 0, 0), 12, "kinesis:GetRecords"),
            new Row(Requests.listOffsets(TOPIC, 0, -1), 7, "kinesis:GetShardIterator"),
            new Row(Requests.endOfEpoch(TOPIC, 0), 4, "kinesis:GetShardIterator"),
            new Row(Requests.commit(GROUP, TOPIC, 0, 1, ""), 8, "millrace:Checkpoint kinesis:ListShards"),
            new Row(Requests.committed(GROUP, TOPIC), 7, "millrace:DescribeGroup kinesis:ListShards"),
            new Row(Requests.deleteOffset(GROUP, TOPIC), 0, "millrace:ResetGroup kinesis:ListShards"),
            new Row(Requests.join(GROUP, "unknown"), 7, "millrace:JoinGroup"),
            new Row(Requests.sync(GROUP, "unknown", 1), 4, "millrace:JoinGroup"),
            new Row(Requests.heartbeat(GROUP, "unknown", 1), 4, "millrace:JoinGroup"),
            new Row(Requests.leave(GROUP, "unknown"), 4, "millrace:JoinGroup"),
            new Row(
                    new ConsumerGroupHeartbeatRequestData()
                            .setGroupId(GROUP)
                            .setMemberId("unknown")
                            .setMemberEpoch(1),
                    1,
                    "millrace:JoinGroup"),
            new Row(new DescribeGroupsRequestData().setGroups(List.of(GROUP)), 5, "millrace:DescribeGroup"),
            new Row(new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP)), 1, "millrace:DescribeGroup"),
            new Row(new ListGroupsRequestData(), 5, ""),
            new Row(
                    ShareRequests.heartbeat("workers", "unknown", 1, TOPIC),
                    1,
                    "millrace:JoinGroup kinesis:ListShards"),
            new Row(new ShareFetchRequestData().setGroupId("workers").setMemberId("m"), 2, "millrace:JoinGroup"),
            new Row(new ShareAcknowledgeRequestData().setGroupId("workers").setMemberId("m"), 2, "millrace:JoinGroup"),
            new Row(new ShareGroupDescribeRequestData().setGroupIds(List.of("workers")), 1, "millrace:DescribeGroup"),
            new Row(ShareRequests.alter("workers", TOPIC, 0, 0), 0, "millrace:Checkpoint kinesis:ListShards"),
            new Row(ShareRequests.offsets("workers", TOPIC), 1, "millrace:DescribeGroup kinesis:ListShards"),
            new Row(ShareRequests.delete("workers", TOPIC), 0, "millrace:ResetGroup kinesis:ListShards"),
            new Row(ShareRequests.config("workers", "share.isolation.level"), 4, "millrace:DescribeGroupConfigs"),
            new Row(
                    ShareRequests.configure("workers", "errors.deadletterqueue.topic.name=failed"),
                    1,
                    "millrace:ConfigureGroup kinesis:PutRecords"),
            new Row(new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP)), 2, "millrace:DeleteGroup"),
            new Row(AclRequests.create("ALLOW User:other READ TOPIC other"), 3, "millrace:CreateAcls"),
            new Row(AclRequests.describe(AclRequests.any()), 3, "millrace:DescribeAcls"),
            new Row(AclRequests.delete(AclRequests.any()), 3, "millrace:DeleteAcls"),
            new Row(new DescribeUserScramCredentialsRequestData(), 0, "millrace:DescribeAcls"),
            new Row(
                    new AlterUserScramCredentialsRequestData()
                            .setDeletions(List.of(new AlterUserScramCredentialsRequestData.ScramCredentialDeletion()
                                    .setName("other")
                                    .setMechanism((byte) 1))),
                    0,
                    "millrace:DeleteAccessKey"),
            new Row(QuotaRequests.alter("user", "other", "producer_byte_rate", 1.0), 1, "millrace:AlterQuota"),
            new Row(QuotaRequests.alterBoth("other", "app", "producer_byte_rate", 1.0), 1, "millrace:AlterQuota"),
            new Row(QuotaRequests.describe("user", 2, null), 1, "millrace:DescribeQuotas"),
            new Row(Requests.createTopic("new", 1, 1), 7, "kinesis:CreateStream"),
            new Row(Requests.describeConfigs(TOPIC, "retention.ms"), 4, "kinesis:ListShards"),
            new Row(Requests.alterConfig(TOPIC, 0, "retention.ms", "-1"), 1, CONFIGURE),
            new Row(Requests.resetConfigs(TOPIC), 2, CONFIGURE),
            new Row(Requests.deleteRecords(TOPIC, 0, 0), 2, "kinesis:DecreaseStreamRetentionPeriod"),
            new Row(Requests.reassign(TOPIC, 0, 1), 1, "kinesis:ListShards"),
            new Row(Requests.reassignments(TOPIC), 0, "kinesis:ListShards"),
            new Row(Requests.electLeader(TOPIC, 0), 2, "kinesis:ListShards"),
            new Row(Requests.createPartitions(TOPIC, 2), 3, "kinesis:UpdateShardCount"),
            new Row(Requests.deleteTopic("new"), 5, "kinesis:ListShards kinesis:DeleteStream"));

    private static TestCluster cluster;

    private static MillraceClient operator;

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** The Kafka port must not depend on the gateway's setting. */
    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory).securedWithoutGatewaySetting().start();
        operator = cluster.client();
        try (RawClient client = connect(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)) {
            for (String topic : List.of(TOPIC, "hidden")) {
                Await.until(
                        "the topic exists",
                        () -> client.call(Requests.metadata(true, topic), 12, MetadataResponseData.class)
                                        .topics()
                                        .find(topic)
                                        .errorCode()
                                == 0);
            }
        }
    }

    @Test
    void theTableHasEveryRequestAndNoneIsServedWithoutCredentials() {
        try (RawClient anonymous = new RawClient(cluster.config(0).kafka().port())) {
            assertThat(anonymous.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class).apiKeys().stream()
                            .map(offered -> ApiKeys.forId(offered.apiKey()))
                            .filter(key -> !BEFORE_AUTHENTICATION.contains(key)))
                    .hasSameElementsAs(TABLE.stream().map(Row::key).toList());

            TABLE.forEach(row -> assertThat(anonymous.send(row.request(), row.version()))
                    .as("%s", row.key())
                    .isEmpty());
        }
    }

    @Test
    void eachRequestNeedsExactlyItsActions() {
        List<String> faults = new ArrayList<>();
        try (RawClient client = connect(user("changing"))) {
            for (Row row : TABLE) {
                for (String action : row.needed()) {
                    policy("changing", "\"NotAction\": \"" + action + "\", \"Resource\": \"*\"");
                    String response = client.send(row.request(), row.version())
                            .orElseThrow()
                            .toString();
                    if (!DENIED.matcher(response).find()) {
                        faults.add("served without " + action + ": " + response);
                    }
                }
                policy(
                        "changing",
                        "\"Action\": [\"none:None\""
                                + row.needed().stream()
                                        .map(it -> ", \"" + it + "\"")
                                        .collect(Collectors.joining()) + "], \"Resource\": \"*\"");
                String response =
                        client.send(row.request(), row.version()).orElseThrow().toString();
                if (DENIED.matcher(response).find()) {
                    faults.add("denied with " + row.needed() + ": " + response);
                }
            }
        }
        assertThat(faults).isEmpty();
    }

    @Test
    void theBuiltInProducerFindsItsTransactionCoordinator() {
        NewAccessKey key = user("transactional");
        operator.access().putIdentity(new IdentityDescription("user/transactional", List.of("Producer"), List.of()));
        FindCoordinatorRequestData find = new FindCoordinatorRequestData();
        find.setKey("payments").setKeyType(CoordinatorType.TRANSACTION.id());

        try (RawClient client = connect(key)) {
            assertThat(client.send(find, 3).orElseThrow().toString()).contains("errorCode=0");
        }
    }

    @Test
    void aDeniedTopicIsNotListedAndDoesNotStopTheOthersOfItsRequest() {
        NewAccessKey key = user("narrow");
        policy("narrow", "\"Action\": \"kinesis:*\", \"Resource\": \"arn:aws:kinesis:*:*:stream/" + TOPIC + "\"");
        MemoryRecords batch = Requests.batch(Requests.record(1, "k", "v"));
        ProduceRequestData both = Requests.produce("hidden", 0, batch);
        both.topicData()
                .add(Requests.produce(TOPIC, 0, batch)
                        .topicData()
                        .iterator()
                        .next()
                        .duplicate());

        try (RawClient client = connect(key)) {
            assertThat(client.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class)
                            .topics()
                            .valuesList())
                    .extracting(MetadataResponseTopic::name)
                    .containsExactly(TOPIC);
            assertThat(client.call(both, 9, ProduceResponseData.class)
                            .responses()
                            .valuesList())
                    .extracting(topic ->
                            Errors.forCode(topic.partitionResponses().get(0).errorCode()))
                    .containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.NONE);
        }
    }

    @Test
    void aClientThatAsksIsToldWhichOperationsItsPoliciesAllow() {
        NewAccessKey key = user("asking");
        MetadataRequestData metadata = Requests.metadata(false, TOPIC, "hidden")
                .setIncludeTopicAuthorizedOperations(true)
                .setIncludeClusterAuthorizedOperations(true);
        DescribeClusterRequestData describe =
                new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true);

        try (RawClient client = connect(key)) {
            policy(
                    "asking",
                    "\"Action\": [\"kinesis:ListShards\", \"kinesis:GetRecords\", \"kinesis:CreateStream\"],"
                            + " \"Resource\": \"arn:aws:kinesis:*:*:stream/" + TOPIC + "\"");
            MetadataResponseData narrow = client.call(metadata, 8, MetadataResponseData.class);
            assertThat(operations(narrow.topics().find(TOPIC).topicAuthorizedOperations()))
                    .containsOnly("DESCRIBE", "DESCRIBE_CONFIGS", "READ", "CREATE");
            assertThat(narrow.topics().find("hidden").topicAuthorizedOperations())
                    .isZero();
            assertThat(operations(narrow.clusterAuthorizedOperations()))
                    .containsOnly("DESCRIBE_CONFIGS", "IDEMPOTENT_WRITE");

            policy("asking", "\"Action\": \"kinesis:*\", \"Resource\": \"*\"");
            assertThat(operations(client.call(describe, 1, DescribeClusterResponseData.class)
                            .clusterAuthorizedOperations()))
                    .containsOnly("DESCRIBE_CONFIGS", "IDEMPOTENT_WRITE", "CREATE");

            operator.access()
                    .createAcls(List.of(new AclBinding(
                            AclBinding.ResourceType.CLUSTER,
                            "kafka-cluster",
                            AclBinding.PatternType.LITERAL,
                            "User:asking",
                            "*",
                            AclBinding.Operation.ALTER,
                            AclBinding.Effect.ALLOW)));
            assertThat(operations(client.call(describe, 1, DescribeClusterResponseData.class)
                            .clusterAuthorizedOperations()))
                    .containsOnly("DESCRIBE", "ALTER", "DESCRIBE_CONFIGS", "IDEMPOTENT_WRITE", "CREATE");
        }
    }

    private static List<String> operations(int bits) {
        return Utils.from32BitField(bits).stream()
                .map(code -> AclOperation.fromCode(code).name())
                .toList();
    }

    @Test
    void deletingAKeyClosesItsConnections() {
        NewAccessKey key = user("leaving");
        try (RawClient client = connect(key)) {
            assertThat(client.send(new DescribeClusterRequestData(), 1)).isPresent();

            operator.admin().deleteAccessKey(key.key().id());

            assertThat(client.send(new DescribeClusterRequestData(), 1)).isEmpty();
        }
    }

    private static NewAccessKey user(String name) {
        policy(name, "\"Action\": \"none:None\", \"Resource\": \"*\"");
        operator.access().putIdentity(new IdentityDescription("user/" + name, List.of(name), List.of()));
        return operator.access().createAccessKey(name, "");
    }

    private static void policy(String name, String allowed) {
        operator.access()
                .putPolicy(
                        name, "{\"Version\": \"2012-10-17\", \"Statement\": {\"Effect\": \"Allow\", " + allowed + "}}");
    }

    private static RawClient connect(NewAccessKey key) {
        return connect(key.key().id(), key.secret());
    }

    private static RawClient connect(String id, String secret) {
        return RawClient.authenticated(cluster.config(0).kafka().port(), id, secret);
    }
}
