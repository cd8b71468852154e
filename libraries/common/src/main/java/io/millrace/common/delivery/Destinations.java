package io.millrace.common.delivery;

import io.millrace.proto.api.v1.DeliverySpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/** The kinds of destination, registered in {@code META-INF/services}. Controllers and the delivery engine use the same list. */
public final class Destinations {

    private static final List<DestinationRules> ALL =
            ServiceLoader.load(DestinationRules.class, Destinations.class.getClassLoader()).stream()
                    .map(ServiceLoader.Provider::get)
                    .sorted(Comparator.comparing(DestinationRules::isFallback))
                    .toList();

    private Destinations() {}

    /** Returns all kinds that claim a specification, apart from fallbacks. A valid specification has at most one. */
    public static List<DestinationRules> claiming(DeliverySpec spec) {
        return ALL.stream()
                .filter(rules -> !rules.isFallback() && rules.handles(spec))
                .toList();
    }

    /** Returns the kind of a specification's destination, or empty if this version knows none. */
    public static Optional<DestinationRules> find(DeliverySpec spec) {
        return ALL.stream().filter(rules -> rules.handles(spec)).findFirst();
    }
}
