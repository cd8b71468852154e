package io.millrace.kafka.acl;

import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.api.RequestContext;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Rejects the requests about delegation tokens, like a Kafka in which they are not enabled. They are offered because franz-go and the
 * tools that are built on it derive a broker's version from the requests that it lists.
 */
final class DelegationTokens {
    private DelegationTokens() {}

    static void register(Handlers handlers) {
        handlers.add(
                        ApiKeys.CREATE_DELEGATION_TOKEN,
                        1,
                        3,
                        CreateDelegationTokenRequestData.class,
                        DelegationTokens::reject)
                .add(
                        ApiKeys.RENEW_DELEGATION_TOKEN,
                        1,
                        2,
                        RenewDelegationTokenRequestData.class,
                        DelegationTokens::reject)
                .add(
                        ApiKeys.EXPIRE_DELEGATION_TOKEN,
                        1,
                        2,
                        ExpireDelegationTokenRequestData.class,
                        DelegationTokens::reject)
                .add(
                        ApiKeys.DESCRIBE_DELEGATION_TOKEN,
                        1,
                        3,
                        DescribeDelegationTokenRequestData.class,
                        DelegationTokens::reject);
    }

    private static CompletableFuture<ApiMessage> reject(RequestContext context, ApiMessage request) {
        return CompletableFuture.failedFuture(Errors.DELEGATION_TOKEN_AUTH_DISABLED.exception());
    }
}
