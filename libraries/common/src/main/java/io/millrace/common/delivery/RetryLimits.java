package io.millrace.common.delivery;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.proto.api.v1.RecordStep;

/**
 * Stores which limits on retries a user has set. Below feature level 11, a definition has Amazon's default in place of a missing limit,
 * because earlier versions read a missing one as zero. Such a value counts as not set, since waiting gives up no record. Pure.
 */
public final class RetryLimits {
    /** How often a call is repeated after a handler or an endpoint has rejected its records, unless the user has set a limit. */
    public static final int AFTER_REJECTION = 3;

    /** Amazon's default for a retry duration, in seconds. */
    public static final int AMAZON_SECONDS = 300;

    private static final int AMAZON_REDSHIFT_SECONDS = 3600;
    private static final int AMAZON_CALLS = 3;

    private RetryLimits() {}

    /** Returns the form in which the cluster stores a specification. */
    public static DeliverySpec stored(DeliverySpec given, ClusterInfo cluster) {
        DeliverySpec.Builder spec = given.toBuilder().setLimitsAsGiven(cluster.allows(FeatureLevels.UNLIMITED_RETRIES));
        if (spec.getLimitsAsGiven()) {
            return spec.build();
        }
        if (spec.hasHttp() && !spec.getHttp().hasPostgres() && !spec.getHttp().hasRetrySeconds()) {
            spec.getHttpBuilder().setRetrySeconds(amazonSeconds(given.getHttp()));
        }
        for (RecordProcessor.Builder processor : spec.getProcessorsBuilderList()) {
            if (processor.getStep() == RecordStep.CALL_FUNCTION && !processor.hasRetries()) {
                processor.setRetries(AMAZON_CALLS);
            }
        }
        return spec.build();
    }

    /** Returns a stored specification with only the limits that its user has set. */
    static DeliverySpec given(DeliverySpec stored) {
        DeliverySpec.Builder spec = stored.toBuilder().clearLimitsAsGiven();
        if (stored.getLimitsAsGiven()) {
            return spec.build();
        }
        if (stored.getHttp().getRetrySeconds() == amazonSeconds(stored.getHttp())) {
            spec.getHttpBuilder().clearRetrySeconds();
        }
        for (RecordProcessor.Builder processor : spec.getProcessorsBuilderList()) {
            if (processor.getRetries() == AMAZON_CALLS) {
                processor.clearRetries();
            }
        }
        return spec.build();
    }

    private static int amazonSeconds(HttpDestination http) {
        return http.hasRedshift() ? AMAZON_REDSHIFT_SECONDS : AMAZON_SECONDS;
    }
}
