package io.millrace.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.PolicyEvaluator;
import io.millrace.access.policy.Principal;
import io.millrace.access.policy.RequestContext;
import io.millrace.access.service.PublicServices;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class BuiltInPolicyTest {

    private static final Set<String> PRODUCER = Set.of(
            "firehose:DescribeDeliveryStream",
            "firehose:PutRecord",
            "firehose:PutRecordBatch",
            "kinesis:DescribeStream",
            "kinesis:DescribeStreamSummary",
            "kinesis:ListShards",
            "kinesis:PutRecord",
            "kinesis:PutRecords",
            "millrace:DescribeSchema",
            "millrace:DescribeTransaction",
            "millrace:RegisterSchema",
            "millrace:WriteTransaction",
            "sqs:GetQueueAttributes",
            "sqs:GetQueueUrl",
            "sqs:SendMessage");

    private static final Set<String> CONSUMER = Set.of(
            "cloudwatch:PutMetricData",
            "dynamodb:CreateTable",
            "dynamodb:DeleteItem",
            "dynamodb:DescribeTable",
            "dynamodb:GetItem",
            "dynamodb:PutItem",
            "dynamodb:Query",
            "dynamodb:Scan",
            "dynamodb:UpdateItem",
            "dynamodb:UpdateTable",
            "dynamodb:UpdateTimeToLive",
            "kinesis:DescribeStream",
            "kinesis:DescribeStreamConsumer",
            "kinesis:DescribeStreamSummary",
            "kinesis:GetRecords",
            "kinesis:GetShardIterator",
            "kinesis:ListShards",
            "kinesis:RegisterStreamConsumer",
            "kinesis:SubscribeToShard",
            "millrace:Checkpoint",
            "millrace:DescribeGroup",
            "millrace:DescribeSchema",
            "millrace:GroupLag",
            "millrace:JoinGroup",
            "kinesis:DescribeQueue",
            "kinesis:AcknowledgeQueueRecords",
            "kinesis:ReceiveQueueRecords",
            "kinesis:UpdateQueueRecordsVisibility",
            "sqs:ChangeMessageVisibility",
            "sqs:DeleteMessage",
            "sqs:ReceiveMessage",
            "sqs:GetQueueAttributes",
            "sqs:GetQueueUrl");

    /** What changes something, and a question that holds other nodes up. */
    private static final Set<String> NOT_READ_ONLY = Set.of(
            "kinesis:AssociateStreamsWithQueue",
            "kinesis:CreateQueue",
            "kinesis:DeleteQueue",
            "kinesis:UpdateQueue",
            "kinesis:AcknowledgeDeadLetterQueueRecords",
            "kinesis:AcknowledgeQueueRecords",
            "kinesis:ReceiveDeadLetterQueueRecords",
            "kinesis:ReceiveQueueRecords",
            "kinesis:RestoreDeadLetterQueueRecords",
            "kinesis:UpdateDeadLetterQueueRecordsVisibility",
            "kinesis:UpdateQueueRecordsVisibility",
            "millrace:PurgeQueue",
            "millrace:RotateKeys",
            "firehose:StartDeliveryStreamEncryption",
            "firehose:StopDeliveryStreamEncryption",
            "sqs:CancelMessageMoveTask",
            "sqs:ChangeMessageVisibility",
            "sqs:DeleteMessage",
            "sqs:PurgeQueue",
            "sqs:ReceiveMessage",
            "sqs:StartMessageMoveTask",
            "sqs:CreateQueue",
            "sqs:DeleteQueue",
            "sqs:SendMessage",
            "sqs:SetQueueAttributes",
            "sqs:TagQueue",
            "sqs:UntagQueue",
            "cloudwatch:PutMetricData",
            "dynamodb:CreateTable",
            "dynamodb:DeleteItem",
            "dynamodb:DeleteTable",
            "dynamodb:PutItem",
            "dynamodb:UpdateItem",
            "dynamodb:UpdateTable",
            "dynamodb:UpdateTimeToLive",
            "firehose:CreateDeliveryStream",
            "firehose:DeleteDeliveryStream",
            "firehose:PutRecord",
            "firehose:PutRecordBatch",
            "firehose:TagDeliveryStream",
            "firehose:UntagDeliveryStream",
            "firehose:UpdateDestination",
            "kinesis:AddTagsToStream",
            "kinesis:AssociateStreamsWithChannel",
            "kinesis:CreateChannel",
            "kinesis:CreateStream",
            "kinesis:DecreaseStreamRetentionPeriod",
            "kinesis:DeleteChannel",
            "kinesis:DeleteResourcePolicy",
            "kinesis:DeleteStream",
            "kinesis:DeregisterStreamConsumer",
            "kinesis:DisableEnhancedMonitoring",
            "kinesis:EnableEnhancedMonitoring",
            "kinesis:IncreaseStreamRetentionPeriod",
            "kinesis:MergeShards",
            "kinesis:PutRecord",
            "kinesis:PutRecords",
            "kinesis:PutResourcePolicy",
            "kinesis:RegisterStreamConsumer",
            "kinesis:RemoveTagsFromStream",
            "kinesis:SplitShard",
            "kinesis:StartStreamEncryption",
            "kinesis:StopStreamEncryption",
            "kinesis:TagResource",
            "kinesis:UntagResource",
            "kinesis:UpdateAccountSettings",
            "kinesis:UpdateChannel",
            "kinesis:UpdateMaxRecordSize",
            "kinesis:UpdateShardCount",
            "kinesis:UpdateStreamMode",
            "kinesis:UpdateStreamRecordDistributionStrategy",
            "kinesis:UpdateStreamWarmThroughput",
            "lambda:CreateEventSourceMapping",
            "lambda:DeleteEventSourceMapping",
            "lambda:TagResource",
            "lambda:UntagResource",
            "lambda:UpdateEventSourceMapping",
            "millrace:AdoptTier",
            "millrace:UndeleteStream",
            "millrace:PurgeStream",
            "millrace:BalanceCluster",
            "millrace:AbortTransaction",
            "millrace:AlterQuota",
            "millrace:CanStopNode",
            "millrace:Checkpoint",
            "millrace:CreateAccessKey",
            "millrace:CreateAcls",
            "millrace:DeleteAcls",
            "millrace:CreateAdministratorKey",
            "millrace:DeleteAccessKey",
            "millrace:DeleteGroup",
            "millrace:DeleteIdentity",
            "millrace:DeletePolicy",
            "millrace:DeleteSchema",
            "millrace:DemoteStream",
            "millrace:MirrorStream",
            "millrace:DrainNode",
            "millrace:EndSession",
            "millrace:FinalizeUpgrade",
            "millrace:ForgetOrigin",
            "millrace:ImportRecords",
            "millrace:JoinGroup",
            "millrace:PauseDelivery",
            "millrace:PutIdentity",
            "millrace:PutPolicy",
            "millrace:PutSchema",
            "millrace:RegisterSchema",
            "millrace:WriteTransaction",
            "millrace:ConfigureGroup",
            "millrace:ConfigureSchema",
            "millrace:EraseRecords",
            "millrace:ManageErasures",
            "millrace:RemoveNode",
            "millrace:ReportDelivery",
            "millrace:ReportFunction",
            "millrace:ResetGroup",
            "millrace:ResumeDelivery",
            "millrace:RetryDeliveryErrors");

    @Test
    void allowWhatTheirNamesSay() {
        assertThat(allowed(BuiltInPolicy.ADMINISTRATOR)).containsExactlyElementsOf(PublicServices.actions());
        assertThat(allowed(BuiltInPolicy.PRODUCER)).containsExactlyInAnyOrderElementsOf(PRODUCER);
        assertThat(allowed(BuiltInPolicy.CONSUMER)).containsExactlyInAnyOrderElementsOf(CONSUMER);
        Set<String> reads = new TreeSet<>(PublicServices.actions());
        reads.removeAll(NOT_READ_ONLY);
        assertThat(allowed(BuiltInPolicy.READ_ONLY)).containsExactlyElementsOf(reads);
    }

    @Test
    void haveTheNamesOfTheirFiles() {
        assertThat(BuiltInPolicy.values())
                .extracting(builtIn -> builtIn.policy().name())
                .containsExactly("Administrator", "ReadOnly", "Producer", "Consumer");
    }

    private static Set<String> allowed(BuiltInPolicy builtIn) {
        return PublicServices.actions().stream()
                .filter(action -> PolicyEvaluator.decide(
                                new AccessRequest(
                                        Principal.of("123456789012", "user/alice"),
                                        action,
                                        List.of("arn:aws:kinesis:us-east-1:123456789012:stream/orders"),
                                        RequestContext.NONE),
                                List.of(builtIn.policy()),
                                null)
                        .isAllowed())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
