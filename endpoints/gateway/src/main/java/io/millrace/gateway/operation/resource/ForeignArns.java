package io.millrace.gateway.operation.resource;

import io.millrace.common.error.QuotedText;
import io.millrace.gateway.operation.RequestContext;
import java.util.Optional;

/** Recognizes ARNs of other accounts and regions, which must never reach the local resource of the same name. */
public final class ForeignArns {

    private static final int REGION = 3;
    private static final int ACCOUNT = 4;
    private static final int PARTS = 6;

    private ForeignArns() {}

    /** Returns the error message for an ARN that is not of this cluster, or empty if it is. */
    public static Optional<String> problem(String arn, RequestContext context) {
        String[] parts = arn.split(":", PARTS);
        return parts.length == PARTS && context.hasRegion(parts[REGION]) && parts[ACCOUNT].equals(context.accountId())
                ? Optional.empty()
                : Optional.of("The ARN '" + arn + "' belongs to another account or region. The resources of this"
                        + " cluster have the account " + context.accountId() + " and the region " + context.region()
                        + ". The servers' gateway.account-id and gateway.region set them.");
    }

    /** Returns a sentence to append to an error if an ARN has another region, and otherwise an empty string. */
    public static String regionHint(String arn, RequestContext context) {
        String[] parts = arn.split(":", PARTS);
        return parts.length < PARTS || context.hasRegion(parts[REGION])
                ? ""
                : " The ARN has the region '" + QuotedText.shortened(parts[REGION], 64) + "', but this cluster's is "
                        + context.region() + "; correct the ARN, or the servers' gateway.region.";
    }
}
