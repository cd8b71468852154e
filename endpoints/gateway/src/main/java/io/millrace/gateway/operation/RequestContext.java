package io.millrace.gateway.operation;

import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.Caller;

/**
 * What a request is besides its members.
 *
 * @param requestId x-amzn-RequestId of the response
 * @param accountId twelve digits; the owner of every resource of this cluster
 * @param region as in ARNs, for example {@code us-east-1}
 * @param caller who makes it
 */
public record RequestContext(String requestId, String accountId, String region, Caller caller) {

    /** For what the gateway itself has to know before it can make the caller's call: the caller needs no right to that. */
    public RequestContext ofTheGateway() {
        return new RequestContext(
                requestId,
                accountId,
                region,
                caller.toBuilder()
                        .setPrincipal(Callers.SERVER)
                        .clearAccessKeyId()
                        .build());
    }
}
