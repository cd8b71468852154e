package io.millrace.kafka.api;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** The Kafka protocol needs a cluster whose upgrade is finalized. */
public final class Upgrade {

    public static final String PENDING = "This Millrace cluster serves Kafka clients only after its upgrade is"
            + " finalized. Run `millrace cluster finalize-upgrade`.";

    public static final String TRANSACTIONS_PENDING =
            "This Millrace cluster supports transactions only after its upgrade"
                    + " is finalized. Run `millrace cluster finalize-upgrade`.";

    private Upgrade() {}

    public static boolean allowsTransactions(MetadataImage image) {
        return image.cluster().allows(FeatureLevels.TRANSACTIONS);
    }

    /** Throws Kafka's exception unless the cluster supports transactions. */
    public static void requireTransactions(RequestContext context) {
        if (!allowsTransactions(context.backend().image().get())) {
            throw new UnsupportedVersionException(TRANSACTIONS_PENDING);
        }
    }

    public static boolean allowsShareGroups(MetadataImage image) {
        return image.cluster().allows(FeatureLevels.SHARE_GROUPS);
    }

    /** Throws Kafka's exception unless the cluster supports share groups. Clients show the message of this one. */
    public static void requireShareGroups(RequestContext context) {
        if (!allowsShareGroups(context.backend().image().get())) {
            throw new InvalidRequestException(
                    "This Millrace cluster supports share groups and group configs only after its upgrade is finalized. Run `millrace cluster finalize-upgrade`.");
        }
    }

    public static boolean isPending(MetadataImage image) {
        return !image.cluster().allows(FeatureLevels.TOPICS);
    }
}
