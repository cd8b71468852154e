package io.millrace.controller.coordination;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.table.state.LeaseTables;
import java.util.List;

/**
 * Decides what counts toward the cluster-wide limits of consumer groups. Kafka groups and other groups each have their
 * own limit, and the groups of deliveries and functions have none, because their definitions are limited. In entries
 * whose quotas have no limit for Kafka groups, all groups share one limit.
 */
public final class CoordinationLimits {

    private CoordinationLimits() {}

    /** Returns whether a group is exempt from the limits of groups and leases. */
    public static boolean isExempt(String group, MetadataImage image, Quotas quotas) {
        int dot = group.indexOf('.');
        String kind = group.substring(0, Math.max(0, dot));
        return quotas.separatesGroups()
                && (kind.equals(Deliveries.KIND) || kind.equals(Functions.KIND))
                && image.definitions().find(kind, group.substring(dot + 1)).isPresent();
    }

    /** Returns the limit that applies to a new group that is not a Kafka group. */
    public static LimitUsage consumerGroups(CoordinationState state, MetadataImage image, Quotas quotas) {
        long used = state.groups().keySet().stream()
                .filter(group -> !isExempt(group, image, quotas))
                .count();
        long shared =
                quotas.separatesGroups() ? 0 : state.kafkaGroups().byName().size();
        return new LimitUsage("consumer-groups", used + shared, quotas.consumerGroups());
    }

    /** Returns the limit that applies to a new Kafka group. */
    public static LimitUsage kafkaGroups(CoordinationState state, MetadataImage image, Quotas quotas) {
        return quotas.separatesGroups()
                ? new LimitUsage("kafka-groups", state.kafkaGroups().byName().size(), quotas.kafkaGroups())
                : consumerGroups(state, image, quotas);
    }

    /** Returns the leases that groups have or will have for the current shards. */
    public static LimitUsage leases(CoordinationState state, MetadataImage image, Quotas quotas) {
        long used = state.groups().values().stream()
                .filter(group -> !isExempt(group.name(), image, quotas))
                .mapToLong(group -> CoordinationState.shardCount(group.streams().keySet(), image))
                .sum();
        return new LimitUsage("leases-per-cluster", used, quotas.leasesPerCluster());
    }

    /**
     * Returns the usage of every limit.
     *
     * @param memberBytes the size of all members of Kafka groups
     */
    public static List<LimitUsage> all(CoordinationState state, MetadataImage image, Quotas quotas, long memberBytes) {
        LeaseTables tables = state.tables();
        return List.of(
                        consumerGroups(state, image, quotas),
                        kafkaGroups(state, image, quotas),
                        leases(state, image, quotas),
                        new LimitUsage(
                                "kafka-offset-bytes",
                                state.kafkaGroups().offsetBytes(),
                                KafkaGroupLimits.MAX_CLUSTER_BYTES),
                        new LimitUsage("kafka-member-bytes", memberBytes, KafkaGroupLimits.MAX_CLUSTER_BYTES),
                        new LimitUsage("lease-tables", tables.byName().size(), LeaseTables.MAX_TABLES),
                        new LimitUsage("lease-table-items", tables.itemCount(), LeaseTables.MAX_ITEMS),
                        new LimitUsage("lease-table-bytes", tables.bytes(), LeaseTables.MAX_BYTES))
                .stream()
                .distinct()
                .toList();
    }
}
