package io.millrace.kafkaclients.deny;

import io.millrace.client.AclBinding;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.cluster.TestCluster;
import java.util.List;

/** The ways in which a user is kept from the streams whose names begin with a prefix, and which have that prefix as a tag. */
enum Deny {
    /** The control, which shows that a route works. */
    NONE,
    BY_NAME,
    /** This names only the actions that read, add and remove records directly. */
    BY_TAG,
    BY_ACL;

    static final String TAG = "class";

    private static final String ALL_BUT_ACCESS = """
            {"Effect": "Allow", "Resource": "*", "NotAction": ["kinesis:DeleteResourcePolicy", "kinesis:PutResourcePolicy",
             "millrace:CreateAccessKey", "millrace:CreateAcls", "millrace:CreateAdministratorKey", "millrace:DeleteAccessKey",
             "millrace:DeleteAcls", "millrace:DeleteIdentity", "millrace:DeletePolicy", "millrace:ForgetOrigin",
             "millrace:PutIdentity", "millrace:PutPolicy"]}""";

    /** Creates a user with every permission except the administration of access, and with this Deny. */
    NewAccessKey user(TestCluster cluster, String user, String prefix) {
        String more = switch (this) {
            case NONE -> """
                    , {"Effect": "Allow", "Action": "sts:AssumeRole", "Resource": "*"}""";
            case BY_NAME -> """
                    , {"Effect": "Deny", "Action": "kinesis:*", "Resource": "arn:aws:kinesis:*:*:stream/%s*"}""".formatted(prefix);
            case BY_TAG -> """
                    , {"Effect": "Deny", "Resource": "*", "Condition": {"StringEquals": {"aws:ResourceTag/%s": "%s"}},
                       "Action": ["kinesis:GetRecords", "kinesis:SubscribeToShard", "kinesis:DeleteStream",
                                  "kinesis:DecreaseStreamRetentionPeriod", "kinesis:PutRecord*"]}""".formatted(TAG, prefix);
            case BY_ACL -> "";
        };
        cluster.client()
                .access()
                .putPolicy(user, "{\"Version\": \"2012-10-17\", \"Statement\": [" + ALL_BUT_ACCESS + more + "]}");
        if (this == BY_ACL) {
            cluster.client()
                    .access()
                    .createAcls(List.of(new AclBinding(
                            AclBinding.ResourceType.TOPIC,
                            prefix,
                            AclBinding.PatternType.PREFIXED,
                            "User:" + user,
                            "*",
                            AclBinding.Operation.ALL,
                            AclBinding.Effect.DENY)));
        }
        return cluster.key(user, user);
    }
}
