package io.millrace.kafka.acl;

import io.millrace.kafka.api.Handlers;
import java.util.function.Predicate;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers the requests about ACLs and SCRAM credentials. */
public final class AclHandlers {
    private AclHandlers() {}

    public static void register(Handlers handlers, Predicate<String> isAccessKey) {
        DelegationTokens.register(handlers);
        ScramCredentials scram = new ScramCredentials(isAccessKey);
        handlers.add(ApiKeys.CREATE_ACLS, 1, 3, CreateAclsRequestData.class, AclRequests::create)
                .add(ApiKeys.DESCRIBE_ACLS, 1, 3, DescribeAclsRequestData.class, AclRequests::describe)
                .add(ApiKeys.DELETE_ACLS, 1, 3, DeleteAclsRequestData.class, AclRequests::delete)
                .add(
                        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                        0,
                        0,
                        DescribeUserScramCredentialsRequestData.class,
                        scram::describe)
                .add(
                        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                        0,
                        0,
                        AlterUserScramCredentialsRequestData.class,
                        scram::alter);
    }
}
