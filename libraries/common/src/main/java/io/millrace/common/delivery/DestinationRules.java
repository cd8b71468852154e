package io.millrace.common.delivery;

import io.millrace.proto.api.v1.DeliverySpec;

/** What the controllers and the console need to know about a kind of destination. {@link Destinations} finds the implementations. */
public interface DestinationRules {

    /** Names the kind in messages, such as "a search index". No two kinds have the same description. */
    String description();

    /** Names the kind in the console, such as "Search index". */
    default String label(DeliverySpec spec) {
        String noun = description().replaceFirst("^an? ", "");
        return Character.toUpperCase(noun.charAt(0)) + noun.substring(1);
    }

    /** Says where the records go, without secrets. */
    default String address(DeliverySpec spec) {
        return spec.hasHttp()
                ? EndpointUrls.hidden(spec.getHttp().getUrl())
                : spec.getObject().getBucket();
    }

    /** Whether a specification has this kind of destination. */
    boolean handles(DeliverySpec spec);

    /** Whether this kind applies only if no other handles the specification. */
    default boolean isFallback() {
        return false;
    }

    /** Whether the delivery converts records to the typed rows of a table. */
    default boolean isTable() {
        return false;
    }

    /** Whether a specification may have a {@code backup} of the original records. */
    default boolean allowsBackup(DeliverySpec spec) {
        return spec.hasObject();
    }

    /** Whether a specification of this kind must name a schema. Otherwise it must not. */
    default boolean needsSchema(DeliverySpec spec) {
        return isTable() || Deliveries.isColumnar(spec.getFormat());
    }

    /**
     * Validates the destination and fills in its defaults.
     *
     * @param name the name of the delivery
     * @return the specification to store, with the access key still unsealed
     * @throws io.millrace.common.error.MillraceException naming the invalid value and the fix
     */
    DeliverySpec checked(String name, DeliverySpec spec);
}
