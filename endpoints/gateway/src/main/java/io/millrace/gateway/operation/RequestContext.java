package io.millrace.gateway.operation;

import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.Caller;

/**
 * What a request is besides its members.
 *
 * @param requestId x-amzn-RequestId of the response
 * @param accountId twelve digits; the owner of every resource of this cluster
 * @param region of the ARNs in the response, for example {@code us-east-1}
 * @param clusterRegion the configured region; it differs from {@code region} where the gateway follows its callers
 * @param caller who makes it
 */
public record RequestContext(String requestId, String accountId, String region, String clusterRegion, Caller caller) {

    /** A request in the configured region. */
    public RequestContext(String requestId, String accountId, String region, Caller caller) {
        this(requestId, accountId, region, region, caller);
    }

    /** Returns whether an ARN with this region can name a resource of the cluster. */
    public boolean hasRegion(String named) {
        return named.equals(region) || named.equals(clusterRegion);
    }

    /** For what the gateway itself has to know before it can make the caller's call: the caller needs no right to that. */
    public RequestContext ofTheGateway() {
        return new RequestContext(
                requestId,
                accountId,
                region,
                clusterRegion,
                caller.toBuilder()
                        .setPrincipal(Callers.SERVER)
                        .clearAccessKeyId()
                        .build());
    }
}
